// Rewrites CSV so that a spreadsheet shows every cell and computes none. Spreadsheets take a cell
// that begins with =, +, - or @ for a formula, quoted or not; an apostrophe before it makes it text.
//
//   response.body.pipeThrough(new TextDecoderStream()).pipeThrough(forSpreadsheets())

// Some spreadsheets skip white space first, and some take the full-width forms of these signs too.
const formula = /^\s*[=+\-@\uFF1D\uFF0B\uFF0D\uFF20]/;
const number = /^[+-]?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/i;

// `cell` is written as in the file, with its quotes if it has any.
function asText(cell: string): string {
  const inner = cell.startsWith('"') ? cell.slice(1, -1) : cell;
  if (formula.test(inner) && !number.test(inner)) return `"'${inner}"`;
  // A spreadsheet may split at these as well, and a formula could begin behind them.
  return /[;\t]/.test(inner) ? `"${inner}"` : cell;
}

// The input may be cut anywhere. Only the cell that is not yet complete is held back.
export function forSpreadsheets(): TransformStream<string, string> {
  let open = "";
  let quoted = false;
  return new TransformStream({
    // Without a byte order mark Excel does not read the file as UTF-8.
    start: (out) => out.enqueue("\uFEFF"),
    transform(piece, out) {
      let whole = "";
      let done = 0;
      for (const { 0: sign, index } of piece.matchAll(/[",\r\n]/g)) {
        if (sign === '"') quoted = !quoted;
        if (sign === '"' || quoted) continue;
        whole += asText(open + piece.slice(done, index)) + sign;
        open = "";
        done = index + 1;
      }
      open += piece.slice(done);
      out.enqueue(whole);
    },
    flush: (out) => out.enqueue(asText(open)),
  });
}
