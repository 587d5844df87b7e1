// What runs on all nodes, the longest first, and a button that ends it.
import { useRef, useState } from "preact/hooks";
import { ApiError, send } from "../../api/http";
import type * as api from "../../api/types";
import { bytes, count, duration } from "../../ui/format";
import { messageOf } from "../../ui/notice";
import type { Queries as Listed } from "./api";
import { Unanswered } from "./missing";
import { PolledSection } from "./polled_section";
import { Cell, Row, Table } from "./table";

const columns = [
  { title: "Node" }, { title: "Time", number: true }, { title: "Rows", number: true }, { title: "Memory", number: true },
  { title: "On disk", number: true }, { title: "Done", number: true }, { title: "Query" }, { title: "Cancel", hidden: true },
];

export function Queries({ everyMs }: { everyMs: number }) {
  const [said, setSaid] = useState("");
  const status = useRef<HTMLParagraphElement>(null);
  const cancel = async ({ node, id }: api.RunningQuery) => {
    try {
      await send("DELETE", `/nodes/${node}/queries/${id}`, { signal: AbortSignal.timeout(10_000) });
      setSaid(`Query ${id} was cancelled.`);
    } catch (failed) {
      setSaid(failed instanceof ApiError && failed.status === 404 ? `Query ${id} had ended already.` : `Query ${id} was not cancelled: ${messageOf(failed)}`);
    }
    requestAnimationFrame(() => status.current?.focus()); // The button goes with its row.
  };
  const show = (page: Listed<api.RunningQuery>) => (
    <>
      <p role="status" class="said" ref={status} tabIndex={-1}>{said}</p>
      <Unanswered page={page} />
      <Running queries={page.queries} cancel={cancel} />
      {page.omitted > 0 && <p class="soft">{count(page.omitted)} shorter queries are not listed.</p>}
    </>
  );
  return <PolledSection id="running" title="Running queries of all nodes" path="/cluster/queries" needs="operate" everyMs={everyMs} show={show} />;
}

function Running({ queries, cancel }: { queries: api.RunningQuery[]; cancel: (query: api.RunningQuery) => Promise<void> }) {
  if (queries.length === 0) return <p class="soft">No query runs now.</p>;
  return (
    <Table label="Running queries" columns={columns}>
      {queries.map((one) => (
        <Row key={`${one.node} ${one.id}`}>
          <Cell title="Node">{one.node}</Cell>
          <Cell title="Time" number>{duration(one.ms)}</Cell>
          <Cell title="Rows" number>{one.rows === undefined ? "–" : count(one.rows)}</Cell>
          <Cell title="Memory" number>{one.memory_bytes === undefined ? "–" : bytes(one.memory_bytes)}</Cell>
          <Cell title="On disk" number>{one.spilled_bytes === undefined ? "–" : bytes(one.spilled_bytes)}</Cell>
          <Cell title="Done" number>{one.progress === undefined ? "–" : `${Math.round(100 * one.progress)} %`}</Cell>
          <Cell wide><QueryText text={one.query} /></Cell>
          <Cell><button onClick={() => void cancel(one)} aria-label={`Cancel query ${one.id} on node ${one.node}`}>Cancel</button></Cell>
        </Row>
      ))}
    </Table>
  );
}

// Its beginning; the whole text once it is opened.
export function QueryText({ text }: { text: string }) {
  const line = text.replace(/\s+/g, " ").trim();
  if (line === text && line.length < 100) return <code class="text">{text}</code>;
  return (
    <details class="text">
      <summary><code>{line.slice(0, 300)}</code></summary>
      <pre tabIndex={0}>{text}</pre>
    </details>
  );
}
