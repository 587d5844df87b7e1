// Builds, merges, checks and removes the companions of all runs of one store (README.md).
//
//   keeper_ = store::CompanionKeeper::Of(storage.kv());
//   keeper_->SetIndexers(indexers);   // After each start, and whenever the indexes change.
//   const store::CompanionProgress progress = keeper_->ProgressOf(indexer->fingerprint());
//
// A store has one keeper, which `Of` returns. Every open GraphState has joined it by itself, so the
// node tells it nothing about replicas, snapshots or cuts. The node should keep the pointer from
// the moment at which Storage::Open has succeeded: the keeper then remembers its indexers while the
// states are closed for a conversion. The pointer holds the store open, so the node must release it
// before the store's folder is opened again, and before the Env ends.
//
// Use this class on the loop only.
#ifndef QUADRAFT_STORE_COMPANIONS_COMPANION_KEEPER_H_
#define QUADRAFT_STORE_COMPANIONS_COMPANION_KEEPER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "core/base/hash.h"
#include "core/base/status.h"

namespace quadraft::search {
class Indexer;  // core/search/companion.h
}  // namespace quadraft::search

namespace quadraft::store {

class CompanionUpkeep;
class Dictionary;
class KvStore;
struct CompanionCatalog;
struct RunSet;

// The progress of one index over all open states. Rows include those of other predicates, and old
// versions. The rows of internal graphs do not count.
struct CompanionProgress {
  // A search scans none of the covered rows. Rows in memory are always covered.
  uint64_t rows_covered = 0;
  uint64_t rows = 0;
  // The bytes of the finished companions, before LevelDB compresses them.
  uint64_t stored_bytes = 0;
  // This is true while the keeper has a companion to build or to merge for the index.
  bool building = false;
  // Says why building is postponed, such as a full disk. It is empty if nothing is in the way.
  std::string obstacle;
};

// What CompanionKeeper::Verify has found.
struct CompanionReport {
  // These count the companions that were compared with their runs, and what those hold.
  uint64_t companions = 0;
  uint64_t postings = 0;
  uint64_t rows_checked = 0;
  // These stored rows had no companion of their own, or were merged away during the check.
  uint64_t rows_unchecked = 0;
  // So many companions were damaged or wrong. They have been dropped, and are being rebuilt.
  uint64_t wrong = 0;
  // Describes the first kReportedProblemsMax of those, without any text of a literal.
  std::vector<std::string> problems;
};
inline constexpr size_t kReportedProblemsMax = 20;

// Tests and simulated nodes lower these, so that little data makes many parts, blocks and slices.
struct CompanionLimits {
  // The postings of one part take about so much memory while it is built.
  size_t part_bytes = size_t{64} << 20;
  // A worker goes over about so many bytes of literals or postings at a time.
  size_t slice_bytes = size_t{1} << 20;
  uint32_t block_postings_max = 2048;
  uint32_t page_keys = 128;
};

class CompanionKeeper {
 public:
  static std::shared_ptr<CompanionKeeper> Of(KvStore& kv);
  // Only `Of` calls this.
  explicit CompanionKeeper(KvStore& kv);
  ~CompanionKeeper();

  // From now on every run gets a companion for each of these indexers, and the companions with any
  // other fingerprint are dropped. Before the first call none is built, and none is dropped for its
  // fingerprint. A call with the same fingerprints costs nearly nothing. Older programs do not know
  // companions, so the list must be empty until the upgrade is finalized.
  void SetIndexers(std::vector<std::shared_ptr<const search::Indexer>> indexers);
  // The limits apply to the companions that are begun afterwards.
  void SetLimits(const CompanionLimits& limits);

  // It reads nothing from the disk.
  CompanionProgress ProgressOf(const Hash128& fingerprint) const;

  // Compares the stored companions of an indexer with the literals of their runs, on workers, and
  // has the wrong ones rebuilt. `done` runs later on the loop, unless the keeper is gone by then.
  // NotFound: the keeper has no such indexer, or has lost it meanwhile. ResourceExhausted: too many
  // checks are waiting. Unavailable: the states were closed. Other errors are the store's.
  using VerifyDone = absl::AnyInvocable<void(StatusOr<CompanionReport>)>;
  void Verify(const Hash128& fingerprint, VerifyDone done);

  // ---- Only store/state uses the rest.

  struct Member {
    // Returns the state's runs without the internal ones.
    std::function<std::shared_ptr<const RunSet>()> runs;
    // Returns DictionaryWriter::dictionary().
    std::function<std::shared_ptr<const Dictionary>()> dictionary;
  };
  // `state` only identifies the member. Join returns the store's errors, and Leave may be repeated.
  Status Join(const void* state, Member member);
  void Leave(const void* state);
  // Returns the companions that a snapshot of this moment has, or null if no index is known.
  std::shared_ptr<const CompanionCatalog> catalog();

  // An erasure takes a mark once its old runs are swept, and calls Purge until that returns true.
  // Then no key is left of any earlier companion whose run or index is gone. Its errors are
  // those of the store.
  uint64_t Mark() const;
  StatusOr<bool> Purge(uint64_t mark);

 private:
  const std::shared_ptr<CompanionUpkeep> upkeep_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_COMPANIONS_COMPANION_KEEPER_H_
