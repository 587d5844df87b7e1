// An admin sees keys, erasures, expiring graphs and logins, and ends a login. A reader sees only
// their own login.
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { writeFile } from "node:fs/promises";
import { before, test } from "node:test";
import { accessible, logIn, open, shot } from "./harness.mjs";
import { newFolder, startNodes } from "./nodes.mjs";

const password = "correct horse";
let nodes, at, admin;

async function ask(method, path, body) {
  const answer = await fetch(nodes.http(1) + path, { method, headers: { authorization: admin }, body });
  assert.ok(answer.ok, `${method} ${path}: ${await answer.text()}`);
}

before(async () => {
  const key = `${await newFolder()}/master.key`;
  await writeFile(key, randomBytes(32).toString("hex"), { mode: 0o600 });
  nodes = await startNodes(1, ["--auth", "required", "--master-key", `file:${key}`, "--encryption", "on"]);
  at = await nodes.console(1);
  admin = `Bearer ${await nodes.firstToken()}`;
  await ask("PUT", "/users/root", JSON.stringify({ role: "admin", password }));
  admin = `Basic ${btoa(`root:${password}`)}`;
  await ask("PUT", "/users/rita", JSON.stringify({ role: "reader", password }));
  await ask("POST", "/upgrade");
});

const rowOf = (page, table, text) => page.getByRole("table", { name: table }).getByRole("row").filter({ hasText: text });

test("the page shows keys, erasures and expiring graphs, and ends a login", async () => {
  await ask("POST", "/erasures", new URLSearchParams({ subject: "urn:alice" }));
  await ask("PUT", `/expiry?graph=urn:visits:${"2027".repeat(30)}&after=86400&erase=true`);
  await ask("PUT", "/ledgers/books", JSON.stringify({ graph_prefixes: ["urn:books:"] }));

  const reader = await open("#/cluster?part=protection", { at });
  const asked = [];
  reader.on("request", (request) => asked.push(new URL(request.url()).pathname));
  await logIn(reader, "rita", password);
  await reader.getByText("Not shown: erasures. This needs the right admin.").waitFor();
  await rowOf(reader, "Browser logins", "rita").waitFor();
  assert.deepEqual(asked.filter((path) => ["/keys", "/erasures", "/expiry"].includes(path)), []);

  const page = await open("#/cluster?part=protection", { at });
  await logIn(page, "root", password);
  await rowOf(page, "Encryption", "master.key").getByText("encrypted").waitFor();
  await rowOf(page, "Erasures", "subject").getByText("The nodes still have traces.").waitFor();
  await page.getByText("1 of 1 is unfinished.").waitFor();
  await rowOf(page, "Graphs that expire", "urn:visits").getByText("erase").waitFor();
  await rowOf(page, "Ledgers", "books").getByText("quadraft/books/").waitFor();
  await rowOf(page, "Browser logins", "root").waitFor();
  await shot(page, "cluster-protection");
  await accessible(page);
  await page.setViewportSize({ width: 360, height: 740 });
  assert.equal(await page.evaluate(() => document.getElementById("main").scrollWidth), 360);

  // The other states need a recovery, a restore and a second cluster.
  const expiry = { number: 2, kind: "expiry", dataset: "books", hash: "00", time: "2027-01-01T00:00:00Z", quads: 0, done: false, nodes_done: true, unconfirmed: ["/old"], holding: [] };
  const places = [{ name: "/old", foreign: true, unconfirmed: 1, holds: 0 }];
  const sites = [{ graph: "urn:log", url: "http://hub", unconfirmed: 1 }];
  await page.route(/\/erasures$/, (route) => route.fulfill({ json: { count: 1, lost: 1, unfinished: 1, on_nodes: 0, erasures: [expiry], places, sites } }));
  await rowOf(page, "Erasures", "expiry in books").getByText("whole graph").waitFor();
  await rowOf(page, "Erasures", "with --foreign for /old").waitFor();
  await page.getByText("A recovery has lost 1 of the entries.").waitFor();
  await page.getByText("http://hub has not confirmed 1 of the erasures of urn:log.").waitFor();
  await page.unroute(/\/erasures$/);

  await page.getByRole("button", { name: /^End the login of rita/ }).click();
  await page.getByRole("dialog").getByRole("button", { name: "End" }).click();
  await page.getByText("The login of rita has ended.").waitFor();
  await rowOf(page, "Browser logins", "rita").waitFor({ state: "detached" });
  await reader.getByRole("dialog", { name: /Log in|session/ }).waitFor();
});
