// A menu of formats, which saves the node's answer in the chosen one as a file.
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { bytes } from "../../ui/format";
import { messageOf } from "../../ui/notice";
import { Menu } from "./menu";

export type Format = [name: string, type: string, ending: string, note?: string, rewrite?: () => TransformStream<string, string>];
export type Ask = (accept: string, signal: AbortSignal) => Promise<Response>;

export const tripleFormats: Format[] = [
  ["Turtle", "text/turtle", "ttl"], ["N-Triples", "application/n-triples", "nt"], ["N-Quads", "application/n-quads", "nq"], ["TriG", "application/trig", "trig"],
  ["RDF/XML", "application/rdf+xml", "rdf"], ["JSON-LD", "application/ld+json", "jsonld"],
];
export const quadFormats = tripleFormats.filter(([, , ending]) => ["nq", "trig", "jsonld"].includes(ending));
const pieceBytes = 16 << 20; // Browsers keep pieces that are done on their disk.
const keepLinkMs = 60_000;

async function save(ask: Ask, format: Format, name: string, signal: AbortSignal, came: (count: number) => void): Promise<void> {
  const [, type, ending, , rewrite] = format;
  const response = await ask(`${type}, application/problem+json;q=0.1`, signal);
  const pieces: Blob[] = [];
  let open: Uint8Array<ArrayBuffer>[] = [];
  let size = 0;
  let total = 0;
  const body = rewrite
    ? response.body!.pipeThrough(new TextDecoderStream()).pipeThrough(rewrite()).pipeThrough(new TextEncoderStream())
    : response.body!;
  const reader = body.getReader();
  for (;;) {
    const { done, value } = await reader.read().catch(() => {
      if (signal.aborted) signal.throwIfAborted();
      throw new Error("The answer broke off before it was complete, so no file was saved.");
    });
    if (value) open.push(value);
    size += value?.length ?? 0;
    total += value?.length ?? 0;
    if (done || size > pieceBytes) {
      pieces.push(new Blob(open));
      open = [];
      size = 0;
      came(total);
    }
    if (done) break;
  }
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob(pieces, { type }));
  link.download = `${name.replace(/[^\p{L}\p{N}._-]+/gu, "-") || "answer"}.${ending}`;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), keepLinkMs);
}

interface Props {
  label: string;
  look?: string; // This is the class of the button.
  name: string; // This is the name of the file, without its ending.
  formats: Format[];
  ask: Ask;
}

export function DownloadMenu({ label, look, name, formats, ask }: Props): JSX.Element {
  const [state, setState] = useState<{ abort?: AbortController; text: string }>({ text: "" });
  const begin = async (format: Format, close: () => void) => {
    close();
    const abort = new AbortController();
    setState({ abort, text: "Waiting for the node…" });
    try {
      await save(ask, format, name, abort.signal, (count) => setState({ abort, text: bytes(count) }));
      setState({ text: "" });
    } catch (error) {
      setState({ text: abort.signal.aborted ? "" : messageOf(error) });
    }
  };
  return (
    <>
      <Menu label={label} look={look} disabled={!!state.abort}>
        {(close) => formats.map((format) => (
          <button key={format[0]} class="q-item" onClick={() => void begin(format, close)}>{format[0]}{format[3] && <small>{format[3]}</small>}</button>
        ))}
      </Menu>
      {state.text && <span class="soft" role="status">{state.text}</span>}
      {state.abort && <button class="quiet" onClick={() => state.abort!.abort()}>Stop the download</button>}
    </>
  );
}
