// A model of the marks by which the oracle tells readers that a shard is quiet, with the rules Q1
// to Q8 of docs/adr/0062-quiet-marks.md.
//
//   ExploreResult result = ExploreQuietMarks({.successor = QuietScope::Successor::kElected});
//
// The model has one range of buckets, whose leaders run the real txn::Participant. A node reads it
// once, at a timestamp and a log index. The search checks that no write behind that index commits
// at or below that timestamp.
#ifndef QUADRAFT_CORE_TXN_EXPLORER_QUIET_MARKS_H_
#define QUADRAFT_CORE_TXN_EXPLORER_QUIET_MARKS_H_

#include <cstdint>

#include "core/txn/explorer/explorer.h"

namespace quadraft::txn {

enum class QuietBug : uint8_t {
  kNone,
  kQuietWithProposal,
  kDeposedLeaderQuiet,
  kLateQuiet,
  kQuietAcrossOracles,
  kPrepareWhileQuiet,
  kNewLeaderStaysQuiet,
  kGrantKeepsMark,
  kMarksSentBeforeClearing,
  kQuietSurvivesCut,
  kUnknownGroupNamed,
  kRetiredGroupNamed,
  kOlderAnswerApplied,
  kMarksSurviveOracle,
  kMarksServeNewerTimestamp,
  kQuietBeforeFinalize,
  kUnawareLeaderWrites,
  kConfirmationBeforeGrant,
  kCount,
};

struct QuietScope {
  // The most writes, declarations and timestamps of the reader that a scope can have.
  static constexpr int kCountMax = 2;

  // The first leader may be replaced by an election, after which it goes on believing that it
  // leads. Or its group may freeze and retire, and the successor leads a new group.
  enum class Successor : uint8_t { kNone, kElected, kOfNewGroup };
  Successor successor = Successor::kNone;
  // A second oracle may be elected. The first still answers the requests that began before that.
  bool oracle_changes = false;
  // The upgrade may be finalized at any time, and each leader learns that late.
  bool upgrades = false;
  // The reader may ask the leader instead of using a mark.
  bool asks_leader = false;
  int writes = 1, declarations = 1, timestamps = 1;
  // The leaders together ask for this many grants of their own.
  int grants = 2;
  QuietBug bug = QuietBug::kNone;
};

ExploreResult ExploreQuietMarks(const QuietScope& scope);

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_EXPLORER_QUIET_MARKS_H_
