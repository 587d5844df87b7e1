// People learn Raft with the simulator: they elect, kill, cut and write, go back, and show others what they saw.
import assert from "node:assert/strict";
import { before, test } from "node:test";
import { accessible, base, open, shot } from "./harness.mjs";
import { startSimulator } from "./nodes.mjs";

let at;
before(async () => {
  at = await (await startSimulator(["--seed", "7"])).console();
});

const press = (page, name) => page.getByRole("button", { name, exact: true }).click();
const nodeOf = (page, node) => page.getByRole("button", { name: new RegExp(`^Node ${node}\\b`) });
const story = (page) => page.getByRole("region", { name: "The story so far" });
const hashOf = (page) => page.locator("footer code").innerText();
const leads = (page, but = 0) => page.getByRole("heading", { name: but ? new RegExp(`^Node [^${but}] leads in term`) : /leads in term/ });

async function leaderOf(page, but) {
  await leads(page, but).waitFor();
  return Number((await leads(page, but).innerText()).match(/\d+/)[0]);
}

async function doTo(page, node, name) {
  await nodeOf(page, node).click();
  await page.getByRole("group", { name: `Node ${node}` }).getByRole("button", { name: new RegExp(`^${name}`) }).click();
}

async function beginAnew(page, seed, nodes = 3) {
  await press(page, "New run");
  await page.getByRole("spinbutton", { name: "Seed" }).fill(String(seed));
  await page.getByRole("spinbutton", { name: "Nodes" }).fill(String(nodes));
  await press(page, "Begin");
  await story(page).getByText(`A cluster of ${nodes} nodes starts, with seed ${seed}`).waitFor();
}

test("a killed leader has a successor, and all of it is taken back", async () => {
  const page = await open("#/simulator", { at });
  await page.getByRole("heading", { name: "Things to try" }).waitFor();
  await page.getByRole("heading", { name: "No node leads." }).waitFor();
  await press(page, "Until a node leads");
  const first = await leaderOf(page);
  await shot(page, "simulator");
  await accessible(page);
  await press(page, "Got it");
  const elected = await hashOf(page);

  await doTo(page, first, "Kill");
  await nodeOf(page, first).getByText("down").waitFor();
  await press(page, "Play");
  const second = await leaderOf(page, first);
  await press(page, "Pause");
  await nodeOf(page, second).getByText("leads, term").waitFor();
  await story(page).getByText(`Node ${first} is killed`).waitFor();
  await shot(page, "simulator-successor");
  await accessible(page);

  await press(page, "Step back");
  await story(page).getByRole("listitem").filter({ hasText: "ms pass" }).waitFor({ state: "detached" });
  await story(page).getByRole("button", { name: "Time passes until a node leads" }).click();
  await nodeOf(page, first).getByText("leads, term").waitFor();
  assert.equal(await hashOf(page), elected);
  await page.reload();
  await leads(page).waitFor();
  assert.equal(await page.getByRole("heading", { name: "Things to try" }).count(), 0, "who has read it does not see it again");
});

test("each press is taken back by itself", async () => {
  const page = await open("#/simulator", { at });
  await beginAnew(page, 3);
  const hashes = [];
  for (const name of ["+1 s", "+100 ms", "Next event", "Next event"]) {
    hashes.push(await hashOf(page));
    await press(page, name);
    await page.waitForFunction((before) => document.querySelector("footer code").textContent !== before, hashes.at(-1));
  }
  await story(page).getByText("1,100 ms pass").waitFor();
  await story(page).getByText("2 events happen").waitFor();
  for (const hash of hashes.reverse()) {
    await press(page, "Step back");
    await page.locator("footer code").getByText(hash).waitFor();
  }
});

test("a leader that is cut off commits nothing, and the others elect another one", async () => {
  const page = await open("#/simulator", { at });
  await beginAnew(page, 11);
  await press(page, "Until a node leads");
  const first = await leaderOf(page);
  const others = [1, 2, 3].filter((node) => node !== first);
  // By keyboard.
  for (const other of others) {
    const [a, b] = [first, other].sort();
    const link = page.getByRole("button", { name: new RegExp(`^Nodes ${a} and ${b}: `) });
    await link.press("Enter");
    await page.getByRole("button", { name: new RegExp(`^Nodes ${a} and ${b}: .* Heal the link$`) }).waitFor();
  }
  await shot(page, "simulator-cut");
  await doTo(page, first, "Write through it");
  const refused = page.getByRole("alert");
  await refused.waitFor();
  await leaderOf(page, first);
  await shot(page, "simulator-refused");
  await accessible(page);
  await doTo(page, first, "Heal its links");
  await press(page, "+1 s");
  await nodeOf(page, first).getByText("follows").waitFor();
});

test("what the query page writes is committed here, and a link shows others the same moment", async () => {
  const page = await open("#/simulator", { at });
  await beginAnew(page, 5);
  await press(page, "Until a node leads");
  const leader = await leaderOf(page);
  const committed = async () => Number((await nodeOf(page, leader).innerText()).match(/commit ([\d,]+)/)[1].replaceAll(",", ""));
  const before = await committed();

  await page.getByRole("link", { name: "Query" }).click();
  await page.getByRole("textbox", { name: "Query" }).click();
  await page.keyboard.insertText('INSERT DATA { <urn:a> <urn:b> "<b>bold</b>" }');
  await press(page, "Run");
  await press(page, "Change the data");
  await page.getByText(/1 quad added/).waitFor();
  await page.getByRole("link", { name: "Simulator" }).click();
  await story(page).getByText("INSERT DATA").waitFor();
  assert.ok((await committed()) > before);
  await shot(page, "simulator-written");

  await press(page, "Copy a link");
  await page.getByText("Copied").waitFor();
  const link = await page.evaluate(() => navigator.clipboard.readText());
  const hash = await hashOf(page);
  await beginAnew(page, 6);
  const other = await open(link.slice(link.indexOf("#")), { at });
  await other.locator("footer code").getByText(hash).waitFor();
  await story(other).getByText("<b>bold</b>").waitFor();
});

test("a node's state is looked at, and what the server refuses is said", async () => {
  const page = await open("#/simulator", { at });
  await beginAnew(page, 5);
  await press(page, "Until a node leads");
  const leader = await leaderOf(page);
  const hash = await hashOf(page);
  await doTo(page, leader, "Look at its state");
  const state = page.getByRole("dialog", { name: `Status of node ${leader}` });
  await state.getByText("commit index").waitFor();
  await shot(page, "simulator-state");
  await accessible(page);
  await page.keyboard.press("Escape");
  await state.waitFor({ state: "detached" });
  assert.equal(await hashOf(page), hash, "looking changes nothing");

  const wrong = await open("#/simulator?seed=5&nodes=3&script=run+10%0Aexplode+1", { at });
  await wrong.getByRole("alert").getByText("'explode'").waitFor();
  await story(wrong).getByText("10 ms pass").waitFor();
  await shot(wrong, "simulator-wrong");
});

test("it fits a phone, in the dark", async () => {
  const page = await open("#/simulator?seed=2&nodes=7&script=elect", { at, width: 360, height: 740, dark: true });
  await leads(page).waitFor();
  assert.equal(await page.evaluate(() => document.getElementById("main").scrollWidth), 360);
  await shot(page, "simulator-phone");
  await accessible(page);
  await page.locator(".circle").scrollIntoViewIfNeeded();
  await shot(page, "simulator-phone-circle");
});

test("a real node does not offer it", async () => {
  const page = await open("#/simulator", { at: base });
  await page.getByText("There is no page of that name here.").waitFor();
  assert.equal(await page.getByRole("link", { name: "Simulator" }).count(), 0);
});
