// Where people ask: the texts they have open, the editor, and what came of the last run.
import { useEffect, useMemo, useState } from "preact/hooks";
import { leaving } from "../../api/dataset_choice";
import { go, place } from "../../router";
import { ActionHost } from "../../ui/action";
import { said, say } from "./copy";
import { Editor } from "./editor/editor";
import type { Verdict } from "./editor/server_error";
import { examples } from "./examples";
import { isEntailment, options } from "./options";
import { Plan, type PlanRequest } from "./plan";
import "./query.css";
import { Result } from "./result/result";
import { runs, start, type Run } from "./run";
import { TabBar } from "./tab_bar";
import { openNew, openTab, notKept, tabs, choose, tabsMax } from "./tabs";
import { Toolbar } from "./toolbar";

// A link brings a text along. It waits for its reader to run it: nobody wants to run what he has not seen.
function useLink(): void {
  const { query, name, union, entailment } = place.value.params;
  useEffect(() => {
    if (!query || leaving.value) return;
    const same = tabs.value.find((tab) => tab.text === query);
    if (same) choose(same.id);
    else if (!openNew(query, name?.slice(0, 60))) say(`No more than ${tabsMax} tabs: close one, then open the link again`);
    if (union === "true") options.value = { ...options.value, union: true };
    if (isEntailment(entailment)) options.value = { ...options.value, entailment };
    go("query");
  }, [query]);
}

export default function QueryPage() {
  useLink();
  const tab = openTab.value;
  const run = runs.value[tab.id];
  const [plan, setPlan] = useState<{ tab: string; request: PlanRequest }>();
  const [shown, setShown] = useState(0);
  // The last keystroke may not have been rendered yet, so the text is taken from the tab as it is now.
  const begin = (text = openTab.value.text, id = openTab.value.id, union = options.value.union) => {
    if (!text.trim() || runs.value[id]?.sent && runs.value[id]?.phase === "running") return;
    setPlan(undefined);
    void start(id, text, { union });
  };
  const put = (text: string, name: string, now: boolean) => {
    const opened = tabs.value.find((one) => one.text === text) ?? openNew(text, name);
    if (!opened) return say(`No more than ${tabsMax} tabs: close one first`);
    choose(opened.id);
    if (now) begin(text, opened.id);
  };
  const verdict = useMemo(() => verdictOf(run, tab.text), [run?.phase, run?.text, shown]);
  return (
    <div class="q-page">
      <h1 class="hidden">Query</h1>
      <TabBar />
      <Editor tab={tab} run={() => begin()} verdict={verdict} />
      <Toolbar tab={tab} now={run} run={() => begin()} explain={(estimate) => setPlan({ tab: tab.id, request: { text: tab.text, options: options.value, estimate } })} put={put} />
      {notKept.value && <p class="q-line" role="status">These texts are too long for this browser to keep: they are gone when the page is closed.</p>}
      {plan?.tab === tab.id ? (
        <Plan request={plan.request} close={() => setPlan(undefined)} />
      ) : run ? (
        <Result key={tab.id} tab={tab} run={run} runInAll={() => begin(run.text, tab.id, true)} show={() => setShown(shown + 1)} />
      ) : (
        <Start put={put} />
      )}
      <ActionHost />
      <div class="q-said" role="status">{said.value}</div>
    </div>
  );
}

function verdictOf(run: Run | undefined, text: string): Verdict | "good" | undefined {
  if (!run || run.text !== text) return undefined;
  if (run.place) return { offset: run.place.offset, message: run.message! };
  return run.phase === "done" ? "good" : undefined;
}

function Start({ put }: { put: (text: string, name: string, now: boolean) => void }) {
  return (
    <section class="q-start" aria-labelledby="q-start">
      <h2 id="q-start">Start with a question</h2>
      <ul>
        {examples.map((one) => (
          <li key={one.name}><button class="quiet" onClick={() => put(one.text, one.name, true)}>{one.name}</button> <span class="soft">{one.about}</span></li>
        ))}
      </ul>
    </section>
  );
}
