// What has happened in the cluster, a page at a time.
import type * as api from "../../api/types";
import { linkTo } from "../../router";
import { Unanswered } from "./missing";
import { PolledSection } from "./polled_section";
import { Cell, Row, Table } from "./table";
import { clock, day } from "./text";

const columns = [{ title: "Time" }, { title: "Kind" }, { title: "Event" }];

export function Events({ before }: { before: number }) {
  const show = (page: api.Events) => (
    <>
      <Unanswered page={page} />
      <Table label="Events" columns={columns}>
        {page.events.map(({ unix_ms: ms, kind, text }) => (
          <Row key={`${ms} ${text}`}>
            <Cell title="Time">{day(ms / 1000)}, {clock(ms / 1000)}</Cell>
            <Cell title="Kind">{kind}</Cell>
            <Cell wide><span class="breaks">{text}</span></Cell>
          </Row>
        ))}
      </Table>
      <p class="row">
        {before > 0 && <a href={linkTo("cluster", { part: "events" })}>The newest events</a>}
        {page.next_before !== undefined && <a href={linkTo("cluster", { part: "events", before: String(page.next_before) })}>Earlier events</a>}
      </p>
    </>
  );
  const path = `/events?limit=50${before > 0 ? `&before=${before}` : ""}`;
  return <PolledSection id="events" title="Events" path={path} needs="operate" everyMs={10_000} show={show} />;
}
