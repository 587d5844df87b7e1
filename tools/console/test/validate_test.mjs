// Validation with SHACL shapes, on a graph of the test's own.
import assert from "node:assert/strict";
import { before, test } from "node:test";
import { accessible, base, open, shot } from "./harness.mjs";

const graph = "http://validate.test/graph";
const prefixes = "@prefix : <http://validate.test/> . @prefix sh: <http://www.w3.org/ns/shacl#> .\n";
const markup = "<i id='planted'>";

before(async () => {
  const body = `${prefixes} :ada a :Person ; :name "Ada" ; :age "${markup}" . :bob a :Person ; :knows :ada .`;
  const answer = await fetch(new URL(`/store?graph=${encodeURIComponent(graph)}`, base), { method: "PUT", body, headers: { "content-type": "text/turtle" } });
  assert.ok(answer.ok);
});

async function validate(page, shapes) {
  await page.getByLabel("SHACL shapes").fill(prefixes + shapes);
  await page.getByRole("button", { name: "Validate" }).click();
}

test("a report has one row for each result", async () => {
  const page = await open(`#/validate?graph=${encodeURIComponent(graph)}`);
  await validate(page, `:S sh:targetClass :Person ; sh:property
    [ sh:path :age ; sh:maxLength 3 ; sh:message "Too long: ${markup}" ] ,
    [ sh:path [ sh:oneOrMorePath [ sh:inversePath :knows ] ] ; sh:minCount 1 ; sh:severity sh:Warning ] .`);
  await page.getByText("The graph does not conform: 2 results.").waitFor();
  const rows = page.getByRole("grid", { name: "Validation results" }).getByRole("row");
  assert.match(await rows.nth(1).innerText(), /Violation[^]*ada[^]*age[^]*<i id='planted'>[^]*MaxLength[^]*Too long: <i/);
  assert.match(await rows.nth(2).innerText(), /Warning[^]*bob[^]*\(\^.*knows>?\)\+[^]*MinCount/);
  assert.equal(await page.locator("#planted").count(), 0);
  await shot(page, "validate-report");
  await accessible(page);

  await validate(page, ":S sh:targetClass :Person ; sh:nodeKind sh:IRI .");
  await page.getByText("The graph conforms.").waitFor();
});

test("ill-formed shapes are refused with their name", async () => {
  const page = await open("#/validate");
  await validate(page, ":S sh:targetClass :Person ; sh:minCount 1 .");
  assert.match(await page.getByRole("alert").innerText(), /validate\.test\/S/);
});
