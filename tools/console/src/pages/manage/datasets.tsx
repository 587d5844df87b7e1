// Lists, creates and drops the datasets of the cluster.
import { useState } from "preact/hooks";
import { chooseDataset, dataset, datasetPath, firstDataset, isDatasetName } from "../../api/dataset_choice";
import { readDatasets } from "../../api/datasets";
import { send } from "../../api/http";
import { ActionButton, changes, type Action } from "../../ui/action";
import { ChoiceField, choicesOf, textOf, TextField } from "../../ui/fields";
import { usePoll } from "../../ui/poll";
import { Copy } from "../cluster/copy";
import { Missing, Waiting } from "../cluster/missing";
import { Cell, Row, Table } from "../cluster/table";
import { DatasetSize } from "./dataset_size";

const everyMs = 10_000;
// Counting may read a whole dataset, so the page counts only so many by itself.
const countedMax = 10;
const columns = [{ title: "Name" }, { title: "Quads", number: true }, { title: "SPARQL endpoint" }, { title: "Entailment" }, { title: "Actions", hidden: true }];
const ofCluster = { value: "cluster", text: "as the cluster's setting" };

const create: Action = {
  verb: "Create a dataset",
  title: "Create a dataset",
  fields: (
    <>
      <TextField name="name" label="Name" hint="It becomes a part of the dataset's URLs." required />
      <ChoiceField name="entailment" label="Entailment" choices={[ofCluster, ...choicesOf(["none", "rdfs", "owl2-rl"])]} />
    </>
  ),
  run: async (values) => {
    const [name, entailment] = [textOf(values, "name"), textOf(values, "entailment")];
    if (!isDatasetName(name)) throw new Error("A name has up to 64 letters, digits, _ . and -, and begins with a letter or a digit.");
    const body = new URLSearchParams({ dbName: name, ...(entailment !== ofCluster.value && { entailment }) });
    await send("POST", "/$/datasets", { body });
    return `The dataset ${name} was created. Choose it at the top of the page.`;
  },
};

function drop(name: string): Action {
  return {
    verb: "Drop",
    title: `Drop the dataset ${name}`,
    preview: () => ({
      effects: [`All quads, prefixes, indexes and feeds of ${name} are deleted.`],
      warnings: ["Only a backup can bring the dataset back."],
    }),
    run: async () => {
      await send("DELETE", `/$/datasets/${encodeURIComponent(name)}`);
      if (name === dataset.value) chooseDataset(firstDataset);
      return `The dataset ${name} was dropped.`;
    },
  };
}

export function Datasets() {
  const { value: all, error } = usePoll((signal) => readDatasets({ signal }), everyMs, [changes.value]);
  const [wanted, setWanted] = useState<string[]>([]);
  const urlOf = (name: string) => `${location.origin}${datasetPath(name)}/sparql`;
  if (error) return <Missing what="datasets" error={error} />;
  if (!all) return <Waiting />;
  return (
    <section aria-labelledby="datasets">
      <div class="row"><h2 id="datasets">Datasets</h2><ActionButton needs="admin" action={create} /></div>
      <Table label="Datasets" columns={columns}>
        {all.map(({ name, entailment }, at) => (
          <Row key={name}>
            <Cell title="Name"><code class="breaks">{name}</code></Cell>
            <Cell title="Quads" number>
              {at < countedMax || wanted.includes(name) ? <DatasetSize name={name} />
                : <button class="quiet" aria-label={`Count the quads of ${name}`} onClick={() => setWanted([...wanted, name])}>Count</button>}
            </Cell>
            <Cell title="Endpoint" wide><code class="breaks">{urlOf(name)}</code></Cell>
            <Cell title="Entailment" wide>{entailment || ofCluster.text}</Cell>
            <Cell wide>
              <div class="buttons-cell">
                {name !== firstDataset && <ActionButton needs="admin" action={drop(name)} />}
                <Copy text={urlOf(name)} what={`the endpoint of ${name}`} />
              </div>
            </Cell>
          </Row>
        ))}
      </Table>
    </section>
  );
}
