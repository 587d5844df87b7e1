// Why a part of the page has nothing to show. The other parts go on.
import { ApiError } from "../../api/http";
import type { Right } from "../../api/session";
import { messageOf } from "../../ui/notice";
import type { OfAllNodes } from "./api";
import { nodes } from "./text";

export function Missing({ what, error }: { what: string; error: unknown }) {
  const status = error instanceof ApiError ? error.status : 0;
  const why =
    status === 404 ? "this node's program does not have that."
    : status === 403 ? `you may not see that. ${messageOf(error)}`
    : messageOf(error);
  return <p class="soft" role="status">Not shown: {what}. {why.charAt(0).toUpperCase() + why.slice(1)}</p>;
}

// Each refusal is audited and counts toward an alert, so a user without a right asks nothing.
export function NeedsRight({ what, right }: { what: string; right: Right }) {
  return <p class="soft">Not shown: {what}. This needs the right {right}.</p>;
}

export function Waiting() {
  return <p class="waiting" role="status">Loading…</p>;
}

export function Unanswered({ page }: { page: OfAllNodes }) {
  const [first, ...others] = page.unknown;
  if (!first) return null;
  return <p class="attention">This is incomplete, because {first.error}.{others.length > 0 && ` It also lacks ${nodes(others.map(({ node }) => node))}.`}</p>;
}
