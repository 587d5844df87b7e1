#include "core/txn/session_cut.h"

#include <string>
#include <string_view>

#include "core/base/bytes.h"

namespace quadraft::txn {
namespace {

// Works on the stored form of one session (SessionTable::Encode, store/FORMAT.md).
StatusOr<std::string> WithoutLaterOutcomes(std::string_view encoded, Timestamp at) {
  std::string_view in = encoded;
  uint64_t number = 0, key = 0, timeout_ms = 0, deadline_ms = 0, kept_from = 0, count = 0;
  if (!GetVarint(&in, &number) || !GetFixed(&in, &key) || !GetVarint(&in, &timeout_ms) ||
      !GetVarint(&in, &deadline_ms) || !GetVarint(&in, &kept_from))
    return DataLoss("session: malformed");
  std::string out(encoded.substr(0, encoded.size() - in.size()));
  if (!GetVarint(&in, &count)) return DataLoss("session ", number, ": malformed");
  std::string outcomes;
  uint64_t kept = 0;
  for (uint64_t i = 0; i < count; ++i) {
    uint64_t sequence = 0;
    SessionOutcome outcome;
    if (!GetVarint(&in, &sequence) || !GetOutcome(&in, &outcome))
      return DataLoss("session ", number, ": malformed");
    // With several shards, the index of an outcome is the timestamp of its commit.
    if (outcome.index.value() > at.value()) continue;
    PutVarint(&outcomes, sequence);
    PutOutcome(&outcomes, outcome);
    ++kept;
  }
  PutVarint(&out, kept);
  return out + outcomes;
}

}  // namespace

StatusOr<SessionTable> SessionsAsOf(const SessionTable& sessions, Timestamp at) {
  SessionTable cut;
  for (const LogIndex number : sessions.Numbers()) {
    if (IsEnrolled(number)) continue;
    QR_ASSIGN_OR_RETURN(const std::string kept, WithoutLaterOutcomes(sessions.Encode(number), at));
    QR_RETURN_IF_ERROR(cut.Restore(kept));
  }
  cut.SetClock(sessions.summary().clock_ms);
  return cut;
}

}  // namespace quadraft::txn
