// Lists the cluster's open transactions, and the selected dataset's named feeds, stuck sagas and
// triggers. A user who is not an operator sees only their own.
import type * as api from "../../api/types";
import { count, duration } from "../../ui/format";
import { PolledSection } from "./polled_section";
import { Cell, Row, Table } from "./table";
import { age, moment, nodes } from "./text";

const everyMs = 2000;
const rowsMax = 200;

export function Applications() {
  return (
    <>
      <PolledSection id="transactions" title="Open transactions" path="/transactions" everyMs={everyMs} show={transactions} />
      <PolledSection id="feeds" title="Named feeds" path="/feeds" everyMs={everyMs} show={feeds} />
      <PolledSection id="sagas" title="Stuck sagas" path={`/sagas?state=stuck&limit=${rowsMax}`} everyMs={everyMs} show={sagas} />
      <PolledSection id="triggers" title="Triggers" path="/triggers" everyMs={everyMs} show={triggers} />
    </>
  );
}

const transactionColumns = [
  { title: "Transaction" }, { title: "Node", number: true }, { title: "User" }, { title: "State" },
  { title: "Open for", number: true }, { title: "Idle for", number: true }, { title: "Requests", number: true },
];

function transactions({ open, transactions: listed, unreachable }: api.OpenTransactions) {
  const oldest = [...listed].sort((a, b) => b.age_ms - a.age_ms).slice(0, rowsMax);
  return (
    <>
      {unreachable.length > 0 && <p class="attention">The list lacks the transactions of {nodes(unreachable)}, which did not answer.</p>}
      {open === 0 ? <p class="soft">No transaction is open.</p> : (
        <Table label="Open transactions" columns={transactionColumns}>
          {oldest.map((one) => (
            <Row key={one.name}>
              <Cell title="Transaction"><code>{one.name}</code></Cell>
              <Cell title="Node" number>{one.node}</Cell>
              <Cell title="User">{one.user || one.client}</Cell>
              <Cell title="State">{one.state}{one.read_only && ", read-only"}</Cell>
              <Cell title="Open for" number>{duration(one.age_ms)}</Cell>
              <Cell title="Idle for" number>{duration(one.idle_ms)}</Cell>
              <Cell title="Requests" number>{count(one.requests)}</Cell>
            </Row>
          ))}
        </Table>
      )}
      {open > oldest.length && <p class="soft">These are the oldest {count(oldest.length)} of {count(open)}.</p>}
      {open > 0 && <p class="soft"><code>quadraft transaction rollback NAME</code> ends one.</p>}
    </>
  );
}

const feedColumns = [{ title: "Feed" }, { title: "Owner" }, { title: "State" }, { title: "Lag", number: true }];
const feedStates = {
  held: "Its changes are kept.",
  expired: "Its hold has ended, so its changes may be gone.",
  reset: "Its consumer must start again.",
};

function feeds({ feeds: listed }: api.NamedFeeds) {
  if (listed.length === 0) return <p class="soft">There is no named feed.</p>;
  return (
    <Table label="Named feeds" columns={feedColumns}>
      {listed.map((one) => (
        <Row key={one.name} marked={one.state !== "held"}>
          <Cell title="Feed"><code>{one.name}</code></Cell>
          <Cell title="Owner">{one.owner || "–"}</Cell>
          <Cell title="State">{feedStates[one.state]}</Cell>
          <Cell title="Lag" number>{one.lag_seconds === undefined ? "–" : age(one.lag_seconds)}</Cell>
        </Row>
      ))}
    </Table>
  );
}

const sagaColumns = [{ title: "Saga" }, { title: "Id" }, { title: "User" }, { title: "Last change" }, { title: "Reason" }];

function sagas({ paused, sagas: stuck, next }: api.SagaList) {
  return (
    <>
      {paused && <p class="attention">Sagas and triggers are paused after a restore or a recovery. <code>quadraft saga resume</code> lets them go on.</p>}
      {stuck.length === 0 ? <p class="soft">No saga is stuck.</p> : (
        <>
          <Table label="Stuck sagas" columns={sagaColumns}>
            {stuck.map((one) => (
              <Row key={`${one.name}/${one.id}`}>
                <Cell title="Saga"><code>{one.name}</code></Cell>
                <Cell title="Id"><code>{one.id}</code></Cell>
                <Cell title="User">{one.user || "–"}</Cell>
                <Cell title="Last change">{moment(one.changed)}</Cell>
                <Cell title="Reason">{one.reason ?? "–"}</Cell>
              </Row>
            ))}
          </Table>
          <p class="soft">
            {next !== undefined && `These are the first ${count(stuck.length)}. `}
            <code>quadraft saga show</code> has the failing step, and <code>retry</code> or <code>skip</code> resolves it.
          </p>
        </>
      )}
    </>
  );
}

const triggerColumns = [{ title: "Trigger" }, { title: "Saga" }, { title: "State" }, { title: "Problem" }];

function triggers({ triggers: listed }: api.Triggers) {
  if (listed.length === 0) return <p class="soft">There is no trigger.</p>;
  return (
    <Table label="Triggers" columns={triggerColumns}>
      {listed.map((one) => (
        <Row key={one.name} marked={one.gap || one.state === "lost"}>
          <Cell title="Trigger"><code>{one.name}</code></Cell>
          <Cell title="Saga"><code>{one.saga}</code></Cell>
          <Cell title="State">{one.state}</Cell>
          <Cell title="Problem">{one.problem ?? (one.gap ? "It has missed inserts." : "–")}</Cell>
        </Row>
      ))}
    </Table>
  );
}
