// What tests of the console share: Debian's Chromium, on a console that is served already.
//
//   import { open, accessible, shot } from "./harness.mjs";
//   test("a query is run", async () => {
//     const page = await open("#/query");          // Ends the test when the page logs an error or breaks its own policy.
//     await page.getByRole("button", { name: "Run" }).click();
//     await accessible(page);                      // axe-core finds nothing.
//     await shot(page, "query");                   // Into the folder SHOTS, when that is set.
//   });
//
// Run by: CONSOLE=http://127.0.0.1:8001/console/ node --test test/*_test.mjs
import assert from "node:assert/strict";
import { mkdirSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { after, beforeEach } from "node:test";
import { chromium } from "playwright-core";

export const base = process.env.CONSOLE ?? "http://127.0.0.1:5173/console/";
const axe = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");

let browser;
const pages = [];
after(async () => {
  await browser?.close();
  for (const { errors } of pages) assert.deepEqual(errors, []);
});

// The pages that a case opens end with it, or they would poll and draw during all later cases.
beforeEach((t) => {
  const first = pages.length;
  t.after(async () => {
    for (const { page } of pages.slice(first)) {
      if (!page.isClosed()) await page.unrouteAll({ behavior: "ignoreErrors" });
      await page.context().close();
    }
  });
});

// The nodes report the file system of the machine that runs the tests, and the console warns when
// that is nearly full. This runs in the page, and gives each disk the same share of free space.
function fixFreeSpace(share) {
  const original = globalThis.fetch;
  globalThis.fetch = async (path, options) => {
    const response = await original(path, options);
    if (path !== "/cluster" || !response.ok) return response;
    const cluster = await response.json();
    for (const { disk } of cluster.nodes) if (disk?.total_bytes) disk.free_bytes = disk.total_bytes * share;
    return Response.json(cluster);
  };
}

// `at`: another console than the one that the test was given.
export async function open(place = "", { at = base, width = 1280, height = 800, dark = false, freeShare = 0.5 } = {}) {
  browser ??= await chromium.launch({ executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium", args: ["--no-sandbox"] });
  const context = await browser.newContext({
    viewport: { width, height },
    colorScheme: dark ? "dark" : "light",
    bypassCSP: false,
    permissions: ["clipboard-read", "clipboard-write"],
  });
  await context.addInitScript(fixFreeSpace, freeShare);
  const page = await context.newPage();
  const errors = [];
  page.on("pageerror", (error) => errors.push(String(error)));
  // What a server refuses is shown on the page; the browser logs it as well.
  page.on("console", (line) => {
    if (line.type() === "error" && !line.text().startsWith("Failed to load resource")) errors.push(line.text());
  });
  pages.push({ page, errors });
  page.setDefaultTimeout(10_000);
  await page.goto(at + place);
  return page;
}

export async function logIn(page, user, password) {
  const form = page.getByRole("dialog", { name: "Log in" });
  await form.getByLabel("User").fill(user);
  await form.getByLabel("Password").fill(password);
  await form.getByLabel("Password").press("Enter");
}

export async function accessible(page) {
  // Through the debugger, which the page's policy does not bind.
  if (!(await page.evaluate(() => "axe" in globalThis))) await page.evaluate(axe);
  const found = await page.evaluate(() => globalThis.axe.run(document, { resultTypes: ["violations"] }));
  const said = found.violations.map((rule) => `${rule.id}: ${rule.help}\n    ${rule.nodes.map((node) => node.html).join("\n    ")}`);
  assert.deepEqual(said, []);
}

export async function shot(page, name) {
  if (!process.env.SHOTS) return;
  mkdirSync(process.env.SHOTS, { recursive: true });
  await page.screenshot({ path: join(process.env.SHOTS, `${name}.png`) });
}

// Returns the pairs of nodes in a picture of a graph whose labels overlap.
export function overlapsIn(picture) {
  return picture.evaluate((element) => {
    const boxes = element._cyreg.cy.nodes().map((node) => ({ id: node.id(), ...node.boundingBox({ includeOverlays: false }) }));
    const overlap = (a, b) => a.x1 < b.x2 && b.x1 < a.x2 && a.y1 < b.y2 && b.y1 < a.y2;
    return boxes.flatMap((a, i) => boxes.slice(0, i).filter((b) => overlap(a, b)).map((b) => `${a.id} ${b.id}`));
  });
}
