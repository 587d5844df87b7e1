// Asks the cluster what a change would do. A change that it would refuse comes back with blockers.
import type { Preview } from "../ui/action";
import { ApiError, send } from "./http";

const refusals = [404, 409, 412];

export async function dryRun(method: string, path: string, body?: string): Promise<Preview> {
  try {
    const answer = await send(method, `${path}${path.includes("?") ? "&" : "?"}dry-run=true`, { body });
    return (await answer.json()) as Preview;
  } catch (error) {
    if (error instanceof ApiError && refusals.includes(error.status)) return { effects: [], blockers: [error.message] };
    throw error;
  }
}
