#include "core/txn/participant.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/mutant.h"

namespace quadraft::txn {
namespace {

Participant::Step Answer(const ShardRequest& request, ShardAnswer::Kind kind,
                         TransactionFact fact = {}) {
  return {.answer = ShardAnswer{kind, request.to, request.id, fact}};
}

void FoldId(RunHash* hash, const TransactionId& id) {
  for (const uint64_t number :
       {id.first_grant.value(), id.snapshot.value(), id.incarnation, id.number})
    hash->Fold(number);
}

}  // namespace

// What was read without a grant under earlier leaders is not known: `base_` counts as stale.
Participant::Participant() : stale_(!QR_MUTANT("new-leader-trusts-base")) {}

// The same holds for the first leader after a cut, which does not know what the sources promised.
Participant::Participant(BucketRange range) : Participant() {
  range_ = range;
  if (QR_MUTANT("child-trusts-base")) stale_ = false;
}

bool Participant::Fits(const BucketRange& range) const {
  if (!range_ || QR_MUTANT("prepare-range-not-checked")) return true;
  // A table has one record for each transaction, so a shard cannot stand for two participants.
  if (QR_MUTANT("prepare-fits-by-containment")) return range.end <= range_->end;
  return range == *range_;
}

bool Participant::IsDrained(const TransactionTable& state) const {
  if (!closed_ || (state.has_prepared() && !QR_MUTANT("split-with-prepared"))) return false;
  return std::ranges::none_of(by_id_, [&](const auto& under_way) {
    const Operation& operation = operations_.at(under_way.second);
    return operation.kind == Kind::kPrepare && operation.proposed;
  });
}

bool Participant::IsQuiet(const TransactionTable& state) const {
  return operations_.empty() && (!state.has_prepared() || QR_MUTANT("split-with-prepared"));
}

Participant::Step Participant::Handle(const TransactionTable& state, const ShardRequest& request,
                                      RowsChanged changed) {
  // Another shard answers for that participant, and may have prepared what this one would refuse.
  if (range_ && !range_->Contains(request.to.begin))
    return Answer(request, ShardAnswer::Kind::kConflict);
  if (request.kind == ShardRequest::Kind::kConfirm) return HandleConfirm(state, request, changed);
  if (request.kind == ShardRequest::Kind::kSettle) {
    if (state.Find(request.id).status == TransactionStatus::kCommitted) settled_.insert(request.id);
    return Answer(request, ShardAnswer::Kind::kNoted);
  }
  if (std::optional<ShardAnswer> known = KnownAnswer(state, request)) {
    // A prepare can become too old while it has latched and waits for its grant.
    if (!QR_MUTANT("forgotten-prepare-keeps-latches")) GiveUp(request.id);
    return {.answer = known};
  }
  const auto under_way = by_id_.find(request.id);
  // The log is about to say more.
  if (under_way != by_id_.end() && operations_.at(under_way->second).proposed) return {};
  switch (request.kind) {
    case ShardRequest::Kind::kPrepare:
      return HandlePrepare(state, request, changed);
    case ShardRequest::Kind::kInquire:
      return HandleInquire(request);
    default:
      return HandleDecide(state, request);
  }
}

std::optional<ShardAnswer> Participant::KnownAnswer(const TransactionTable& state,
                                                    const ShardRequest& request) {
  if (request.kind == ShardRequest::Kind::kConfirm || request.kind == ShardRequest::Kind::kSettle)
    return std::nullopt;
  const TransactionFact known = state.Find(request.id);
  const bool open =
      known.status == TransactionStatus::kUnknown ||
      (known.status == TransactionStatus::kPrepared && request.kind == ShardRequest::Kind::kDecide);
  if (open) return std::nullopt;
  return Answer(request, ShardAnswer::Kind::kLog, known).answer;
}

Participant::Step Participant::HandlePrepare(const TransactionTable& state,
                                             const ShardRequest& request, RowsChanged changed) {
  const Prepare& prepare = *request.prepare;
  const TransactionId& id = request.id;
  if (!Fits(request.to)) return Answer(request, ShardAnswer::Kind::kConflict);
  if (closed_) {
    GiveUp(id);  // It may have latched while it waited for a grant.
    if (QR_MUTANT("closed-shard-waits")) return {};
    return Answer(request, ShardAnswer::Kind::kConflict);
  }
  const auto latched = by_id_.find(id);
  if (latched != by_id_.end()) return ProposePrepare(state, latched->second, request);
  // Wait-die: nobody waits for an older transaction, so no two wait for each other.
  if (IsLatched(*prepare.locks, &id) || state.FindConflict(*prepare.locks, &id))
    return Answer(request, ShardAnswer::Kind::kConflict);
  if (MustWait(state, *prepare.locks)) return {};
  const bool too_many = full() || state.summary().count >= kTransactionsMax;
  if (too_many || changed(prepare.reads, id.snapshot, std::nullopt))
    return Answer(request, ShardAnswer::Kind::kConflict);
  const Ticket ticket = Add({.kind = Kind::kPrepare, .id = id}, prepare.locks);
  if (QR_MUTANT("prepare-with-stale-base")) needing_.erase(ticket);
  return ProposePrepare(state, ticket, request);
}

Participant::Step Participant::ProposePrepare(const TransactionTable& state, Ticket ticket,
                                              const ShardRequest& request) {
  if (AwaitsGrant(ticket)) return {};
  // A transaction that was tried before has an old first grant; only that of this attempt is above
  // what others have seen meanwhile.
  const Timestamp grant =
      QR_MUTANT("prepare-at-first-grant") ? request.id.first_grant : request.id.snapshot;
  Operation& operation = operations_.at(ticket);
  operation.timestamp = Next(state, grant);
  operation.proposed = true;
  given_ = std::max(given_, operation.timestamp);
  Prepare entry = *request.prepare;
  entry.timestamp = operation.timestamp;
  return {.propose = std::move(entry), .ticket = ticket};
}

Participant::Step Participant::HandleConfirm(const TransactionTable& state,
                                             const ShardRequest& request, RowsChanged changed) {
  if (!Fits(request.to)) return Answer(request, ShardAnswer::Kind::kConflict);
  const Prepare& prepare = *request.prepare;
  const TransactionId& id = request.id;
  const Timestamp commit = request.timestamp;
  std::vector<TransactionId> prepared = state.Writers(*prepare.locks, commit);
  if (QR_MUTANT("confirm-ignores-prepared")) prepared.clear();
  auto proposals = Writers(*prepare.locks, [&](const Operation& operation) {
    return operation.proposed && operation.timestamp <= commit;
  });
  if (QR_MUTANT("confirm-ignores-proposals")) proposals.clear();
  const bool older = std::any_of(prepared.begin(), prepared.end(),
                                 [&](const TransactionId& other) { return other < id; }) ||
                     std::any_of(proposals.begin(), proposals.end(), [&](Ticket ticket) {
                       const auto& other = operations_.at(ticket).id;
                       return other && *other < id;
                     });
  // Two transactions that read what the other one writes would wait for each other.
  if (older && !QR_MUTANT("confirm-waits-for-anybody"))
    return Answer(request, ShardAnswer::Kind::kConflict);
  if (!prepared.empty() || !proposals.empty()) return {};
  if (changed(prepare.reads, id.snapshot, commit))
    return Answer(request, ShardAnswer::Kind::kConflict);
  // Not `commit` itself: no grant may be that high yet, and a write above it would be missed by
  // readers that begin later. A write at exactly `commit` comes after it in the order of this log.
  const Timestamp floor = QR_MUTANT("confirm-promises-too-much") ? commit : commit.Previous();
  if (!QR_MUTANT("confirm-promises-nothing")) read_floor_ = std::max(read_floor_, floor);
  Step step = Answer(request, ShardAnswer::Kind::kConfirmed);
  step.confirm_leadership = !QR_MUTANT("confirm-without-leadership");
  return step;
}

Participant::Step Participant::HandleInquire(const ShardRequest& request) {
  if (!request.may_refuse) return Answer(request, ShardAnswer::Kind::kLog);
  // A prepare that has latched and waits for its grant is turned away: the log refuses it first.
  GiveUp(request.id);
  return ProposeOutcome(request.id, Refuse{request.id}, {});
}

Participant::Step Participant::HandleDecide(const TransactionTable& state,
                                            const ShardRequest& request) {
  if (state.Find(request.id).status == TransactionStatus::kUnknown) {
    GiveUp(request.id);
    // An abort has been decided by the anchor, and there is nothing to free. A commit of what was
    // never prepared is nobody's to order.
    if (request.commit) return Answer(request, ShardAnswer::Kind::kConflict);
    // This answer is not in the log. An anchor's deposed leader or retired group may merely lack
    // the prepare, and its answer would pass for the decision.
    Step step = Answer(request, ShardAnswer::Kind::kLog, {TransactionStatus::kAborted, {}});
    step.confirm_leadership = !QR_MUTANT("unlogged-abort-without-leadership");
    return step;
  }
  const Timestamp timestamp = request.commit ? request.timestamp : Timestamp{};
  return ProposeOutcome(request.id, Decide{request.id, request.commit, timestamp}, timestamp);
}

Participant::Step Participant::ProposeOutcome(const TransactionId& id, TransactionEntry entry,
                                              Timestamp timestamp) {
  Step step{.propose = std::move(entry), .ticket = next_ticket_++};
  operations_.emplace(
      step.ticket,
      Operation{.kind = Kind::kOutcome, .id = id, .proposed = true, .timestamp = timestamp});
  by_id_.emplace(id, step.ticket);
  if (!QR_MUTANT("commit-does-not-raise-last")) given_ = std::max(given_, timestamp);
  return step;
}

void Participant::GiveUp(const TransactionId& id) {
  const auto found = by_id_.find(id);
  if (found != by_id_.end() && !operations_.at(found->second).proposed) Ended(found->second);
}

std::optional<Forget> Participant::TakeForget(const TransactionTable& state,
                                              Timestamp oldest_grant) {
  Forget forget{.oldest_grant = std::max(oldest_grant, state.summary().oldest_grant)};
  const std::set<TransactionId> settled = std::exchange(settled_, {});
  if (settled.empty() && forget.oldest_grant == state.summary().oldest_grant) return std::nullopt;
  forget.settled.assign(settled.begin(), settled.end());
  return forget;
}

bool Participant::MustWait(const TransactionTable& state, const Footprint& locks) const {
  return IsLatched(locks) || state.FindConflict(locks).has_value();
}

// A proposed update of this shard alone has its place in the log before all that come later:
// nothing of theirs can change what it read or wrote, so only those that read what it writes have
// to wait.
bool Participant::IsLatched(const Footprint& locks, const TransactionId* older_than) const {
  const auto counts = [&](Ticket ticket) {
    const std::optional<TransactionId>& id = operations_.at(ticket).id;
    return older_than == nullptr || (id && *id < *older_than);
  };
  const auto open = [&](Ticket ticket) {
    const Operation& operation = operations_.at(ticket);
    return counts(ticket) && !(operation.kind == Kind::kWrite && operation.proposed);
  };
  return latches_.FindWriter(locks, counts) || latches_.FindReader(locks, open) ||
         latches_.FindRival(locks, open);
}

Participant::Ticket Participant::Latch(std::shared_ptr<const Footprint> locks) {
  return Add({}, std::move(locks));
}

Participant::Ticket Participant::Add(Operation operation, std::shared_ptr<const Footprint> locks) {
  const Ticket ticket = next_ticket_++;
  if (operation.id) by_id_.emplace(*operation.id, ticket);
  operations_.emplace(ticket, operation);
  if (!QR_MUTANT("nothing-latched")) latches_.Hold(ticket, std::move(locks));
  if (stale_) needing_.insert(ticket);
  return ticket;
}

std::optional<Timestamp> Participant::Stamp(const TransactionTable& state, Ticket ticket,
                                            Timestamp grant) {
  if (AwaitsGrant(ticket)) return std::nullopt;
  Operation& operation = operations_.at(ticket);
  operation.timestamp = Next(state, QR_MUTANT("write-without-grant") ? Timestamp{} : grant);
  operation.proposed = true;
  given_ = std::max(given_, operation.timestamp);
  return operation.timestamp;
}

Timestamp Participant::Next(const TransactionTable& state, Timestamp grant) const {
  // Equal to the last one given, not above it: else a busy shard would run ahead of the oracle. The
  // order of the log decides between them.
  Timestamp given = std::max(state.summary().last,
                             QR_MUTANT("timestamp-ignores-proposals") ? Timestamp{} : given_);
  // An earlier write of the same quads has a timestamp of at most `grant`. The store keeps only the
  // net effect of a timestamp, so sharing it would hide that write from feeds and triggers.
  const bool steps_up = given == grant && !QR_MUTANT("rivals-share-timestamp");
  if (steps_up || QR_MUTANT("timestamp-above-the-last")) given = given.Next();
  const Timestamp above_readers =
      QR_MUTANT("timestamp-at-read-floor") ? read_floor_ : read_floor_.Next();
  return std::max({grant, base_, above_readers, given});
}

std::vector<Participant::Ticket> Participant::Writers(
    const Footprint& reads, absl::FunctionRef<bool(const Operation&)> counts) const {
  std::vector<Ticket> tickets;
  while (true) {
    const auto next = latches_.FindWriter(reads, [&](Ticket ticket) {
      return (tickets.empty() || ticket > tickets.back()) && counts(operations_.at(ticket));
    });
    if (!next) return tickets;
    tickets.push_back(*next);
  }
}

Participant::Ticket Participant::BeginLatestOfAll() {
  // Its client may tell others what it saw, and they may write in other shards, at newer grants:
  // what is written here later must be newer, too.
  if (!QR_MUTANT("latest-read-keeps-base")) stale_ = read_since_asked_ = true;
  return next_ticket_;
}

Participant::LatestRead Participant::BeginLatest(std::shared_ptr<const Footprint> reads) {
  BeginLatestOfAll();
  const auto awaited =
      Writers(*reads, [](const Operation& operation) { return !operation.proposed; });
  LatestRead read{std::move(reads), {awaited.begin(), awaited.end()}};
  if (QR_MUTANT("latest-read-ignores-latches")) read.awaited.clear();
  return read;
}

std::optional<LogIndex> Participant::LatestIndex(const LatestRead& read) const {
  for (const Ticket ticket : read.awaited) {
    const auto found = operations_.find(ticket);
    if (found != operations_.end() && !found->second.proposed) return std::nullopt;
  }
  LogIndex last;
  if (QR_MUTANT("latest-read-ignores-proposals")) return last;
  for (const Ticket ticket :
       Writers(*read.reads, [](const Operation& operation) { return operation.proposed; }))
    last = std::max(last, operations_.at(ticket).index);
  return last;
}

LogIndex Participant::Promise(Timestamp snapshot) {
  if (!QR_MUTANT("snapshot-promises-nothing")) read_floor_ = std::max(read_floor_, snapshot);
  LogIndex last;
  if (QR_MUTANT("snapshot-ignores-proposals")) return last;
  for (const auto& [ticket, operation] : operations_) {
    if (operation.timestamp != Timestamp{} && operation.timestamp <= snapshot)
      last = std::max(last, operation.index);
  }
  return last;
}

void Participant::Proposed(Ticket ticket, LogIndex index) { operations_.at(ticket).index = index; }

void Participant::Ended(Ticket ticket) {
  const auto found = operations_.find(ticket);
  QR_CHECK(found != operations_.end()) << "no operation " << ticket;
  if (found->second.id) by_id_.erase(*found->second.id);
  operations_.erase(found);
  latches_.Release(ticket);
  needing_.erase(ticket);
  covered_.erase(ticket);
}

bool Participant::wants_grant() const { return !asking_ && !needing_.empty(); }

void Participant::Asked() {
  asking_ = true;
  read_since_asked_ = false;
  covered_ = std::exchange(needing_, {});
}

void Participant::Granted(Timestamp grant) {
  base_ = std::max(base_, grant);
  stale_ = read_since_asked_;
  asking_ = false;
  covered_.clear();
}

void Participant::NotGranted() {
  asking_ = false;
  needing_.merge(covered_);
  covered_.clear();
}

uint64_t Participant::RankOf(Ticket ticket) const {
  const auto found = operations_.find(ticket);
  return static_cast<uint64_t>(std::distance(operations_.begin(), found));
}

void Participant::Fold(RunHash* hash, LogIndex applied) const {
  for (const Timestamp timestamp : {read_floor_, given_, base_}) hash->Fold(timestamp.value());
  hash->Fold(stale_ | asking_ << 1 | read_since_asked_ << 2 | closed_ << 3);
  for (const auto& [ticket, operation] : operations_) {
    hash->Fold(static_cast<uint64_t>(operation.kind) | operation.proposed << 2 |
               needing_.contains(ticket) << 3 | covered_.contains(ticket) << 4);
    hash->Fold(operation.timestamp.value());
    hash->Fold(operation.proposed ? operation.index.value() - applied.value() : 0);
    if (operation.id) FoldId(hash, *operation.id);
  }
  for (const TransactionId& id : settled_) FoldId(hash, id);
}

}  // namespace quadraft::txn
