// The dataset in which this window works. Pages keep results, labels and proposals of that dataset,
// so choosing another one loads the console again.
import { signal } from "@preact/signals";
import { linkTo, place } from "../router";

export const firstDataset = "ds";
export const isDatasetName = (name: string) => /^[A-Za-z0-9][A-Za-z0-9_.-]{0,63}$/.test(name);

// Each window keeps its own choice, and a new window begins with the last choice of any.
const key = "quadraft.dataset";
const linked = () => [place.value.params["dataset"] ?? ""].find(isDatasetName);
const kept = [sessionStorage.getItem(key) ?? "", localStorage.getItem(key) ?? ""].find(isDatasetName);
export const dataset = signal(kept ?? firstDataset);

// Only a window that has shown no data yet may change its dataset in this way.
export function beginIn(name: string): void {
  dataset.value = name;
  sessionStorage.setItem(key, name);
}
beginIn(linked() ?? dataset.value);

// This is true while the console is loaded again for another dataset.
export const leaving = signal(false);

export function chooseDataset(name: string): void {
  leaving.value = true;
  sessionStorage.setItem(key, name);
  localStorage.setItem(key, name);
  const { dataset: _, ...params } = place.value.params;
  history.replaceState(null, "", linkTo(place.value.page, params));
  location.reload();
}

export function forgetDataset(name: string): void {
  if (localStorage.getItem(key) === name) localStorage.removeItem(key);
}

// A link may name another dataset than that of the open window.
addEventListener("hashchange", () => {
  const name = linked();
  if (name && name !== dataset.value) chooseDataset(name);
});

// The other paths concern the whole cluster.
const inDataset = /^\/(sparql|update|store|ds|transactions|changes|feeds|sagas|triggers|diff|expiry|indexes|ledgers|merges|whoami|\.well-known\/void|repositories\/ds)([/?]|$)/;

export function datasetHeaders(path: string): Record<string, string> {
  return dataset.value !== firstDataset && inDataset.test(path) ? { "quadraft-dataset": dataset.value } : {};
}

// These two select the dataset in the URLs and commands that the console shows.
export const datasetPath = (name = dataset.value) => (name === firstDataset ? "" : `/${name}`);
export const datasetFlags = () => (dataset.value === firstDataset ? [] : [`--dataset ${dataset.value}`]);
