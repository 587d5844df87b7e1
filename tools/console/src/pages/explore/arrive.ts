// What browsers do between pages, for places within one: a new place begins at its top, and going back leads to where one was.
import { useEffect } from "preact/hooks";
import { place } from "../../router";
import { visible } from "../../ui/visible";

const contentComesWithinMs = 3000;

export function useArrival(title: string): void {
  const here = place.value;
  useEffect(() => void (document.title = `${visible(title)} · QuadRaft`), [title]);
  useEffect(() => {
    const main = document.getElementById("main")!;
    if (document.activeElement === document.body) main.focus({ preventScroll: true });
    // Each entry of the history keeps its own; one that a link has just made has none.
    const wanted = (history.state as { scroll?: number } | null)?.scroll ?? 0;
    main.scrollTop = wanted;
    // The content comes bit by bit, so the place may be there only later. Whoever scrolls meanwhile wants to be elsewhere.
    const growth = new ResizeObserver(() => void (main.scrollTop = wanted));
    if (wanted > 0) growth.observe(main.firstElementChild!);
    const settle = () => growth.disconnect();
    const timer = setTimeout(settle, contentComesWithinMs);
    // The end of a scroll may be told only when a link has made the next entry, which is not to have this one's.
    const address = location.href;
    const keep = () => location.href === address && history.replaceState({ scroll: main.scrollTop }, "");
    const ends = ["wheel", "pointerdown", "keydown"];
    for (const name of ends) main.addEventListener(name, settle, { passive: true });
    main.addEventListener("scrollend", keep);
    return () => {
      settle();
      clearTimeout(timer);
      for (const name of ends) main.removeEventListener(name, settle);
      main.removeEventListener("scrollend", keep);
    };
  }, [here]);
}
