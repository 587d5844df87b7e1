// Mirrors a cluster with Debian's node-eventsource, for tools/bench/feed_faults.py.
//
//   node feed_mirror.js MODULE FILE PORT...
//
// The library reconnects by itself, and each connection goes to the next port of loopback. For each
// line on its input, the program writes its quads to FILE and prints its counts as JSON.
'use strict';
const fs = require('fs');
const net = require('net');
const readline = require('readline');

const [library, file, ...ports] = process.argv.slice(2);
const EventSource = require(library);

const quads = new Set();
const counts = {connections: 0, changes: 0, parts: 0, repeats: 0, resets: 0, surprises: 0};
let parts = '';
let lastHeader = null;

function apply(patch) {
  const rows = patch.split('\n');
  if (rows[0] === lastHeader) return counts.repeats++;
  lastHeader = rows[0];
  counts.changes++;
  // A patch without the header `prev` has the initial quads.
  if (!rows[1].startsWith('H prev ')) quads.clear();
  if (rows.at(-2) !== 'TC .') counts.surprises++;
  for (const row of rows) {
    const quad = row.slice(2);
    if (row.startsWith('A ')) {
      if (quads.has(quad)) counts.surprises++;
      quads.add(quad);
    } else if (row.startsWith('D ') && !quads.delete(quad)) {
      counts.surprises++;
    }
  }
}

const source = new EventSource(`http://127.0.0.1:${ports[0]}/changes?initial=true`, {
  createConnection: () => net.connect(Number(ports[counts.connections++ % ports.length]), '127.0.0.1'),
});
source.onerror = () => {};
source.addEventListener('open', () => { parts = ''; });
source.addEventListener('part', (event) => { parts += event.data; counts.parts++; });
source.addEventListener('change', (event) => { apply(parts + event.data); parts = ''; });
source.addEventListener('reset', () => { counts.resets++; });

readline.createInterface({input: process.stdin})
  .on('line', () => {
    fs.writeFileSync(file, [...quads].map((quad) => quad + '\n').join(''));
    console.log(JSON.stringify({...counts, port: Number(ports[(counts.connections - 1) % ports.length])}));
  })
  .on('close', () => process.exit(0));
