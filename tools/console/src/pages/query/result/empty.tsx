// No rows came: what the node knows about why.
import { useEffect, useState } from "preact/hooks";
import { select } from "../../../api/sparql";
import { linkTo } from "../../../router";
import type { Run } from "../run";

const timeoutMs = 2000;

// Undefined: the node did not say in time.
async function some(pattern: string, signal: AbortSignal): Promise<boolean | undefined> {
  try {
    return (await select(`SELECT * { ${pattern} } LIMIT 1`, { timeoutMs, local: true, signal })).length > 0;
  } catch {
    return undefined;
  }
}

export function Empty({ run, runInAll }: { run: Run; runInAll: () => void }) {
  const [known, setKnown] = useState<{ inDefault?: boolean | undefined; inNamed?: boolean | undefined }>();
  useEffect(() => {
    const abort = new AbortController();
    void Promise.all([some("?s ?p ?o", abort.signal), some("GRAPH ?g { ?s ?p ?o }", abort.signal)]).then(
      ([inDefault, inNamed]) => abort.signal.aborted || setKnown({ inDefault, inNamed }),
    );
    return () => abort.abort();
  }, [run.text]);
  const all = run.options.union;
  return (
    <div class="q-empty">
      <p><strong>{run.triples ? "The graph is empty." : "No rows."}</strong> The query ran to its end, and nothing in the data matches it.</p>
      {known?.inDefault === false && known.inNamed === false && <p>There are no data here yet. <a href={linkTo("import")}>Import some</a></p>}
      {known?.inNamed && !all && (
        <>
          <p>
            {known.inDefault ? "A part of the data" : "All data"} is in named graphs. A pattern outside GRAPH does not look there, unless “All graphs as one” is on.
          </p>
          <p><button class="main" onClick={runInAll}>Run it in all graphs</button></p>
        </>
      )}
      {known && (known.inDefault || all) && (
        <p class="soft">Other reasons are an IRI or a prefix that is written in another way than in the data, a text without its language tag, or a FILTER that nothing passes.</p>
      )}
    </div>
  );
}
