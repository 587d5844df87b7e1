// When disks, memory and processors run out, what more nodes would give, and what is idle
// (docs/capacity.md).
import type * as api from "../../api/types";
import { bytes, count } from "../../ui/format";
import { daySeconds } from "./findings";
import { Unanswered } from "./missing";
import { PolledSection } from "./polled_section";
import { Cell, Row, Table } from "./table";
import { age } from "./text";

const soonSeconds = 14 * daySeconds;
const resources = [["Disk", "disk"], ["Memory", "memory"], ["Processors", "processor"]] as const;
const nodeColumns = [{ title: "Node" }, ...resources.map(([title]) => ({ title }))];
const sizeColumns = [{ title: "Nodes" }, { title: "Disks" }, { title: "Processors" }, { title: "Requests a second, at most", number: true }];

function outlookOf({ per_day: perDay, per_day_error: error = 0, runs_out_s: expected, earliest_s: earliest = 0, latest_s: latest = 0 }: api.Resource): string {
  if (perDay === undefined) return "too few samples for a trend";
  if (expected === undefined) return perDay > 0 && perDay <= error ? "the growth is uncertain" : "no end in sight";
  return expected === 0 ? "used up" : `runs out in ${age(expected)} (${age(earliest)} to ${age(latest)})`;
}

function Use({ title, use }: { title: string; use: api.Resource | undefined }) {
  if (!use?.limit) return <Cell title={title} wide>–</Cell>;
  const ofTime = title === "Processors";
  const amount = ofTime ? Math.max(use.used, use.peak) : use.used;
  return (
    <Cell title={title} wide>
      <span class="use">
        <span>
          <meter value={amount} max={use.limit} aria-label={`${title} in use`} />{" "}
          {ofTime ? `${Math.round((100 * amount) / use.limit)} % at the peak` : `${bytes(amount)} of ${bytes(use.limit)}`}
        </span>
        <small class={(use.runs_out_s ?? Infinity) < soonSeconds ? "attention" : "soft"}>{outlookOf(use)}</small>
      </span>
    </Cell>
  );
}

function Sizes({ sizes }: { sizes: api.ClusterSize[] }) {
  return (
    <Table label="Sizes of the cluster" columns={sizeColumns}>
      {sizes.map(({ added, nodes, disk, processor, requests_per_second: requests }) => (
        <Row key={added}>
          <Cell title="Nodes">{nodes} {added === 0 ? "(now)" : `(+${added})`}</Cell>
          <Use title="Disks" use={disk} />
          <Use title="Processors" use={processor} />
          <Cell title="Requests a second, at most" number>{requests === undefined ? "–" : count(Math.round(requests))}</Cell>
        </Row>
      ))}
    </Table>
  );
}

// The node that runs out of anything first is at the top.
const soonestOf = (one: api.NodeForecast) => Math.min(...resources.map(([, name]) => one[name]?.runs_out_s ?? Number.MAX_SAFE_INTEGER));

function show(forecast: api.Forecast) {
  const { nodes, sizes, idle, nodes_wanted: wanted } = forecast;
  return (
    <>
      <Unanswered page={forecast} />
      <p>
        {wanted !== undefined && `For its data and its load, the cluster wants ${wanted === 1 ? "one node" : `${wanted} nodes`}. `}
        The samples cover {age(Math.max(0, ...nodes.map(({ span_s: span }) => span)))}.
      </p>
      {sizes.length > 0 && <><h3>With more nodes</h3><Sizes sizes={sizes} /></>}
      {idle.length > 0 && <><h3>Idle capacity</h3><ul>{idle.map(({ resource, what }) => <li key={resource}>{what}</li>)}</ul></>}
      <h3>Each node</h3>
      <Table label="Forecasts of the nodes" columns={nodeColumns}>
        {[...nodes].sort((a, b) => soonestOf(a) - soonestOf(b) || a.node - b.node).map((one) => (
          <Row key={one.node}>
            <Cell title="Node">{one.node}</Cell>
            {resources.map(([title, name]) => <Use key={name} title={title} use={one[name]} />)}
          </Row>
        ))}
      </Table>
    </>
  );
}

export function Capacity() {
  return <PolledSection id="capacity" title="Capacity" path="/forecast" everyMs={60_000} show={show} />;
}
