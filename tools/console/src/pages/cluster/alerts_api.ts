// What GET /alerts answers (docs/alerts.md). Times are seconds since 1970.
export interface Alert {
  id: string;
  name: string;
  state: "pending" | "firing" | "resolved";
  since: number;
  labels: Record<string, string>;
  annotations: Record<string, string>;
  told: string[];
  silence?: string;
}

export interface Silence {
  id: string;
  match: string;
  ends: number;
  by: string;
  comment: string;
}

export interface Receiver {
  name: string;
  kind: string;
  delivered: number;
  failed: number;
  error?: string;
}

export interface Rule {
  name: string;
  expr: string;
  for_s: number;
  error?: string;
  without_samples?: string[];
}

export interface AlertList {
  evaluated_by?: number;
  evaluated_at?: number;
  warnings: string[];
  alerts: Alert[];
  silences: Silence[];
  receivers: Receiver[];
  rules: Rule[];
}

// Matches this alert and no other.
export function matchOf({ labels }: Alert): string {
  const own = Object.entries(labels).filter(([name]) => name !== "cluster" && name !== "job");
  return `{${own.map(([name, value]) => `${name}=${JSON.stringify(value)}`).join(", ")}}`;
}
