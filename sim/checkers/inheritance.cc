#include "sim/checkers/inheritance.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>

#include "core/base/bytes.h"

namespace quadraft::sim {
namespace {

// A session without its table's clock.
struct PortableSession {
  uint64_t key = 0, timeout_ms = 0, left_ms = 0;
  std::string outcomes;
  friend bool operator==(const PortableSession&, const PortableSession&) = default;
};
using PortableSessions = std::map<LogIndex, PortableSession>;

Status AddPortable(const txn::SessionTable& table, PortableSessions* sessions) {
  for (const LogIndex number : table.Numbers()) {
    if (txn::IsEnrolled(number)) continue;
    const std::string encoded = table.Encode(number);
    std::string_view in = encoded;
    PortableSession session;
    uint64_t index = 0, deadline_ms = 0;
    if (!GetVarint(&in, &index) || !GetFixed(&in, &session.key) ||
        !GetVarint(&in, &session.timeout_ms) || !GetVarint(&in, &deadline_ms))
      return Internal("session ", number, " cannot be decoded");
    // The next command would remove an expired session, so a cut may keep or drop it.
    if (deadline_ms < table.summary().clock_ms) continue;
    session.left_ms = deadline_ms - table.summary().clock_ms;
    session.outcomes = in;
    if (!sessions->emplace(number, std::move(session)).second)
      return Internal("both sources have session ", number);
  }
  return OkStatus();
}

// What one or more rows say of an enrolled session.
struct EnrolledRows {
  uint64_t key = 0, kept_from = 1;
  std::map<uint64_t, txn::SessionOutcome> outcomes;
  bool has_home = false;
  friend bool operator==(const EnrolledRows&, const EnrolledRows&) = default;
};

Status AddEnrolled(const txn::SessionTable& table, std::map<LogIndex, EnrolledRows>* sessions) {
  for (const LogIndex number : table.Numbers()) {
    if (!txn::IsEnrolled(number)) continue;
    const std::string encoded = table.Encode(number);
    std::string_view in = encoded;
    EnrolledRows& rows = (*sessions)[number];
    uint64_t skipped = 0, kept_from = 0, count = 0, is_guest = 0;
    bool good = GetVarint(&in, &skipped) && GetFixed(&in, &rows.key) && GetVarint(&in, &skipped) &&
                GetVarint(&in, &skipped) && GetVarint(&in, &kept_from) && GetVarint(&in, &count);
    for (uint64_t sequence = 0; good && count > 0; --count)
      good = GetVarint(&in, &sequence) && txn::GetOutcome(&in, &rows.outcomes[sequence]);
    if (!good || !GetVarint(&in, &is_guest))
      return Internal("session ", number, " cannot be decoded");
    rows.has_home |= is_guest == 0;
    rows.kept_from = std::max(rows.kept_from, kept_from);
    rows.outcomes.erase(rows.outcomes.begin(), rows.outcomes.lower_bound(rows.kept_from));
  }
  return OkStatus();
}

int WeightOf(txn::TransactionStatus status) {
  if (status == txn::TransactionStatus::kCommitted) return 2;
  return status == txn::TransactionStatus::kAborted ? 1 : 0;
}

bool IsCommit(const txn::TransactionFact& fact) {
  return fact.status == txn::TransactionStatus::kCommitted;
}

void AddUnsettled(const txn::TransactionTable& table, BucketRange buckets,
                  std::set<txn::TransactionId>* unsettled) {
  for (const txn::TransactionHead& head : table.Unfinished()) {
    if (buckets.Contains(head.anchor.begin)) unsettled->insert(head.id);
  }
}

}  // namespace

Status CheckInheritedSessions(const txn::SessionTable& target, BucketRange buckets,
                              std::span<const txn::SessionTable> sources, LogIndex grown_at) {
  PortableSessions expected, found;
  for (const txn::SessionTable& source : sources)
    QR_RETURN_IF_ERROR(AddPortable(source, &expected));
  std::erase_if(expected, [&](const auto& entry) {
    const uint64_t home = entry.first <= grown_at ? 0 : entry.second.key % kShardBucketCount;
    return !buckets.Contains(static_cast<uint32_t>(home));
  });
  QR_RETURN_IF_ERROR(AddPortable(target, &found));
  for (const auto& [number, session] : expected) {
    const auto copy = found.extract(number);
    if (copy.empty()) return Internal("it lacks session ", number);
    if (copy.mapped() != session)
      return Internal("session ", number, " has other outcomes or another remaining time");
  }
  if (found.empty()) return OkStatus();
  return Internal("it has session ", found.begin()->first, ", whose home is elsewhere");
}

Status CheckInheritedEnrolledSessions(const txn::SessionTable& target, BucketRange buckets,
                                      std::span<const txn::SessionTable> sources, bool of_cut) {
  std::map<LogIndex, EnrolledRows> expected, found;
  for (const txn::SessionTable& source : sources)
    QR_RETURN_IF_ERROR(AddEnrolled(source, &expected));
  QR_RETURN_IF_ERROR(AddEnrolled(target, &found));
  for (auto& [number, rows] : expected) {
    const bool is_home = buckets.Contains(static_cast<uint32_t>(rows.key % kShardBucketCount));
    if (!is_home && !of_cut) continue;
    rows.has_home &= is_home;
    // A guest without outcomes may be left out.
    if (found.try_emplace(number, EnrolledRows{.key = rows.key}).first->second != rows)
      return Internal("it lacks enrolled session ", number, " or some of its outcomes");
  }
  return OkStatus();
}

StatusOr<txn::TransactionTable> OutcomesOf(std::span<const txn::TransactionTable> sources) {
  std::map<txn::TransactionId, txn::TransactionFact> facts;
  Timestamp last, oldest_grant;
  for (const txn::TransactionTable& source : sources) {
    if (source.has_prepared()) return Internal("a source has a prepared transaction");
    last = std::max(last, source.summary().last);
    oldest_grant = std::max(oldest_grant, source.summary().oldest_grant);
    for (const auto& [id, record] : source.records()) {
      txn::TransactionFact& fact = facts.try_emplace(id, record->fact).first->second;
      if (WeightOf(record->fact.status) > WeightOf(fact.status)) fact = record->fact;
    }
  }
  txn::TransactionTable outcomes;
  for (const auto& [id, fact] : facts)
    QR_RETURN_IF_ERROR(outcomes.Restore(txn::TransactionTable::Encode(id, {.fact = fact})));
  outcomes.SetTimes(last, oldest_grant);
  return outcomes;
}

Status CheckInheritedTransactions(const txn::TransactionTable& target, BucketRange buckets,
                                  std::span<const txn::TransactionTable> sources) {
  QR_ASSIGN_OR_RETURN(const txn::TransactionTable expected, OutcomesOf(sources));
  const txn::TransactionSummary& times = expected.summary();
  if (target.summary().last != times.last || target.summary().oldest_grant != times.oldest_grant) {
    return Internal("its last write and oldest grant are at ", target.summary().last, " and ",
                    target.summary().oldest_grant, " in place of ", times.last, " and ",
                    times.oldest_grant);
  }
  for (const auto& [id, record] : expected.records()) {
    if (!target.records().contains(id) && id.snapshot >= times.oldest_grant)
      return Internal("it lacks the outcome of transaction ", txn::FormatTransactionId(id));
  }
  // A refusal and an abort tell a recovery the same.
  for (const auto& [id, record] : target.records()) {
    const txn::TransactionFact fact = expected.Find(id);
    if (!expected.records().contains(id) || IsCommit(fact) != IsCommit(record->fact) ||
        fact.timestamp != record->fact.timestamp)
      return Internal("no source has its outcome of transaction ", txn::FormatTransactionId(id));
  }
  std::set<txn::TransactionId> wanted, kept;
  for (const txn::TransactionTable& source : sources) AddUnsettled(source, buckets, &wanted);
  AddUnsettled(target, {0, kShardBucketCount}, &kept);
  if (wanted == kept) return OkStatus();
  return Internal("its ", kept.size(), " unsettled commits are not the ", wanted.size(),
                  " whose anchors begin in its range");
}

}  // namespace quadraft::sim
