// The open texts. Arrows go from one to the next, F2 or a double click renames, Delete closes.
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { say } from "./copy";
import { forget } from "./run";
import { choose, close, openNew, openTab, rename, tabs, tabsMax, type Tab } from "./tabs";

export const addTab = () => void (openNew() ?? say(`No more than ${tabsMax} tabs: close one first`));

// The page is rendered again and again while a query runs, which must neither reset nor select what is typed.
function NameField({ name, done }: { name: string; done: (name: string) => void }) {
  const box = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => {
    box.current!.value = name;
    box.current!.focus();
    box.current!.select();
  }, []);
  return (
    <input
      aria-label="Name of the query" ref={box} maxLength={60} onBlur={(event) => done(event.currentTarget.value)}
      onKeyDown={(event) => {
        if (event.key === "Enter" || event.key === "Escape") event.currentTarget.blur();
      }}
    />
  );
}

export function TabBar() {
  const [renamed, setRenamed] = useState<string>();
  const open = openTab.value;
  const focus = (id: string) => requestAnimationFrame(() => document.getElementById(`tab-${id}`)?.focus());
  const shut = (tab: Tab) => {
    close(tab.id);
    forget(tab.id);
    focus(openTab.value.id);
  };
  const key = (event: KeyboardEvent, tab: Tab) => {
    const step = { ArrowRight: 1, ArrowLeft: -1 }[event.key];
    if (step) {
      const list = tabs.value;
      const next = list[(list.indexOf(tab) + step + list.length) % list.length]!;
      choose(next.id);
      focus(next.id);
    } else if (event.key === "F2") setRenamed(tab.id);
    else if (event.key === "Delete") shut(tab);
    else return;
    event.preventDefault();
  };
  return (
    <div class="q-tabs">
      <div class="q-tablist" role="tablist" aria-label="Queries">
        {tabs.value.map((tab) => (
          <button
            key={tab.id} id={`tab-${tab.id}`} role="tab" aria-selected={tab === open} aria-controls="q-editor" tabIndex={tab === open ? 0 : -1}
            title="Double-click or F2 to rename, Delete to close" onClick={() => choose(tab.id)} onDblClick={() => setRenamed(tab.id)} onKeyDown={(event) => key(event, tab)}
          >
            {tab.name}
          </button>
        ))}
      </div>
      {renamed !== undefined && tabs.value.some((tab) => tab.id === renamed) && (
        <NameField key={renamed} name={tabs.value.find((tab) => tab.id === renamed)!.name} done={(name) => (rename(renamed, name), setRenamed(undefined))} />
      )}
      <button class="q-icon" aria-label="New query" title="New query" onClick={addTab}>+</button>
      <button class="q-icon" aria-label={`Close ${open.name}`} title={`Close ${open.name}`} onClick={() => shut(open)}>×</button>
    </div>
  );
}
