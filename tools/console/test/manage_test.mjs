// An admin changes accounts, settings, prefixes, shards and nodes of an elastic cluster, and a
// reader can change none of them.
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { readdir, readFile } from "node:fs/promises";
import { before, test } from "node:test";
import { accessible, logIn, open, shot } from "./harness.mjs";
import { startNodes } from "./nodes.mjs";

const password = "correct horse";
let nodes, at, admin, page;

async function ask(method, path, body, authorization = admin) {
  const answer = await fetch(nodes.http(1) + path, { method, headers: { authorization, accept: "application/json" }, body });
  const text = await answer.text();
  assert.ok(answer.ok, `${method} ${path}: ${text}`);
  return text && JSON.parse(text);
}

before(async () => {
  nodes = await startNodes(4, ["--shards", "2", "--replicas", "2", "--auth", "required", "--audit", "changes"]);
  at = await nodes.console(1);
  admin = `Bearer ${await nodes.firstToken()}`;
  await ask("PUT", "/users/root", JSON.stringify({ role: "admin", password }));
  admin = `Basic ${btoa(`root:${password}`)}`;
  page = await open("#/manage", { at, height: 1000 });
  await logIn(page, "root", password);
});

const dialog = () => page.getByRole("dialog");
const rowOf = (table, text) => page.getByRole("table", { name: table }).getByRole("row").filter({ hasText: text });
const begin = (name) => page.getByRole("button", { name, exact: true }).click();
const press = (name) => dialog().getByRole("button", { name, exact: true }).click();
const named = async (path, name) => (await ask("GET", path)).find((one) => one.name === name);

async function fill(values) {
  for (const [label, value] of Object.entries(values)) {
    const field = dialog().getByLabel(label, { exact: true });
    if (typeof value === "boolean") await field.setChecked(value);
    else if (await field.evaluate((element) => element.tagName === "SELECT")) await field.selectOption(value);
    else await field.fill(value);
  }
}

// Does an action whose preview has that text, and waits until the page says that it is done.
async function act({ title, values, previews, verb, says }) {
  await begin(title);
  if (values) await fill(values);
  if (values && previews) await press("Preview");
  if (previews) await dialog().getByText(previews).waitFor();
  await press(verb ?? title);
  await page.getByRole("status").getByText(says).waitFor();
}

test("users, groups, tokens and grants are added, changed and removed", async () => {
  const group = "<b>staff</b>";
  await act({ title: "Add a group", values: { Name: group, Role: "reader" }, says: `The group ${group} was added.` });
  await rowOf("Groups", group).waitFor();
  await act({ title: "Add a user", values: { Name: "rita", Password: password, [group]: true }, says: "The user rita was added." });
  assert.deepEqual((await named("/users", "rita")).groups, [group]);

  await begin("Add a user");
  await fill({ Name: "root", Password: "another password" });
  await press("Add a user");
  await dialog().getByText("The user root exists already.").waitFor();
  await press("Cancel");

  const grant = "allow read,insert for billing until 2099-01-05T00:00:00Z prefix urn:bills:";
  const values = { insert: true, Graphs: "prefix", IRI: "urn:bills:", Purpose: "billing", End: "2099-01-05" };
  await act({ title: "Give the user rita a grant", values, previews: grant, verb: "Grant", says: "has the grant" });
  await rowOf("Users", "rita").getByText(grant).waitFor();
  await act({ title: "Add a token", values: { "Name": "loader", "Role": "writer", "Days until it expires": "90" }, says: "Its secret is shown only now." });
  const secret = await page.locator(".secret").innerText();
  assert.equal((await ask("GET", "/whoami", undefined, `Bearer ${secret}`)).name, "loader");
  await rowOf("Tokens", "loader").getByText("until").waitFor();
  assert.equal(await page.locator("main b").count(), 0);
  await shot(page, "manage-accounts");
  await accessible(page);

  await begin("Change the user rita");
  await fill({ Role: "operator" });
  await dialog().getByRole("button", { name: "Preview" }).dblclick();
  await dialog().getByText("The role changes from none to operator.").waitFor();
  await shot(page, "manage-preview");
  await accessible(page);
  await press("Cancel");
  assert.equal((await named("/users", "rita")).role, "none");
  await act({ title: "Change the user rita", values: { Role: "reader" }, previews: "from none to reader", verb: "Change", says: "was changed" });

  await act({ title: `Revoke from the user rita: ${grant}`, previews: "lose the right at once", verb: "Revoke", says: "was revoked" });
  await act({ title: "Remove the token loader", previews: "is refused from now on", verb: "Remove", says: "was removed" });
  await act({ title: `Remove the group ${group}`, previews: "its grants: rita", verb: "Remove", says: `${group} was removed` });
  const rita = await named("/users", "rita");
  assert.deepEqual([rita.role, rita.grants, await ask("GET", "/tokens"), await ask("GET", "/groups")], ["reader", [], [], []]);

  await begin("Remove the user root");
  await dialog().getByText("This is your own account.").waitFor();
  await press("Remove");
  await dialog().getByText("this is the last admin").waitFor();
  await press("Cancel");
});

test("an index is created, built and dropped", async () => {
  await page.goto(`${at}#/manage?part=indexes`);
  const values = { Name: "embeddings", Kind: "vector", Predicates: "urn:test:embedding", Dimensions: "3", Metric: "dot" };
  await act({ title: "Create an index", values, previews: "in the background", says: "The index embeddings was created." });
  await rowOf("Indexes", "3 dimensions, dot").getByText("100 %").waitFor();
  assert.deepEqual((await named("/indexes", "embeddings")).predicates, [values.Predicates]);
  await act({ title: "Drop the index embeddings", previews: "No quad is deleted.", verb: "Drop", says: "was dropped" });
  await page.getByText("There is no index").waitFor();

  // This is the answer of a classic cluster.
  await page.route(/\/indexes$/, (route) => route.fulfill({ json: [{ name: "titles", kind: "key", predicates: ["urn:test:title"], progress: 1, unused: true }] }));
  const unused = rowOf("Indexes", "unused in a classic cluster");
  await unused.waitFor();
  assert.equal(await unused.getByText("%").count(), 0);
  await page.unroute(/\/indexes$/);
});

test("settings and prefixes are changed, and the audit log names the user", async () => {
  await page.goto(`${at}#/manage?part=settings`);
  await begin("Change query-timeout");
  await fill({ Value: "soon" });
  await press("Preview");
  await dialog().getByRole("alert").getByText("soon").waitFor();
  await press("Cancel");
  await act({ title: "Change query-timeout", values: { Value: "45" }, previews: "All nodes use 45 as query-timeout", verb: "Change", says: "was changed" });
  const allowed = ["http://127.0.0.1:1/", "http://127.0.0.1:2/"];
  await act({ title: "Change load-allow", values: { Value: allowed.join("\n") }, previews: allowed[1], verb: "Change", says: "load-allow was changed" });
  assert.deepEqual([(await named("/settings", "query-timeout")).value, (await named("/settings", "load-allow")).value], [45, allowed]);
  await shot(page, "manage-settings");
  await accessible(page);
  await act({ title: "Unset query-timeout", previews: "its own value of query-timeout", verb: "Unset", says: "no longer sets" });
  assert.equal((await named("/settings", "query-timeout")).value, 60);

  await page.getByRole("link", { name: "Prefixes" }).click();
  await act({ title: "Add a prefix", values: { Prefix: "ex:", Namespace: "urn:old:" }, previews: "ex: stands for urn:old:", says: "was stored" });
  await act({ title: "Change the prefix ex:", values: { Namespace: "urn:new:" }, previews: "no longer stands for urn:old:", verb: "Change", says: "was stored" });
  await rowOf("Stored prefixes", "urn:new:").waitFor();
  await accessible(page);
  await act({ title: "Remove the prefix ex:", previews: "No quad changes.", verb: "Remove", says: "was removed" });
  await page.getByText("No prefix is stored.").waitFor();

  const folder = `${nodes.data(1)}/audit`;
  const log = (await Promise.all((await readdir(folder)).map((file) => readFile(`${folder}/${file}`, "utf8")))).join("");
  assert.match(log, /"user":"root".*"method":"PUT","path":"\/settings\/load-allow"/);
});

test("a shard is split, merged and moved", async () => {
  await page.goto(`${at}#/cluster`);
  await page.getByRole("region", { name: "Summary" }).getByText("never").waitFor();
  await act({ title: "Pause moves, splits and merges", previews: "does not replace the replicas", verb: "Pause", says: "is paused" });
  await page.getByText("These kinds of work are paused").waitFor();
  await page.getByRole("link", { name: "Shard 1", exact: true }).click();
  await page.getByText("nothing", { exact: true }).waitFor();
  await act({ title: "Split shard 1", values: { "First bucket of the upper half": "1000" }, previews: "0 to 999, and a new shard gets the buckets 1000 to 8191", verb: "Split", says: "has begun" });
  await page.getByText("0–999", { exact: true }).waitFor();
  const [lower, upper] = (await ask("GET", "/shards")).sort((a, b) => a.buckets[0] - b.buckets[0]);
  assert.deepEqual([lower.buckets, upper.buckets], [[0, 999], [1000, 8191]]);
  await rowOf("History", "split of shard 1").getByText("done").waitFor();
  await page.getByText("nothing", { exact: true }).waitFor();

  const from = lower.voters[0];
  const to = [1, 2, 3, 4].find((node) => !lower.voters.includes(node));
  await act({ title: `Move the replica on node ${from}`, values: { To: String(to) }, previews: `Node ${to} gets a copy of shard 1`, verb: "Move", says: /Move \d+ has begun/ });
  await rowOf("History", `move from node ${from} to node ${to}`).getByText("done").waitFor({ timeout: 30_000 });
  await page.getByText("nothing", { exact: true }).waitFor();
  await shot(page, "cluster-shard");
  await accessible(page);
  await page.goto(`${at}#/cluster?part=shard&id=${upper.shard}`);
  await act({ title: "Merge with shard 1", previews: "first moves to node", says: /Merge \d+ has begun/ });
  await page.getByText("It was merged into shard").waitFor({ timeout: 30_000 });
  assert.equal((await ask("GET", "/shards")).length, 2);
});

test("a node is drained, and decommissioned after a dry run", async () => {
  await page.goto(`${at}#/cluster?part=members`);
  await page.getByLabel("What to do with").selectOption("node 2");
  await act({ title: "Drain node 2", previews: "It keeps its data", verb: "Drain", says: "out of service" });
  assert.equal((await fetch(`${nodes.http(2)}/readyz`)).status, 503);
  await act({ title: "Undrain node 2", previews: "ready again", verb: "Undrain", says: "back in service" });

  // At this rate a move takes about fifteen seconds, so there is time to take it back.
  const [shard] = await ask("GET", "/shards");
  const texts = Array.from({ length: 1500 }, (_, i) => `<urn:s:${i}> <urn:p> "${randomBytes(20_000).toString("base64")}" .`);
  const stored = await fetch(`${nodes.http(1)}/store?default`, { method: "POST", headers: { "authorization": admin, "content-type": "text/turtle" }, body: texts.join("\n") });
  assert.ok(stored.ok, await stored.text());
  await ask("PUT", "/settings/move-mb", "1");
  await page.goto(`${at}#/cluster`);
  await page.getByText("These kinds of work are paused").waitFor();
  const { id } = await ask("POST", `/shards/${shard.shard}/move?from=${shard.voters[0]}&to=${[1, 2, 3, 4].find((one) => !shard.voters.includes(one))}`);
  await act({ title: `Stop move ${id}`, previews: "The move is cancelled", verb: "Stop", says: "is being cancelled" });
  await page.getByRole("table", { name: "Moves under way" }).waitFor({ state: "detached" });
  assert.equal((await ask("GET", "/balance")).ended.find((one) => one.id === id).outcome, "cancelled");

  const { node } = (await ask("GET", "/nodes")).nodes.find((one) => one.node !== 1 && one.replicas > 0);
  await page.getByRole("link", { name: "Members" }).click();
  await page.getByLabel("What to do with").selectOption(`node ${node}`);
  await begin(`Decommission node ${node}`);
  await dialog().getByText("decommissions are paused").waitFor();
  assert.ok(await dialog().getByRole("button", { name: "Decommission" }).isDisabled());
  await press("Cancel");
  await page.getByRole("link", { name: "Nodes" }).click();
  await act({ title: "Resume moves, splits and merges", previews: "by itself again", verb: "Resume", says: "has resumed" });
  assert.deepEqual((await ask("GET", "/balance")).paused, []);

  await page.getByRole("link", { name: "Members" }).click();
  await page.getByLabel("What to do with").selectOption(`node ${node}`);
  await act({ title: `Decommission node ${node}`, previews: "Other nodes take over", verb: "Decommission", says: "is being decommissioned" });
  await act({ title: `Keep node ${node}`, previews: "Its decommission ends", verb: "Keep", says: "stays in the cluster" });
  assert.equal((await ask("GET", "/nodes")).nodes.some((one) => one.decommissioning), false);
});

test("a node is added to the elastic cluster, and the events tell what was done", async () => {
  const address = await nodes.startJoiner(5, ["--auth", "required"]);
  await page.goto(`${at}#/cluster?part=members`);
  await act({ title: "Add a node", values: { Address: address }, previews: "It gets its share", says: "Node 5 was added." });
  await page.getByRole("link", { name: "Events" }).click();
  await rowOf("Events", "The setting query-timeout is now 45.").or(rowOf("Events", "The setting load-allow has changed.")).first().waitFor();
  await rowOf("Events", "Node 5 has been added to the cluster.").waitFor({ timeout: 25_000 });
  await accessible(page);
});

test("a user without the rights can change nothing", async () => {
  await ask("PUT", "/users/otto", JSON.stringify({ role: "operator", password }));
  page = await open("#/manage", { at, width: 360, height: 740 });
  await logIn(page, "otto", password);
  await page.getByText("Not shown: accounts. This needs the right admin.").waitFor();
  await page.getByRole("link", { name: "Settings" }).click();
  assert.ok(await page.getByRole("button", { name: "Change query-timeout" }).isDisabled());
  assert.equal(await page.evaluate(() => document.getElementById("main").scrollWidth), 360);
  await shot(page, "manage-phone");

  // The node decides, and not the page, which still believes in the old role.
  await page.goto(`${at}#/cluster?part=members`);
  await begin("Drain node 1");
  await dialog().getByText("It keeps its data").waitFor();
  await ask("PUT", "/users/otto", JSON.stringify({ role: "reader" }));
  await press("Drain");
  await dialog().getByRole("alert").getByText("operate").waitFor();
  assert.equal((await ask("GET", "/drain")).draining, false);

  await page.reload();
  assert.ok(await page.getByRole("button", { name: "Drain node 1" }).isDisabled());
  assert.ok(await page.getByRole("button", { name: "Decommission node 1" }).isDisabled());
  assert.ok(await page.getByRole("button", { name: "Add a node" }).isDisabled());
  await page.goto(`${at}#/cluster?part=shard&id=2`);
  for (const name of [/^Split shard/, /^Merge with/, /^Move the replica/]) assert.ok(await page.getByRole("button", { name }).first().isDisabled());
  for (const part of ["doctor", "queries", "events", "log"]) {
    await page.goto(`${at}#/cluster?part=${part}`);
    await page.getByText("This needs the right operate.").first().waitFor();
  }
  const actions = ["POST /nodes/2/drain", "DELETE /nodes/2/drain", "POST /nodes/2/decommission", "DELETE /nodes/2/decommission", "POST /members?add=9@127.0.0.1:1",
    "DELETE /members/changes/1", "POST /shards/1/split", "POST /shards/1/merge?with=2", "POST /shards/1/move?from=1&to=2", "POST /balance/pause", "POST /balance/resume",
    "DELETE /balance/moves/1", "DELETE /nodes/2/queries/1", "POST /upgrade", "PUT /settings/query-timeout", "DELETE /settings/load-allow", "PUT /users/x", "PUT /groups/x",
    "PUT /tokens/x", "POST /users/otto/grants", "PUT /repositories/ds/namespaces/x", "POST /shards/1/split?dry-run=true"];
  const statuses = await page.evaluate(async (all) => {
    const headers = { "quadraft-csrf": (await (await fetch("/whoami")).json()).csrf };
    return Promise.all(all.map(async (one) => `${one} ${(await fetch(one.split(" ")[1], { method: one.split(" ")[0], headers, body: one.endsWith("/grants") ? "allow read default" : undefined })).status}`));
  }, actions);
  assert.deepEqual(statuses, actions.map((one) => `${one} 403`));
  await page.goto(`${at}#/manage?part=prefixes`);
  assert.ok(await page.getByRole("button", { name: "Add a prefix" }).isDisabled());
});

// This release has older formats than the present program.
const released = process.env.QUADRAFT_RELEASED_ELASTIC;
test("an upgrade is finalized once every node runs the new program", { skip: !released && "no released program" }, async () => {
  const old = await startNodes(3, ["--shards", "2", "--replicas", "3"], released);
  const upgrade = (node) => old.kill(node).then(() => old.start(node));
  await upgrade(1);
  await upgrade(2);
  page = await open("#/manage?part=upgrade", { at: await old.console(1) });
  await begin("Finalize the upgrade");
  await dialog().getByRole("alert").getByText(/node 3/i).waitFor();
  await press("Cancel");
  await upgrade(3);
  await page.waitForFunction(() => document.querySelector("table") && !document.querySelector("tr.marked"), undefined, { timeout: 20_000 });
  await act({ title: "Finalize the upgrade", previews: "No node can return to an older program", verb: "Finalize", says: "The upgrade is finalized." });
  assert.equal((await (await fetch(`${old.http(1)}/upgrade`)).json()).finalized, true);
});
