// Writes the built console as a C++ source: node embed.mjs FOLDER OUT.cc
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { extname, join } from "node:path";
import { gzipSync } from "node:zlib";

const [folder, out] = process.argv.slice(2);
const types = { ".html": "text/html", ".js": "text/javascript", ".css": "text/css", ".txt": "text/plain" };
const escaped = Array.from({ length: 256 }, (_, byte) => `\\${byte.toString(8).padStart(3, "0")}`);

const rows = readdirSync(folder)
  .sort()
  .map((name) => {
    const plain = readFileSync(join(folder, name));
    const type = types[extname(name)];
    if (!type) throw new Error(`${name}: no content type is known for it`);
    // The same bytes on every machine: gzip's head has no time, and says "unknown" of the system.
    const bytes = name === "index.html" ? plain : gzipSync(plain, { level: 9 });
    if (name !== "index.html") bytes[9] = 255;
    const text = Array.from(bytes, (byte) => escaped[byte]).join("");
    return `    {"${name}", "${type}; charset=utf-8", {"${text}", ${bytes.length}}},\n`;
  });
writeFileSync(
  out,
  `#include "tools/console/console_files.h"

namespace quadraft::cli {
namespace {

constexpr node::ConsoleFile kFiles[] = {
${rows.join("")}};

}  // namespace

std::span<const node::ConsoleFile> ConsoleFiles() { return kFiles; }

}  // namespace quadraft::cli
`,
);
