// Lists and changes the prefixes that the dataset stores.
import { readPrefixes, removePrefix, storePrefix } from "../../api/prefixes";
import { may } from "../../api/session";
import { ActionButton, changes, type Action } from "../../ui/action";
import { textOf, TextField } from "../../ui/fields";
import { usePoll } from "../../ui/poll";
import { Missing, NeedsRight, Waiting } from "../cluster/missing";
import { Cell, Row, Table } from "../cluster/table";

const everyMs = 10_000;
const columns = [{ title: "Prefix" }, { title: "Namespace" }, { title: "Actions", hidden: true }];

function store(stored: ReadonlyMap<string, string>, known?: string): Action {
  const prefixIn = (values: FormData) => known ?? textOf(values, "prefix").replace(/:$/, "");
  return {
    verb: known === undefined ? "Add a prefix" : "Change",
    title: known === undefined ? "Add a prefix" : `Change the prefix ${known}:`,
    fields: (
      <>
        {known === undefined && <TextField name="prefix" label="Prefix" hint="Leave it empty for the prefix that is only a colon." />}
        <TextField name="namespace" label="Namespace" value={known === undefined ? "" : stored.get(known)} required />
      </>
    ),
    preview: (values) => {
      const before = stored.get(prefixIn(values));
      return { effects: [`${prefixIn(values)}: stands for ${textOf(values, "namespace")}`, ...(before === undefined ? [] : [`It no longer stands for ${before}`])] };
    },
    run: async (values) => {
      await storePrefix(prefixIn(values), textOf(values, "namespace"));
      return `The prefix ${prefixIn(values)}: was stored.`;
    },
  };
}

function remove(prefix: string): Action {
  return {
    verb: "Remove",
    title: `Remove the prefix ${prefix}:`,
    preview: () => ({ effects: ["A query that uses this prefix must then declare it, unless it is a well-known one. No quad changes."] }),
    run: async () => {
      await removePrefix(prefix);
      return `The prefix ${prefix}: was removed.`;
    },
  };
}

export function Prefixes() {
  const allowed = may("read");
  const { value: stored, error } = usePoll(async (ended) => (allowed ? readPrefixes({ signal: ended }) : undefined), everyMs, [allowed, changes.value]);
  if (!allowed) return <NeedsRight what="stored prefixes" right="read" />;
  if (error) return <Missing what="stored prefixes" error={error} />;
  if (!stored) return <Waiting />;
  return (
    <section aria-labelledby="prefixes">
      <div class="row"><h2 id="prefixes">Stored prefixes</h2><ActionButton needs="write" action={store(stored)} /></div>
      {stored.size === 0 ? <p class="soft">No prefix is stored.</p> : (
        <Table label="Stored prefixes" columns={columns}>
          {[...stored].map(([prefix, namespace]) => (
            <Row key={prefix}>
              <Cell title="Prefix"><code class="breaks">{prefix}:</code></Cell>
              <Cell title="Namespace" wide><code class="breaks">{namespace}</code></Cell>
              <Cell wide>
                <div class="buttons-cell">
                  <ActionButton needs="write" action={store(stored, prefix)} />
                  <ActionButton needs="write" action={remove(prefix)} />
                </div>
              </Cell>
            </Row>
          ))}
        </Table>
      )}
    </section>
  );
}
