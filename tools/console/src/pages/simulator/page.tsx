// A cluster in simulated time: what it does, what was done to it, and the buttons that steer it (docs/testing/simulator.md).
import { useEffect } from "preact/hooks";
import { linkTo, place } from "../../router";
import { messageOf, Notice } from "../../ui/notice";
import { said } from "../query/copy";
import { Bar } from "./bar";
import { momentOf } from "./link";
import { Log } from "./log";
import { Picture } from "./picture";
import { pause } from "./play";
import { Rafts } from "./rafts";
import "./simulator.css";
import { Story } from "./story_list";
import { Tips } from "./tips";
import { begin, refresh, trouble, world } from "./world";

export default function SimulatorPage() {
  const { params } = place.value;
  useEffect(() => {
    const moment = momentOf(params);
    if (!moment) return;
    pause();
    // Without the link in its place, so that coming back to the page later does not begin the run anew.
    void begin(moment).then(() => location.replace(linkTo("simulator")));
  }, [params]);
  useEffect(() => {
    if (!momentOf(params)) void refresh();
    // The other pages write to this cluster, and so may another window.
    const seen = () => void (document.hidden || refresh());
    addEventListener("focus", seen);
    return () => {
      removeEventListener("focus", seen);
      pause();
    };
  }, []);
  const now = world.value;
  return (
    <div class="simulator">
      <h1 class="hidden">Simulator</h1>
      {now && <Bar world={now} />}
      {trouble.value ? <Notice kind="error">{messageOf(trouble.value)}</Notice> : null}
      <Tips />
      {now ? (
        <>
          <div class="parts">
            <Picture world={now} />
            <Story world={now} />
            <Log lines={now.log} />
          </div>
          <Rafts nodes={now.nodes} />
        </>
      ) : trouble.value ? null : <p class="waiting" role="status">Loading…</p>}
      <div class="q-said" role="status">{said.value}</div>
    </div>
  );
}
