// Validates a graph against SHACL shapes, and shows the report.
//   #/validate?graph=IRI     chooses that graph
import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { send } from "../../api/http";
import { place } from "../../router";
import { count } from "../../ui/format";
import { messageOf, Notice, Sentences } from "../../ui/notice";
import { SyntaxChoice } from "../import/files";
import { byContent, byName, type Syntax } from "../import/syntaxes";
import { readReport, type Result } from "./report";
import { Results } from "./results";
import "./validate.css";

// A browser holds a report of this size, with about 100,000 results, without trouble.
const reportBytesMax = 100_000_000;
const syntaxSampleLength = 4096;
const example = `@prefix sh: <http://www.w3.org/ns/shacl#> .
@prefix ex: <http://example.org/> .

ex:PersonShape sh:targetClass ex:Person ;
  sh:property [ sh:path ex:name ; sh:minCount 1 ] .`;

interface Outcome {
  results?: Result[];
  warnings?: string | null;
  error?: string;
}

async function boundedText(response: Response): Promise<string> {
  const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader();
  let text = "";
  for (let piece = await reader.read(); !piece.done; piece = await reader.read()) {
    text += piece.value;
    if (text.length <= reportBytesMax) continue;
    await reader.cancel();
    throw new Error("The graph does not conform, and the report is too large for this page. `quadraft validate` prints all of it.");
  }
  return text;
}

async function validate(shapes: string, syntax: Syntax, parameters: Record<string, string>, signal: AbortSignal): Promise<Outcome> {
  const query = new URLSearchParams(Object.entries(parameters).filter(([, value]) => value !== ""));
  const headers = { "content-type": syntax.type, accept: "application/n-triples" };
  const response = await send("POST", `/ds/shacl?${query}`, { body: shapes, headers, signal });
  return { results: readReport(await boundedText(response)), warnings: response.headers.get("quadraft-warning") };
}

function Report({ outcome: { results, warnings, error } }: { outcome: Outcome }): JSX.Element {
  if (!results) return <Notice kind="error"><Sentences text={error ?? ""} /></Notice>;
  return (
    <>
      {warnings && <Notice>{warnings}</Notice>}
      {results.length === 0
        ? <Notice kind="good">The graph conforms.</Notice>
        : <Notice>The graph does not conform: {count(results.length)} {results.length === 1 ? "result" : "results"}.</Notice>}
      {results.length > 0 && <Results results={results} />}
    </>
  );
}

export default function ValidatePage(): JSX.Element {
  const [shapes, setShapes] = useState("");
  const [chosenSyntax, setSyntax] = useState<Syntax>();
  const [graph, setGraph] = useState(place.value.params["graph"] ?? "");
  const [target, setTarget] = useState("");
  const [outcome, setOutcome] = useState<Outcome | "running">();
  const running = useRef<AbortController | undefined>(undefined);
  useEffect(() => () => running.current?.abort(), []);
  const syntax = chosenSyntax ?? byContent(shapes.slice(0, syntaxSampleLength));

  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    const { signal } = (running.current = new AbortController());
    setOutcome("running");
    try {
      setOutcome(await validate(shapes, syntax, { graph: graph.trim(), target: target.trim() }, signal));
    } catch (error) {
      setOutcome(signal.aborted ? undefined : { error: messageOf(error) });
    }
  };
  const openFile = async (file: File | undefined): Promise<void> => {
    if (!file) return;
    setShapes(await file.text());
    setSyntax(byName(file.name));
  };
  return (
    <div class="validate">
      <h1>Validate</h1>
      <form onSubmit={(event) => void submit(event)}>
        <label>
          SHACL shapes
          <textarea rows={10} required spellcheck={false} placeholder={example} value={shapes} onInput={(event) => setShapes(event.currentTarget.value)} />
        </label>
        <p class="row">
          <input type="file" aria-label="File of shapes" onChange={(event) => void openFile(event.currentTarget.files?.[0])} />
          <SyntaxChoice label="Syntax" value={syntax} onChange={setSyntax} />
        </p>
        <div class="scope">
          <label>
            Graph
            <input placeholder="An IRI, default or union" spellcheck={false} value={graph} onInput={(event) => setGraph(event.currentTarget.value)} />
          </label>
          <label>
            Only this node
            <input placeholder="An IRI, or nothing for all targets" spellcheck={false} value={target} onInput={(event) => setTarget(event.currentTarget.value)} />
          </label>
        </div>
        <p class="row">
          <button class="main" disabled={outcome === "running"}>Validate</button>
          {outcome === "running" && <button type="button" onClick={() => running.current?.abort()}>Cancel</button>}
        </p>
      </form>
      {outcome === "running" ? <p class="waiting" role="status">Validating…</p> : outcome && <Report outcome={outcome} />}
    </div>
  );
}
