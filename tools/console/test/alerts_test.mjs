// An operator sees an alert, silences it, and tests its receivers.
import assert from "node:assert/strict";
import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { accessible, open, shot } from "./harness.mjs";
import { newFolder, startNodes } from "./nodes.mjs";

const rules = `
groups:
- name: ours
  rules:
  - alert: CatalogEmpty
    expr: max(quadraft_store_quads) == 0
    labels: {severity: critical}
    annotations: {summary: The catalog has no quads, description: 'Load <https://example.org/catalog> again.'}
  - alert: NeverBackedUp
    expr: absent(quadraft_backup_last_timestamp_seconds)
    for: 1d
    labels: {severity: warning}
    annotations: {summary: No backup has been taken yet, description: Start quadraft backup schedule.}
`;

let at;
const posts = [];
const receiver = createServer((request, response) => {
  posts.push(request.url);
  response.writeHead(request.url === "/chat" ? 410 : 200).end(request.url === "/chat" ? "channel_is_archived" : "");
});
after(() => (receiver.close(), receiver.closeAllConnections()));

before(async () => {
  await once(receiver.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${receiver.address().port}`;
  const folder = await newFolder();
  await writeFile(join(folder, "rules.yml"), rules);
  await writeFile(join(folder, "receivers.yml"), `receivers: [{name: tickets, kind: webhook, url: '${url}/tickets'}, {name: chat, kind: slack, url: '${url}/chat'}]`);
  const nodes = await startNodes(3, ["--alert-rules", join(folder, "rules.yml"), "--alert-receivers", join(folder, "receivers.yml")]);
  at = await nodes.console(1);
});

test("an alert leads to its page, where it is silenced and receivers are tested", async () => {
  const page = await open("#/cluster", { at });
  await page.getByRole("region", { name: "State of the cluster" }).getByText("The alert CatalogEmpty fires.").waitFor({ timeout: 30_000 });
  await page.getByRole("link", { name: "Alerts", exact: true }).click();
  const row = page.getByRole("table", { name: "Alerts" }).getByRole("row").filter({ hasText: "CatalogEmpty" });
  await row.getByText("Load <https://example.org/catalog> again.").waitFor();
  await row.getByText("tickets").waitFor();
  await page.getByText("status 410: channel_is_archived").waitFor();

  await page.getByLabel("Silence for").selectOption("a day");
  await page.getByRole("button", { name: "Silence NeverBackedUp" }).press("Enter");
  await page.getByText("pending, silenced").waitFor();
  await shot(page, "cluster-alerts");
  await accessible(page);
  await page.getByRole("button", { name: /^End the silence/ }).click();
  await page.getByRole("button", { name: "Silence NeverBackedUp" }).waitFor();

  await page.getByRole("button", { name: "Send a test to tickets" }).click();
  await page.getByText("tickets has taken the test.").waitFor();
  assert.equal(posts.filter((path) => path === "/tickets").length, 2);
  await page.getByRole("button", { name: "Send a test to chat" }).click();
  await page.getByRole("alert").getByText("node 1 does not reach chat").waitFor();
});

test("it fits a phone, in the dark", async () => {
  const page = await open("#/cluster?part=alerts", { at, width: 360, height: 740, dark: true });
  await page.getByText("Rules (2)").waitFor();
  await shot(page, "cluster-alerts-phone");
  await page.getByText("Rules (2)").click();
  await page.getByText("No node has samples of quadraft_backup_last").waitFor();
  assert.equal(await page.evaluate(() => document.getElementById("main").scrollWidth), 360);
  await accessible(page);
});
