// Changes the accounts, settings, datasets, stored prefixes and indexes, and finalizes an upgrade.
// The requests are those of the commands, so they need the same rights and are audited alike.
import { linkTo, place } from "../../router";
import { ActionHost } from "../../ui/action";
import "../cluster/cluster.css";
import { Accounts } from "./accounts";
import { Datasets } from "./datasets";
import { Indexes } from "./indexes";
import "./manage.css";
import { Prefixes } from "./prefixes";
import { Settings } from "./settings";
import { Upgrade } from "./upgrade";

const parts = [
  { part: "accounts", title: "Accounts", Content: Accounts },
  { part: "settings", title: "Settings", Content: Settings },
  { part: "datasets", title: "Datasets", Content: Datasets },
  { part: "prefixes", title: "Prefixes", Content: Prefixes },
  { part: "indexes", title: "Indexes", Content: Indexes },
  { part: "upgrade", title: "Upgrade", Content: Upgrade },
];

export default function ManagePage() {
  const now = parts.find(({ part }) => part === place.value.params["part"]) ?? parts[0]!;
  return (
    <div class="cluster manage">
      <header class="row">
        <h1>Manage</h1>
        <nav aria-label="Parts of this page" class="choice">
          {parts.map((one) => (
            <a key={one.part} href={linkTo("manage", { part: one.part })} aria-current={one === now ? "page" : undefined}>{one.title}</a>
          ))}
        </nav>
      </header>
      <ActionHost />
      <now.Content />
    </div>
  );
}
