// Who has logged in, and how it is done here.
import { signal } from "@preact/signals";
import { settleDataset } from "./datasets";
import { ApiError, csrf, getJson, needsLogin, send } from "./http";
import type * as api from "./types";

export type Right = "see" | "read" | "write" | "operate" | "admin";

export type WhoAmI = Partial<api.Identity>; // The name is empty if nobody has to log in.

export const who = signal<WhoAmI | null>(null); // Null: not known yet.

// The rights depend on the dataset, and one in which the user has no right looks absent.
async function askInDataset(): Promise<WhoAmI> {
  const ask = () => getJson<WhoAmI>("/whoami", { takes401: true });
  let answer: WhoAmI;
  try {
    answer = await ask();
  } catch (error) {
    if (!(error instanceof ApiError) || error.status !== 404) throw error;
    if (who.value) return anew();
    if (await settleDataset()) return ask();
    throw error;
  }
  return !who.value && (await settleDataset()) ? ask() : answer;
}

export async function refreshWho(): Promise<void> {
  try {
    const answer = await askInDataset();
    // Somebody else sees nothing of what was on the page, and nothing that waited for a login is done in his name.
    if (who.value && who.value.name !== answer.name) return await anew();
    csrf.value = answer.csrf ?? "";
    who.value = answer;
    needsLogin.value = false;
  } catch (error) {
    if (error instanceof ApiError && error.status === 401) needsLogin.value = true;
    throw error;
  }
}

export async function logOut(): Promise<never> {
  await send("POST", "/logout", { takes401: true }).catch((error: unknown) => {
    if (!(error instanceof ApiError) || error.status !== 401) throw error; // It had ended already.
  });
  return anew();
}

function anew(): Promise<never> {
  location.reload();
  return new Promise(() => undefined);
}

// Returns whether the user has a right. Without logins, everybody has all rights.
export function may(right: Right): boolean {
  return !who.value?.name || !!who.value.rights?.includes(right);
}
