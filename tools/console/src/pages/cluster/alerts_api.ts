import type * as api from "../../api/types";

// Matches this alert and no other.
export function matchOf({ labels }: api.Alert): string {
  const own = Object.entries(labels).filter(([name]) => name !== "cluster" && name !== "job");
  return `{${own.map(([name, value]) => `${name}=${JSON.stringify(value)}`).join(", ")}}`;
}
