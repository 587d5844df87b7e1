// Gives and revokes rights on graphs.
import { dataset, firstDataset } from "../../api/dataset_choice";
import { datasetChoices, hasOtherDatasets } from "../../api/datasets";
import { send } from "../../api/http";
import type { Action } from "../../ui/action";
import { CheckFields, ChoiceField, choicesOf, textOf, textsOf, TextField } from "../../ui/fields";
import { pathOf, type Kind } from "./accounts_api";

const scopes = [
  { value: "graph", text: "one graph" },
  { value: "prefix", text: "the graphs whose names begin with an IRI" },
  { value: "default", text: "the default graph" },
  { value: "dataset", text: "all graphs" },
];

// The words of a grant are separated by spaces, so a value with one would mean something else.
function grantIn(values: FormData): string {
  const [scope, iri, purpose, until] = [textOf(values, "scope"), textOf(values, "iri"), textOf(values, "purpose"), textOf(values, "until")];
  const rights = textsOf(values, "rights");
  const named = scope === "graph" || scope === "prefix";
  if (rights.length === 0) throw new Error("Choose at least one right.");
  if (named !== (iri !== "")) throw new Error(named ? "Give the IRI." : "This choice of graphs takes no IRI.");
  if (/\s/.test(iri + purpose)) throw new Error("The IRI and the purpose cannot have spaces.");
  const place = textOf(values, "dataset") || firstDataset;
  return [textOf(values, "effect"), rights.join(","), purpose && `for ${purpose}`, until && `until ${until}T00:00:00Z`, place !== firstDataset && `in ${place}`, scope, iri].filter(Boolean).join(" ");
}

export function giveGrant(kind: Kind, name: string): Action {
  return {
    verb: "Grant",
    title: `Give the ${kind} ${name} a grant`,
    fields: (
      <>
        <ChoiceField name="effect" label="Effect" choices={choicesOf(["allow", "deny"])} />
        <CheckFields name="rights" label="Rights" choices={["read", "insert", "delete", "manage"]} checked={["read"]} />
        {hasOtherDatasets.value && (
          <ChoiceField name="dataset" label="Dataset" value={dataset.value} choices={[...choicesOf(datasetChoices.value), { value: "*", text: "all datasets" }]} />
        )}
        <ChoiceField name="scope" label="Graphs" choices={scopes} />
        <TextField name="iri" label="IRI" />
        <TextField name="purpose" label="Purpose" hint="If you give one, the grant counts only for requests that state it." />
        <TextField name="until" label="End" type="date" hint="If you give one, the grant ends as that day begins in UTC." />
      </>
    ),
    preview: (values) => ({
      effects: [
        `The ${kind} ${name} gets this grant: ${grantIn(values)}`,
        ...(textOf(values, "effect") === "deny" ? ["A denial overrides every role and every other grant."] : []),
      ],
    }),
    run: async (values) => {
      await send("POST", `${pathOf(kind, name)}/grants`, { body: grantIn(values) });
      return `The ${kind} ${name} has the grant.`;
    },
  };
}

export function revokeGrant(kind: Kind, name: string, grant: string): Action {
  return {
    verb: "Revoke",
    title: `Revoke from the ${kind} ${name}: ${grant}`,
    preview: () => ({
      effects: [grant.startsWith("deny") ? "The roles and the other grants count again for those graphs." : "Open feeds, transactions and sagas lose the right at once, unless a role or another grant gives it too."],
    }),
    run: async () => {
      await send("DELETE", `${pathOf(kind, name)}/grants?${new URLSearchParams({ grant })}`);
      return "The grant was revoked.";
    },
  };
}
