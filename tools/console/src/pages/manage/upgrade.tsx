// Shows which formats the members know, and finalizes an upgrade.
import { dryRun } from "../../api/dry_run";
import { send } from "../../api/http";
import type * as api from "../../api/types";
import { ActionButton, changes, type Action } from "../../ui/action";
import { PolledSection } from "../cluster/polled_section";
import { Cell, Row, Table } from "../cluster/table";

const everyMs = 5000;
const columns = [{ title: "Node" }, { title: "Knows formats", number: true }, { title: "Store" }];

const finalize: Action = {
  verb: "Finalize",
  title: "Finalize the upgrade",
  preview: () => dryRun("POST", "/upgrade"),
  run: async () => {
    await send("POST", "/upgrade");
    return "The upgrade is finalized.";
  },
};

function storeOf({ layout = "unknown", needs_restart: restart, obstacle }: api.UpgradeMember): string {
  return `${layout}${restart ? ", which its next start converts" : ""}${obstacle ? `: ${obstacle}` : ""}`;
}

function show({ formats, newest, finalized, members }: api.Upgrade) {
  return (
    <>
      <p class="row">
        {finalized ? `The cluster writes the newest formats, ${formats}.`
          : <>The cluster still writes the formats {formats}, and this program knows {newest}. <ActionButton needs="operate" action={finalize} /></>}
      </p>
      <Table label="Formats" columns={columns}>
        {members.map((member) => (
          <Row key={member.node} marked={member.speaks < newest}>
            <Cell title="Node">{member.node}</Cell>
            <Cell title="Knows formats" number>{member.speaks || "–"}</Cell>
            <Cell title="Store" wide><span class="breaks">{storeOf(member)}</span></Cell>
          </Row>
        ))}
      </Table>
    </>
  );
}

export function Upgrade() {
  return <PolledSection id="upgrade" title="Formats" path="/upgrade" everyMs={everyMs} version={changes.value} show={show} />;
}
