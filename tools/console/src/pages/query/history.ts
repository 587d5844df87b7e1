// What was run in this browser, the newest first. Texts only, never answers.
import { signal } from "@preact/signals";
import { keptAt } from "./kept";

export interface Past {
  text: string;
  when: number;
  ms: number;
  outcome: string;
}

const entriesMax = 200;
const charactersMax = 500_000;

function read(place: string): Past[] {
  try {
    const kept = JSON.parse(localStorage.getItem(place) ?? "[]") as Past[];
    return kept.filter((one) => typeof one.text === "string" && typeof one.when === "number").slice(0, entriesMax);
  } catch {
    return [];
  }
}
export const history = signal<Past[]>([]);
const place = keptAt("history", (now) => (history.value = read(now)));

function keep(list: Past[]): void {
  history.value = list;
  try {
    localStorage.setItem(place.value, JSON.stringify(list));
  } catch {
    // Full: it holds until the page is closed.
  }
}

export function remember(past: Past): void {
  let characters = 0;
  const others = history.value.filter((one) => one.text !== past.text);
  keep([past, ...others].slice(0, entriesMax).filter((one) => (characters += one.text.length) <= charactersMax));
}

export const clearHistory = () => keep([]);
