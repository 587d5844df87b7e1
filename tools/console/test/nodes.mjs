// Nodes that a test starts for itself with the program in QUADRAFT, and that end with it.
//
//   const nodes = await startNodes(3);
//   const page = await open("#/cluster", { at: await nodes.console(1) });
//   nodes.kill(2);                          // As by a lost machine: it gets no time to say goodbye.
//   await nodes.start(2);                   // Again, with the data that it had.
//
//   const simulator = await startSimulator(["--seed", "7"]);      // The program in QUADRAFT_SIM.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { existsSync, openSync } from "node:fs";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after } from "node:test";
import { fileURLToPath } from "node:url";

const program = process.env.QUADRAFT;
// Beside the sources the console is served from them, so that a change needs no new program.
const builder = fileURLToPath(new URL("../build.mjs", import.meta.url));
const readyMs = 30_000;

const children = new Set();
const folders = [];
process.on("exit", () => children.forEach((child) => child.kill("SIGKILL")));
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => process.exit(1));
after(async () => {
  await Promise.all([...children].map(ended));
  await Promise.all(folders.map((folder) => rm(folder, { recursive: true, force: true })));
});

function run(command, parts, output) {
  const child = spawn(command, parts, { stdio: ["ignore", output, output] });
  child.unref(); // A test that has failed ends, and they with it.
  children.add(child);
  child.on("exit", () => children.delete(child));
  return child;
}

function ended(child) {
  if (child.exitCode !== null || child.signalCode !== null) return undefined;
  child.ref(); // Now somebody does wait for it.
  const end = new Promise((done) => child.once("exit", done));
  child.kill("SIGKILL");
  return end;
}

// An idle connection to the port stays open, so the kernel assigns that port to no other test.
function reservePort() {
  return new Promise((done) => {
    const server = createServer((accepted) => {
      server.close();
      done(accepted.unref().localPort);
    }).listen(0, "127.0.0.1", () => connect(server.address().port, "127.0.0.1").unref());
  });
}

function freePorts(count) {
  return Promise.all(Array.from({ length: count }, reservePort));
}

async function answers(url, child, log) {
  for (const end = Date.now() + readyMs; Date.now() < end; await new Promise((done) => setTimeout(done, 50))) {
    if ((await fetch(url).catch(() => undefined))?.ok) return;
    if (child.exitCode !== null) break;
  }
  assert.fail(`${url} does not answer: ${await readFile(log, "utf8")}`);
}

export async function newFolder() {
  const folder = await mkdtemp(join(tmpdir(), "quadraft-"));
  folders.push(folder);
  return folder;
}

// Where a browser finds the console with that server behind it.
async function consoleOver(http, log) {
  if (!existsSync(join(builder, "../src"))) return `${http}/console/`;
  const [port] = await freePorts(1);
  const child = run(process.execPath, [builder, "--serve", http, "--port", String(port)], openSync(log, "a"));
  await answers(`http://127.0.0.1:${port}/console/`, child, log);
  return `http://127.0.0.1:${port}/console/`;
}

// The file is there as soon as a new cluster keeps accounts.
async function firstTokenIn(folders) {
  for (;;) {
    const text = (await Promise.all(folders.map((data) => readFile(join(data, "admin-token"), "utf8").catch(() => "")))).find(Boolean);
    if (text) return text.trim();
    await new Promise((done) => setTimeout(done, 50));
  }
}

export async function startSimulator(more = []) {
  assert.ok(process.env.QUADRAFT_SIM, "QUADRAFT_SIM has to name the simulator's program");
  const folder = await newFolder();
  const [port] = await freePorts(1);
  const http = `http://127.0.0.1:${port}`;
  const log = join(folder, "simulator.log");
  await answers(`${http}/simulation`, run(process.env.QUADRAFT_SIM, ["serve", "--port", String(port), ...more], openSync(log, "a")), log);
  return { http, console: () => consoleOver(http, join(folder, "console.log")) };
}

// `founder` is the program of the first start, such as an earlier release. In `more`, {node} stands for the node's number.
export async function startNodes(count, more = [], founder = program) {
  assert.ok(program, "QUADRAFT has to name the program");
  const folder = await newFolder();
  const ports = await freePorts(2 * count);
  const numbers = Array.from({ length: count }, (_, i) => i + 1);
  const peers = numbers.map((node) => `${node}=127.0.0.1:${ports[node - 1]}`).join(",");
  const shards = more.includes("--shards") ? [] : ["--shards", process.env.QUADRAFT_TEST_SHARDS ?? "1"];
  const running = new Map();
  const http = (node) => `http://127.0.0.1:${ports[count + node - 1]}`;
  const data = (node) => join(folder, `data${node}`);
  const begin = (node, command = program) => {
    const parts = ["start", "--node", node, "--peers", peers, "--http", new URL(http(node)).host, "--data", data(node), ...shards, ...more.map((flag) => flag.replace("{node}", node))];
    running.set(node, run(command, parts.map(String), openSync(join(folder, `${node}.log`), "a")));
  };
  const ready = (node) => answers(`${http(node)}/readyz`, running.get(node), join(folder, `${node}.log`));
  numbers.forEach((node) => begin(node, founder));
  await Promise.all(numbers.map(ready));
  return {
    http,
    data,
    firstToken: () => firstTokenIn(numbers.map(data)),
    start: (node) => (begin(node), ready(node)),
    // Starts a node that waits to be added, and returns its address.
    async startJoiner(node, flags) {
      const [peer, client] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`);
      const parts = ["start", "--node", node, "--join", "--listen", peer, "--http", client, "--data", data(node), ...flags];
      const log = join(folder, `${node}.log`);
      await answers(`http://${client}/livez`, run(program, parts.map(String), openSync(log, "a")), log);
      return peer;
    },
    kill: (node) => ended(running.get(node)),
    end: () => Promise.all([...running.values()].map(ended)),
    console: (node) => consoleOver(http(node), join(folder, `console${node}.log`)),
  };
}
