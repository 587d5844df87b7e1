// Lists this node's settings with their origins, and changes those that hold for the whole cluster.
import { useState } from "preact/hooks";
import { dryRun } from "../../api/dry_run";
import { send } from "../../api/http";
import type * as api from "../../api/types";
import { ActionButton, changes, type Action } from "../../ui/action";
import { ChoiceField, choicesOf, LinesField, textOf, TextField } from "../../ui/fields";
import { PolledSection } from "../cluster/polled_section";
import { Cell, Row, Table } from "../cluster/table";

type Value = string | number | boolean | string[];

type Setting = api.Setting & { value: Value; default: Value };

const everyMs = 10_000;
const columns = [{ title: "Setting" }, { title: "Value" }, { title: "From" }, { title: "Changes" }];

// The node takes a list as one element on each line.
const bodyOf = (value: Value) => (Array.isArray(value) ? value.join("\n") : String(value));
const shown = (body: string) => body.replaceAll("\n", ", ") || "empty";

function fieldOf({ value, type, says }: Setting) {
  const common = { name: "value", label: "Value", value: bodyOf(value) };
  if (Array.isArray(value)) return <LinesField {...common} hint={`${says} Give one on each line.`} />;
  if (typeof value === "boolean") return <ChoiceField {...common} hint={says} choices={choicesOf(["true", "false"])} />;
  if (type.startsWith("one of ")) return <ChoiceField {...common} hint={says} choices={choicesOf(type.slice("one of ".length).split(", "))} />;
  return <TextField {...common} hint={`${says} Its type is: ${type}.`} />;
}

function change(setting: Setting): Action {
  const { name } = setting;
  const bodyIn = (values: FormData) => textOf(values, "value").split(/\s*\n\s*/).join("\n");
  return {
    verb: "Change",
    title: `Change ${name}`,
    fields: fieldOf(setting),
    preview: (values) => dryRun("PUT", `/settings/${name}`, bodyIn(values)),
    run: async (values) => {
      await send("PUT", `/settings/${name}`, { body: bodyIn(values) });
      return `The setting ${name} was changed.`;
    },
  };
}

function unset({ name }: Setting): Action {
  return {
    verb: "Unset",
    title: `Unset ${name}`,
    preview: () => dryRun("DELETE", `/settings/${name}`),
    run: async () => {
      await send("DELETE", `/settings/${name}`);
      return `The cluster no longer sets ${name}.`;
    },
  };
}

export function Settings() {
  const [filter, setFilter] = useState("");
  const words = filter.trim().toLowerCase();
  const show = (all: Setting[]) => {
    const isShared = (setting: Setting) => Number(setting.changes === "for the cluster");
    const found = all.filter(({ name, says }) => `${name} ${says}`.toLowerCase().includes(words)).sort((a, b) => isShared(b) - isShared(a));
    return (
      <>
        <p><label>Settings with <input type="search" value={filter} onInput={(event) => setFilter(event.currentTarget.value)} /></label></p>
        {found.length === 0 ? <p class="soft">There is no such setting.</p>
          : <Table label="Settings" columns={columns}>{found.map((setting) => <SettingRow key={setting.name} setting={setting} />)}</Table>}
      </>
    );
  };
  return <PolledSection id="settings" title="Settings of this node" path="/settings" needs="operate" everyMs={everyMs} version={changes.value} show={show} />;
}

function SettingRow({ setting }: { setting: Setting }) {
  const { name, value, origin, says } = setting;
  return (
    <Row>
      <Cell wide><span class="about"><code>{name}</code><small class="soft breaks">{says}</small></span></Cell>
      <Cell title="Value" wide><span class="breaks">{bodyOf(value) === "" ? "–" : shown(bodyOf(value))}</span></Cell>
      <Cell title="From"><span class="breaks origin">{origin}</span></Cell>
      <Cell title="Changes">
        {setting.changes !== "for the cluster" ? setting.changes : (
          <div class="buttons-cell">
            <ActionButton needs="admin" action={change(setting)} />
            {origin === "cluster" && <ActionButton needs="admin" action={unset(setting)} />}
          </div>
        )}
      </Cell>
    </Row>
  );
}
