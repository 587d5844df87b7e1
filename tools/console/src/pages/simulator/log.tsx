// The newest lines of the nodes' logs, with simulated time.
import { useTail } from "./tail";
import { moment } from "./text";
import type { World } from "./world";

export function Log({ lines }: { lines: World["log"] }) {
  const tail = useTail<HTMLDivElement>([lines]);
  return (
    <section class="list" aria-labelledby="s-log">
      <h2 id="s-log">Node logs</h2>
      <div class="box" role="group" aria-labelledby="s-log" tabIndex={0} {...tail}>
        {lines.length === 0 && <p class="soft">Nothing yet.</p>}
        <ol class="log">
          {lines.map(({ ms, node, text }, i) => (
            <li key={i}><span class="soft">{moment(ms)}</span> <b>Node {node}</b> <span>{text}</span></li>
          ))}
        </ol>
      </div>
    </section>
  );
}
