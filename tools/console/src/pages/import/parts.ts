// Cuts what has a statement a line into parts that one request may have.
//
//   for await (const part of partsOf(contentOf(item), 16 << 20)) ...   // Each ends with a line end, but the last.
export interface Part {
  bytes: Uint8Array<ArrayBuffer>;
  lines: number;
}

const lineBytesMax = 64 << 20; // No request may be larger.

export async function* partsOf(content: ReadableStream<Uint8Array<ArrayBuffer>>, partBytes: number): AsyncGenerator<Part> {
  const reader = content.getReader();
  let held: Uint8Array[] = [], size = 0, wanted = partBytes;
  try {
    for (;;) {
      const { done, value } = await reader.read();
      if (value) {
        held.push(value);
        size += value.length;
      }
      if (!done && size < wanted) continue;
      const all = joined(held, size);
      const end = done ? size : all.lastIndexOf(10) + 1;
      if (end > 0) yield { bytes: all.subarray(0, end), lines: lineEnds(all, end) };
      else if (size > lineBytesMax) throw new Error("A line of this file is longer than 64 MiB, the limit for one request.");
      if (done) return;
      wanted = end > 0 ? partBytes : 2 * size; // So that a long line is not looked through again and again.
      held = [all.subarray(end)];
      size -= end;
    }
  } finally {
    void reader.cancel().catch(() => undefined);
  }
}

function joined(pieces: Uint8Array[], size: number): Uint8Array<ArrayBuffer> {
  const all = new Uint8Array(size);
  let at = 0;
  for (const piece of pieces) {
    all.set(piece, at);
    at += piece.length;
  }
  return all;
}

function lineEnds(bytes: Uint8Array, end: number): number {
  let lines = 0;
  for (let at = bytes.indexOf(10); at >= 0 && at < end; at = bytes.indexOf(10, at + 1)) ++lines;
  return lines;
}
