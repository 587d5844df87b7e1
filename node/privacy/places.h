// What the cluster knows of the places that have its backups, and what follows for an erasure.
//
// The cluster never reaches a place. The commands that write there report what they have found, and
// the cluster keeps the last report of each place in a record. A report can only be out of date in
// the safe direction, because lists only grow and old backups only go.
#ifndef QUADRAFT_NODE_PRIVACY_PLACES_H_
#define QUADRAFT_NODE_PRIVACY_PLACES_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/hash.h"
#include "core/base/status.h"
#include "core/txn/records.h"
#include "node/privacy/stored_forms.h"

namespace quadraft::node {

inline constexpr size_t kPlacesMax = 1000;
inline constexpr size_t kPlaceNameBytesMax = 2048;

struct PlaceReport {
  // This is an absolute path, or the URL of a bucket.
  std::string name;
  // This is the id of the cluster whose backups lie there.
  std::string cluster;
  // The place has the list up to the entry with this id, or no entry if the id is zero.
  Hash128 last_entry;
  // The number and the time of the oldest backup. The number is zero if the place has none.
  uint64_t oldest_backup = 0, oldest_unix_ms = 0;
  // No backup or archive there has data from below this index.
  uint64_t oldest_index = 0;
};

std::string PlaceRecordName(std::string_view place);
std::string EncodePlaceReport(const PlaceReport& report);
StatusOr<std::vector<PlaceReport>> PlaceReportsIn(const txn::RecordTable& records);

struct ErasureProgress {
  // A compaction has removed the traces from all nodes.
  bool nodes_done = false;
  // A restore from one of these places would bring the data back.
  std::vector<const PlaceReport*> unconfirmed;
  // These places have backups that may hold the text.
  std::vector<const PlaceReport*> holding;

  bool done() const;
};

// Judges erasures of one list. The arguments must outlive this object and its results.
class ErasureJudge {
 public:
  ErasureJudge(const StoredErasures& stored, const std::vector<PlaceReport>& places,
               std::string cluster);

  ErasureProgress ProgressOf(const privacy::Erasure& erasure) const;

 private:
  bool Holds(const PlaceReport& place, const privacy::Erasure& erasure) const;

  const StoredErasures& stored_;
  const std::vector<PlaceReport>& places_;
  const std::string cluster_;
  // For each place, this is the number of the last entry that it has confirmed.
  std::vector<uint64_t> confirmed_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_PRIVACY_PLACES_H_
