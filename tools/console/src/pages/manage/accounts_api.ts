// The users, groups and access tokens of the cluster, and the requests that change them.
import { send } from "../../api/http";
import type * as api from "../../api/types";
import { ask } from "../cluster/api";

export type Kind = "user" | "group" | "token";

export interface Directory {
  users: api.Account[];
  groups: api.Account[];
  tokens: api.Account[];
  roles: api.Role[];
}

export async function readDirectory(ended: AbortSignal, timeoutMs: number): Promise<Directory> {
  const list = <T>(path: string) => ask<T[]>(path, ended, timeoutMs);
  const [users, groups, tokens, roles] = await Promise.all([list<api.Account>("/users"), list<api.Account>("/groups"), list<api.Account>("/tokens"), list<api.Role>("/roles")]);
  return { users, groups, tokens, roles };
}

export function pathOf(kind: Kind, name: string): string {
  // A browser would resolve these as steps of the path, even if they are escaped.
  if (name === "." || name === "..") throw new Error(`The console cannot address the name ${name}.`);
  return `/${kind}s/${encodeURIComponent(name)}`;
}

export async function putAccount(kind: Kind, name: string, change: object): Promise<api.Account> {
  const response = await send("PUT", pathOf(kind, name), { body: JSON.stringify(change), headers: { "content-type": "application/json" } });
  return response.json() as Promise<api.Account>;
}
