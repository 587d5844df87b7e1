// The texts that people have open: kept in this browser, without answers.
import { computed, signal } from "@preact/signals";
import { keptAt } from "./kept";

export interface Tab {
  id: string;
  name: string;
  text: string;
}
interface Kept {
  tabs: Tab[];
  open: string;
}

export const tabsMax = 30;
const keptCharactersMax = 1_000_000; // Browsers give about five million to all that a site keeps.
const saveDelayMs = 300;

const newId = () => Math.random().toString(36).slice(2, 10);
const blank = (): Tab => ({ id: newId(), name: "Query 1", text: "" });

function read(place: string): Kept | undefined {
  try {
    const { tabs, open } = JSON.parse(localStorage.getItem(place) ?? "") as Kept;
    return { tabs: tabs.filter((tab) => [tab.id, tab.name, tab.text].every((part) => typeof part === "string")), open };
  } catch {
    return undefined; // Nothing yet, or nothing that can be read.
  }
}

const state = signal<Kept>({ tabs: [], open: "" });
export const tabs = computed(() => state.value.tabs);
export const openTab = computed(() => state.value.tabs.find((tab) => tab.id === state.value.open)!);
export const notKept = signal(false); // The texts are too long for the browser's storage.

// What this window has opened, changed or closed since it last saved, by the tab's id.
const unsaved = new Set<string>();

// Takes what other windows have saved, except for the tabs that are unsaved here.
function takeOver(place: string): void {
  const mine = state.value;
  const theirs = read(place) ?? mine;
  const merged = new Map(theirs.tabs.map((tab) => [tab.id, tab]));
  for (const id of unsaved) {
    const tab = mine.tabs.find((one) => one.id === id);
    if (tab) merged.set(id, tab);
    else merged.delete(id);
  }
  const all = merged.size > 0 ? [...merged.values()] : [blank()];
  state.value = { tabs: all, open: [mine.open, theirs.open].find((id) => merged.has(id)) ?? all[0]!.id };
}
const place = keptAt("tabs", takeOver);

let timer = 0;
function save(): void {
  clearTimeout(timer);
  timer = 0;
  takeOver(place.value);
  const text = JSON.stringify(state.value);
  try {
    notKept.value = text.length > keptCharactersMax;
    if (notKept.value) return;
    localStorage.setItem(place.value, text);
    unsaved.clear();
  } catch {
    notKept.value = true;
  }
}
addEventListener("pagehide", () => timer && save());

// `touched` is the id of the tab that was opened, changed or closed.
function update(next: Kept, touched?: string): void {
  if (touched) unsaved.add(touched);
  state.value = next;
  clearTimeout(timer);
  timer = setTimeout(save, saveDelayMs);
}

export const choose = (id: string) => update({ ...state.value, open: id });

function change(id: string, part: Partial<Tab>): void {
  update({ ...state.value, tabs: state.value.tabs.map((tab) => (tab.id === id ? { ...tab, ...part } : tab)) }, id);
}

// The editor also reports the text that it was given from another window. Saving that would undo what was typed there since.
export function write(id: string, text: string): void {
  if (state.value.tabs.some((tab) => tab.id === id && tab.text !== text)) change(id, { text });
}

export const rename = (id: string, name: string) => change(id, { name: name.trim().slice(0, 60) || "Query" });

function freeName(): string {
  const names = new Set(state.value.tabs.map((tab) => tab.name));
  let number = 1;
  while (names.has(`Query ${number}`)) ++number;
  return `Query ${number}`;
}

// With a text it goes into the open tab if that is empty. Undefined: there are too many, the person has to close one.
export function openNew(text = "", name = ""): Tab | undefined {
  const here = openTab.value;
  if (text && !here.text.trim()) {
    change(here.id, name ? { text, name } : { text });
    return openTab.value;
  }
  if (state.value.tabs.length >= tabsMax) return undefined;
  const tab = { id: newId(), name: name || freeName(), text };
  update({ tabs: [...state.value.tabs, tab], open: tab.id }, tab.id);
  return tab;
}

// The last one leaves an empty one behind.
export function close(id: string): void {
  const { tabs: before, open } = state.value;
  const at = before.findIndex((tab) => tab.id === id);
  const after = before.filter((tab) => tab.id !== id);
  if (after.length === 0) {
    after.push(blank());
    unsaved.add(after[0]!.id);
  }
  update({ tabs: after, open: open === id ? after[Math.min(at, after.length - 1)]!.id : open }, id);
}
