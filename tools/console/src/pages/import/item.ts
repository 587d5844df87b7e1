// One document that is to be imported: a file, or what was written into the page.
import { byContent, byName, type Syntax } from "./syntaxes";

export interface Item {
  id: number;
  name: string;
  blob: Blob;
  coding: "" | "gzip" | "zstd";
  syntax: Syntax;
  head: string | undefined; // How it begins; undefined when this browser cannot unpack it.
  size: number | undefined; // Unpacked, as far as that is known.
}

const headCharacters = 4096;
let lastId = 0;

export async function itemOf(name: string, blob: Blob, syntax?: Syntax): Promise<Item> {
  const coding = await codingOf(blob);
  const item = { id: ++lastId, name, blob, coding, head: undefined, size: await sizeOf(blob, coding) };
  const head = await headOf(item, headCharacters).catch(() => undefined);
  return { ...item, head, syntax: syntax ?? byName(name) ?? byContent(head ?? "") };
}

// By its first bytes, as an ending may lie.
async function codingOf(blob: Blob): Promise<Item["coding"]> {
  const bytes = new Uint8Array(await blob.slice(0, 4).arrayBuffer());
  if (bytes[0] === 0x1f && bytes[1] === 0x8b) return "gzip";
  return bytes[0] === 0x28 && bytes[1] === 0xb5 && bytes[2] === 0x2f && bytes[3] === 0xfd ? "zstd" : "";
}

async function sizeOf(blob: Blob, coding: Item["coding"]): Promise<number | undefined> {
  if (coding === "") return blob.size;
  if (coding === "zstd" || blob.size < 18) return undefined;
  // gzip ends with the size modulo 2^32 (RFC 1952, section 2.3.1). Below the packed size it must have gone round.
  const size = new DataView(await blob.slice(-4).arrayBuffer()).getUint32(0, true);
  return size < blob.size / 2 ? undefined : size;
}

// The content, unpacked. Throws where the browser does not know the compression.
export function contentOf(item: Pick<Item, "blob" | "coding">, from = 0): ReadableStream<Uint8Array<ArrayBuffer>> {
  if (!item.coding) return item.blob.slice(from).stream();
  const unpacked = item.blob.stream().pipeThrough(new DecompressionStream(item.coding as CompressionFormat));
  let left = from;
  return unpacked.pipeThrough(
    new TransformStream<Uint8Array<ArrayBuffer>, Uint8Array<ArrayBuffer>>({
      transform(bytes, out) {
        const skipped = Math.min(left, bytes.length);
        left -= skipped;
        if (skipped < bytes.length) out.enqueue(bytes.subarray(skipped));
      },
    }),
  );
}

export async function headOf(item: Pick<Item, "blob" | "coding">, characters: number): Promise<string> {
  const reader = contentOf(item).getReader();
  const decoder = new TextDecoder();
  let text = "";
  while (text.length < characters) {
    const { done, value } = await reader.read();
    if (done) break;
    text += decoder.decode(value, { stream: true });
  }
  void reader.cancel().catch(() => undefined);
  return text.slice(0, characters);
}

export interface Line {
  number: number;
  text: string;
}
const lineCharactersMax = 2000;

// The lines around the one with this number, which counts from 1. Of a very long line only what is near the column.
export async function linesAround(item: Item, number: number, column: number): Promise<Line[]> {
  const [from, to] = [number - 2, number + 2];
  const lines: Line[] = [];
  const decoder = new TextDecoder();
  const reader = contentOf(item).getReader();
  let at = 1, text = "";
  const end = () => {
    if (at >= from) lines.push({ number: at, text });
    ++at;
    text = "";
  };
  while (at <= to) {
    const { done, value } = await reader.read();
    const pieces = (done ? decoder.decode() : decoder.decode(value, { stream: true })).split("\n");
    pieces.forEach((piece, index) => {
      if (index > 0) end();
      if (at >= from && at <= to && text.length < column + lineCharactersMax) text += piece;
    });
    if (done) {
      end();
      break;
    }
  }
  void reader.cancel().catch(() => undefined);
  return lines.filter((line) => line.number <= to).map((line) => ({ ...line, text: line.text.replace(/\r$/, "") }));
}
