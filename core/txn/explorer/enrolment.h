// A model of a session whose outcomes lie with the data, with the rules E1 to E7 of
// docs/adr/0063-enrolled-sessions.md.
//
//   ExploreResult result = ExploreEnrolment({.copies = {1, 1}, .cuts = 2});
//
// The session has two updates, which name the subjects of different buckets. Their copies may be
// delayed without limit, and the session may expire or be closed at any time. The search checks:
// - no update is applied twice;
// - no update is applied after its client was told that the session has ended;
// - every copy gets an answer, and the close completes.
#ifndef QUADRAFT_CORE_TXN_EXPLORER_ENROLMENT_H_
#define QUADRAFT_CORE_TXN_EXPLORER_ENROLMENT_H_

#include <cstdint>
#include <vector>

#include "core/txn/explorer/explorer.h"

namespace quadraft::txn {

enum class EnrolmentBug : uint8_t {
  kNone,
  kHomeEnrolsEndedSession,
  kCutKeepsEnrolment,
  kOutcomeLeftBehind,
  kAcknowledgementLeftBehind,
  kMergeDropsGuestOutcomes,
  kCloseBeforeShardsEnd,
  kForgottenSessionNotReleased,
  kEndedSessionReenrolled,
  kReleaseKeepsEnrolment,
  kOpenSessionSwept,
  kSealDropsGuests,
  kEnrolmentIgnoresHomeOutcomes,
  kCount,
};

struct EnrolmentScope {
  static constexpr int kCopiesMax = 4;

  // These are the sequence numbers of the copies, each 1 or 2. Update 2 may acknowledge update 1
  // once a copy of that has its outcome.
  std::vector<int> copies;
  // The session's home is the first bucket. Otherwise it is in a third shard.
  bool home_has_data = false;
  // Both buckets begin in one shard.
  bool joined = false;
  // The number of splits and merges, which alternate.
  int cuts = 0;
  // The number of times that a shard gets a new leader.
  int elections = 0;
  // The partitioner may change once, so that the subjects trade buckets.
  bool repartitions = false;
  EnrolmentBug bug = EnrolmentBug::kNone;
};

ExploreResult ExploreEnrolment(const EnrolmentScope& scope);

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_EXPLORER_ENROLMENT_H_
