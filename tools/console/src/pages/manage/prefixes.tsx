// Lists and changes the prefixes that the cluster stores. They are the namespaces of RDF4J's protocol.
import { getJson, send } from "../../api/http";
import { may } from "../../api/session";
import { ActionButton, changes, type Action } from "../../ui/action";
import { textOf, TextField } from "../../ui/fields";
import { usePoll } from "../../ui/poll";
import { Missing, NeedsRight, Waiting } from "../cluster/missing";
import { Cell, Row, Table } from "../cluster/table";

interface Stored {
  path: string; // This is the path of the list.
  prefixes: Map<string, string>;
}

const everyMs = 10_000;
const columns = [{ title: "Prefix" }, { title: "Namespace" }, { title: "Actions", hidden: true }];

async function rowsOf(path: string, signal: AbortSignal) {
  const headers = { accept: "application/sparql-results+json" };
  return (await getJson<{ results: { bindings: Record<string, { value: string }>[] } }>(path, { signal, headers })).results.bindings;
}

async function readPrefixes(ended: AbortSignal): Promise<Stored> {
  // As on the other paths, a header selects the window's dataset.
  const path = "/repositories/ds/namespaces";
  const rows = await rowsOf(path, ended);
  return { path, prefixes: new Map(rows.map((row) => [row["prefix"]?.value ?? "", row["namespace"]?.value ?? ""])) };
}

function pathOf({ path }: Stored, prefix: string): string {
  // A browser would resolve dots as steps of the path. No prefix begins with one.
  if (prefix.startsWith(".")) throw new Error("A prefix cannot begin with a dot.");
  return `${path}/${encodeURIComponent(prefix)}`;
}

function store(stored: Stored, known?: string): Action {
  const prefixIn = (values: FormData) => known ?? textOf(values, "prefix").replace(/:$/, "");
  return {
    verb: known === undefined ? "Add a prefix" : "Change",
    title: known === undefined ? "Add a prefix" : `Change the prefix ${known}:`,
    fields: (
      <>
        {known === undefined && <TextField name="prefix" label="Prefix" hint="Leave it empty for the prefix that is only a colon." />}
        <TextField name="namespace" label="Namespace" value={known === undefined ? "" : stored.prefixes.get(known)} required />
      </>
    ),
    preview: (values) => {
      const before = stored.prefixes.get(prefixIn(values));
      return { effects: [`${prefixIn(values)}: stands for ${textOf(values, "namespace")}`, ...(before === undefined ? [] : [`It no longer stands for ${before}`])] };
    },
    run: async (values) => {
      await send("PUT", pathOf(stored, prefixIn(values)), { body: textOf(values, "namespace") });
      return `The prefix ${prefixIn(values)}: was stored.`;
    },
  };
}

function remove(stored: Stored, prefix: string): Action {
  return {
    verb: "Remove",
    title: `Remove the prefix ${prefix}:`,
    preview: () => ({ effects: ["A query that uses this prefix must then declare it. No quad changes."] }),
    run: async () => {
      await send("DELETE", pathOf(stored, prefix));
      return `The prefix ${prefix}: was removed.`;
    },
  };
}

export function Prefixes() {
  const allowed = may("read");
  const { value: stored, error } = usePoll(async (ended) => (allowed ? readPrefixes(ended) : undefined), everyMs, [allowed, changes.value]);
  if (!allowed) return <NeedsRight what="stored prefixes" right="read" />;
  if (error) return <Missing what="stored prefixes" error={error} />;
  if (!stored) return <Waiting />;
  return (
    <section aria-labelledby="prefixes">
      <div class="row"><h2 id="prefixes">Stored prefixes</h2><ActionButton needs="write" action={store(stored)} /></div>
      {stored.prefixes.size === 0 ? <p class="soft">No prefix is stored.</p> : (
        <Table label="Stored prefixes" columns={columns}>
          {[...stored.prefixes].map(([prefix, namespace]) => (
            <Row key={prefix}>
              <Cell title="Prefix"><code class="breaks">{prefix}:</code></Cell>
              <Cell title="Namespace" wide><code class="breaks">{namespace}</code></Cell>
              <Cell wide>
                <div class="buttons-cell">
                  <ActionButton needs="write" action={store(stored, prefix)} />
                  <ActionButton needs="write" action={remove(stored, prefix)} />
                </div>
              </Cell>
            </Row>
          ))}
        </Table>
      )}
    </section>
  );
}
