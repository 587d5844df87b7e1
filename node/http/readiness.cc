#include "node/http/readiness.h"

#include <algorithm>
#include <string>
#include <string_view>

namespace quadraft::node {
namespace {

constexpr uint64_t kReadyLagMax = 10000;  // Entries committed and not yet applied here.

std::string Line(bool good, std::string_view name, std::string_view why = "") {
  return StrCat(good ? "[+]" : "[-]", name, good ? " ok" : " failed", why.empty() ? "" : ": ", why,
                "\n");
}

// Empty: what is here can be served. What is committed elsewhere is not known by a node that has
// just come, however little it lacks of what it knows.
std::string WhatIsMissing(const replica::GroupStatus& status) {
  if (status.snapshot_receiving)
    return StrCat("the data comes from another node, ", status.snapshot_received_bytes >> 20,
                  " MiB so far");
  if (!status.caught_up) return "it is not known yet that this node has what the others have";
  const uint64_t lag = status.commit.value() - status.applied.value();
  return lag > kReadyLagMax ? StrCat(lag, " entries of the log are not applied yet") : "";
}

}  // namespace

http::Response Readiness(const replica::ReplicaHost& replicas, bool storage,
                         std::string_view leaving, const Shards* shards) {
  bool has_leader = true, witness = false;
  std::string missing;
  if (shards != nullptr && shards->awaits_directory())
    missing = "this node does not know yet where the shards lie";
  if (shards != nullptr && leaving.empty() &&
      (shards->has_left() || shards->directory().IsEmptied(replicas.raft(kSystemGroup).self()))) {
    leaving = "this node is decommissioned, and holds no shard any more";
  }
  for (const GroupId group : replicas.groups()) {
    // A node of an elastic cluster is ready once it can route. Others serve what it lacks.
    if (shards != nullptr && shards->elastic() && group != kSystemGroup) continue;
    const auto status = replicas.status(group);
    has_leader &= replicas.leader(group).has_value();
    witness |= status.witness;
    if (missing.empty() && !status.witness) missing = WhatIsMissing(status);
  }
  const bool ready = has_leader && missing.empty() && storage && !witness && leaving.empty();
  std::string body = StrCat(Line(has_leader, "leader"), Line(missing.empty(), "applied", missing),
                            Line(storage, "storage"));
  if (witness) body += "[-]data none: this node is a witness and answers no queries\n";
  if (!leaving.empty()) body += Line(false, "serving", leaving);
  return {.status = ready ? 200 : 503,
          .headers = {{"content-type", "text/plain; charset=utf-8"}},
          .body = std::move(body)};
}

}  // namespace quadraft::node
