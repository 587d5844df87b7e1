// A model of the protocol that changes a cluster's partitioner under load, with the rules P1 to P14
// of docs/adr/0050-repartitioning.md.
//
//   ExploreResult result = ExploreRepartition({.operations = "X:P:w=ab", .timeouts = 1}).value();
//
// Two source shards and two target shards each own one bucket. The quads a and b trade buckets,
// and c, which lies in an internal graph, stays in bucket 0. In each state the search checks that:
// - the generation that serves holds exactly the committed rows, at their timestamps and buckets;
// - every read, and every stream of changes, gets what was committed up to its timestamp;
// - no row is written at or below a timestamp at which its quad was read;
// - the answers to clients agree with what was committed, and have a serial order;
// - at most one copy of an update in a session commits;
// - no version is given up while a client or the copy needs it;
// - the protocol and all operations end, without a timeout other than those of the scope.
#ifndef QUADRAFT_CORE_TXN_EXPLORER_REPARTITION_H_
#define QUADRAFT_CORE_TXN_EXPLORER_REPARTITION_H_

#include <cstdint>
#include <string>

#include "core/base/status.h"
#include "core/txn/explorer/explorer.h"

namespace quadraft::txn {

// Each planted bug breaks one rule of the design. They are no rows of core/base/mutant_table.cc,
// because that table lists the bugs of code that the nodes run.
enum class RepartitionBug : uint8_t {
  kNone,
  kShardIgnoresGeneration,
  kBaseIgnoresHolds,
  kCopyHoldsNothing,
  kCopyWithoutPromise,
  kCopyIgnoresPrepared,
  kCopySkipsInternalGraphs,
  kImportRestampsRows,
  kImportIgnoresCursor,
  kImportAfterActivation,
  kFreezeWithPrepared,
  kFreezeBeforeAllDrain,
  kFrozenSourcePromises,
  kSealDropsOutcomes,
  kSealDropsSessions,
  kSealKeepsFirstTables,
  kDecisionLacksASeal,
  kDecisionTrustsOldSeal,
  kDecisionIsUnconditional,
  kSourceThawsByTimeout,
  kLateFreezeCounts,
  kTargetServesBeforeDecision,
  kTargetTrustsCursors,
  kTargetValidatesOldSnapshot,
  kWalkResumesInNewGeneration,
  kSourceDeletedBeforeDecision,
  kCount,
};

struct RepartitionScope {
  static constexpr int kOperationsMax = 3;

  // These are operations of the kinds P and S, as scope.h writes them. A transaction may be slow to
  // commit after its reads, like one over several requests. The home of a session is a or b.
  std::string operations;
  // A consumer reads all changes bucket by bucket, as a feed or a backup does.
  bool feed = false;
  // Sources may give up the versions that nothing holds.
  bool collects = false;
  // The operator may cancel at any time.
  bool cancels = false;
  // The others are counts of up to 2. Each source is copied this often while it still serves.
  int rounds = 0;
  // This many attempts may be abandoned for no reason.
  int timeouts = 0;
  // This many imports may arrive a second time, at any later moment.
  int duplicates = 0;
  RepartitionBug bug = RepartitionBug::kNone;
};

// Returns InvalidArgument if the scope is malformed or too large.
StatusOr<ExploreResult> ExploreRepartition(const RepartitionScope& scope,
                                           const ExploreLimits& limits = {});

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_EXPLORER_REPARTITION_H_
