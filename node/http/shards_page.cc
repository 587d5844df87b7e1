#include "node/http/shards_page.h"

#include <algorithm>

#include "core/rdf/portable_labels.h"
#include "core/rdf/syntax.h"
#include "node/base/json.h"

namespace quadraft::node {
namespace {

uint64_t SlowestLag(const replica::GroupStatus& status) {
  uint64_t lag = 0;
  for (const replica::PeerStatus& peer : status.peers)
    lag = std::max(lag, status.last.value() - std::min(status.last, peer.match).value());
  return lag;
}

}  // namespace

std::string ShardsJson(const Shards& shards, const replica::ReplicaHost& replicas,
                       uint64_t store_bytes) {
  const double quads = static_cast<double>(std::max<uint64_t>(shards.quad_count(), 1));
  std::string rows;
  for (size_t i = 0; i < shards.size(); ++i) {
    const Shards::Part& part = shards.part(i);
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
    row.Add("bytes", static_cast<uint64_t>(static_cast<double>(store_bytes) *
                                           static_cast<double>(state.quad_count()) / quads));
    if (status.role == raft::Role::kLeader) row.Add("lag", SlowestLag(status));
    row.Add("open_transactions", uint64_t{state.transactions().prepared_count()});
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
  std::string name;
  rdf::MakeLabelsPortable(&subject);
  rdf::AppendNTerm(&name, subject);
  JsonObject row;
  row.Add("subject", name);
  row.Add("bucket", uint64_t{bucket});
  row.Add("shard", shards.part(shard).id.value());
  if (const auto leader = shards[shard].leader()) row.Add("leader", leader->value());
  return row.Text();
}

}  // namespace quadraft::node
