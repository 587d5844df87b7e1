// The cluster as its operators see it: three nodes of the test's own, of which some die.
import assert from "node:assert/strict";
import { before, test } from "node:test";
import { accessible, open, shot } from "./harness.mjs";
import { startNodes } from "./nodes.mjs";

let nodes, consoles;
const rowOf = (page, node) =>
  page.getByRole("table", { name: "Nodes" }).getByRole("row").filter({ has: page.getByRole("button", { name: `Node ${node}` }) });
const verdict = (page) => page.getByRole("region", { name: "State of the cluster" });

before(async () => {
  nodes = await startNodes(3, ["--shards", "1", "--slow-query", "0"]);
  consoles = await Promise.all([1, 2, 3].map((node) => nodes.console(node)));
  const lines = Array.from({ length: 3000 }, (_, i) => `<urn:test:${i}> <urn:test:value> ${i} ; <urn:test:name> "Name ${i}" .`);
  const stored = await fetch(`${nodes.http(1)}/store?default`, { method: "PUT", headers: { "content-type": "text/turtle" }, body: lines.join("\n") });
  assert.ok(stored.ok, await stored.text());
});

async function leader() {
  const { leader: number } = await (await fetch(`${nodes.http(1)}/cluster`)).json();
  return number;
}

// Waits until this node says that another one than `before` leads.
async function awaitElection(node, before) {
  for (;;) {
    const [{ leader: now }] = await (await fetch(`${nodes.http(node)}/shards`)).json();
    if (now && now !== before) return;
    await new Promise((done) => setTimeout(done, 20));
  }
}

test("every node is seen, with what it does and has left", async () => {
  const page = await open("#/cluster", { at: consoles[0] });
  await verdict(page).getByText(`All is well: node ${await leader()} leads, all 3 nodes answer, and one may fail.`).waitFor();
  for (const node of [1, 2, 3]) {
    const text = await rowOf(page, node).innerText();
    assert.match(text, node === (await leader()) ? /leads/ : /follows/);
    assert.match(text, /\d MB[\s\S]*\d GB[\s\S]*\d+\.\d+\.\d+/, "memory, disk and version");
  }
  await rowOf(page, 2).getByRole("button").press("Enter");
  await page.getByRole("table", { name: "Nodes" }).getByText("6,000").waitFor(); // Its quads.
  await shot(page, "cluster-nodes");
  await accessible(page);
  assert.equal(await page.getByRole("link", { name: nodes.http(2) }).getAttribute("href"), `${nodes.http(2)}/console/#/cluster`);
});

test("a disk with less than a tenth of free space is pointed out", async () => {
  const page = await open("#/cluster", { at: consoles[0], freeShare: 0.09 });
  await verdict(page).getByRole("status").getByText("The disk of node 1 is nearly full.").waitFor();
});

test("a running query of any node is seen with what it takes, and cancelled", async () => {
  const page = await open("#/cluster?part=queries", { at: consoles[0] });
  await page.getByText("No query runs now.").waitFor();
  const query = "SELECT ?a ?b ?c {\n  ?a <urn:test:value> ?x .\n  ?b <urn:test:value> ?y .\n  ?c <urn:test:value> ?z }\nORDER BY ?z ?y";
  const answer = fetch(`${nodes.http(2)}/sparql`, { method: "POST", headers: { "content-type": "application/sparql-query" }, body: query });
  // Its answer begins at once, and nobody reads on.
  const streamed = await fetch(`${nodes.http(1)}/sparql`, {
    method: "POST", headers: { "content-type": "application/sparql-query", "accept-encoding": "identity" }, body: "SELECT * { ?a ?p ?b . ?c ?q ?d . ?e ?r ?f }",
  });
  const running = page.getByRole("table", { name: "Running queries" });
  const sorts = running.getByRole("row").filter({ hasText: "urn:test:value" });
  await sorts.getByText(/\d MB/).waitFor();
  await running.getByRole("row").filter({ hasText: "?e ?r ?f" }).getByRole("cell", { name: /^\d,?\d+/ }).first().waitFor(); // Rows.
  await shot(page, "cluster-queries");
  await accessible(page);
  await sorts.getByRole("button", { name: /^Cancel query/ }).press("Enter");
  await page.getByText(/^Query \d+ was cancelled.$/).waitFor();
  assert.equal((await answer).ok, false);
  await sorts.waitFor({ state: "detached" });
  await running.getByRole("button", { name: /^Cancel query/ }).click();
  await page.getByText("No query runs now.").waitFor();
  await assert.rejects(streamed.text(), "an answer that was cut off is no whole one");

  // What it did is known afterwards.
  const slow = page.getByRole("region", { name: "Slowest in the last hour" }).getByRole("listitem").filter({ hasText: "urn:test:value" }).first();
  await slow.getByText("cancelled").waitFor({ timeout: 15_000 });
  await slow.locator("summary").click();
  await slow.getByLabel("Plan").getByText("order by").waitFor();
  await shot(page, "cluster-slow");
  await accessible(page);
});

test("queries of one shape are counted together on all nodes, until a reset", async () => {
  for (const node of [1, 2, 3]) {
    const query = `SELECT ?who${node} { ?who${node} <http://xmlns.com/foaf/0.1/age> ${node} }`;
    await (await fetch(`${nodes.http(node)}/sparql?${new URLSearchParams({ query })}`)).text();
  }
  const page = await open("#/cluster?part=queries", { at: consoles[0] });
  const rows = page.getByRole("table", { name: "Statements" }).getByRole("row");
  await Promise.all([page.waitForResponse(/shapes\?sort=calls/), page.getByLabel("Order by").selectOption("calls")]);
  await rows.filter({ hasText: "?v1 foaf:age _" }).locator('[data-title="Calls"]').getByText("3", { exact: true }).waitFor({ timeout: 30_000 });
  await shot(page, "cluster-statements");
  await page.getByRole("button", { name: "Reset the statistics" }).click();
  await page.getByRole("dialog").getByText("All nodes forget their counts").waitFor();
  await page.getByRole("dialog").getByRole("button", { name: "Reset" }).click();
  await page.getByText("No query has been counted yet.").waitFor();
});

test("the charts of all nodes and of one fill", async () => {
  const page = await open("#/cluster?part=charts", { at: consoles[0] });
  await page.getByRole("slider", { name: "Queries a second" }).waitFor({ timeout: 40_000 }); // A rate needs two samples.
  await page.getByRole("link", { name: "Resources" }).click();
  await page.getByRole("slider", { name: "Memory" }).press("ArrowLeft");
  await page.getByRole("figure").filter({ hasText: "Memory" }).getByText(/\d\d:\d\d:\d\d/).first().waitFor();
  await accessible(page);
  await page.getByRole("link", { name: "Day" }).click();
  await Promise.all([page.waitForResponse(/seconds=86400.*&node=2$/), page.getByRole("combobox", { name: /^of/ }).selectOption("node 2")]);
  await page.getByRole("slider", { name: "Memory" }).waitFor();
});

test("a node is added, and the change is undone after a dry run", async () => {
  const page = await open("#/cluster?part=members", { at: consoles[(await leader()) - 1] });
  const dialog = page.getByRole("dialog");
  await page.getByRole("button", { name: "Add a node" }).click();
  await dialog.getByLabel("Address").fill("127.0.0.1:1");
  await dialog.getByRole("button", { name: "Preview" }).click();
  await dialog.getByRole("button", { name: "Add a node" }).click();
  await page.getByText(/adds node 4; node 4/).waitFor();
  await page.getByRole("button", { name: /^Undo change/ }).click();
  await dialog.getByText("The cluster removes node 4.").waitFor();
  await dialog.getByRole("button", { name: "Undo" }).click();
  await page.getByText("The cluster has its earlier members again.").waitFor();
  assert.equal((await (await fetch(`${nodes.http(await leader())}/members`)).json()).members.length, 3);
});

test("members are changed by commands that are ready to copy", async () => {
  const page = await open("#/cluster?part=members", { at: consoles[0] });
  const listed = page.getByRole("table", { name: "Members" }).getByRole("row");
  await listed.filter({ hasText: nodes.http(await leader()) }).getByText("leader").waitFor();
  await listed.filter({ hasText: /voter.*in service/ }).nth(1).waitFor();
  await shot(page, "cluster-members");
  await page.getByLabel("What to do with").selectOption("node 3");
  await page.getByRole("button", { name: "Copy: Remove it for good" }).click();
  await page.getByRole("button", { name: "Copied: Remove it for good" }).waitFor();
  assert.match(await page.evaluate(() => navigator.clipboard.readText()), /^quadraft member remove 3 -e http:\/\/127\.0\.0\.1:\d+,/);
  await accessible(page);
});

test("many open pages ask for little, and hidden ones for nothing", async () => {
  const page = await open("#/cluster", { at: consoles[0] });
  await verdict(page).getByText("All is well").waitFor();
  await page.locator('nav[aria-busy="false"]').waitFor(); // It has found out which parts are in use.
  const asked = [];
  page.on("request", (request) => asked.push(new URL(request.url()).pathname));
  const hide = (hidden) => page.evaluate((value) => {
    Object.defineProperty(document, "hidden", { configurable: true, get: () => value });
    document.dispatchEvent(new Event("visibilitychange"));
  }, hidden);
  const times = (path) => asked.filter((one) => one === path).length;
  const seconds = 5;
  await page.waitForTimeout(seconds * 1000); // What is counted is what happens in a time.
  assert.ok(times("/cluster") >= 2 && asked.length <= 3 * seconds, `in ${seconds} s: ${asked}`);
  await hide(true);
  asked.length = 0;
  await page.waitForTimeout(3000);
  assert.deepEqual(asked, []);
  const again = page.waitForRequest(/\/cluster$/, { timeout: 500 });
  await hide(false);
  await again;
});

test("it fits a phone, in the dark", async () => {
  const page = await open("#/cluster", { at: consoles[0], width: 360, height: 740, dark: true });
  for (const part of ["nodes", "doctor", "queries", "charts", "capacity", "events", "log", "members"]) {
    await page.goto(`${consoles[0]}#/cluster?part=${part}`);
    await verdict(page).getByText("All is well").waitFor();
    await page.waitForFunction(() => !document.querySelector(".waiting"));
    assert.equal(await page.evaluate(() => document.getElementById("main").scrollWidth), 360, `${part} is no wider than the phone`);
    await shot(page, `cluster-${part}-phone`);
    await accessible(page);
  }
});

test("the past of a restarted node is marked as missing from the totals", async () => {
  const first = await leader();
  const restarted = [1, 2, 3].find((node) => node !== first);
  const rates = async () => (await (await fetch(`${nodes.http(first)}/cluster/history?seconds=900&names=quadraft_queries_total&node=${first}`)).json()).series;
  // The restarted node may take a sample at once, so the leader needs two rates to have an older one.
  while (!(await rates()).some(({ values }) => values.filter((value) => value !== null).length >= 2)) await new Promise((done) => setTimeout(done, 500));
  await nodes.kill(restarted);
  await nodes.start(restarted);
  const page = await open("#/cluster?part=charts&topic=resources", { at: consoles[first - 1] });
  await page.getByRole("note").getByText(new RegExp(`lack the samples of nodes? [^.]*${restarted}`)).waitFor({ timeout: 60_000 });
  await shot(page, "cluster-incomplete");
  await page.getByRole("combobox", { name: /^of/ }).selectOption(`node ${first}`);
  await page.getByRole("note").waitFor({ state: "detached" });
});

test("a dead leader's successor is there after the next poll, and without a quorum the page says what to do", async () => {
  const first = await leader();
  const [second, third] = [1, 2, 3].filter((node) => node !== first);
  const page = await open("#/cluster", { at: consoles[second - 1] });
  await rowOf(page, first).getByText("leads").waitFor();
  await nodes.kill(first);
  const successor = rowOf(page, second).or(rowOf(page, third)).getByText("leads");
  await awaitElection(second, first);
  // Polls do not overlap. The first one may have left before the election, so the second has been answered when the third leaves.
  for (let polls = 0; !(await successor.first().isVisible()); ++polls) {
    assert.ok(polls < 3, "the page has asked the node again and still shows no successor");
    await Promise.all(["/cluster", "/shards"].map((path) => page.waitForRequest((request) => new URL(request.url()).pathname === path)));
  }
  await verdict(page).getByText(`Node ${first} does not answer.`).waitFor();
  await verdict(page).getByText(`no other voting node may fail now. Start node ${first} again.`).waitFor();
  await shot(page, "cluster-successor");
  await accessible(page);

  await nodes.kill(third);
  await verdict(page).getByText("There is no quorum: 1 of 3 voting nodes answers, and 2 are needed.").waitFor();
  await verdict(page).getByText("one of them will do").waitFor();
  await rowOf(page, third).getByText("does not answer").waitFor();
  await shot(page, "cluster-no-quorum");
  await accessible(page);

  await nodes.start(third);
  await verdict(page).getByText("The cluster still works").waitFor();

  // The page outlives the node that serves it, and names those that know more.
  await nodes.kill(second);
  await verdict(page).getByText(`Node ${second}, which serves this page, does not answer.`).waitFor();
  await page.getByRole("link", { name: `node ${third}` }).waitFor();
  await shot(page, "cluster-silent");
  await accessible(page);
  await nodes.start(second);
  await verdict(page).getByText("The cluster still works").waitFor();
});
