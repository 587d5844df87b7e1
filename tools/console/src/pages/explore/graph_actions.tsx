// Exports or drops one graph. The empty name stands for the default graph.
import type { JSX } from "preact";
import { dataset } from "../../api/dataset_choice";
import { send } from "../../api/http";
import { may } from "../../api/session";
import { iriRef, update } from "../../api/sparql";
import { ActionButton, type Action } from "../../ui/action";
import { count } from "../../ui/format";
import { DownloadMenu, tripleFormats, type Ask } from "../query/download_menu";
import { forgetLabels } from "./labels";

function drop(graph: string): Action {
  const text = graph ? `DROP SILENT GRAPH ${iriRef(graph)}` : "CLEAR DEFAULT";
  return {
    verb: graph ? "Drop" : "Clear",
    title: graph ? `Drop the graph ${graph}` : "Clear the default graph",
    preview: async () => {
      const { deleted } = await update(text, { dryRun: true });
      if (deleted === 0) return { effects: [], blockers: ["The graph has no triple that you may read."] };
      const what = deleted === undefined ? "All its triples are" : deleted === 1 ? "1 triple is" : `${count(deleted)} triples are`;
      return { effects: [`${what} deleted from the dataset ${dataset.value}.`], warnings: ["The console cannot undo this. Export the graph first to keep a copy."] };
    },
    run: async () => {
      await update(text);
      forgetLabels();
      return graph ? `The graph ${graph} was dropped.` : "The default graph was cleared.";
    },
  };
}

export function GraphActions({ graph }: { graph: string }): JSX.Element {
  const ask: Ask = (accept, signal) => send("GET", `/store?${graph ? new URLSearchParams({ graph }) : "default"}`, { signal, headers: { accept } });
  // The file is named after the last part of the graph's name.
  const name = graph.split(/[/#:]/).findLast(Boolean) ?? dataset.value;
  return (
    <>
      {may("read") && <DownloadMenu label="Export" look="" name={name} formats={tripleFormats} ask={ask} />}
      {may("write") && <ActionButton needs="write" action={drop(graph)} />}
    </>
  );
}
