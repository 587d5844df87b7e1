// An operator sees an open transaction, a named feed, a stuck saga and a trigger.
import assert from "node:assert/strict";
import { test } from "node:test";
import { accessible, base, open, shot } from "./harness.mjs";

async function send(method, path, body) {
  const headers = body && { "content-type": "application/json" };
  const response = await fetch(new URL(path, base), { method, headers, body: body && JSON.stringify(body) });
  const text = await response.text();
  assert.ok(response.ok, `${method} ${path}: ${text}`);
  return text && JSON.parse(text);
}

const rowOf = (page, table, text) => page.getByRole("table", { name: table }).getByRole("row").filter({ hasText: text });

test("only the parts that have something to show are offered", async () => {
  const page = await open("#/cluster?part=merging");
  const optional = page.locator('nav[aria-busy="false"]').getByRole("link", { name: /Applications|Merging|Protection/ });
  // A part is also offered if the node does not answer in time, until the page asks again.
  const offers = async (names) => {
    for (let tries = 1; ; ++tries) {
      await optional.first().waitFor({ timeout: 60_000 });
      const found = await optional.allInnerTexts();
      if (tries === 3 || found.join() === names.join()) return assert.deepEqual(found, names);
      await page.reload();
    }
  };
  await offers(["Merging"]); // The part that a link has opened stays.
  await send("PUT", "/feeds/first");
  await page.goto(`${base}#/cluster?part=members`);
  await page.reload();
  await offers(["Applications"]);
  await send("DELETE", "/feeds/first");
});

test("the page lists what applications have open", async () => {
  const page = await open("#/cluster?part=applications");
  for (const text of ["No transaction is open.", "There is no named feed.", "No saga is stuck.", "There is no trigger."])
    await page.getByText(text).waitFor();

  const { transaction } = await send("POST", "/transactions?read-only=true");
  await send("PUT", "/feeds/search");
  await send("PUT", "/sagas/order", { steps: [{ name: "note", do: { update: "INSERT DATA { <urn:a> <urn:p> 1 }" } }] });
  await send("PUT", "/triggers/orders", { saga: "order", predicate: "<urn:ordered>" });
  await rowOf(page, "Open transactions", "idle, read-only").waitFor();
  await rowOf(page, "Named feeds", "search").getByText("Its changes are kept.").waitFor();
  await rowOf(page, "Triggers", "orders").getByText("active").waitFor();

  // A real saga needs ten failed undos to get stuck, which take minutes. The node's tests wait for that.
  const stuck = { name: "order", id: "4711", user: "shop", changed: "2027-01-05T10:00:00Z", reason: "step charge: <b>502</b>" };
  await page.route(/\/sagas\?state=stuck/, (route) => route.fulfill({ json: { paused: true, definitions: [], sagas: [stuck] } }));
  await rowOf(page, "Stuck sagas", "4711").getByText("step charge: <b>502</b>").waitFor();
  await page.getByText("Sagas and triggers are paused").waitFor();
  await shot(page, "cluster-applications");
  await accessible(page);

  await send("DELETE", `/transactions/${transaction}`);
  await page.getByText("No transaction is open.").waitFor();
});

test("it fits a phone", async () => {
  const page = await open("#/cluster?part=applications", { width: 360, height: 740 });
  await rowOf(page, "Named feeds", "search").waitFor();
  assert.equal(await page.evaluate(() => document.getElementById("main").scrollWidth), 360);
});
