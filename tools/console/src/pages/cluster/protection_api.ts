// What the node says about encryption, erasures, expiring graphs and browser logins.
export interface NodeKeys {
  node: number;
  state: "plain" | "encrypting" | "encrypted" | "rotating" | "decrypting" | "unknown";
  master_key?: string; // This is the name of the key, and never the key itself.
  next_rotation?: string;
  files_left?: number;
  stalled?: boolean;
  problem?: string;
}

export interface Keys {
  encryption: "on" | "off" | "unset";
  nodes: NodeKeys[];
  destroyable: string[];
}

export interface Erasure {
  number: number;
  kind: "subject" | "graph" | "expiry";
  time: string;
  quads: number;
  done: boolean;
  nodes_done: boolean;
  unconfirmed: string[]; // These backup places lack the entry.
  holding: string[]; // These backup places have older backups with the erased text.
}

export interface Erasures {
  count: number; // The list has only the oldest unfinished erasures and the newest ones.
  unfinished: number;
  erasures: Erasure[];
}

export interface ExpiryRule {
  graph: string;
  expires: string;
  erase: boolean;
}

export interface BrowserLogin {
  id: string;
  user: string;
  from: string;
  agent: string;
  begun: string;
  ends: string;
}
