// People log in, change how they do it, and lose nothing when a session ends.
import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { before, test } from "node:test";
import { accessible, logIn as logInWith, open, shot } from "./harness.mjs";
import { startNodes } from "./nodes.mjs";
import { readQr } from "./qr_read.mjs";

const password = "correct horse";
let nodes, at, admin;

async function ask(method, path, body) {
  const answer = await fetch(nodes.http(1) + path, {
    method, headers: { "content-type": "application/json", authorization: admin }, body: JSON.stringify(body),
  });
  assert.ok(answer.ok, `${method} ${path}: ${await answer.text()}`);
}

before(async () => {
  nodes = await startNodes(1, ["--auth", "required"]);
  at = await nodes.console(1);
  admin = `Bearer ${await nodes.firstToken()}`;
  await ask("PUT", "/users/root", { role: "admin", password });
  admin = `Basic ${btoa(`root:${password}`)}`;
  for (const [name, role] of [["rita", "reader"], ["walter", "writer"], ["otto", "operator"]]) await ask("PUT", `/users/${name}`, { role, password });
});

const logIn = (page, user, also = password) => logInWith(page, user, also);
const code = (page) => page.getByLabel("One-time code");

test("a wrong password is said to be wrong, and the right one leads to the page that was asked for", async () => {
  const page = await open("#/cluster", { at });
  const form = page.getByRole("dialog", { name: "Log in" });
  await form.waitFor();
  assert.equal(await page.getByRole("heading", { name: "Cluster" }).count(), 0, "nothing is there before");
  await shot(page, "login");
  await accessible(page);
  await logIn(page, "otto", "wrong horse");
  await form.getByText("The name or the password is wrong").waitFor();
  await shot(page, "login-wrong");
  await accessible(page);
  await page.keyboard.press("Escape");
  await page.keyboard.press("Escape");
  await logIn(page, "otto");
  await page.getByRole("heading", { name: "Cluster" }).waitFor();
  await page.getByText("All is well").waitFor();
  assert.equal(await form.count(), 0);
});

test("what somebody may not do is said with the right that is missing", async () => {
  const page = await open("#/cluster?part=queries", { at });
  await logIn(page, "rita");
  await page.getByText(/Not shown: running queries of all nodes\..*operate/).waitFor();
  await page.getByRole("link", { name: "Members" }).click();
  await page.getByText("`operate`").or(page.getByText(/right operate/)).waitFor();
  await shot(page, "login-reader-members");
  await page.getByRole("link", { name: "rita" }).click();
  await page.getByRole("listitem").filter({ hasText: "Change all data" }).getByText("needs the role writer").waitFor();
  await shot(page, "account");
  await accessible(page);
});

test("a reader opens what a writer has saved, and is offered no change", async () => {
  const writer = await open(`#/query?name=Everything&query=${encodeURIComponent("ASK { ?s ?p ?o }")}`, { at });
  await logIn(writer, "walter");
  await writer.getByRole("button", { name: "Saved" }).click();
  await writer.getByRole("button", { name: "Save this query" }).click();
  for (const name of ["Preview", "Save this query"]) await writer.getByRole("dialog").getByRole("button", { name }).click();
  await writer.getByRole("dialog").waitFor({ state: "detached" });

  const page = await open("#/query", { at });
  await logIn(page, "rita");
  await page.getByRole("button", { name: "Saved" }).click();
  await page.getByRole("button", { name: /^Everything/ }).click();
  await page.getByRole("textbox", { name: "Query" }).getByText("ASK").waitFor();
  await page.getByRole("button", { name: "Saved" }).click();
  await page.getByRole("button", { name: /^Everything/ }).waitFor();
  assert.equal(await page.getByRole("group", { name: "Saved" }).getByRole("button").count(), 1);
  await page.goto(`${at}#/explore?graph=urn:quadraft:queries`);
  await page.getByRole("button", { name: "Export" }).waitFor();
  assert.equal(await page.getByRole("button", { name: /^Drop/ }).count(), 0);
});

// Codes by RFC 6238. Each is good once, and the node takes those of the last, the present and the next half minute.
const base32 = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
let lastStep = 0;
async function nextCode(page, secret) {
  const now = () => Date.now() / 30_000;
  const step = Math.max(lastStep + 1, Math.floor(now()) - 1);
  const [earliest, latest] = [step - 1, step + 1.9]; // A tenth of the time is left for typing.
  if (now() < earliest || now() > latest) {
    await page.waitForTimeout(now() < earliest ? (earliest - now()) * 30_000 : (step + 2 - now()) * 30_000);
    return nextCode(page, secret);
  }
  lastStep = step;
  const bits = [...secret].map((letter) => base32.indexOf(letter).toString(2).padStart(5, "0")).join("");
  const key = Buffer.from(bits.match(/.{8}/g).map((byte) => parseInt(byte, 2)));
  const counter = Buffer.alloc(8);
  counter.writeBigUInt64BE(BigInt(step));
  const hash = createHmac("sha1", key).update(counter).digest();
  return String((hash.readUInt32BE(hash[19] & 15) & 0x7fffffff) % 1_000_000).padStart(6, "0");
}

test("one-time codes are turned on, asked for, and turned off", async () => {
  const page = await open("#/account", { at });
  const elsewhere = [];
  page.on("request", (request) => new URL(request.url()).origin === new URL(at).origin || elsewhere.push(request.url()));
  await logIn(page, "walter");
  await page.getByRole("button", { name: "Set up an app" }).click();
  const secret = (await page.locator(".secret").innerText()).replaceAll(" ", "");
  const uri = new URL(await readQr(page.getByRole("img", { name: /^QR code/ })));
  assert.equal(uri.protocol, "otpauth:");
  assert.equal(uri.searchParams.get("secret"), secret);
  await page.getByRole("button", { name: "Cancel" }).scrollIntoViewIfNeeded();
  await shot(page, "account-codes");
  await accessible(page);
  const now = page.getByLabel("Code that the app shows now");
  await now.fill("12");
  await now.press("Enter");
  await page.getByText(/does not belong to this secret/).waitFor();
  await now.fill(await nextCode(page, secret));
  await now.press("Enter");
  await page.getByText("From now on a login needs a code").waitFor();

  await page.getByRole("button", { name: "Log out" }).click();
  await logIn(page, "walter");
  await code(page).fill("000000");
  await code(page).press("Enter");
  await page.getByText(/code is wrong or was used before/).waitFor();
  await shot(page, "login-code");
  await accessible(page);
  await code(page).fill(await nextCode(page, secret));
  await code(page).press("Enter");
  await page.getByRole("heading", { name: "walter" }).waitFor();

  const off = page.getByText("Turn them off");
  if (await off.count()) await off.click(); // Older nodes do not say whether there are codes.
  await now.fill(await nextCode(page, secret));
  await page.getByRole("button", { name: "Turn off" }).click();
  await page.getByText("the password alone now").waitFor();
  await page.getByRole("button", { name: "Log out" }).click();
  await logIn(page, "walter");
  await page.getByRole("heading", { name: "walter" }).waitFor();
  assert.deepEqual(elsewhere, []);
});

test("a password is changed, and the old one is good no more", async () => {
  const page = await open("#/account", { at });
  await logIn(page, "rita");
  const change = async (first, second, old = password) => {
    await page.getByLabel("Current password").fill(old);
    await page.getByLabel("New password").fill(first);
    await page.getByLabel("Repeat it").fill(second);
    await page.getByRole("button", { name: "Change password" }).click();
  };
  await change("another horse", "another house");
  await page.getByText("The passwords do not match").waitFor();
  await change("short", "short");
  await page.getByText(/has 8 to \d+ bytes/).waitFor();
  await change("another horse", "another horse", "wrong horse");
  await page.getByText("the present password is wrong").waitFor();
  await change("another horse", "another horse");
  await page.getByText("The password is changed.").waitFor();
  await shot(page, "account-password");
  await accessible(page);
  await page.getByRole("button", { name: "Log out" }).click();
  await logIn(page, "rita");
  await page.getByText("The name or the password is wrong").waitFor();
  await logIn(page, "rita", "another horse");
  await page.getByRole("heading", { name: "rita" }).waitFor();
});

test("a session that ends in the middle of the work costs a login and nothing else", async () => {
  const page = await open("#/query", { at });
  await logIn(page, "walter");
  await page.getByRole("button", { name: "Log out" }).waitFor();
  await page.locator(".cm-content").click();
  await page.keyboard.press("Control+A");
  await page.keyboard.insertText('SELECT ("still here" AS ?what) {}');
  await ask("PUT", "/users/walter", { role: "writer", password: "third horse" }); // Ends his sessions.
  await page.keyboard.press("Control+Enter");
  await page.getByText("Your session has ended.").waitFor();
  assert.equal(await page.getByLabel("User").inputValue(), "walter");
  await shot(page, "login-again");
  await accessible(page);
  await page.getByLabel("Password").fill("third horse");
  await page.getByLabel("Password").press("Enter");
  await page.getByRole("gridcell", { name: "still here" }).waitFor(); // What was asked for is done.
  assert.match(await page.locator(".cm-content").innerText(), /still here/);
  assert.ok(await page.evaluate(() => document.activeElement?.closest(".cm-editor") !== null), "one types on where one was");

  // Somebody else sees nothing of it.
  await ask("PUT", "/users/walter", { role: "writer", password });
  await page.keyboard.press("Control+Enter");
  await page.getByText("Your session has ended.").waitFor();
  await logIn(page, "otto");
  await page.getByRole("link", { name: "otto" }).waitFor();
  await page.getByRole("button", { name: "History" }).click();
  await page.getByText("What you run is listed here").waitFor();
  assert.equal(await page.getByText("still here").count(), 0);

  await page.getByRole("button", { name: "Log out" }).click();
  await logIn(page, "walter");
  await page.locator(".cm-content").getByText("still here").waitFor();
});

test("it fits a phone, in the dark", async () => {
  const page = await open("#/account", { at, width: 360, height: 740, dark: true });
  await page.getByRole("dialog").waitFor();
  await shot(page, "login-phone");
  await accessible(page);
  await logIn(page, "walter");
  await page.getByRole("button", { name: "Set up an app" }).click();
  await page.getByRole("img", { name: /^QR code/ }).waitFor();
  assert.equal(await page.evaluate(() => document.getElementById("main").scrollWidth), 360);
  await shot(page, "account-phone");
  await accessible(page);
});
