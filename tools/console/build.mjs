// Builds the console, or serves it while it is written.
//   node build.mjs FOLDER                            writes index.html and its assets there
//   node build.mjs --serve http://127.0.0.1:8001     serves it at http://127.0.0.1:5173/console/ and sends what else is asked to that node
//        [--port 5173]
import * as esbuild from "esbuild";
import { randomBytes } from "node:crypto";
import { mkdir, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { createServer, request as ask } from "node:http";
import { basename, dirname, extname, join } from "node:path";
import { fileURLToPath } from "node:url";

const here = dirname(fileURLToPath(import.meta.url));
// Of every answer with a page, here and in node/http/console.cc. `NONCE` is another text each time.
export const policy =
  "default-src 'none'; script-src 'self'; style-src 'self' 'nonce-NONCE'; img-src 'self' blob: data:; font-src 'self'; " +
  "connect-src 'self'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'";

// The licences of the packages in the bundle, which ask to be passed on with their code.
async function licences(inputs) {
  const folders = new Set(inputs.flatMap((input) => input.match(/^.*node_modules\/(@[^/]+\/)?[^/]+/)?.[0] ?? []));
  const texts = await Promise.all([...folders].sort().map(async (inner) => {
    const folder = join(here, inner);
    const { name, version } = JSON.parse(await readFile(join(folder, "package.json"), "utf8"));
    const file = (await readdir(folder)).find((one) => /^licen[cs]e(\.md|\.txt)?$/i.test(one));
    if (!file) throw new Error(`${name} has no licence file, so it cannot be bundled`);
    return `== ${name} ${version}\n\n${(await readFile(join(folder, file), "utf8")).trim()}\n`;
  }));
  return Buffer.from(texts.join("\n"));
}

// A clone keeps the packages of its last setup, which a later commit may have outgrown.
async function checkPackages() {
  const manifestIn = async (folder) => JSON.parse(await readFile(join(here, folder, "package.json"), "utf8").catch(() => "{}"));
  for (const [name, version] of Object.entries((await manifestIn(".")).dependencies)) {
    if ((await manifestIn(`node_modules/${name}`)).version !== version) throw new Error(`the console needs ${name} ${version}: run tools/console/prepare, and build again`);
  }
}

async function bundle(minify) {
  await checkPackages();
  const result = await esbuild.build({
    absWorkingDir: here,
    entryPoints: { console: "src/main.tsx" },
    bundle: true,
    splitting: true,
    format: "esm",
    target: "es2022",
    jsx: "automatic",
    jsxImportSource: "preact",
    minify,
    sourcemap: minify ? false : "inline",
    legalComments: "none",
    entryNames: "[name]-[hash]",
    chunkNames: "part-[hash]",
    assetNames: "[name]-[hash]",
    loader: { ".svg": "dataurl" },
    outdir: "/out",
    write: false,
    metafile: true,
    logLevel: "warning",
  });
  const files = new Map(result.outputFiles.map((file) => [basename(file.path), Buffer.from(file.contents)]));
  const names = [...files.keys()].sort(); // The frame's styles, console-..., come before those of pages, part-....
  // A page's script is fetched when the page is opened, but nothing fetches its styles then: all are linked here.
  const styles = names.filter((name) => name.endsWith(".css")).map((name) => `<link rel="stylesheet" href="${name}" />`);
  const page = (await readFile(join(here, "index.html"), "utf8"))
    .replace("SCRIPT", names.find((name) => name.startsWith("console-") && name.endsWith(".js")))
    .replace('<link rel="stylesheet" href="STYLE" />', styles.join("\n    "));
  files.set("index.html", Buffer.from(page));
  files.set("licenses.txt", await licences(Object.keys(result.metafile.inputs)));
  return files;
}

const types = { ".html": "text/html; charset=utf-8", ".js": "text/javascript", ".css": "text/css", ".txt": "text/plain; charset=utf-8" };

async function serve(node, port) {
  const target = new URL(node);
  let built; // Anew with every load of the page; what the page asks for then comes from the same build.
  createServer(async (request, response) => {
    const path = new URL(request.url, "http://x").pathname;
    if (path === "/" || path.startsWith("/console")) {
      try {
        const name = basename(path) === "console" || path.endsWith("/") ? "index.html" : basename(path);
        if (name === "index.html" || !built) built = bundle(false);
        const files = await built;
        const body = files.get(name);
        if (!body) return response.writeHead(404).end();
        const nonce = randomBytes(16).toString("base64");
        response.writeHead(200, {
          "content-type": types[extname(name)] ?? "application/octet-stream",
          "content-security-policy": policy.replace("NONCE", nonce),
          "cache-control": "no-store",
        });
        return response.end(name === "index.html" ? body.toString().replace("NONCE", nonce) : body);
      } catch (error) {
        return response.writeHead(500, { "content-type": "text/plain" }).end(String(error));
      }
    }
    const onwards = ask(
      { host: target.hostname, port: target.port, path: request.url, method: request.method, headers: request.headers },
      (answer) => {
        response.writeHead(answer.statusCode, answer.headers);
        answer.on("error", () => response.destroy()); // It broke off, and so does ours.
        answer.pipe(response);
      },
    );
    onwards.on("error", () => response.destroy()); // The page is to see what it would without a server between.
    response.on("close", () => onwards.destroy());
    request.pipe(onwards);
  }).listen(port, "127.0.0.1", () => console.log(`http://127.0.0.1:${port}/console/`));
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const [first, second, ...rest] = process.argv.slice(2);
  if (first === "--serve" && second) {
    await serve(second, rest[0] === "--port" ? Number(rest[1]) : 5173);
  } else if (first && !first.startsWith("-")) {
    const files = await bundle(true);
    await rm(first, { recursive: true, force: true });
    await mkdir(first, { recursive: true });
    for (const [name, bytes] of files) await writeFile(join(first, name), bytes);
  } else {
    console.error("build.mjs: expected a folder, or --serve and the address of a node");
    process.exitCode = 2;
  }
}
