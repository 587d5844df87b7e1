// What came of a run.
import type { ComponentChildren } from "preact";
import { useMemo, useState } from "preact/hooks";
import { bytes, count, duration } from "../../../ui/format";
import { Notice } from "../../../ui/notice";
import { findLiterals } from "../map/literals";
import { MapView } from "../map/map";
import { Switch } from "../plan";
import { confirm, forget, unitOf, type Run } from "../run";
import type { Tab } from "../tabs";
import { Download } from "./download";
import { Empty } from "./empty";
import { Graph } from "./graph";
import { Table } from "./table";
import { AnswerText } from "./text";

type View = "table" | "graph" | "text" | "map";

interface Props {
  tab: Tab;
  run: Run;
  runInAll: () => void;
  show: () => void; // Where the error is.
}

export function Result({ tab, run, runInAll, show }: Props) {
  const [wanted, setWanted] = useState<View>();
  const ended = run.phase !== "running" && run.rows !== undefined;
  const hasGeometries = useMemo(() => ended && findLiterals(run, 1).literals.length > 0, [ended, run.rows]);
  if (run.phase === "confirm") return <Confirm tab={tab} run={run} />;
  if (run.phase === "failed") {
    return (
      <Notice kind="error">
        {run.message}
        {run.message?.includes("consistency=local") && <div>On this page, choose “what the node has” under Data.</div>}
        {run.place && <div><button class="quiet" onClick={show}>Show line {run.place.line}, column {run.place.column}</button></div>}
      </Notice>
    );
  }
  if (run.form === "update") return <Updated run={run} />;
  const rows = run.rows;
  if (!rows) return <Waiting>{run.phase === "cancelled" ? "Cancelled before any result arrived." : `Running… ${duration(run.ms)}`}</Waiting>;
  const whole = run.phase === "done";
  const views: [View, string][] = [["table", "Table"], ["text", run.triples && !run.quads ? "Turtle" : "Text"]];
  if (run.triples) views.unshift(["graph", "Graph"]);
  if (hasGeometries) views.push(["map", "Map"]);
  const [view] = views.find(([one]) => one === wanted) ?? views[0]!;
  const limit = limitOf(run.text);
  return (
    <section class="q-result" aria-label="Answer">
      <div class="q-head">
        <span role="status">
          {run.answer === undefined && <><strong>{count(run.seen)}</strong> {unitOf(run)}{run.seen === 1 ? "" : "s"} · </>}
          {duration(run.ms)} · {bytes(rows.bytes)}
          {run.phase === "running" && " · still coming"}
        </span>
        {whole && limit !== undefined && limit > 0 && run.seen === limit && <span class="soft">As many as LIMIT allows; there may be more.</span>}
        <span class="q-end">
          {run.answer === undefined && run.seen > 0 && <Switch choices={views} value={view} change={setWanted} label="Form of the answer" />}
          {run.phase !== "running" && <Download run={run} name={tab.name} />}
        </span>
      </div>
      {run.phase === "broken" && <Notice kind="error"><strong>This answer is incomplete.</strong> {run.message}</Notice>}
      {run.warning && <Notice><strong>Warning:</strong> {run.warning}</Notice>}
      {run.phase === "cancelled" && <Notice>Cancelled. These are only the results that had arrived by then.</Notice>}
      {run.answer !== undefined && <p class="q-answer">{run.answer ? "Yes, the data have a match for this pattern." : "No, nothing in the data matches this pattern."}</p>}
      {run.answer === undefined && run.seen === 0 && whole && <Empty run={run} runInAll={runInAll} />}
      {run.answer === undefined && run.seen > 0 && view === "table" && <Table key={run.text} run={run} />}
      {run.answer === undefined && run.seen > 0 && view === "text" && <AnswerText run={run} />}
      {view === "map" && <MapView run={run} />}
      {run.answer === undefined && run.seen > 0 && view === "graph" && (run.phase === "running" ? <p class="q-line soft">The picture is drawn when the answer is complete.</p> : <Graph run={run} />)}
    </section>
  );
}

// The limit of the query itself, which stands behind all of its braces.
function limitOf(text: string): number | undefined {
  const match = /\blimit\s+(\d+)[^{}]*$/i.exec(text.replace(/#.*$/gm, ""));
  return match ? Number(match[1]) : undefined;
}

// In the frame that the answer will have, so that nothing jumps when it comes.
function Waiting({ children }: { children: ComponentChildren }) {
  return (
    <section class="q-result" aria-label="Progress">
      <div class="q-head"><span role="status">{children}</span></div>
    </section>
  );
}

const quads = (number: number) => `${count(number)} quad${number === 1 ? "" : "s"}`;

// It never takes the focus: a user who goes on typing would press its button with the next space.
function Confirm({ tab, run }: { tab: Tab; run: Run }) {
  const { changes } = run;
  const nothing = changes && changes.inserted + changes.deleted === 0;
  return (
    <section class="q-confirm" aria-label="Confirm the update">
      <p role="status">
        {!changes && "This is an update: it changes the data. This node cannot tell beforehand how much."}
        {nothing && "This update would change nothing: its changes are already in place, or no pattern matches."}
        {changes && !nothing && (
          <>
            This update would {changes.inserted > 0 && <>add <strong>{quads(changes.inserted)}</strong></>}
            {changes.inserted > 0 && changes.deleted > 0 && " and "}
            {changes.deleted > 0 && <>delete <strong>{quads(changes.deleted)}</strong></>}.
          </>
        )}
      </p>
      {changes?.warning && <Notice kind="error">{changes.warning}</Notice>}
      <p class="row">
        <button class="main" onClick={() => void confirm(tab.id, run)}>{nothing ? "Run it anyway" : "Change the data"}</button>
        <button onClick={() => forget(tab.id)}>Cancel</button>
      </p>
    </section>
  );
}

function Updated({ run }: { run: Run }) {
  if (run.phase === "running") return <Waiting>{run.sent ? "Changing the data…" : "Finding out what would change…"} {duration(run.ms)}</Waiting>;
  if (run.phase === "withdrawn") return <Notice>The text has changed, so the update was not made. Run it again to see what it would change now.</Notice>;
  if (run.phase === "cancelled") return <Notice>Cancelled. Nothing was changed.</Notice>;
  if (!run.changes) return <Notice kind="good">Done in {duration(run.ms)}. There are no counts, because it may write to graphs that you may not read.</Notice>;
  return <Notice kind="good">Done in {duration(run.ms)}: {quads(run.changes.inserted)} added, {quads(run.changes.deleted)} deleted.</Notice>;
}
