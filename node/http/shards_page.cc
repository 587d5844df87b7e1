#include "node/http/shards_page.h"

#include "core/rdf/portable_labels.h"
#include "core/rdf/syntax.h"
#include "node/base/json_text.h"
#include "node/placement/reporter.h"

namespace quadraft::node {

std::string ShardsJson(const Shards& shards, const replica::ReplicaHost& replicas,
                       uint64_t /*store_bytes*/) {
  Json rows;
  for (size_t i = 0; i < shards.size(); ++i) {
    const Shards::Part& part = shards.part(i);
    if (!part.shard->is_local()) continue;
    const store::GraphState& state = part.shard->state();
    const replica::GroupStatus status = replicas.status(part.shard->group());
    Json row = {{"shard", part.id},
                {"group", part.shard->group()},
                {"buckets", {part.buckets.begin, part.buckets.end - 1}},
                {"epoch", part.epoch}};
    if (status.leader != NodeId{}) row["leader"] = status.leader;
    row["members"] = status.configuration.Members().nodes();
    row["quads"] = state.quad_count();
    row["bytes"] = state.stored_bytes();
    if (status.role == raft::Role::kLeader) row["lag"] = SlowestMemberLag(status);
    row["open_transactions"] = state.transactions().prepared_count();
    row["reads"] = part.shard->reads();
    row["writes"] = part.shard->writes();
    rows.push_back(std::move(row));
  }
  return JsonText(JsonLines(rows));
}

StatusOr<std::string> ShardOfJson(const Shards& shards, std::string_view text) {
  if (text.starts_with('<') && text.ends_with('>')) text = text.substr(1, text.size() - 2);
  rdf::Term subject = rdf::Term::Iri(std::string(text));
  if (text.starts_with("_:")) {
    subject = rdf::Term::Blank(rdf::StoredLabel(text.substr(2)));
  } else if (text.find(':') == text.npos) {
    return InvalidArgument(
        "\"", text, "\": expected the IRI of a subject, like http://example.org/a, or _:label");
  }
  const uint32_t bucket = shards.map().BucketOf(subject);
  const size_t shard = shards.map().OfBucket(bucket);
  std::string name;
  std::vector<ShardId> all;
  for (const size_t position : shards.map().PositionsOf({.subject = subject}))
    all.push_back(shards.part(position).id);
  rdf::MakeLabelsPortable(&subject);
  rdf::AppendNTerm(&name, subject);
  Json row = {{"subject", name}, {"bucket", bucket}, {"shard", shards.part(shard).id}};
  if (const auto leader = shards[shard].leader()) row["leader"] = *leader;
  if (shards.partitioner().has_families()) row["shards"] = all;
  return JsonText(row);
}

}  // namespace quadraft::node
