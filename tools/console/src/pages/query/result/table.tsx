// Rows as a table that is sorted and filtered here, without asking the node again.
import { useEffect, useMemo, useState } from "preact/hooks";
import type { Term } from "../../../api/sparql";
import { linkTo } from "../../../router";
import { count } from "../../../ui/format";
import { declaredPrefixes, namespaceOf, shorten, type Prefixes } from "../../../ui/prefixes";
import { VirtualTable, type Cell as Place } from "../../../ui/virtual_table";
import { Blanks } from "../../../ui/visible";
import { copyText } from "../copy";
import type { Run } from "../run";
import { Cell, tagOf } from "./cell";
import { arrange, numberRank, type Key } from "./order";
import type { Rows } from "./rows";
import { parseTerm, splitTriple } from "./terms";

const sampledRows = 50; // They say how wide columns are.
const filterDelayMs = 200;
const cachedRowsMax = 500;

function cellReader(rows: Rows, triples: boolean): (row: number) => string[] {
  const cache = new Map<number, string[]>();
  return (row) => {
    let cells = cache.get(row);
    if (!cells) {
      const line = rows.line(row);
      cells = triples ? splitTriple(line) : line.split("\t");
      if (cache.size >= cachedRowsMax) cache.clear();
      cache.set(row, cells);
    }
    return cells;
  };
}

function keyOf(term: Term | undefined): Key {
  if (!term) return { rank: 0, value: "" };
  if (term.type === "bnode") return { rank: 1, value: term.value };
  if (term.type === "uri") return { rank: 2, value: term.value };
  const number = /#(?:\w*(?:integer|decimal|double|float|[iI]nt|[lL]ong|[sS]hort|[bB]yte))$/.test(term.datatype ?? "") ? Number(term.value) : NaN;
  return Number.isNaN(number) ? { rank: 4, value: term.value } : { rank: numberRank, value: number };
}

// "foaf:na" finds IRIs that are shown so and stored in full.
function keeper(rows: Rows, filter: string, own: Prefixes): ((row: number) => boolean) | undefined {
  const text = filter.trim().toLowerCase();
  if (!text) return undefined;
  const [, prefix, local] = /^([\w-]*):(.*)$/.exec(filter.trim()) ?? [];
  const namespace = prefix === undefined ? undefined : namespaceOf(prefix, own);
  const other = namespace && `${namespace}${local}`.toLowerCase();
  return (row) => {
    const line = rows.line(row).toLowerCase();
    return line.includes(text) || (!!other && line.includes(other));
  };
}

export function Table({ run }: { run: Run }) {
  const rows = run.rows!;
  const [filter, setFilter] = useState("");
  const [sorted, setSorted] = useState<{ column: number; down: boolean }>();
  const [order, setOrder] = useState<Uint32Array>();
  const [busy, setBusy] = useState(false);
  const [chosen, setChosen] = useState<Place>();
  const own = useMemo(() => declaredPrefixes(run.text), [run.text]);
  const cells = useMemo(() => cellReader(rows, run.triples ?? false), [rows]);
  const loading = run.phase === "running";

  useEffect(() => {
    setChosen(undefined);
    if (!filter.trim() && !sorted) return setOrder(undefined);
    const abort = new AbortController();
    const timer = setTimeout(async () => {
      setBusy(true);
      const read = cellReader(rows, run.triples ?? false);
      const key = sorted && ((row: number) => keyOf(parseTerm(read(row)[sorted.column] ?? "")));
      const keep = keeper(rows, filter, own);
      try {
        setOrder(await arrange(rows.count, { ...(key && { key }), down: sorted?.down ?? false, ...(keep && { keep }) }, abort.signal));
        setBusy(false);
      } catch {
        // Something else is wanted by now.
      }
    }, filterDelayMs);
    return () => (clearTimeout(timer), abort.abort());
  }, [rows, filter, sorted, loading]);

  const widths = Math.min(run.seen, sampledRows);
  const columns = useMemo(() => rows.names.map((title, column) => {
    let width = title.length + 3;
    for (let row = 0; row < widths; ++row) {
      const term = parseTerm(cells(row)[column] ?? "");
      if (!term) continue;
      const text = term.type === "uri" ? shorten(term.value, own) : `${term.value} ${tagOf(term, own)}`;
      width = Math.max(width, text.length + 2);
    }
    return { title, width: Math.max(8, Math.min(width, rows.names.length > 3 ? 36 : 48)) };
  }), [rows, rows.names, widths]);

  const rowOf = (at: number) => (order ? order[at]! : at);
  const termAt = (place: Place) => parseTerm(cells(rowOf(place.row))[place.column] ?? "");
  const shown = order ? order.length : run.seen;
  const term = chosen && chosen.row < shown ? termAt(chosen) : undefined;
  return (
    <div class="q-table">
      <div class="q-filter">
        <input type="search" aria-label="Filter rows" placeholder="Filter rows" value={filter} onInput={(event) => setFilter(event.currentTarget.value)} />
        <span class="soft" role="status">
          {busy ? "Working…" : order && filter.trim() ? `${count(shown)} of ${count(rows.count)}` : ""}
          {loading && order ? " of what has come so far" : ""}
        </span>
      </div>
      <VirtualTable
        label="Results" count={shown} columns={columns} chosen={chosen} choose={setChosen} sorted={sorted}
        cell={(row, column) => <Cell term={termAt({ row, column })} own={own} />}
        copy={(place) => void copyText(termAt(place)?.value ?? "")}
        sort={(column) => setSorted(sorted?.column !== column ? { column, down: false } : sorted.down ? undefined : { column, down: true })}
      />
      {term && <Whole term={term} own={own} name={columns[chosen!.column]?.title ?? ""} />}
    </div>
  );
}

// All of the chosen cell, however long it is.
function Whole({ term, own, name }: { term: Term; own: Prefixes; name: string }) {
  const tag = term.type === "literal" ? tagOf(term, own) : "";
  return (
    <div class="q-whole" role="region" aria-label="Chosen cell">
      <span class="soft">{name}</span>
      <span class="q-value" tabIndex={0}>{term.type === "bnode" ? `_:${term.value}` : <bdi><Blanks text={term.value} /></bdi>}{tag && <small class="tag">{tag}</small>}</span>
      <button class="quiet" onClick={() => void copyText(term.value)}>Copy</button>
      {term.type === "uri" && <a href={linkTo("explore", { iri: term.value })}>Explore</a>}
    </div>
  );
}
