// Where the shards of an elastic cluster lie, and what moves, is split or merged, or waits.
import type * as api from "../../api/types";
import { ActionButton } from "../../ui/action";
import { bytes, count } from "../../ui/format";
import type { Cluster } from "./api";
import { cancelWork, pauseBalancing, resumeBalancing } from "./placement_actions";
import { ShardLink } from "./shard_link";
import { Cell, Row, Table } from "./table";
import { placeOf } from "./text";

interface Column {
  node: number;
  zone: string;
  placed?: api.PlacedNode;
}

// Without a leader the zones are unknown, and the members still make the columns.
function columnsOf(cluster: Cluster, placed: api.PlacedNode[] | undefined): Column[] {
  const all: Column[] = placed?.map((one) => ({ node: one.node, zone: placeOf(one), placed: one })) ?? cluster.nodes.map(({ node }) => ({ node, zone: "" }));
  return all.sort((a, b) => (a.zone === b.zone ? a.node - b.node : a.zone < b.zone ? -1 : 1));
}

export function roleOf({ leader, members, voters = members, move }: api.Shard, node: number): string | undefined {
  if (move?.from === node) return leader === node ? "leader leaving" : "leaving";
  if (leader === node) return "leader";
  if (move?.to === node) return "arriving";
  return voters.includes(node) ? "replica" : undefined;
}

export function troubleOf({ health }: Cluster, shard: number): string | undefined {
  if (health?.lost_shards.includes(shard)) return "no majority";
  if (health?.stalled_shards.includes(shard)) return "stalled";
  return health?.under_replicated_shards.includes(shard) ? "too few replicas" : undefined;
}

export function ShardMap({ cluster, shards, placed }: { cluster: Cluster; shards: api.Shard[]; placed: api.PlacedNode[] | undefined }) {
  const columns = columnsOf(cluster, placed);
  const zones = [...new Set(columns.map(({ zone }) => zone))];
  const silent = new Set(cluster.nodes.filter(({ answers }) => !answers).map(({ node }) => node));
  const rate = (perSecond: number | undefined) => count(Math.round(perSecond ?? 0));
  return (
    <section aria-labelledby="placement">
      <h2 id="placement">Shard placement</h2>
      <div class="map" role="region" aria-label="Shards by nodes" tabIndex={0}>
        <table aria-label="Placement">
          <thead>
            {zones.some((zone) => zone !== "") && (
              <tr>
                <td colSpan={6} />
                {zones.map((zone) => (
                  <th key={zone} scope="col" class="zone" colSpan={columns.filter((one) => one.zone === zone).length}>
                    {zone === "" ? "No zone" : <>{placed?.some(({ region }) => region) ? "" : "Zone "}<bdi>{zone}</bdi></>}
                  </th>
                ))}
              </tr>
            )}
            <tr>
              <th scope="col">Shard</th>
              {["Buckets", "Quads", "Size", "Reads/s", "Writes/s"].map((title) => <th key={title} scope="col" class="number">{title}</th>)}
              {columns.map(({ node, placed: one }) => (
                <th key={node} scope="col" class="node">
                  Node {node}
                  {one && <small>{one.replicas} with {bytes(one.bytes)}</small>}
                  {one && one.state !== "live" && <small class={one.state === "silent" || one.state === "dead" ? "attention" : undefined}>{one.state}</small>}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {shards.map((shard) => {
              const known = shard.reported !== false;
              const trouble = troubleOf(cluster, shard.shard) ?? (shard.leader === undefined && placed ? "no leader" : undefined);
              const numbers = [count(shard.quads), bytes(shard.bytes), rate(shard.reads_per_second), rate(shard.writes_per_second)];
              return (
                <tr key={shard.shard}>
                  <th scope="row">
                    <ShardLink shard={shard.shard} />
                    {trouble && <small class="attention">{trouble}</small>}
                    {shard.cut && <small>{shard.cut.type === "split" ? "splitting" : "merging"}</small>}
                  </th>
                  <td class="number">{shard.buckets[0]}–{shard.buckets[1]}</td>
                  {numbers.map((text, i) => <td key={i} class="number">{known ? text : "–"}</td>)}
                  {columns.map(({ node }) => {
                    const held = roleOf(shard, node);
                    const role = held && silent.has(node) ? "down" : held;
                    return <td key={node} class="node">{role && <span class={`holds ${role}`}>{role}</span>}</td>;
                  })}
                </tr>
              );
            })}
          </tbody>
        </table>
      </div>
      <p class="soft">Sizes are those of one replica, without the log.{!placed && " The leader does not answer, so this is only what this node knows."}</p>
    </section>
  );
}

const actions = { title: "Actions", hidden: true };
const moveColumns = [{ title: "Move" }, { title: "Shard" }, { title: "From" }, { title: "To" }, { title: "Kind" }, { title: "Progress" }, actions];
const cutColumns = [{ title: "Number" }, { title: "Shards" }, { title: "What" }, { title: "Kind" }, { title: "Progress" }, actions];
const waitColumns = [{ title: "Shards" }, { title: "Kind" }, { title: "Waits because" }];
const shardsNamedMax = 12;

// Many shards wait for the same reason, which is said once.
function waitsOf(balance: api.Balance) {
  const alike = new Map<string, { kind: string; why: string; shards: number[] }>();
  for (const { shard, kind, why } of balance.waiting) {
    const key = `${kind} ${why}`;
    const one = alike.get(key) ?? { kind, why, shards: [] };
    if (shard !== undefined) one.shards.push(shard);
    alike.set(key, one);
  }
  return [...alike];
}

function Progress({ move }: { move: api.Move }) {
  return (
    <span class="text">
      {move.stage}
      {move.stage === "copying" && <> {bytes(move.bytes ?? 0)} <progress aria-label={`Move ${move.id}`} value={move.share ?? 0} /></>}
      {move.waits_for && <span class="soft"> It waits: {move.waits_for}</span>}
    </span>
  );
}

function Cuts({ cuts }: { cuts: api.Cut[] }) {
  return (
    <Table label="Splits and merges under way" columns={cutColumns}>
      {cuts.map((cut) => (
        <Row key={cut.id}>
          <Cell title="Number">{cut.id}</Cell>
          <Cell title="Shards">{cut.shards.join(", ")}</Cell>
          <Cell title="What">{cut.type === "split" ? `split at bucket ${cut.at}` : "merge"}</Cell>
          <Cell title="Kind">{cut.kind}</Cell>
          <Cell title="Progress" wide>
            <span class="text">
              {cut.stage}
              {cut.stage === "counting" && <> <progress aria-label={`Split ${cut.id}`} value={cut.share ?? 0} /></>}
              {cut.waits_for && <span class="soft"> It waits: {cut.waits_for}</span>}
            </span>
          </Cell>
          <Cell><div class="buttons-cell"><ActionButton needs="operate" action={cancelWork(cut.type, cut.id)} /></div></Cell>
        </Row>
      ))}
    </Table>
  );
}

export function Moves({ balance }: { balance: api.Balance }) {
  const node = (number: number | undefined) => (number === undefined ? "–" : `node ${number}`);
  const waits = waitsOf(balance);
  return (
    <section aria-labelledby="moves" class="moves">
      <div class="row">
        <h2 id="moves">Moves, splits and merges</h2>
        <ActionButton needs="operate" action={balance.paused.length > 0 ? resumeBalancing : pauseBalancing} />
      </div>
      {balance.moves.length + balance.cuts.length + waits.length === 0 && <p class="soft">Nothing moves or waits.</p>}
      {balance.paused.length > 0 && <p>These kinds of work are paused: {balance.paused.join(", ")}.</p>}
      {balance.moves.length > 0 && (
        <Table label="Moves under way" columns={moveColumns}>
          {balance.moves.map((move) => (
            <Row key={move.id}>
              <Cell title="Move">{move.id}</Cell>
              <Cell title="Shard">{move.shard}</Cell>
              <Cell title="From">{node(move.from)}</Cell>
              <Cell title="To">{node(move.to)}</Cell>
              <Cell title="Kind">{move.kind}</Cell>
              <Cell title="Progress" wide><Progress move={move} /></Cell>
              <Cell><div class="buttons-cell"><ActionButton needs="operate" action={cancelWork("move", move.id)} /></div></Cell>
            </Row>
          ))}
        </Table>
      )}
      {balance.cuts.length > 0 && <Cuts cuts={balance.cuts} />}
      {waits.length > 0 && (
        <Table label="Moves that wait" columns={waitColumns}>
          {waits.map(([key, { kind, why, shards }]) => (
            <Row key={key}>
              <Cell title="Shards">{shards.length > shardsNamedMax ? `${shards.length} shards` : shards.join(", ") || "all"}</Cell>
              <Cell title="Kind">{kind}</Cell>
              <Cell title="Waits because" wide><span class="text">{why}</span></Cell>
            </Row>
          ))}
        </Table>
      )}
    </section>
  );
}
