// The whole answer as a file, in every format that nodes write. The node is asked again, so the file has what the page may lack.
import { useState } from "preact/hooks";
import { send } from "../../../api/http";
import { bytes } from "../../../ui/format";
import { messageOf } from "../../../ui/notice";
import { Menu } from "../menu";
import { parameters } from "../options";
import type { Run } from "../run";
import { forSpreadsheets } from "./spreadsheet";

type Format = [name: string, type: string, ending: string, note?: string];
const spreadsheet: Format = ["CSV for spreadsheets", "text/csv", "csv", "Text that looks like a formula gets an apostrophe before it"];
const exact = "Exact values, which a spreadsheet may run as formulas";
const ofRows: Format[] = [
  spreadsheet, ["CSV", "text/csv", "csv", exact], ["TSV", "text/tab-separated-values", "tsv", exact],
  ["JSON", "application/sparql-results+json", "json"], ["XML", "application/sparql-results+xml", "xml"],
];
const ofTriples: Format[] = [
  ["Turtle", "text/turtle", "ttl"], ["N-Triples", "application/n-triples", "nt"], ["N-Quads", "application/n-quads", "nq"], ["TriG", "application/trig", "trig"],
  ["RDF/XML", "application/rdf+xml", "rdf"], ["JSON-LD", "application/ld+json", "jsonld"],
];
const pieceBytes = 16 << 20; // Browsers keep pieces that are done on their disk.
const keepLinkMs = 60_000;

async function save(run: Run, format: Format, name: string, signal: AbortSignal, came: (count: number) => void): Promise<void> {
  const [, type, ending] = format;
  const response = await send("POST", `/sparql${parameters(run.options)}`, {
    body: run.text, signal, headers: { "content-type": "application/sparql-query", accept: `${type}, application/problem+json;q=0.1` },
  });
  const pieces: Blob[] = [];
  let open: Uint8Array<ArrayBuffer>[] = [];
  let size = 0;
  let total = 0;
  const body = format === spreadsheet
    ? response.body!.pipeThrough(new TextDecoderStream()).pipeThrough(forSpreadsheets()).pipeThrough(new TextEncoderStream())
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

export function Download({ run, name }: { run: Run; name: string }) {
  const [state, setState] = useState<{ abort?: AbortController; text: string }>({ text: "" });
  const begin = async (format: Format, close: () => void) => {
    close();
    const abort = new AbortController();
    setState({ abort, text: "Waiting for the node…" });
    try {
      await save(run, format, name, abort.signal, (count) => setState({ abort, text: bytes(count) }));
      setState({ text: "" });
    } catch (error) {
      setState({ text: abort.signal.aborted ? "" : messageOf(error) });
    }
  };
  const formats = run.triples ? ofTriples : ofRows;
  return (
    <>
      <Menu label="Download" disabled={!!state.abort}>
        {(close) => formats.map((format) => (
          <button key={format[0]} class="q-item" onClick={() => void begin(format, close)}>{format[0]}{format[3] && <small>{format[3]}</small>}</button>
        ))}
      </Menu>
      {state.text && <span class="soft" role="status">{state.text}</span>}
      {state.abort && <button class="quiet" onClick={() => state.abort!.abort()}>Stop the download</button>}
    </>
  );
}
