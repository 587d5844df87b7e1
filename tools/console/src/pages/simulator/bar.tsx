// Lets time pass, takes steps back and begins anew.
import { say } from "../query/copy";
import { Menu } from "../query/menu";
import { Beginning } from "./beginning";
import { pause, play, playing, speed, speeds } from "./play";
import { heard } from "./text";
import { act, back, leaderOf, type World } from "./world";

const steps: [string, string][] = [["step 1", "Next event"], ["run 10", "+10 ms"], ["run 100", "+100 ms"], ["run 1000", "+1 s"]];

export function Bar({ world }: { world: World }) {
  const first = world.script.length === 0;
  const elect = () => {
    const leader = leaderOf(world);
    if (leader && heard(leader, world)) say(`Node ${leader.node} leads already`);
    else void act("elect");
  };
  return (
    <div class="steer" role="toolbar" aria-label="Simulation">
      <button class="main" onClick={() => (playing.value ? pause() : void play())}>{playing.value ? "Pause" : "Play"}</button>
      <label>
        <span class="hidden">Speed</span>
        <select value={String(speed.value)} onChange={(event) => (speed.value = Number(event.currentTarget.value))}>
          {speeds.map(([value, name]) => <option key={value} value={String(value)}>{name}</option>)}
        </select>
      </label>
      <span class="group">
        {steps.map(([action, name]) => <button key={action} onClick={() => void act(action)}>{name}</button>)}
      </span>
      <button onClick={elect}>Until a node leads</button>
      <button aria-disabled={first} onClick={() => (pause(), first || void back())}>Step back</button>
      <Menu label="New run">{(close) => <Beginning world={world} close={close} />}</Menu>
    </div>
  );
}
