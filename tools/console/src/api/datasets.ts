// The datasets in which the user has a right.
import { computed, signal } from "@preact/signals";
import { beginIn, dataset, firstDataset, forgetDataset } from "./dataset_choice";
import { ApiError, getJson, type Options } from "./http";
import type * as api from "./types";

export interface Dataset {
  name: string;
  entailment?: string; // Without it, the cluster's setting applies.
}

export const datasetNames = signal<string[]>([firstDataset]);
// This includes the window's own dataset, even if that has been dropped meanwhile.
export const datasetChoices = computed(() => [...new Set([...datasetNames.value, dataset.value])]);
export const hasOtherDatasets = computed(() => datasetChoices.value.some((name) => name !== firstDataset));
// This names the remembered or linked dataset if the window could not begin in it.
export const missedDataset = signal("");

export async function readDatasets(options: Options): Promise<Dataset[]> {
  const page = await getJson<api.FusekiServer>("/$/datasets", options);
  const all = page.datasets.map((one) => ({ name: one["ds.name"].slice(1), entailment: one["quadraft.entailment"] }));
  datasetNames.value = all.map(({ name }) => name);
  return all;
}

// Moves a new window to a dataset that the user has, and returns true if that was needed.
export async function settleDataset(): Promise<boolean> {
  try {
    await readDatasets({ takes401: true });
  } catch (error) {
    // A node of an earlier release has only the first dataset. Other failures say nothing.
    if (!(error instanceof ApiError) || error.status !== 404) return false;
  }
  const [names, wanted] = [datasetNames.value, dataset.value];
  const other = names.includes(firstDataset) ? firstDataset : (names[0] ?? firstDataset);
  if (names.includes(wanted) || other === wanted) return false;
  if (wanted !== firstDataset) missedDataset.value = wanted;
  forgetDataset(wanted);
  beginIn(other);
  return true;
}
