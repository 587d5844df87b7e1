// POST /login. It does not go through api/http.ts, because an answer that says no is looked into: it may ask for a one-time code.
import { getJson } from "../../api/http";
import type * as api from "../../api/types";

export type Outcome = { done: true } | { done: false; error: string; wantsCode: boolean; refused: boolean };

const timeoutMs = 90_000; // After some wrong passwords the node lets the next one wait for up to a minute.

export async function logIn(attempt: api.Credentials): Promise<Outcome> {
  let response: Response;
  try {
    response = await fetch("/login", {
      method: "POST",
      headers: { "content-type": "application/json", accept: "application/json", "x-requested-with": "XMLHttpRequest" },
      body: JSON.stringify(attempt),
      signal: AbortSignal.timeout(timeoutMs),
    });
  } catch {
    return { done: false, error: "The node does not answer. It may have stopped, or the network is down.", wantsCode: false, refused: false };
  }
  if (response.ok) return { done: true };
  const text = await response.text().catch(() => "");
  let said: { detail?: unknown; error?: unknown; code?: unknown } = {};
  try {
    said = Object(JSON.parse(text)) as typeof said;
  } catch {
    said = { error: text.trim() };
  }
  const reason = said.detail ?? said.error;
  return {
    done: false,
    error: typeof reason === "string" && reason ? reason.charAt(0).toUpperCase() + reason.slice(1) : `The node answered ${response.status}.`,
    wantsCode: said.code === true,
    refused: response.status === 401,
  };
}

// The identity provider that logs people in as well, if there is one.
export async function provider(): Promise<string | undefined> {
  const answer = await getJson<api.Provider>("/login/provider", { takes401: true }).catch(() => undefined);
  return answer && (answer.issuer ?? "");
}
