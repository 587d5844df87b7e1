// A dataset is created, chosen, written, shared and dropped. The cases build upon each other.
import assert from "node:assert/strict";
import { before, test } from "node:test";
import { accessible, base, open, shot } from "./harness.mjs";

let page;
before(async () => void (page = await open("#/manage?part=datasets")));

const choiceOn = (one) => one.getByRole("banner").getByLabel("Dataset");
const press = (name) => page.getByRole("dialog").getByRole("button", { name, exact: true }).click();
const choose = (name) => Promise.all([page.waitForEvent("load"), choiceOn(page).selectOption(name)]);

async function hasPrefix(name) {
  const answer = await fetch(new URL(`/repositories/${name}/namespaces/bk`, base));
  return answer.ok;
}

test("a cluster with only ds has no selector, and gets one with its second dataset", async () => {
  await page.getByRole("table", { name: "Datasets" }).getByText("ds", { exact: true }).waitFor();
  assert.equal(await choiceOn(page).count(), 0);
  await page.getByRole("button", { name: "Create a dataset" }).click();
  await page.getByRole("dialog").getByLabel("Name").fill("books");
  await page.getByRole("dialog").getByLabel("Entailment").selectOption("rdfs");
  await press("Create a dataset");
  await page.getByRole("row").filter({ hasText: "books" }).getByText("rdfs").waitFor();
  assert.equal(await choiceOn(page).inputValue(), "ds");
  await shot(page, "manage-datasets");
  await accessible(page);
});

test("the choice is remembered, and applies to writes and reads", async () => {
  await choose("books");
  await page.goto(`${base}#/manage?part=prefixes`);
  await page.reload();
  assert.equal(await choiceOn(page).inputValue(), "books");
  await page.getByRole("button", { name: "Add a prefix" }).click();
  await page.getByRole("dialog").getByLabel("Prefix", { exact: true }).fill("bk");
  await page.getByRole("dialog").getByLabel("Namespace").fill("urn:books:");
  await press("Preview");
  await press("Add a prefix");
  await page.getByRole("table", { name: "Stored prefixes" }).getByText("urn:books:").waitFor();
  assert.deepEqual([await hasPrefix("books"), await hasPrefix("ds")], [true, false]);
});

test("a link selects its dataset, and the console says if that is missing", async () => {
  const body = "<urn:books:1> a <urn:books:Book> .";
  const stored = await fetch(new URL("/books/data?default", base), { method: "POST", body, headers: { "content-type": "text/turtle" } });
  assert.ok(stored.ok);
  const query = encodeURIComponent("SELECT * { ?s a <urn:books:Book> }");
  const linked = await open(`#/query?dataset=books&query=${query}`);
  await linked.getByRole("button", { name: "Run", exact: true }).click();
  await linked.getByRole("grid").getByTitle("urn:books:1").getByText("bk:1").waitFor();

  const lost = await open("#/query?dataset=films");
  await lost.getByText("There is no dataset films").waitFor();
  assert.equal(await choiceOn(lost).inputValue(), "ds");
});

test("dropping the chosen dataset leads back to ds", async () => {
  await page.goto(`${base}#/manage?part=datasets`);
  await page.getByRole("button", { name: "Drop the dataset books" }).click();
  await page.getByRole("dialog").getByText("Only a backup can bring the dataset back.").waitFor();
  await Promise.all([page.waitForEvent("load"), press("Drop")]);
  await page.getByRole("table", { name: "Datasets" }).getByText("ds", { exact: true }).waitFor();
  assert.equal(await page.getByText("books").count(), 0);
  assert.equal(await choiceOn(page).count(), 0);
});
