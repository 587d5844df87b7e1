// Requests to the node that served this page. Every failure is an ApiError whose message a person can read.
//
//   const status = await getJson<Status>("/status");
//   await send("DELETE", "/queries/7");
import { signal } from "@preact/signals";
import { datasetHeaders } from "./dataset_choice";

export class ApiError extends Error {
  constructor(
    message: string,
    readonly status: number, // 0: no answer came.
  ) {
    super(message);
  }
}

// What writes in a browser's session have to show; GET /whoami tells it (src/api/session.ts).
export const csrf = signal("");
// True once an answer was 401: the shell then asks for a login.
export const needsLogin = signal(false);

export interface Options {
  body?: BodyInit;
  headers?: Record<string, string>;
  signal?: AbortSignal;
  // The caller deals with a 401 itself. Other requests wait until somebody has logged in, and are then sent again.
  takes401?: boolean;
}

// Resolves when the answer's head is there and says success.
export async function send(method: string, path: string, options: Options = {}): Promise<Response> {
  for (;;) {
    const response = await sendOnce(method, path, options);
    if (response.ok) return response;
    const error = new ApiError(await reasonOf(response), response.status);
    if (response.status !== 401 || options.takes401) throw error;
    needsLogin.value = true;
    await loggedIn(options.signal);
  }
}

async function sendOnce(method: string, path: string, options: Options): Promise<Response> {
  // The second header keeps the browser from asking for a password in a window of its own.
  const headers: Record<string, string> = { "x-requested-with": "XMLHttpRequest", accept: "application/json", ...datasetHeaders(path), ...options.headers };
  if (csrf.value) headers["quadraft-csrf"] = csrf.value;
  try {
    return await fetch(path, { method, headers, body: options.body, signal: options.signal, cache: "no-store" });
  } catch (error) {
    if (error instanceof DOMException && error.name === "AbortError") throw error;
    throw new ApiError("The node does not answer. It may have stopped, or the network is down.", 0);
  }
}

function loggedIn(ended: AbortSignal | undefined): Promise<void> {
  return new Promise((done, failed) => {
    ended?.throwIfAborted();
    const unsubscribe = needsLogin.subscribe((needed) => {
      if (!needed) queueMicrotask(() => (unsubscribe(), done()));
    });
    ended?.addEventListener("abort", () => (unsubscribe(), failed(ended.reason)), { once: true });
  });
}

async function reasonOf(response: Response): Promise<string> {
  const text = await response.text().catch(() => "");
  try {
    const body = JSON.parse(text) as { detail?: unknown; next?: unknown; error?: unknown; message?: unknown };
    const said = body.detail ?? body.message ?? body.error;
    if (typeof said === "string") return typeof body.next === "string" ? `${said}\n${body.next}` : said;
  } catch {
    // Plain text.
  }
  return text.trim() || `The node answered ${response.status} ${response.statusText}`;
}

export async function getJson<T>(path: string, options: Options = {}): Promise<T> {
  return (await send("GET", path, options)).json() as Promise<T>;
}
