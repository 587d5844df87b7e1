// Shows how the nodes' folders are encrypted, how far erasures are, which graphs expire, the
// ledgers, and who is logged in with a browser.
import { who } from "../../api/session";
import type * as api from "../../api/types";
import { count } from "../../ui/format";
import { ledgers } from "./ledgers";
import { Logins } from "./logins";
import { PolledSection } from "./polled_section";
import { Cell, Row, Table } from "./table";
import { moment } from "./text";

const everyMs = 5000;
const rowsMax = 200;

export function Protection() {
  return (
    <>
      <PolledSection id="encryption" title="Encryption" path="/keys" needs="operate" everyMs={everyMs} show={encryption} />
      <PolledSection id="erasures" title="Erasures" path="/erasures" needs="admin" everyMs={everyMs} show={erasures} />
      <PolledSection id="expiry" title="Graphs that expire" path="/expiry" needs="admin" everyMs={everyMs} show={rules} />
      <PolledSection id="ledgers" title="Ledgers" path="/ledgers" everyMs={everyMs} show={ledgers} />
      {who.value?.name && <Logins everyMs={everyMs} rowsMax={rowsMax} />}
    </>
  );
}

const keyColumns = [{ title: "Node" }, { title: "Folder" }, { title: "Files left", number: true }, { title: "Next rotation" }, { title: "Master key" }];

export const isUnencrypted = (keys: api.Keys): boolean => keys.encryption !== "on" && keys.nodes.every(({ state }) => state === "plain");

function encryption(keys: api.Keys) {
  const { nodes, destroyable } = keys;
  if (isUnencrypted(keys))
    return <p class="soft">No folder is encrypted. Start the nodes with <code>--master-key</code>, and run <code>quadraft config set encryption on</code>.</p>;
  return (
    <>
      <Table label="Encryption" columns={keyColumns}>
        {nodes.map((one) => (
          <Row key={one.node} marked={one.stalled || one.state === "unknown"}>
            <Cell title="Node">{one.node}</Cell>
            <Cell title="Folder">{one.state}{one.stalled && ", stalled"}{one.problem && `: ${one.problem}`}</Cell>
            <Cell title="Files left" number>{one.files_left === undefined ? "–" : count(one.files_left)}</Cell>
            <Cell title="Next rotation">{one.next_rotation ? moment(one.next_rotation) : "–"}</Cell>
            <Cell title="Master key" wide><span class="breaks">{one.master_key ?? "–"}</span></Cell>
          </Row>
        ))}
      </Table>
      {destroyable.map((key) => (
        <p key={key} class="soft breaks">No member needs the master key {key}. It may be destroyed, unless backups or copies of folders still use it.</p>
      ))}
    </>
  );
}

const erasureColumns = [{ title: "Erasure" }, { title: "Kind" }, { title: "Time" }, { title: "Quads", number: true }, { title: "State" }];

function erasureState({ nodes_done: nodesDone, unconfirmed, holding }: api.Erasure, places: api.BackupPlace[]) {
  const foreignAmong = (names: string[]) => places.filter(({ name, foreign }) => foreign && names.includes(name)).map(({ name }) => name).join(" and ");
  if (!nodesDone) return <>The nodes still have traces. Run <code>quadraft compact --erase</code>.</>;
  if (unconfirmed.length > 0) {
    const foreign = foreignAmong(unconfirmed);
    return <>A restore from {unconfirmed.join(" or ")} would bring the data back. Run <code>quadraft backup confirm</code> there{foreign && <>, with <code>--foreign</code> for {foreign}</>}.</>;
  }
  if (holding.length === 0) return "Done";
  const foreign = foreignAmong(holding);
  if (foreign) return <>An earlier cluster's backups in {foreign} hold the text. Delete them, and run <code>quadraft erase forget</code>.</>;
  return <>Older backups in {holding.join(" and ")} hold the text. <code>quadraft backup expire --erased</code> deletes them.</>;
}

// An erasure does not count the quads of a graph that it drops.
const erasedQuads = ({ kind, quads }: api.Erasure): string => (kind === "subject" ? count(quads) : "whole graph");

function SiteNotice({ site: { graph, dataset, url, site, unconfirmed } }: { site: api.UnconfirmedSite }) {
  return (
    <p class="attention breaks">
      {url ?? `Site ${site}`} has not confirmed {count(unconfirmed)} of the erasures of {graph}{dataset && ` in the dataset ${dataset}`}.{" "}
      {url ? <>Run <code>quadraft merge sync</code>.</> : <>Let it sync, or run <code>quadraft merge leave --visitor</code> if it no longer exists.</>}
    </p>
  );
}

function erasures({ count: all, lost, unfinished, erasures: listed, places, sites = [] }: api.Erasures) {
  if (all === 0) return <p class="soft">Nothing has been erased with <code>quadraft erase</code>.</p>;
  const sorted = [...listed].sort((a, b) => Number(a.done) - Number(b.done) || b.number - a.number);
  return (
    <>
      {unfinished > 0 && <p class="attention">{count(unfinished)} of {count(all)} {unfinished === 1 ? "is" : "are"} unfinished.</p>}
      {lost > 0 && <p class="attention">A recovery has lost {count(lost)} of the entries. The audit log has their hashes. Erase those IRIs again, unless the list has them under new numbers.</p>}
      {sites.map((site, i) => <SiteNotice key={i} site={site} />)}
      <Table label="Erasures" columns={erasureColumns}>
        {sorted.map((one) => (
          <Row key={one.number} marked={!one.done}>
            <Cell title="Erasure">{one.number}</Cell>
            <Cell title="Kind"><span class="breaks">{one.kind}{one.dataset && ` in ${one.dataset}`}{one.from_peer && ", from another site"}</span></Cell>
            <Cell title="Time">{moment(one.time)}</Cell>
            <Cell title="Quads" number>{erasedQuads(one)}</Cell>
            <Cell title="State" wide><span class="breaks">{erasureState(one, places)}</span></Cell>
          </Row>
        ))}
      </Table>
      {all > sorted.length && <p class="soft">These are the oldest unfinished and the newest of {count(all)} erasures.</p>}
    </>
  );
}

const ruleColumns = [{ title: "Graph" }, { title: "Expires" }, { title: "Action" }];

function rules({ rules: listed }: api.ExpiryRules) {
  if (listed.length === 0) return <p class="soft">No graph expires.</p>;
  return (
    <>
      <Table label="Graphs that expire" columns={ruleColumns}>
        {listed.slice(0, rowsMax).map((one) => (
          <Row key={one.graph}>
            <Cell title="Graph" wide><code class="breaks">{one.graph}</code></Cell>
            <Cell title="Expires">{moment(one.expires)}</Cell>
            <Cell title="Action">{one.erase ? "erase" : "drop"}</Cell>
          </Row>
        ))}
      </Table>
      {listed.length > rowsMax && <p class="soft">These are the next {count(rowsMax)} of {count(listed.length)}. <code>quadraft graph rules</code> lists all.</p>}
    </>
  );
}
