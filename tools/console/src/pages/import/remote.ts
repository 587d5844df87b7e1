// A document that the server fetches itself.
import { iriRef } from "../../api/sparql";
import { send } from "../../api/http";
import type { Target } from "./send";

export interface Remote {
  id: number;
  name: string; // Its URL.
  url: string;
}

export async function loadRemote({ url }: Remote, target: Target, replace: boolean): Promise<number> {
  const graph = target.kind === "named" ? iriRef(target.graph) : undefined;
  const cleared = graph ? `GRAPH ${graph}` : target.kind === "default" ? "DEFAULT" : "ALL";
  // One request is one transaction: if the document cannot be read, nothing is gone.
  const update = `${replace ? `CLEAR SILENT ${cleared} ; ` : ""}LOAD ${iriRef(url)}${graph ? ` INTO GRAPH ${graph}` : ""}`;
  const answer = await send("POST", "/update", { body: update, headers: { "content-type": "application/sparql-update" } });
  return Number(answer.headers.get("quadraft-inserted") ?? NaN);
}
