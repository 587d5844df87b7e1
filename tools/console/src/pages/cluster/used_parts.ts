// Finds out which optional parts of the cluster's page have something to show to this user.
import { ApiError } from "../../api/http";
import { may, who, type Right } from "../../api/session";
import type * as api from "../../api/types";
import { ask } from "./api";
import { isUnencrypted } from "./protection";

const timeoutMs = 5000;

type Probe = (ended: AbortSignal) => Promise<boolean>;

// A user without the right asks nothing, because each refusal is audited.
function probe<T>(path: string, needs: Right, isUsed: (answer: T) => boolean): Probe {
  return async (ended) => {
    try {
      return may(needs) && isUsed(await ask<T>(path, ended, timeoutMs));
    } catch (error) {
      // With these two, the cluster lacks the feature. After other failures, the part says what is wrong.
      return !(error instanceof ApiError && [404, 412].includes(error.status));
    }
  };
}

const probes: Record<string, Probe[]> = {
  applications: [
    probe<api.NamedFeeds>("/feeds", "see", ({ feeds }) => feeds.length > 0),
    probe<api.SagaList>("/sagas?state=stuck&limit=1", "see", ({ paused, sagas }) => paused || sagas.length > 0),
    probe<api.Triggers>("/triggers", "see", ({ triggers }) => triggers.length > 0),
    probe<api.OpenTransactions>("/transactions", "see", ({ open }) => open > 0),
  ],
  merging: [probe<api.MergeableGraph[]>("/merges", "see", (graphs) => graphs.length > 0)],
  protection: [
    async () => !!who.value?.name, // The part lists the user's own logins.
    probe<api.Ledgers>("/ledgers", "see", ({ ledgers }) => ledgers.length > 0),
    probe<api.ExpiryRules>("/expiry", "admin", ({ rules }) => rules.length > 0),
    probe<api.Erasures>("/erasures", "admin", ({ count }) => count > 0),
    probe<api.Keys>("/keys", "operate", (keys) => !isUnencrypted(keys)),
  ],
};

export const isOptional = (part: string): boolean => Object.hasOwn(probes, part);

// This sends one request at a time. A browser has only six connections to a node, and requests that
// wait for a quorum must leave some to the rest of the page.
export async function usedParts(ended: AbortSignal): Promise<string[]> {
  const used: string[] = [];
  for (const [part, list] of Object.entries(probes)) {
    for (const isUsed of list) {
      if (!(await isUsed(ended))) continue;
      used.push(part);
      break;
    }
  }
  return used;
}
