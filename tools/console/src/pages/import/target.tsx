// Where the data goes, and whether it comes beside what is there or takes its place.
import { count } from "../../ui/format";
import { usePages } from "../explore/ask";
import { namedGraphs } from "../explore/counts";
import type { Item } from "./item";
import type { Target } from "./send";

// N-Quads and TriG name their graphs, and the server takes them no other way.
export function namesGraphs(items: Item[]): boolean {
  return items.some((item) => item.syntax.says === "quads");
}
export function mayNameGraphs(items: Item[]): boolean {
  return items.some((item) => item.syntax.says !== "triples");
}

interface Props {
  said: "possible" | "only" | "never"; // Whether the data can say the graphs.
  kind: Target["kind"];
  graph: string;
  replace: boolean;
  onChange: (change: { kind?: Target["kind"]; graph?: string; replace?: boolean }) => void;
}

export function TargetChoice({ said, kind, graph, replace, onChange }: Props) {
  const graphs = usePages(namedGraphs, 200, []);
  const choice = (value: Target["kind"], text: string, disabled: boolean) => (
    <label class="choice">
      <input type="radio" name="target" checked={kind === value} disabled={disabled} onChange={() => onChange({ kind: value })} />
      {text}
    </label>
  );
  return (
    <div class="target">
      <fieldset>
        <legend>Into</legend>
        {choice("default", "The default graph", said === "only")}
        {choice("named", "A named graph", said === "only")}
        {said !== "never" && choice("said", "The graphs that the data names", false)}
        {kind === "named" && (
          <>
            <input
              class="graph" type="text" inputMode="url" list="graphs" aria-label="Name of the graph" placeholder="http://example.org/graph" spellcheck={false}
              value={graph} onInput={(event) => onChange({ graph: event.currentTarget.value })}
            />
            <datalist id="graphs">{graphs.rows.map((one) => <option key={one.iri} value={one.iri}>{count(one.count)} quads</option>)}</datalist>
          </>
        )}
      </fieldset>
      <fieldset>
        <legend>Existing data</legend>
        <label class="choice"><input type="radio" name="replace" checked={!replace} onChange={() => onChange({ replace: false })} />Keep it and add to it</label>
        <label class="choice"><input type="radio" name="replace" checked={replace} onChange={() => onChange({ replace: true })} />Delete and replace it</label>
      </fieldset>
    </div>
  );
}
