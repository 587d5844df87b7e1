// The script as sentences. Events one by one are one sentence.
import { count } from "../../ui/format";

export interface Sentence {
  text: string;
  detail?: string; // What was sent.
  actions: number; // Of the script, up to the end of this sentence.
}

export function storyOf(script: string[]): Sentence[] {
  const story: Sentence[] = [];
  let events = 0; // Of the last sentence, when it is about events.
  script.forEach((action, i) => {
    const [verb, number] = action.split(" ");
    const before = events;
    events = verb === "step" ? before + Number(number) : 0;
    if (before > 0 && events > 0) story.pop();
    story.push({ ...(events > 0 ? { text: events === 1 ? "One event happens" : `${count(events)} events happen` } : sentenceOf(action)), actions: i + 1 });
  });
  return story;
}

const ofNodes: Record<string, string> = {
  kill: "is killed", power: "loses power", start: "starts again", pause: "is paused", resume: "goes on",
};

function sentenceOf(action: string): Omit<Sentence, "actions"> {
  const [verb = "", first = "", second = "", ...rest] = action.split(" ");
  if (verb === "run") return { text: `${count(Number(first))} ms pass` };
  if (verb === "elect") return { text: "Time passes until a node leads" };
  if (verb === "cut" || verb === "heal") return { text: `The link between nodes ${[first, second].sort().join(" and ")} is ${verb === "cut" ? "cut" : "healed"}` };
  if (verb === "ask") return requestOf(first, second, rest);
  return verb in ofNodes ? { text: `Node ${first} ${ofNodes[verb]}` } : { text: action };
}

function requestOf(node: string, method: string, [target = "", , , body = ""]: string[]): Omit<Sentence, "actions"> {
  const path = decoded(target);
  const what = /^\/(update|sparql)\b/.test(path) ? "an update" : `${method} ${path}`;
  return { text: `A client sends node ${node} ${what}`, detail: decoded(body) };
}

function decoded(text: string): string {
  if (text === "-") return "";
  try {
    return decodeURIComponent(text);
  } catch {
    return text; // Bytes that are no UTF-8.
  }
}
