#include "core/txn/recovery.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"

namespace quadraft::txn {

Recovery::Recovery(TransactionHead head)
    : head_(std::move(head)), answered_(head_.participants.size()) {}

Recovery::Recovery(TransactionHead head, Timestamp commit) : Recovery(std::move(head)) {
  Decide(commit);
}

ShardRequest Recovery::RequestTo(const BucketRange& to, ShardRequest::Kind kind) const {
  return {.kind = kind, .to = to, .id = head_.id};
}

std::vector<ShardRequest> Recovery::Requests() const {
  std::vector<ShardRequest> requests;
  const auto to_open_participants = [&](ShardRequest request) {
    for (size_t i = 0; i < answered_.size(); ++i) {
      request.to = head_.participants[i];
      if (!answered_[i]) requests.push_back(request);
    }
  };
  switch (phase_) {
    case Phase::kAskAnchor:
      requests.push_back(RequestTo(head_.anchor, ShardRequest::Kind::kInquire));
      // "Unknown" is not "aborted": the prepare may still be on its way (YugabyteDB issue 30555).
      requests.back().may_refuse = !QR_MUTANT("unknown-is-aborted");
      break;
    case Phase::kAskParticipants: {
      ShardRequest inquiry = RequestTo({}, ShardRequest::Kind::kInquire);
      inquiry.may_refuse = !QR_MUTANT("refusal-not-logged");
      to_open_participants(inquiry);
      break;
    }
    case Phase::kDecide:
      requests.push_back(RequestTo(head_.anchor, ShardRequest::Kind::kDecide));
      requests.back().commit = commit_.has_value();
      requests.back().timestamp = commit_.value_or(Timestamp{});
      break;
    case Phase::kPassOn: {
      ShardRequest decision = RequestTo({}, ShardRequest::Kind::kDecide);
      decision.commit = outcome_.status == TransactionStatus::kCommitted;
      decision.timestamp = outcome_.timestamp;
      to_open_participants(decision);
      break;
    }
    case Phase::kSettle:
      requests.push_back(RequestTo(head_.anchor, ShardRequest::Kind::kSettle));
      break;
    case Phase::kDone:
      break;
  }
  return requests;
}

void Recovery::Receive(const ShardAnswer& answer) {
  const auto from = std::find(head_.participants.begin(), head_.participants.end(), answer.from);
  if (answer.id != head_.id || from == head_.participants.end()) return;
  if (answer.kind == ShardAnswer::Kind::kNoted && phase_ == Phase::kSettle) phase_ = Phase::kDone;
  if (answer.kind != ShardAnswer::Kind::kLog) return;
  const TransactionFact& fact = answer.fact;
  const bool of_anchor = answer.from == head_.anchor;
  if (of_anchor && phase_ <= Phase::kDecide && fact.decided()) return Know(fact);
  if (of_anchor && phase_ == Phase::kAskAnchor) {
    // It was not to refuse.
    if (fact.status == TransactionStatus::kUnknown) return Know({TransactionStatus::kAborted, {}});
    if (head_.mode == CommitMode::kByDecision) return Decide(std::nullopt);
    phase_ = Phase::kAskParticipants;
  }
  ReceiveFromParticipant(static_cast<size_t>(from - head_.participants.begin()), fact);
}

void Recovery::ReceiveFromParticipant(size_t participant, const TransactionFact& fact) {
  if (phase_ == Phase::kPassOn) {
    if (!fact.decided()) return;  // A late answer of before.
    answered_[participant] = true;
    if (std::find(answered_.begin(), answered_.end(), false) != answered_.end()) return;
    // The anchor must keep a commit for the participants that an abridged head does not list.
    const bool told_all = !head_.abridged || QR_MUTANT("abridged-head-settles");
    phase_ = told_all && outcome_.status == TransactionStatus::kCommitted ? Phase::kSettle
                                                                          : Phase::kDone;
  }
  if (phase_ != Phase::kAskParticipants) return;
  const bool has_prepare =
      fact.status == TransactionStatus::kPrepared || fact.status == TransactionStatus::kCommitted;
  if (!has_prepare) return Decide(std::nullopt);
  answered_[participant] = true;
  commit_ = std::max(commit_.value_or(Timestamp{}), fact.timestamp);
  if (std::find(answered_.begin(), answered_.end(), false) == answered_.end()) Decide(commit_);
}

void Recovery::Decide(std::optional<Timestamp> commit) {
  phase_ = Phase::kDecide;
  commit_ = commit;
}

void Recovery::Know(TransactionFact outcome) {
  // The log's word counts, whatever was sent: somebody else may have been first.
  if (phase_ == Phase::kDecide && commit_ && QR_MUTANT("coordinator-ignores-abort"))
    outcome = {TransactionStatus::kCommitted, *commit_};
  outcome_ = outcome;
  phase_ = Phase::kPassOn;
  answered_.assign(head_.participants.size(), false);
  answered_[static_cast<size_t>(
      std::find(head_.participants.begin(), head_.participants.end(), head_.anchor) -
      head_.participants.begin())] = true;
  if (head_.participants.size() > 1) return;
  phase_ = outcome.status == TransactionStatus::kCommitted ? Phase::kSettle : Phase::kDone;
}

void Recovery::Fold(RunHash* hash) const {
  hash->Fold(static_cast<uint64_t>(phase_) | static_cast<uint64_t>(outcome_.status) << 8 |
             (commit_ ? 1 : 0) << 16);
  for (const BucketRange& participant : head_.participants) hash->Fold(participant.begin);
  for (const bool answered : answered_) hash->Fold(answered);
  hash->Fold(commit_.value_or(Timestamp{}).value());
  hash->Fold(outcome_.timestamp.value());
}

}  // namespace quadraft::txn
