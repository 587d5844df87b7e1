// The users, groups and access tokens of the cluster, and the requests that change them.
import { send } from "../../api/http";
import { ask } from "../cluster/api";

export type Kind = "user" | "group" | "token";

export interface Account {
  name: string;
  role?: string;
  grants?: string[];
  groups?: string[];
  password?: boolean;
  code?: boolean;
  user?: string; // A token may act for this user.
  ends?: number; // A token may expire then, in seconds since 1970.
  token?: string; // Only the answer that creates a token has its secret.
  error?: string; // The account cannot be read, and has no other member but its name.
}

export interface Role {
  name: string;
  says: string;
}

export interface Directory {
  users: Account[];
  groups: Account[];
  tokens: Account[];
  roles: Role[];
}

export async function readDirectory(ended: AbortSignal, timeoutMs: number): Promise<Directory> {
  const list = <T>(path: string) => ask<T[]>(path, ended, timeoutMs);
  const [users, groups, tokens, roles] = await Promise.all([list<Account>("/users"), list<Account>("/groups"), list<Account>("/tokens"), list<Role>("/roles")]);
  return { users, groups, tokens, roles };
}

export function pathOf(kind: Kind, name: string): string {
  // A browser would resolve these as steps of the path, even if they are escaped.
  if (name === "." || name === "..") throw new Error(`The console cannot address the name ${name}.`);
  return `/${kind}s/${encodeURIComponent(name)}`;
}

export async function putAccount(kind: Kind, name: string, change: object): Promise<Account> {
  const response = await send("PUT", pathOf(kind, name), { body: JSON.stringify(change), headers: { "content-type": "application/json" } });
  return response.json() as Promise<Account>;
}
