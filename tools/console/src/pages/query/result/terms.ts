// Terms as Turtle writes them, which is how TSV tables and N-Triples hold them.
//
//   parseTerm('"chat"@fr')   { type: "literal", value: "chat", "xml:lang": "fr" }
//   splitTriple('<http://a> <http://b> "c d" .')   three texts of terms
import type { Term } from "../../../api/sparql";

const xsd = "http://www.w3.org/2001/XMLSchema#";
const escapes: Record<string, string> = { t: "\t", n: "\n", r: "\r", b: "\b", f: "\f" };

function unescape(text: string): string {
  if (!text.includes("\\")) return text;
  return text.replace(/\\(?:u([0-9A-Fa-f]{4})|U([0-9A-Fa-f]{8})|(.))/gs, (_, four?: string, eight?: string, one?: string) => {
    const code = four ?? eight;
    if (code) return String.fromCodePoint(Math.min(parseInt(code, 16), 0x10ffff));
    return escapes[one!] ?? one!;
  });
}

// Undefined: a cell without a value.
export function parseTerm(text: string): Term | undefined {
  if (text === "") return undefined;
  const first = text[0];
  if (text.startsWith("<<")) return { type: "triple", value: text };
  if (first === "<") return { type: "uri", value: unescape(text.slice(1, -1)) };
  if (first === "_") return { type: "bnode", value: text.slice(2) };
  if (first === '"') {
    const end = text.lastIndexOf('"');
    const value = unescape(text.slice(1, end));
    if (text[end + 1] === "@") return { type: "literal", value, "xml:lang": text.slice(end + 2) };
    if (text[end + 1] === "^") return { type: "literal", value, datatype: text.slice(end + 4, -1) };
    return { type: "literal", value };
  }
  if (text === "true" || text === "false") return { type: "literal", value: text, datatype: `${xsd}boolean` };
  const type = /[eE]/.test(text) ? "double" : text.includes(".") ? "decimal" : "integer";
  return { type: "literal", value: text, datatype: xsd + type };
}

// Strings and IRIs may hold what else ends a term, so they are taken whole.
const pieces = /<<\(|\)>>|<[^>]*>|"(?:[^"\\]|\\.)*"(?:@[\w-]+|\^\^<[^>]*>)?|[^\s<>"]+/gy;

// The fourth text is the graph of a quad, and is empty for a triple.
export function splitTriple(line: string): [string, string, string, string] {
  const terms: string[] = [];
  let depth = 0;
  let start = 0;
  pieces.lastIndex = 0;
  while (terms.length < 4) {
    while (line[pieces.lastIndex] === " ") ++pieces.lastIndex;
    const at = pieces.lastIndex;
    const match = pieces.exec(line);
    if (!match || match[0] === ".") break;
    if (depth === 0) start = at;
    if (match[0] === "<<(") ++depth;
    if (match[0] === ")>>") --depth;
    if (depth === 0) terms.push(line.slice(start, pieces.lastIndex));
  }
  return [terms[0] ?? "", terms[1] ?? "", terms[2] ?? "", terms[3] ?? ""];
}
