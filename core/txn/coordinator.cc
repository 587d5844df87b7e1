#include "core/txn/coordinator.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/mutant.h"

namespace quadraft::txn {
namespace {

bool All(const std::vector<bool>& answered) {
  return std::find(answered.begin(), answered.end(), false) == answered.end();
}

TransactionHead HeadFor(const BucketRange& range, const TransactionHead& whole, size_t listed_max) {
  const std::vector<BucketRange>& all = whole.participants;
  if (all.size() <= listed_max || range == whole.anchor) return whole;
  TransactionHead head{whole.id, whole.mode, whole.anchor, {whole.anchor}, /*abridged=*/true};
  for (auto next = std::ranges::lower_bound(all, range); head.participants.size() < listed_max;
       ++next) {
    if (next == all.end()) next = all.begin();
    if (*next != whole.anchor) head.participants.push_back(*next);
  }
  std::ranges::sort(head.participants);
  return head;
}

std::vector<std::shared_ptr<const Prepare>> WithHead(std::vector<Prepare> parts,
                                                     const TransactionHead& head,
                                                     size_t listed_max) {
  std::vector<std::shared_ptr<const Prepare>> shared;
  for (Prepare& part : parts) {
    QR_CHECK(part.locks != nullptr)
        << "a part of transaction " << FormatTransactionId(head.id) << " without locks";
    part.head = HeadFor(part.range, head, listed_max);
    shared.push_back(std::make_shared<const Prepare>(std::move(part)));
  }
  return shared;
}

}  // namespace

TransactionPlan TransactionPlan::Make(TransactionId id, CommitMode mode, BucketRange anchor,
                                      std::vector<Prepare> prepares,
                                      std::vector<Prepare> confirms) {
  return MakeAbridged(id, mode, anchor, std::move(prepares), std::move(confirms), kParticipantsMax);
}

TransactionPlan TransactionPlan::MakeAbridged(TransactionId id, CommitMode mode, BucketRange anchor,
                                              std::vector<Prepare> prepares,
                                              std::vector<Prepare> confirms, size_t listed_max) {
  if (prepares.size() > listed_max) mode = CommitMode::kByDecision;
  // Recovery commits what has all its prepares. It cannot know whether somebody who logged nothing
  // has confirmed.
  if (!confirms.empty())
    mode =
        QR_MUTANT("parallel-with-unlogged-reads") ? CommitMode::kParallel : CommitMode::kByDecision;
  TransactionHead head{id, mode, anchor, {}};
  for (const Prepare& prepare : prepares) head.participants.push_back(prepare.range);
  const auto& ranges = head.participants;
  QR_CHECK(std::is_sorted(ranges.begin(), ranges.end())) << "participants out of order";
  QR_CHECK(std::find(ranges.begin(), ranges.end(), anchor) != ranges.end())
      << "anchor " << anchor << " is no participant";
  return {WithHead(std::move(prepares), head, listed_max),
          WithHead(std::move(confirms), head, listed_max)};
}

size_t TransactionPlan::AnchorPosition() const {
  const auto anchor =
      std::ranges::find_if(prepares, [](const auto& one) { return one->OfAnchor(); });
  QR_CHECK(anchor != prepares.end()) << "a plan has no prepare for its anchor";
  return static_cast<size_t>(anchor - prepares.begin());
}

Coordinator::Coordinator(TransactionPlan plan)
    : plan_(std::move(plan)),
      anchor_(plan_.AnchorPosition()),
      prepared_(plan_.prepares.size()),
      confirmed_(plan_.confirms.size()) {}

std::vector<ShardRequest> Coordinator::Requests() const {
  if (recovery_) return recovery_->Requests();
  const bool confirming = All(prepared_);
  const auto& parts = confirming ? plan_.confirms : plan_.prepares;
  const std::vector<bool>& answered = confirming ? confirmed_ : prepared_;
  std::vector<ShardRequest> requests;
  for (size_t i = 0; i < parts.size(); ++i) {
    if (answered[i]) continue;
    requests.push_back(
        {.kind = confirming ? ShardRequest::Kind::kConfirm : ShardRequest::Kind::kPrepare,
         .to = parts[i]->range,
         .id = head().id,
         .prepare = parts[i],
         .timestamp = confirming ? commit_ : Timestamp{}});
  }
  return requests;
}

void Coordinator::Receive(const ShardAnswer& answer) {
  if (answer.id != head().id) return;
  if (recovery_) return recovery_->Receive(answer);
  if (answer.kind == ShardAnswer::Kind::kConflict) {
    // It binds nobody: another copy of the prepare may succeed, and recovery commit the
    // transaction.
    if (QR_MUTANT("conflict-is-a-vote")) outcome_ = {TransactionStatus::kAborted, {}};
    return GiveUp();
  }
  if (answer.kind == ShardAnswer::Kind::kConfirmed) {
    for (size_t i = 0; i < confirmed_.size(); ++i)
      confirmed_[i] = confirmed_[i] || plan_.confirms[i]->range == answer.from;
  }
  if (answer.kind == ShardAnswer::Kind::kLog) {
    // Somebody recovers it.
    if (answer.fact.status != TransactionStatus::kPrepared) return GiveUp();
    for (size_t i = 0; i < prepared_.size(); ++i)
      prepared_[i] = prepared_[i] || plan_.prepares[i]->range == answer.from;
    commit_ = std::max(commit_, answer.fact.timestamp);
  }
  if (All(prepared_) && All(confirmed_)) Commit();
}

void Coordinator::Commit() {
  if (head().mode == CommitMode::kParallel) outcome_ = {TransactionStatus::kCommitted, commit_};
  recovery_.emplace(head(), commit_);
}

void Coordinator::GiveUp() {
  if (recovery_) return;
  if (QR_MUTANT("coordinator-aborts-alone")) outcome_ = {TransactionStatus::kAborted, {}};
  recovery_.emplace(head());
}

TransactionFact Coordinator::outcome() const {
  return outcome_.status == TransactionStatus::kUnknown && recovery_ ? recovery_->outcome()
                                                                     : outcome_;
}

bool Coordinator::halfway() const {
  return outcome().status == TransactionStatus::kUnknown &&
         std::find(prepared_.begin(), prepared_.end(), true) != prepared_.end();
}

void Coordinator::Fold(RunHash* hash) const {
  for (const auto* answered : {&prepared_, &confirmed_}) {
    for (const bool one : *answered) hash->Fold(one);
  }
  hash->Fold(commit_.value());
  hash->Fold(static_cast<uint64_t>(outcome_.status));
  hash->Fold(recovery_.has_value());
  if (recovery_) recovery_->Fold(hash);
}

}  // namespace quadraft::txn
