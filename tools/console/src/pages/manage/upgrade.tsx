// Shows which formats the members know, and finalizes an upgrade.
import { getJson, send } from "../../api/http";
import { ActionButton, changes, type Action } from "../../ui/action";
import type { Cluster } from "../cluster/api";
import { PolledSection } from "../cluster/polled_section";
import { Cell, Row, Table } from "../cluster/table";

interface Member {
  node: number;
  speaks: number; // This is the newest format that its program is known to support.
  layout?: string;
  needs_restart?: boolean;
  obstacle?: string;
}

interface State {
  formats: number;
  newest: number;
  finalized: boolean;
  members: Member[];
}

const everyMs = 5000;
const columns = [{ title: "Node" }, { title: "Knows formats", number: true }, { title: "Store" }];

const finalize: Action = {
  verb: "Finalize",
  title: "Finalize the upgrade",
  preview: async () => {
    const [{ formats, newest, members }, cluster] = await Promise.all([getJson<State>("/upgrade"), getJson<Cluster>("/cluster")]);
    return {
      effects: [`The cluster may write the formats ${newest} instead of ${formats}.`, "An older program then refuses the nodes' folders. This cannot be undone, so take a backup first."],
      blockers: [
        ...cluster.nodes.filter(({ answers }) => !answers).map(({ node }) => `Node ${node} does not answer. Start it, or remove it.`),
        ...members.filter(({ speaks }) => speaks < newest).map(({ node }) => `Node ${node} is not known to run the new program.`),
      ],
    };
  },
  run: async () => {
    await send("POST", "/upgrade");
    return "The upgrade is finalized.";
  },
};

function storeOf({ layout = "unknown", needs_restart: restart, obstacle }: Member): string {
  return `${layout}${restart ? ", which its next start converts" : ""}${obstacle ? `: ${obstacle}` : ""}`;
}

function show({ formats, newest, finalized, members }: State) {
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
