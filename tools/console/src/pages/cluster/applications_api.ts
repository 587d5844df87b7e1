// What the node says about the work of applications: transactions, named feeds, sagas and triggers.
export interface OpenTransaction {
  name: string;
  node: number;
  user?: string;
  client: string;
  state: "idle" | "busy" | "committing";
  read_only: boolean;
  age_ms: number;
  idle_ms: number;
  requests: number;
}

export interface OpenTransactions {
  open: number; // Each node lists only its oldest transactions, so this may exceed their number.
  transactions: OpenTransaction[];
  unreachable: number[];
}

export interface NamedFeed {
  name: string;
  owner: string;
  state: "held" | "expired" | "reset";
  lag_seconds?: number;
  hold_seconds?: number;
}

export interface Saga {
  name: string;
  id: string;
  user?: string;
  reason?: string;
  changed: string;
}

export interface SagaList {
  paused: boolean;
  sagas: Saga[];
  next?: string; // It is set if there are more sagas than the page has.
}

export interface Trigger {
  name: string;
  saga: string;
  state: "active" | "scanning" | "waiting" | "lost";
  problem?: string;
  gap: boolean;
}
