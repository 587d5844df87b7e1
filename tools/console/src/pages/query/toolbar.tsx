// Run and cancel, how the node is asked, and what else can be done with a text.
import { may } from "../../api/session";
import { Menu } from "./menu";
import { copyText } from "./copy";
import { formOf } from "./editor/syntax";
import { examples } from "./examples";
import { HistoryList } from "./history_list";
import { entailments, freshnesses, options, timeouts, type Options } from "./options";
import { cancel, type Run } from "./run";
import type { Saved } from "./saved";
import { SavedList } from "./saved_list";
import { commandOf, curlOf, linkOf } from "./share";
import type { Tab } from "./tabs";

interface Props {
  tab: Tab;
  now: Run | undefined;
  run: () => void;
  explain: (estimate: boolean) => void;
  put: (text: string, name: string, start: boolean) => void;
}

const command = /Mac|iPhone|iPad/.test(navigator.platform) ? "⌘↵" : "Ctrl+Enter";

export function Toolbar({ tab, now, run, explain, put }: Props) {
  const empty = !tab.text.trim();
  const running = now?.phase === "running";
  const share = (what: string) => void copyText(what);
  const shared = (): [string, string][] => {
    const form = formOf(tab.text);
    const ways: [string, string][] = [
      ["Copy a link to this query", linkOf(tab.text, tab.name, options.value)],
      ["Copy as curl", curlOf(tab.text, form, options.value)],
    ];
    // The commands have no flag for inference, so they would ask something else.
    return options.value.entailment ? ways : [...ways, ["Copy as quadraft command", commandOf(tab.text, form, options.value)]];
  };
  const openSaved = ({ text, name, union, entailment }: Saved) => {
    options.value = { ...options.value, union, entailment };
    put(text, name, false);
  };
  return (
    <div class="q-bar" role="toolbar" aria-label="Query">
      {running && !now.sent ? (
        <button class="main q-run" onClick={() => cancel(tab.id)}>Cancel</button>
      ) : (
        <button class="main q-run" disabled={empty || running} onClick={run} title={`Run (${command})`}>Run</button>
      )}
      <button class="q-quiet" disabled={empty || running} onClick={() => explain(false)} title="Runs the query and shows how the node did it">Plan</button>
      <button class="q-quiet" disabled={empty || running} onClick={() => explain(true)} title="Shows how the node would do it, without running the query">Estimate</button>
      <Menu label="Examples">
        {(close) => examples.map((one) => (
          <button key={one.name} class="q-item" onClick={() => (close(), put(one.text, one.name, true))}>{one.name}<small>{one.about}</small></button>
        ))}
      </Menu>
      <Menu label="History">{(close) => <HistoryList choose={(text) => (close(), put(text, "", false))} />}</Menu>
      {may("read") && <Menu label="Saved">{(close) => <SavedList tab={tab} choose={openSaved} close={close} />}</Menu>}
      <Menu label="Share" disabled={empty}>
        {(close) => shared().map(([name, text]) => (
          <button key={name} class="q-item" onClick={() => (share(text), close())}>{name}<small class="q-code">{text.slice(0, 120)}</small></button>
        ))}
      </Menu>
      <Choices />
    </div>
  );
}

function Choices() {
  const chosen = options.value;
  const set = (part: Partial<Options>) => (options.value = { ...chosen, ...part });
  return (
    <span class="q-choices">
      <label title="A query that takes longer is ended by the node">
        Timeout{" "}
        <select value={String(chosen.timeoutMs)} onChange={(event) => set({ timeoutMs: Number(event.currentTarget.value) })}>
          {timeouts.map(([value, name]) => <option key={value} value={String(value)}>{name}</option>)}
        </select>
      </label>
      <label title="Older answers come from this node at once, also when the cluster has no leader">
        Data{" "}
        <select value={chosen.freshness} onChange={(event) => set({ freshness: event.currentTarget.value })}>
          {freshnesses.map(([value, name]) => <option key={value} value={value}>{name}</option>)}
        </select>
      </label>
      <label title="Patterns also match what follows from the data. By default, the dataset or the cluster decides">
        Inference{" "}
        <select value={chosen.entailment} onChange={(event) => set({ entailment: event.currentTarget.value })}>
          {entailments.map(([value, name]) => <option key={value} value={value}>{name}</option>)}
        </select>
      </label>
      <label title="Patterns outside GRAPH match in all graphs, not in the default graph alone">
        <input type="checkbox" checked={chosen.union} onChange={(event) => set({ union: event.currentTarget.checked })} /> All graphs as one
      </label>
    </span>
  );
}
