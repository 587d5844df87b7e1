// How the node carries a query out. Measuring a plan runs the query, so this page asks only when the user wants it.
import { useEffect, useState } from "preact/hooks";
import { send } from "../../api/http";
import { messageOf, Notice } from "../../ui/notice";
import { declaredPrefixes } from "../../ui/prefixes";
import { copyText } from "./copy";
import { parameters, type Options } from "./options";
import { PlanTree, type Operator } from "./plan_tree";

export interface PlanRequest {
  text: string;
  options: Options;
  estimate: boolean; // The node plans the query and does not run it.
}
type Kind = "json" | "svg" | "text";

export function Plan({ request, close }: { request: PlanRequest; close: () => void }) {
  const [kind, setKind] = useState<Kind>("json");
  const [answer, setAnswer] = useState<{ kind?: Kind; body?: string; error?: string }>({});
  useEffect(() => {
    const abort = new AbortController();
    let address = "";
    setAnswer({});
    send("POST", `/sparql${parameters(request.options, { explain: kind, ...(request.estimate && { estimate: "true" }) })}`, {
      body: request.text, signal: abort.signal, headers: { "content-type": "application/sparql-query", accept: "*/*" },
    })
      .then(async (response) => {
        // As a picture it can neither run scripts nor load anything.
        if (kind === "svg") address = URL.createObjectURL(new Blob([await response.blob()], { type: "image/svg+xml" }));
        setAnswer({ kind, body: kind === "svg" ? address : await response.text() });
      })
      .catch((error: unknown) => abort.signal.aborted || setAnswer({ error: messageOf(error) }));
    return () => (abort.abort(), URL.revokeObjectURL(address));
  }, [request, kind]);
  return (
    <section class="q-result" aria-label="Plan">
      <div class="q-head">
        <h1>Plan</h1>
        <span class="soft">
          {request.estimate ? "The query was not run. These are the planner's estimates." : "The query was run to measure it; its answer is not shown."}
        </span>
        <span class="q-end">
          <Switch choices={[["json", "Tree"], ["svg", "Picture"], ["text", "Text"]]} value={kind} change={setKind} label="Form of the plan" />
          <button class="quiet" onClick={close}>Back to the answer</button>
        </span>
      </div>
      {answer.error && <Notice kind="error">{answer.error}</Notice>}
      {!answer.error && !answer.body && <p class="q-line" role="status">{request.estimate ? "The query is being planned…" : "The query is running…"}</p>}
      {answer.kind === "json" && (
        <div class="q-plan" tabIndex={0} role="region" aria-label="Tree of the plan">
          <PlanTree one={JSON.parse(answer.body!) as Operator} own={declaredPrefixes(request.text)} />
        </div>
      )}
      {answer.kind === "svg" && (
        <div class="q-plan" tabIndex={0} role="region" aria-label="Picture of the plan">
          <img src={answer.body} alt="The plan as a picture. Choose “Text” for the same in words." />
        </div>
      )}
      {answer.kind === "text" && (
        <div class="q-text">
          <div class="q-filter"><button class="quiet" onClick={() => void copyText(answer.body!)}>Copy</button></div>
          <pre tabIndex={0} aria-label="Text of the plan">{answer.body}</pre>
        </div>
      )}
    </section>
  );
}

interface SwitchProps<T extends string> {
  choices: [T, string][];
  value: T;
  change: (value: T) => void;
  label: string;
}
export function Switch<T extends string>({ choices, value, change, label }: SwitchProps<T>) {
  return (
    <span class="q-switch" role="group" aria-label={label}>
      {choices.map(([one, name]) => <button key={one} aria-pressed={one === value} onClick={() => change(one)}>{name}</button>)}
    </span>
  );
}
