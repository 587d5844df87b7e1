#include "node/http/shards_page.h"

#include "core/rdf/portable_labels.h"
#include "core/rdf/syntax.h"
#include "node/base/json.h"
#include "node/placement/reporter.h"

namespace quadraft::node {

std::string ShardsJson(const Shards& shards, const replica::ReplicaHost& replicas,
                       uint64_t /*store_bytes*/) {
  std::string rows;
  for (size_t i = 0; i < shards.size(); ++i) {
    const Shards::Part& part = shards.part(i);
    if (!part.shard->is_local()) continue;
    const store::GraphState& state = part.shard->state();
    const replica::GroupStatus status = replicas.status(part.shard->group());
    JsonObject row;
    row.Add("shard", part.id.value());
    row.Add("group", part.shard->group().value());
    row.AddRaw("buckets", StrCat("[", part.buckets.begin, ", ", part.buckets.end - 1, "]"));
    row.Add("epoch", part.epoch);
    if (status.leader != NodeId{}) row.Add("leader", status.leader.value());
    std::string members;
    for (const NodeId node : status.configuration.Members())
      StrAppend(&members, members.empty() ? "" : ", ", node);
    row.AddRaw("members", StrCat("[", members, "]"));
    row.Add("quads", state.quad_count());
    row.Add("bytes", state.stored_bytes());
    if (status.role == raft::Role::kLeader) row.Add("lag", SlowestMemberLag(status));
    row.Add("open_transactions", uint64_t{state.transactions().prepared_count()});
    row.Add("reads", part.shard->reads());
    row.Add("writes", part.shard->writes());
    StrAppend(&rows, rows.empty() ? "" : ",\n ", row.Text());
  }
  return StrCat("[", rows, "]");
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
  std::string name, all;
  for (const size_t position : shards.map().PositionsOf({.subject = subject}))
    StrAppend(&all, all.empty() ? "" : ", ", shards.part(position).id);
  rdf::MakeLabelsPortable(&subject);
  rdf::AppendNTerm(&name, subject);
  JsonObject row;
  row.Add("subject", name);
  row.Add("bucket", uint64_t{bucket});
  row.Add("shard", shards.part(shard).id.value());
  if (const auto leader = shards[shard].leader()) row.Add("leader", leader->value());
  if (shards.partitioner().has_families()) row.AddRaw("shards", StrCat("[", all, "]"));
  return row.Text();
}

}  // namespace quadraft::node
