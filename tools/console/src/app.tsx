// The frame around every page: where one can go, who is there, light or dark.
import { signal } from "@preact/signals";
import type { ComponentType } from "preact";
import { useEffect, useState } from "preact/hooks";
import { chooseDataset, dataset } from "./api/dataset_choice";
import { datasetChoices, hasOtherDatasets, missedDataset } from "./api/datasets";
import { needsLogin } from "./api/http";
import { refreshPrefixes } from "./api/prefixes";
import { logOut, refreshWho, who } from "./api/session";
import { refreshSimulated, simulated } from "./api/simulation";
import { place, linkTo } from "./router";
import { messageOf, Notice } from "./ui/notice";

interface Page {
  name: string;
  title: string;
  load: () => Promise<{ default: ComponentType }>; // Each is fetched when it is first opened.
}
// A page that works with the data waits a moment for the stored prefixes.
const withPrefixes = async <T,>(module: Promise<T>): Promise<T> => (await Promise.all([module, refreshPrefixes()]))[0];
const pages: Page[] = [
  { name: "query", title: "Query", load: () => withPrefixes(import("./pages/query/page")) },
  { name: "explore", title: "Explore", load: () => withPrefixes(import("./pages/explore/page")) },
  { name: "import", title: "Import", load: () => import("./pages/import/page") },
  { name: "validate", title: "Validate", load: () => withPrefixes(import("./pages/validate/page")) },
  { name: "cluster", title: "Cluster", load: () => import("./pages/cluster/page") },
  { name: "manage", title: "Manage", load: () => import("./pages/manage/page") },
];
const simulatorPage: Page = { name: "simulator", title: "Simulator", load: () => import("./pages/simulator/page") };
const accountPage: Page = { name: "account", title: "Account", load: () => import("./pages/account/page") };
const loginPage: Page = { name: "login", title: "Log in", load: () => import("./pages/login/page") };

const theme = signal(localStorage.getItem("quadraft.theme") ?? "auto");
function setTheme(value: string): void {
  theme.value = value;
  localStorage.setItem("quadraft.theme", value);
  document.documentElement.dataset["theme"] = value;
}
document.documentElement.dataset["theme"] = theme.value;

export function App() {
  const [asked, setAsked] = useState(false);
  useEffect(() => {
    void Promise.all([askWho(), refreshSimulated()]).then(() => setAsked(true));
    // Somebody may have logged in or out, or stored a prefix, in another tab.
    const seen = () => void (document.hidden || needsLogin.value || askWho().then(refreshPrefixes));
    document.addEventListener("visibilitychange", seen);
    return () => document.removeEventListener("visibilitychange", seen);
  }, []);
  const offered = simulated.value ? [...pages, simulatorPage] : pages;
  const page = [...offered, accountPage].find((one) => one.name === place.value.page);
  const title = needsLogin.value ? loginPage.title : (page?.title ?? "Not found");
  useEffect(() => void (document.title = `${title} · QuadRaft`), [title]);
  // Whoever was logged in finds the page as it was.
  const shown = asked && (who.value !== null || !needsLogin.value);
  return (
    <>
      <a class="skip" href="#main" onClick={(event) => (event.preventDefault(), document.getElementById("main")?.focus())}>
        Skip to the content
      </a>
      <header class="bar">
        <a class="brand" href={linkTo("query")}>QuadRaft</a>
        <nav aria-label="Pages">
          {offered.map((one) => (
            <a key={one.name} href={linkTo(one.name)} aria-current={one === page ? "page" : undefined}>{one.title}</a>
          ))}
        </nav>
        <DatasetChoice />
        <Person />
        <label class="theme">
          <span class="hidden">Colours</span>
          <select value={theme.value} onChange={(event) => setTheme(event.currentTarget.value)}>
            <option value="auto">Auto</option>
            <option value="light">Light</option>
            <option value="dark">Dark</option>
          </select>
        </label>
      </header>
      <MissedDataset />
      <main id="main" tabIndex={-1}>
        {!shown ? null
          : page ? <Loaded key={page.name} page={page} />
          : <Notice kind="error">There is no page of that name here.</Notice>}
      </main>
      {needsLogin.value && <Loaded page={loginPage} />}
    </>
  );
}

const askWho = () => refreshWho().catch(() => undefined); // Without an answer the page says so itself.

function DatasetChoice() {
  if (!hasOtherDatasets.value || !who.value || needsLogin.value) return null;
  return (
    <span class="dataset">
      <label for="dataset">Dataset</label>
      <select id="dataset" value={dataset.value} onChange={(event) => chooseDataset(event.currentTarget.value)}>
        {datasetChoices.value.map((name) => <option key={name} value={name}>{name}</option>)}
      </select>
    </span>
  );
}

function MissedDataset() {
  if (!missedDataset.value) return null;
  return <Notice kind="error">There is no dataset {missedDataset.value}, or you have no right in it. This window works in {dataset.value} instead.</Notice>;
}

function Person() {
  const [failed, setFailed] = useState(false);
  const name = who.value?.name;
  if (!name || needsLogin.value) return <span class="person" />;
  return (
    <span class="person">
      <a href={linkTo("account")} aria-current={place.value.page === "account" ? "page" : undefined}>{name}</a>
      {who.value?.csrf && <button class="quiet" onClick={() => void logOut().catch(() => setFailed(true))}>Log out</button>}
      {failed && <span role="alert">You are still logged in: the node does not answer.</span>}
    </span>
  );
}

function Loaded({ page }: { page: Page }) {
  const [content, setContent] = useState<{ Content?: ComponentType; error?: unknown }>({});
  useEffect(() => {
    page.load().then(
      (module) => setContent({ Content: module.default }),
      (error: unknown) => setContent({ error }),
    );
  }, [page]);
  if (content.error)
    return <Notice kind="error">This page could not be loaded: {messageOf(content.error)}. Reload it once the node answers again.</Notice>;
  return content.Content ? <content.Content /> : <p class="waiting" role="status">Loading…</p>;
}
