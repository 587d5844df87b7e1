// Lists, saves and deletes the queries that a team shares. Choosing one opens it, but does not run it.
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { may } from "../../api/session";
import { ActionButton, type Action } from "../../ui/action";
import { textOf, TextField } from "../../ui/fields";
import { Rest, usePages } from "../explore/ask";
import { say } from "./copy";
import { gistOf } from "./history_list";
import { options } from "./options";
import { checkSaved, findSaved, removeSaved, save, savedGraph, type Saved } from "./saved";
import { rename, type Tab } from "./tabs";

const pageSize = 50;

function saving(tab: Tab): Action {
  const { union, entailment } = options.value;
  const savedOf = (values: FormData): Saved => ({ name: textOf(values, "name"), text: tab.text, union, entailment });
  return {
    verb: "Save this query",
    title: "Save this query",
    fields: <TextField name="name" label="Name" value={tab.name} required />,
    preview: async (values) => ({
      effects: [`The query is stored in the graph ${savedGraph}, and every reader of that graph sees it.`],
      warnings: (await checkSaved(savedOf(values))) ? [`It replaces the saved query “${savedOf(values).name}”.`] : [],
    }),
    run: async (values) => {
      const saved = savedOf(values);
      await save(saved);
      rename(tab.id, saved.name);
      return void say(`Saved “${saved.name}”`);
    },
  };
}

function deleting(subject: string, name: string): Action {
  return {
    verb: "Delete",
    title: `Delete the saved query “${name}”`,
    preview: () => ({ effects: ["It is deleted for all users. Open tabs keep their text."] }),
    run: async () => (await removeSaved(subject), void say(`Deleted “${name}”`)),
  };
}

interface Props {
  tab: Tab;
  choose: (saved: Saved) => void;
  close: () => void;
}

export function SavedList({ tab, choose, close }: Props): JSX.Element {
  const [words, setWords] = useState("");
  const found = usePages((from, limit, asked) => findSaved(words, from, limit, asked), pageSize, [words]);
  // The menu closes before a dialog opens, so that the focus returns to the menu's button afterwards.
  const button = (action: Action): JSX.Element | false => may("write") && <span onClick={close}><ActionButton needs="write" action={action} /></span>;
  return (
    <div class="q-history">
      <div class="q-saved">
        <input type="search" aria-label="Search the saved queries" placeholder="Search" value={words} onInput={(event) => setWords(event.currentTarget.value)} />
        {!!tab.text.trim() && button(saving(tab))}
      </div>
      {found.rows.map((one) => (
        <div key={one.subject} class="q-saved">
          <button class="q-item" onClick={() => (close(), choose(one))} title={one.text.slice(0, 2000)}>
            <bdi>{one.name}</bdi><small class="q-code">{gistOf(one.text)}</small>
          </button>
          {button(deleting(one.subject, one.name))}
        </div>
      ))}
      {found.state === "done" && found.rows.length === 0 && <p class="soft">{words.trim() ? "Nothing has all these words." : "No query is saved in this dataset."}</p>}
      <Rest pages={found} what="saved queries" />
    </div>
  );
}
