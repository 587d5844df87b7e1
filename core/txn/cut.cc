#include "core/txn/cut.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "core/txn/session_cut.h"

namespace quadraft::txn {
namespace {

Status CheckNothingPrepared(const TransactionTable& table) {
  if (!table.has_prepared() || QR_MUTANT("split-with-prepared")) return OkStatus();
  return FailedPrecondition("the shard cannot be split or merged while ", table.prepared_count(),
                            " transactions are prepared in it; they must be decided first");
}

// Returns true if `half` takes over the duty to settle the commit of which `kept` is the prepare.
bool Settles(BucketRange half, const Prepare& kept) {
  if (QR_MUTANT("unsettled-commit-in-both-halves")) return true;
  if (QR_MUTANT("unsettled-commit-stays-left")) return half.begin == 0;
  return half.Contains(kept.head.anchor.begin);
}

// Two shards may have different records of one transaction, and a merge keeps the one with the
// higher rank. A refusal and an abort mean the same. A commit meets one of them only after a shard
// was recovered from a minority of its replicas. It wins then, because its rows exist.
int RankOf(const TransactionTable::Record& record) {
  if (record.fact.status == TransactionStatus::kCommitted) return record.prepare != nullptr ? 3 : 2;
  return record.fact.status == TransactionStatus::kAborted ? 1 : 0;
}

}  // namespace

uint32_t HomeBucketOf(const SessionId& session, LogIndex grown_at) {
  return session.index <= grown_at ? 0 : static_cast<uint32_t>(session.key % kShardBucketCount);
}

StatusOr<TransactionTable> PartOf(const TransactionTable& source, BucketRange half) {
  QR_RETURN_IF_ERROR(CheckNothingPrepared(source));
  const bool drops_outcomes = QR_MUTANT("split-drops-outcomes") && half.begin > 0;
  const bool drops_oldest_grant = QR_MUTANT("split-drops-oldest-grant") && half.begin > 0;
  TransactionTable part;
  Forget forget{.oldest_grant = drops_oldest_grant ? Timestamp{} : source.summary().oldest_grant};
  for (const auto& [id, record] : source.records()) {
    if (drops_outcomes) break;
    part.Adopt(id, record);
    if (record->prepare != nullptr && !Settles(half, *record->prepare))
      forget.settled.push_back(id);
  }
  part.Wrote(source.summary().last);
  part.Apply(std::move(forget));
  return part;
}

StatusOr<TransactionTable> Unite(const TransactionTable& lower, const TransactionTable& upper) {
  QR_RETURN_IF_ERROR(CheckNothingPrepared(lower));
  QR_RETURN_IF_ERROR(CheckNothingPrepared(upper));
  TransactionTable united;
  for (const auto& [id, record] : lower.records()) united.Adopt(id, record);
  united.SetTimes(lower.summary().last, lower.summary().oldest_grant);
  AddOutcomes(upper, &united);
  return united;
}

void AddOutcomes(const TransactionTable& more, TransactionTable* table) {
  for (const auto& [id, record] : more.records()) {
    if (QR_MUTANT("merge-drops-outcomes")) break;
    const auto other = table->records().find(id);
    if (other == table->records().end() || RankOf(*record) > RankOf(*other->second))
      table->Adopt(id, record);
  }
  const Timestamp oldest =
      QR_MUTANT("merge-keeps-left-oldest-grant") ? Timestamp{} : more.summary().oldest_grant;
  table->SetTimes(std::max(table->summary().last, more.summary().last),
                  std::max(table->summary().oldest_grant, oldest));
}

SessionTable WithHomeIn(const SessionTable& source, BucketRange buckets, LogIndex grown_at) {
  return source.Select(
      [&](const SessionId& session) { return buckets.Contains(HomeBucketOf(session, grown_at)); });
}

StatusOr<SessionTable> PartOf(const SessionTable& source, BucketRange half, LogIndex grown_at) {
  const bool loses_sessions = QR_MUTANT("split-loses-sessions") && half.begin > 0;
  SessionTable part = WithHomeIn(source, loses_sessions ? BucketRange() : half, grown_at);
  if (!QR_MUTANT("outcome-left-behind")) part.AddAsGuests(source);
  return part;
}

StatusOr<SessionTable> Unite(const SessionTable& lower, const SessionTable& upper) {
  SessionTable united = lower.Select([](const SessionId&) { return true; });
  if (QR_MUTANT("merge-drops-session-outcomes"))
    QR_RETURN_IF_ERROR(united.Merge(*SessionsAsOf(upper, Timestamp{})));
  QR_RETURN_IF_ERROR(united.Merge(upper));
  return united;
}

}  // namespace quadraft::txn
