// Shows how far each ledger is, and its public key.
import type * as api from "../../api/types";
import { count } from "../../ui/format";
import { Cell, Row, Table } from "./table";
import { moment } from "./text";

const columns = [{ title: "Ledger" }, { title: "Leaves", number: true }, { title: "Cosigned", number: true }, { title: "Gaps", number: true }, { title: "Newest leaf" }, { title: "Public key" }];

function cosignedLeaves({ tree, cosigned }: api.Ledger): string {
  const sizes = cosigned.filter(({ origin }) => origin === tree?.origin).map(({ size }) => size);
  return sizes.length === 0 ? "–" : count(Math.max(...sizes));
}

export function ledgers({ ledgers: listed }: api.Ledgers) {
  if (listed.length === 0) return <p class="soft">There is no ledger. <code>quadraft ledger create</code> begins a signed log of changes.</p>;
  return (
    <Table label="Ledgers" columns={columns}>
      {listed.map((one) => (
        <Row key={one.name} marked={one.gaps > 0}>
          <Cell title="Ledger"><span class="breaks">{one.name}</span>{one.state !== "following" && `, ${one.state}`}</Cell>
          <Cell title="Leaves" number>{one.tree ? count(one.tree.size) : "–"}</Cell>
          <Cell title="Cosigned" number>{cosignedLeaves(one)}</Cell>
          <Cell title="Gaps" number>{count(one.gaps)}</Cell>
          <Cell title="Newest leaf">{one.time ? moment(one.time) : "–"}</Cell>
          <Cell title="Public key" wide><code class="breaks">{one.key}</code></Cell>
        </Row>
      ))}
    </Table>
  );
}
