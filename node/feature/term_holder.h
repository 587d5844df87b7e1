// How a feature that stores copies of users' terms takes part in an erasure, which thus knows none
// of them (docs/adr/0041-erasure-list.md). The copies must go at three points:
//
// 1. TermHolder::AddToErasure extends the transaction that deletes the users' quads.
// 2. TermHolder::BeforeCompaction precedes the compaction that removes their old versions.
// 3. Feature::erase_from_restored repeats both in a backup that is being restored.
//
// A holder is a service, and needs no registration:
//
//   class Sagas : public TermHolder { Holder holder() const override { return Holder::kSagas; } };
//
// No error of a holder may name a term.
#ifndef QUADRAFT_NODE_FEATURE_TERM_HOLDER_H_
#define QUADRAFT_NODE_FEATURE_TERM_HOLDER_H_

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/privacy/erasure_list.h"
#include "core/privacy/selection.h"
#include "node/base/service.h"
#include "node/cluster/state_kinds.h"
#include "node/update/optimistic_commit.h"

namespace quadraft::node {

struct FeatureContext;

// One attempt at the transaction of an erasure.
struct ErasureAttempt {
  const FeatureContext& context;
  // The erased terms, and the users' quads that the commit deletes, under their stored names.
  const privacy::Selected& selected;
  // The new entry of the erasure list. In a dry run it has only its kind and its scope.
  const privacy::Erasure& entry;
  // The ids of the datasets that the erasure covers as a whole. There are none if `entry.only_in`
  // limits it to one mergeable graph.
  std::vector<std::string> datasets;
  // The erasure repeats an earlier one, or performs these pending entries of other sites.
  bool repeats;
  const privacy::ErasureList& performs;
  // A holder may wait until then for work that still needs the terms. With `force` it ends that
  // work instead. In a dry run it only counts.
  MonotonicTime until;
  bool force, dry_run;

  // The holders add their reads and internal writes. The snapshot is already chosen.
  OptimisticCommit& commit;
  // The holders name the work that they end because of `force`, or would end after a dry run.
  const ReportLoss& report_loss;
  // The client learns how many sagas the commit deletes.
  uint64_t sagas = 0;
};

// Shows a selection (core/privacy/selection.h) the users' quads that exist only as internal ones.
class HiddenQuads {
 public:
  virtual ~HiddenQuads() = default;
  // Returns the patterns that a selection reads in place of `patterns`.
  virtual std::vector<txn::ReadPattern> Widen(std::vector<txn::ReadPattern> patterns) const = 0;
  // Returns the quad as a selection sees it, or nullopt if the selection ignores it.
  virtual std::optional<rdf::Quad> Translate(rdf::Quad quad) const = 0;
};

class TermHolder : public Service {
 public:
  // Returns the name by which the table of state kinds refers to this holder.
  virtual Holder holder() const = 0;

  // Only one holder hides quads, and the others return null. The arguments are the erasure's scope.
  virtual std::unique_ptr<HiddenQuads> Hidden(std::string_view only_in,
                                              const privacy::DatasetLimit& limit) {
    return nullptr;
  }
  // Returns Aborted if work that needs the terms is in the way. A conflict leads to another call.
  virtual Task<Status> AddToErasure(ErasureAttempt& attempt) { co_return OkStatus(); }
  // The node that coordinates the compaction calls this with fresh records before the replicas
  // erase, and again afterwards. The holder deletes its replicated copies of users' terms, and
  // returns true if it found any, in which case the second call makes the compaction begin again.
  virtual Task<StatusOr<bool>> BeforeCompaction(ErasureRequest request) { co_return false; }
};

// Returns the holders among `services`, in the order of Holder.
inline std::vector<TermHolder*> TermHoldersIn(const Services& services) {
  std::vector<TermHolder*> holders;
  for (const auto& service : services) {
    auto* const one = dynamic_cast<TermHolder*>(service.get());
    if (one == nullptr) continue;
    holders.insert(std::ranges::upper_bound(holders, one->holder(), {}, &TermHolder::holder), one);
  }
  return holders;
}

// One dataset of a state that is being restored, after the erased quads of users have been deleted.
// It may be a dropped dataset whose state the backup still has.
struct RestoredDataset {
  using Visitor = std::function<Status(rdf::Quad)>;

  std::string id;
  const txn::RecordTable& records;
  const StateKinds& kinds;
  // The terms that were erased from this whole dataset after the restored moment.
  const privacy::ErasedTerms& later;
  // These add its erasures in one mergeable graph, and those that no compaction had finished.
  const privacy::ErasedTerms& unfinished;
  // The terms of the whole erasure list.
  const privacy::ErasedTerms& ever;
  // The terms whose quads the restore has deleted, including blank nodes that no entry lists.
  const privacy::TermSet& selected;
  // An erasure in any dataset lacks its compaction, whose work the feature must therefore do.
  bool compacts;

  // Visits the quads of an internal graph, grouped by subject, as they were at the call.
  std::function<Task<Status>(rdf::Term graph, Visitor visit)> visit;
  // The restore applies and empties these after each batch of a visit, and after the feature.
  txn::WriteSet writes = {};
  std::vector<txn::RecordChange> changes = {};
  // The operator learns how many unfinished sagas were cancelled.
  uint64_t cancelled_sagas = 0;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_FEATURE_TERM_HOLDER_H_
