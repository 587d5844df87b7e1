// A plan as a tree whose branches fold. A fragment begins folded, since it has a row for each shard.
import type * as api from "../../api/types";
import { bytes, count } from "../../ui/format";
import { shortenAll, type Prefixes } from "../../ui/prefixes";

// The schema Plan of docs/http.md. An estimate has no measurements.
export type Operator = Partial<Omit<api.Plan, "children">> & Pick<api.Plan, "operator" | "details"> & { children: Operator[] };

const time = (ms: number) => `${ms >= 100 ? count(Math.round(ms)) : Number(ms.toPrecision(2))} ms`;
const shardsOf = ({ children }: Operator) => children.filter(({ shard }) => shard !== undefined);

function figuresOf(one: Operator): string {
  const shards = shardsOf(one);
  const expected = one.expected_rows === undefined || one.shard !== undefined || one.has_estimate === false ? "" : count(Math.round(one.expected_rows));
  return [
    one.rows === undefined ? expected && `${expected} rows expected` : `${count(one.rows)} ${one.rows === 1 ? "row" : "rows"}${expected && ` (${expected} expected)`}`,
    // The shards work before the other operators do, and beside each other.
    shards.length > 0
      ? `${shards.length === 1 ? "one shard" : `${shards.length} shards`}, ${time(Math.max(...shards.map(({ ms = 0 }) => ms)))} in the slowest`
      : one.rows !== undefined && one.own_ms !== undefined && time(one.own_ms),
    !!one.memory_bytes && `${bytes(one.memory_bytes)} of memory`,
    !!one.spilled_bytes && `${bytes(one.spilled_bytes)} on disk`,
  ].filter(Boolean).join(", ");
}

export function PlanTree({ one, own }: { one: Operator; own: Prefixes }) {
  const line = (
    <span class="q-operator">
      <span><b>{one.operator}</b> <code>{shortenAll(one.details, own)}</code></span>
      <span class="soft">{figuresOf(one)}</span>
    </span>
  );
  if (one.children.length === 0) return <div class="q-leaf">{line}</div>;
  return (
    <details open={shardsOf(one).length === 0}>
      <summary>{line}</summary>
      <div class="q-inputs">{one.children.map((child, at) => <PlanTree key={at} one={child} own={own} />)}</div>
    </details>
  );
}
