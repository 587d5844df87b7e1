// How an import goes, and how it ended.
import { useEffect, useRef } from "preact/hooks";
import { linkTo } from "../../router";
import { bytes, count } from "../../ui/format";
import { messageOf } from "../../ui/notice";
import { ApiError } from "../../api/http";
import { capital } from "../cluster/text";
import type { Item } from "./item";
import type { PrefixReport } from "./prefixes";
import { Problem, type Position } from "./problem";
import { insertedBy, type Run } from "./run";
import type { Target } from "./send";
import { TooLarge } from "./too_large";

interface Props {
  run: Run;
  onStop: () => void;
  onResume: () => void;
  onEdit: (item: Item, at: Position) => void;
}

const prefixesNamedMax = 20;

function quads(number: number): string {
  return `${count(number)} ${number === 1 ? "quad" : "quads"}`;
}

export function Outcome({ run, onStop, onResume, onEdit }: Props) {
  const box = useRef<HTMLDivElement>(null);
  useEffect(() => box.current?.scrollIntoView({ block: "nearest" }), [run.state]);
  return <div ref={box}><Stage run={run} onStop={onStop} onResume={onResume} onEdit={onEdit} /></div>;
}

function Stage({ run, onStop, onResume, onEdit }: Props) {
  if (run.state === "running") return <Running run={run} onStop={onStop} />;
  if (run.state === "done") return <Done run={run} />;
  const current = run.plan.items[run.at];
  const stored = run.stored[run.at];
  const begun = run.at > 0 || !!stored?.bytes;
  return (
    <>
      {run.state === "failed" && current && <Failure run={run} current={current} onEdit={onEdit} />}
      <div class="notice" role="status">
        <p>{run.state === "stopped" ? "Stopped. " : ""}{begun ? soFar(run) : "Nothing was stored."}</p>
        {begun && (
          <p class="row">
            <button onClick={onResume}>Import the rest</button>
            <Links target={run.plan.target} />
          </p>
        )}
      </div>
    </>
  );
}

// Which documents are stored, and how far the one is that was not ended.
function soFar(run: Run): string {
  const whole = run.plan.items.slice(0, run.at).map((item) => item.name);
  const part = run.stored[run.at];
  const said = [
    whole.length > 0 && `${whole.length > 3 ? `${count(whole.length)} documents are` : `${whole.join(", ")} ${whole.length === 1 ? "is" : "are"}`} stored as a whole.`,
    part?.bytes && `The first ${bytes(part.bytes)} (${count(part.lines)} lines) of ${run.plan.items[run.at]!.name} are stored.`,
    Number.isNaN(insertedBy(run)) ? "What was added stays." : `${quads(insertedBy(run))} were added. They stay.`,
  ];
  return said.filter(Boolean).join(" ");
}

function Failure({ run, current, onEdit }: { run: Run; current: Run["plan"]["items"][number]; onEdit: Props["onEdit"] }) {
  if ("url" in current) {
    return <div class="notice error problem" role="alert"><p><strong>{current.url}</strong>: {messageOf(run.error)}</p></div>;
  }
  if (run.error instanceof ApiError && run.error.status === 413) return <TooLarge items={[current]} target={run.plan.target} replace={run.plan.replace} />;
  const editable = current.size !== undefined && current.size <= 1_000_000;
  return (
    <Problem error={run.error} item={current} linesBefore={run.stored[run.at]?.lines ?? 0} onEdit={editable ? (at) => onEdit(current, at) : undefined} />
  );
}

function Running({ run, onStop }: { run: Run; onStop: () => void }) {
  const { items } = run.plan;
  const current = items[run.at];
  const sizes = items.map((item) => ("url" in item ? 1 : (item.size ?? item.blob.size)));
  const total = sizes.reduce((sum, size) => sum + size, 0);
  const done = run.stored.reduce((sum, one) => sum + one.bytes, 0);
  return (
    <div class="notice running" role="status">
      <p>{current ? `Importing ${current.name}` : "Importing"}{items.length > 1 ? ` (${run.at + 1} of ${items.length})` : ""}</p>
      <p class="row">
        <progress aria-label="Imported" max={total} value={done || undefined} />
        <button onClick={onStop}>Stop</button>
      </p>
      {done > 0 && <p class="soft">{bytes(done)} of {bytes(total)}{!Number.isNaN(insertedBy(run)) && `, ${quads(insertedBy(run))} added`}</p>}
    </div>
  );
}

function Done({ run }: { run: Run }) {
  const added = insertedBy(run);
  return (
    <div class="notice good" role="status">
      <p>{Number.isNaN(added) ? "It is stored. There is no count, because it went into graphs that you may not read." : added > 0 ? `${quads(added)} ${added === 1 ? "was" : "were"} added.` : "Nothing was added: all of it is there already, or there is no statement in it."}</p>
      {run.prefixes && <Prefixes {...run.prefixes} />}
      <p class="row"><Links target={run.plan.target} /></p>
    </div>
  );
}

function Prefixes({ stored, kept, problem }: PrefixReport) {
  const names = (list: string[]) => list.slice(0, prefixesNamedMax).map((name) => `${name}:`).join(" ") + (list.length > prefixesNamedMax ? ` and ${count(list.length - prefixesNamedMax)} more` : "");
  return (
    <>
      {stored.length > 0 && <p>The dataset has these new prefixes: <code>{names(stored)}</code></p>}
      {kept.length > 0 && <p>These prefixes keep the other namespace that the dataset has for them: <code>{names(kept)}</code></p>}
      {problem && <p>{stored.length > 0 ? "The other" : "The"} prefixes were not stored. {capital(problem)}</p>}
    </>
  );
}

function Links({ target }: { target: Target }) {
  if (target.kind === "said") return <a href={linkTo("explore")}>Explore the graphs</a>;
  return <a href={linkTo("explore", { graph: target.kind === "named" ? target.graph : "" })}>Explore the graph</a>;
}
