// An operator sees a mergeable graph with its peer, syncs it, and finds a conflict and a failed round.
import assert from "node:assert/strict";
import { test } from "node:test";
import { accessible, base, open, shot } from "./harness.mjs";
import { startNodes } from "./nodes.mjs";

const graph = "urn:quadraft:merge:stock";
const markup = "<b id=planted>lamp</b>";

async function post(site, path, body, type = "application/json") {
  const response = await fetch(new URL(path, site), { method: "POST", headers: { "content-type": type }, body });
  assert.ok(response.ok, `${path}: ${await response.text()}`);
}

const name = (site, text) => post(site, "/sparql", `INSERT DATA { GRAPH <${graph}> { <urn:lamp> <urn:name> "${text}" } }`, "application/sparql-update");
const rowOf = (page, table, text) => page.getByRole("table", { name: table }).getByRole("row").filter({ hasText: text });

async function sync(page) {
  await page.getByRole("button", { name: `Sync ${graph}` }).click();
  await page.getByRole("dialog").getByText("and sends its own").waitFor();
  await page.getByRole("dialog").getByRole("button", { name: "Sync" }).click();
}

test("the page syncs a mergeable graph, and shows its conflicts and errors", async () => {
  const page = await open("#/cluster?part=merging");
  await page.getByText("There is no mergeable graph.").waitFor();

  const other = await startNodes(1, ["--shards", "1"]);
  const hub = other.http(1);
  for (const site of [hub, base]) await post(site, "/upgrade");
  await post(hub, "/merges/create", JSON.stringify({ graph, last: ["urn:name"] }));
  await post(base, "/merges/join", JSON.stringify({ graph, peer: hub }));
  await name(base, markup);
  await name(hub, "Desk lamp");
  await rowOf(page, `Peers of ${graph}`, hub).getByText("never").first().waitFor();

  await page.getByRole("link", { name: `Conflicts of ${graph}` }).click();
  await page.getByText("There is no conflict.").waitFor();
  await sync(page);
  await page.getByText(`The pull from ${hub} has inserted 1 and deleted 1.`).waitFor();
  await rowOf(page, "Conflicts", "Desk lamp").getByText(`"${markup}" from site`).getByText("hidden by a later value").waitFor();
  await rowOf(page, `Peers of ${graph}`, hub).getByText(/\d+ s ago/).first().waitFor();
  assert.equal(await page.locator("#planted").count(), 0);

  await other.kill(1);
  await sync(page);
  await page.getByRole("alert").getByText(`The pull from ${hub} has failed`).waitFor();
  await page.getByRole("button", { name: "Cancel" }).click();
  await rowOf(page, `Peers of ${graph}`, hub).locator(".attention").waitFor();
  await shot(page, "cluster-merging");
  await accessible(page);

  // The other states need a restore or a copied folder, which tools/e2e/merging_test.sh has.
  const visitors = [{ site: "00000000000000aa", user: "ship", pulled_seconds_ago: 7300, lag_seconds: 7300 }];
  const stopped = { graph, site: "00000000000000bb", last: [], sum: [], state: "stopped", reason: "run `quadraft merge rejoin`", sites: 2, peers: [], visitors };
  await page.route(/\/merges$/, (route) => route.fulfill({ json: [stopped] }));
  await page.getByText("The graph is stopped. Run quadraft merge rejoin").waitFor();
  await rowOf(page, `Visitors of ${graph}`, "ship").getByText("2 h ago").waitFor();
  await page.unroute(/\/merges$/);
  await rowOf(page, `Peers of ${graph}`, hub).waitFor();
  await page.setViewportSize({ width: 360, height: 740 });
  assert.equal(await page.evaluate(() => document.getElementById("main").scrollWidth), 360);
});
