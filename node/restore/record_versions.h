// Gives timestamps to the records that quads depend on, such as those of datasets and ledgers, so
// that a restore to a moment has the records of that moment (docs/adr/0020-backups.md).
//
// Before the system leader changes such a record, it allocates a timestamp. The same log entry then
// keeps the old value as the record's version at that timestamp. Every update that was acknowledged
// earlier has at most that timestamp, and every update that begins after the change has a higher
// one.
//
// A version without a name is a gap, which says that nothing is known up to its timestamp. So no
// limit on the versions keeps a record from changing.
#ifndef QUADRAFT_NODE_RESTORE_RECORD_VERSIONS_H_
#define QUADRAFT_NODE_RESTORE_RECORD_VERSIONS_H_

#include <cstddef>
#include <optional>
#include <vector>

#include "core/base/ids.h"
#include "core/txn/records.h"
#include "node/cluster/state_kinds.h"
#include "node/feature/term_holder.h"

namespace quadraft::node {

class Backups;
class ClusterMetadata;
class Oracle;
class Shard;

// The oldest versions give way to a gap beyond these limits.
inline constexpr size_t kRecordVersionsMax = 4096, kRecordVersionBytesMax = 1u << 20;

// Returns what must be logged together with `changes`, which have the timestamp `allocated`.
std::vector<txn::RecordChange> VersionsFor(const txn::RecordTable& records,
                                           const std::vector<txn::RecordChange>& changes,
                                           Timestamp allocated, const StateKinds& kinds = {});

// Returns the changes that turn the records of the increment before `at` into those of that moment.
// Returns nullopt if the `later` increment lacks the versions for that.
std::optional<std::vector<txn::RecordChange>> ChangesUpTo(Timestamp at,
                                                          const txn::RecordTable& earlier,
                                                          const txn::RecordTable& later,
                                                          const StateKinds& kinds = {});

class RecordVersions : public TermHolder {
 public:
  // The references must outlive this object.
  struct Parts {
    Shard& system;
    ClusterMetadata& metadata;
    Oracle& oracle;
    const Backups& backups;
  };
  explicit RecordVersions(const Parts& parts);

  // Old values can name graphs and hold keys, so they end with the old versions of the quads.
  Task<StatusOr<bool>> BeforeCompaction(ErasureRequest request) override;
  Holder holder() const override { return Holder::kRecordVersions; }

 private:
  const txn::RecordTable& records() const;
  Task<Status> AddVersions(std::vector<txn::RecordChange>* changes, MonotonicTime deadline);

  const Parts parts_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_RESTORE_RECORD_VERSIONS_H_
