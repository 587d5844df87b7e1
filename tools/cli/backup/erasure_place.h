// The copy of the erasure list that a backup place keeps (docs/privacy.md).
//
// The list is an object "erasures-DIGEST.list" at the top of the place. A writer stores the union
// of the cluster's list and all such objects under a new name, and then removes the shorter ones. A
// reader unites all that it finds. So no entry is ever lost, even to two writers at a bucket.
#ifndef QUADRAFT_TOOLS_CLI_BACKUP_ERASURE_PLACE_H_
#define QUADRAFT_TOOLS_CLI_BACKUP_ERASURE_PLACE_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/privacy/erasure_list.h"
#include "tools/cli/backup/store.h"

namespace quadraft::cli {

// Returns nullopt if the place has no list, and DataLoss if a part of it is damaged.
Task<StatusOr<std::optional<privacy::ErasureList>>> ReadPlaceErasures(BackupStore& store);

// Asks a cluster for its list. Returns nullopt if it has none, or none that is newer than `query`
// says. Returns Unimplemented if the cluster offers no erasures.
Task<StatusOr<std::optional<privacy::ErasureList>>> FetchClusterErasures(
    Env& env, std::vector<std::string> endpoints, std::string query, Duration timeout);

// Appends the entries of `more` that `list` lacks.
void UniteErasures(const privacy::ErasureList& more, privacy::ErasureList* list);

// Adds `list` to that of the place. It replaces damaged objects, and returns their names.
Task<StatusOr<std::vector<std::string>>> AddPlaceErasures(BackupStore& store,
                                                          privacy::ErasureList list);

// Returns the name by which a cluster knows the place, which is absolute for a folder.
std::string PlaceNameOf(const std::string& place);

// Copies a cluster's list to a place, and tells the cluster what the place has.
class ErasureCopier {
 public:
  // A running schedule asks for new entries this often.
  static constexpr Duration kInterval = seconds(10);
  static constexpr Duration kRequestTimeout = seconds(15), kPollTimeout = seconds(3);

  struct Options {
    std::string place;
    std::vector<std::string> endpoints;
    // This gets warnings for the operator.
    std::function<void(const std::string&)> say;
    // The place may belong to another cluster.
    bool foreign = false;
  };
  ErasureCopier(Env& env, BackupStore& store, Options options)
      : env_(env), store_(store), options_(std::move(options)) {}

  // Returns OK once the place has the whole list. That includes a cluster that offers none, and a
  // place without backups, which needs none.
  Task<Status> Copy();
  // Returns why the cluster has not noted the last successful Copy, or OK if it has.
  const Status& noted() const { return noted_; }
  // Returns the number of entries that the last successful Copy has stored.
  uint64_t entries() const { return entries_.value_or(0); }
  // Returns the cluster's list, as the last successful Copy has fetched it.
  const privacy::ErasureList& list() const { return list_; }

  // These three are for a schedule, and report errors by `say`. The second copies only if a node
  // has new entries and says so within kPollTimeout. The third does that repeatedly, and never
  // ends.
  Task<void> CopyOrSay();
  Task<void> CopyIfNewer();
  Task<void> Follow();

 private:
  Task<Status> Report(std::string query);

  Env& env_;
  BackupStore& store_;
  const Options options_;
  // This is nullopt until a list was stored.
  std::optional<uint64_t> entries_;
  privacy::ErasureList list_;
  Status noted_;
  // The last error, which is not repeated.
  std::string said_;
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_BACKUP_ERASURE_PLACE_H_
