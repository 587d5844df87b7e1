// Asks before anything is replaced, and says how much will be gone.
import { useEffect, useRef } from "preact/hooks";
import { count } from "../../ui/format";
import { Rest, useAsk } from "../explore/ask";
import { numberOf, sizeOf } from "../explore/counts";
import { select } from "../../api/sparql";
import type { Target } from "./send";

export function Confirm({ target, onYes, onNo }: { target: Target; onYes: () => void; onNo: () => void }) {
  const dialog = useRef<HTMLDialogElement>(null);
  const keep = useRef<HTMLButtonElement>(null);
  // The focus goes to the harmless button, since the key that opened the dialog may be pressed again.
  useEffect(() => (dialog.current?.showModal(), keep.current?.focus()), []);
  const size = useAsk(async (options) => {
    if (target.kind !== "said") return sizeOf(target.kind === "named" ? target.graph : "", options);
    const rows = await select("SELECT (COUNT(*) AS ?count) { { ?s ?p ?o } UNION { GRAPH ?g { ?s ?p ?o } } }", { ...options, unionDefaultGraph: false });
    return numberOf(rows[0]?.["count"]);
  }, []);
  const what = target.kind === "named" ? <>the graph <code>{target.graph}</code></> : target.kind === "default" ? "the default graph" : "the whole dataset, with all of its graphs";
  const quads = size.rows[0];
  return (
    <dialog ref={dialog} class="confirm" aria-labelledby="confirm-title" onClose={onNo}>
      <h2 id="confirm-title">Replace {what}?</h2>
      <p>
        {quads === undefined ? "All its data will be deleted."
          : quads === 0 ? "It is empty, so nothing will be deleted."
          : `${count(quads)} ${quads === 1 ? "quad" : "quads"} will be deleted.`}
      </p>
      <Rest pages={size} what="size" />
      <p class="row buttons">
        <button class="main" onClick={onYes}>Replace</button>
        <button ref={keep} onClick={() => dialog.current?.close()}>Keep it</button>
      </p>
    </dialog>
  );
}
