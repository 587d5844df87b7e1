// The prefixes that RDF4J's clients keep in a repository, at /repositories/ds/namespaces.
//
//   StoredPrefixes prefixes(shards.system(), metadata, access, resources);
//   QR_CO_RETURN_IF_ERROR(co_await prefixes.Set("ex", "http://example/", request.by, deadline));
//
// Each prefix is one record of the cluster metadata (core/txn/records.h), so it is replicated and
// backed up like an account, and is written only when the upgrade rule for metadata allows it.
// A query or update that does not declare a prefix gets it from here. Use this on the event loop
// only.
#ifndef QUADRAFT_NODE_HTTP_PREFIXES_H_
#define QUADRAFT_NODE_HTTP_PREFIXES_H_

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/task.h"
#include "node/auth/access.h"
#include "node/cluster/cluster_metadata.h"
#include "node/query/query_resources.h"
#include "node/shard/shard.h"
#include "sparql/parser/parser.h"

namespace quadraft::node {

// These limits keep writers from filling the cluster metadata, which accounts need as well.
// Requests that add prefixes at the same time are each checked against the count before them.
inline constexpr size_t kPrefixesMax = 4096;
inline constexpr size_t kPrefixBytesMax = 128;
inline constexpr size_t kNamespaceBytesMax = 2048;
// Further datasets get no new prefix once the cluster has so many records.
inline constexpr size_t kRecordsWithPrefixesMax = txn::kRecordsMax * 3 / 4;

class StoredPrefixes {
 public:
  // Maps a prefix to its namespace.
  using Table = std::map<std::string, std::string>;

  StoredPrefixes(Shard& system, ClusterMetadata& records, Access& access,
                 const QueryResources& resources)
      : system_(system), records_(records), access_(access), resources_(resources) {}

  // Reads linearizably. Returns Unavailable without a quorum, and on a witness.
  // `by` names the dataset.
  Task<StatusOr<Table>> Read(MonotonicTime deadline, PrincipalPtr by = nullptr);

  // A text is first parsed with the well-known prefixes alone, and `implied` is what that gave.
  // Returns the table for a second parse, or null if the stored prefixes would change nothing.
  // Unless `linearizable` is set, it uses the prefixes that this node has.
  Task<StatusOr<std::shared_ptr<const sparql::PrefixTable>>> ReadIfTheyMatter(
      sparql::PrefixTable implied, bool linearizable, MonotonicTime deadline, PrincipalPtr by);

  // Prefixes belong to the whole dataset. Adding one needs the insert right on all graphs, removing
  // one the delete right, and changing one both. A call that changes nothing needs neither. The
  // other errors are those of ClusterMetadata::Change. Unless the call `overwrites`, a prefix that
  // has another namespace keeps it, and the result is AlreadyExists.
  Task<Status> Set(std::string prefix, std::string iri, PrincipalPtr by, MonotonicTime deadline,
                   bool overwrites = true);
  // Removes all prefixes when none is given.
  Task<Status> Remove(std::optional<std::string> prefix, PrincipalPtr by, MonotonicTime deadline);

 private:
  // Returns the beginning of the names of the records in the dataset of `by`.
  StatusOr<std::string> FolderOf(const PrincipalPtr& by);
  Status CheckRight(const PrincipalPtr& by, auth::Action action);

  Shard& system_;
  ClusterMetadata& records_;
  Access& access_;
  const QueryResources& resources_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_PREFIXES_H_
