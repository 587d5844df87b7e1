// What to try, for those who are here for the first time.
import { useState } from "preact/hooks";

const place = "quadraft.simulator.tips";
function wanted(): boolean {
  try {
    return localStorage.getItem(place) !== "no";
  } catch {
    return true;
  }
}

export function Tips() {
  const [open, setOpen] = useState(wanted);
  if (!open) return null;
  const close = () => {
    setOpen(false);
    try {
      localStorage.setItem(place, "no");
    } catch {
      // Then it is there again next time.
    }
  };
  return (
    <section class="tips" aria-labelledby="s-tips">
      <h2 id="s-tips">Things to try</h2>
      <ul>
        <li><b>Kill the leader.</b> Let time pass until a node leads, click on that node and kill it. Press play: who follows, and in which term?</li>
        <li><b>Cut the leader off, then write through it.</b> Its menu has both. Is the entry committed, and what is left of it after healing?</li>
      </ul>
      <button onClick={close}>Got it</button>
    </section>
  );
}
