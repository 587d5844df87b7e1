// The number of a shard, as a link to its page.
import { linkTo } from "../../router";

export function ShardLink({ shard }: { shard: number }) {
  return <a href={linkTo("cluster", { part: "shard", id: String(shard) })} aria-label={`Shard ${shard}`}>{shard}</a>;
}
