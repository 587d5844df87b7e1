#include "node/merge/round.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "core/merge/limits.h"

namespace quadraft::node::merging {

Task<Status> Round::OpenSender() {
  QR_CO_ASSIGN_OR_RETURN(const proto::MergeAnswer sent,
                         co_await sender_.Ask(StepOf(proto::MergeRequest::SEND)));
  StatusOr<merge::VersionVector> vector = merge::VersionVector::Decode(sent.vector());
  if (!vector.ok()) co_return sender_.Malformed(Message(vector.status()));
  vector_ = *std::move(vector);
  sender_.SetTimestamp(sent.at());
  co_return OkStatus();
}

Task<Status> Round::OpenReceiver() {
  proto::MergeRequest receive = StepOf(proto::MergeRequest::RECEIVE);
  AddTags(vector_.TagsOf(receiver_.site()), receive.mutable_tags());
  QR_CO_ASSIGN_OR_RETURN(const proto::MergeAnswer received,
                         co_await receiver_.Ask(std::move(receive)));
  receiver_.SetTimestamp(received.at());
  revision_ = received.revision();
  const std::vector<merge::Tag> own = vector_.TagsOf(sender_.site());
  proto::MergeRequest check = StepOf(proto::MergeRequest::CHECK);
  for (const proto::MergeTag& tag : received.tags()) {
    if (std::ranges::count(own, merge::Tag{tag.serial(), tag.tag()}) == 0) *check.add_tags() = tag;
  }
  if (check.tags().empty()) co_return OkStatus();
  co_return (co_await sender_.Ask(std::move(check))).status();
}

Task<StatusOr<bool>> Round::MergeBatch(const Batch& batch) {
  proto::MergeRequest request = StepOf(proto::MergeRequest::MERGE);
  QR_CO_ASSIGN_OR_RETURN(*request.mutable_dots(), co_await FetchDots(sender_, batch));
  for (const std::string& subject : batch.subjects) request.add_subjects(subject);
  request.set_vector(vector_.Encode());
  request.set_first_leaf(batch.range.first);
  request.set_end_leaf(batch.range.end);
  request.set_revision(revision_);
  const StatusOr<proto::MergeAnswer> merged = co_await receiver_.Ask(std::move(request));
  if (absl::IsInvalidArgument(merged.status()))
    co_return sender_.Malformed(Message(merged.status()));
  QR_CO_RETURN_IF_ERROR(merged.status());
  if (merged->superseded()) co_return false;
  revision_ = merged->revision();
  counts_.subjects += batch.subjects.size();
  counts_.dots += batch.sender_dots;
  counts_.inserted += merged->inserted();
  counts_.deleted += merged->deleted();
  counts_.transactions += merged->committed() ? 1 : 0;
  if (merged->committed()) counts_.committed = Timestamp(merged->at());
  co_return true;
}

Task<StatusOr<bool>> Round::Attempt(std::optional<Hint>* hint) {
  const bool receiver_first = QR_MUTANT("receiver-read-first");
  if (receiver_first) QR_CO_RETURN_IF_ERROR(co_await OpenReceiver());
  QR_CO_RETURN_IF_ERROR(co_await OpenSender());
  Comparison comparison(sender_, receiver_);
  counts_.by_history = false;
  if (*hint) {
    if (!receiver_first) QR_CO_RETURN_IF_ERROR(co_await OpenReceiver());
    QR_CO_ASSIGN_OR_RETURN(counts_.by_history, co_await comparison.ByHistory(**hint));
  }
  if (!counts_.by_history) {
    // The receiver does not keep other senders waiting while this one scans.
    if (*hint) co_await End(receiver_, /*completed=*/false);
    QR_CO_RETURN_IF_ERROR(co_await AwaitTree(sender_));
    if (!receiver_first) QR_CO_RETURN_IF_ERROR(co_await OpenReceiver());
    QR_CO_RETURN_IF_ERROR(co_await comparison.ByTree());
  }
  Hint next{sender_.at(), receiver_.at(), {}};
  while (!comparison.done()) {
    QR_CO_ASSIGN_OR_RETURN(Batch batch, co_await comparison.Next());
    QR_CO_ASSIGN_OR_RETURN(const bool merged, co_await MergeBatch(batch));
    if (!merged) co_return false;
    // If the list is incomplete, the roots send the next round to the tree.
    batch.subjects.resize(
        std::min(batch.subjects.size(), merge::kChangedSubjectsMax - next.differing.size()));
    for (std::string& subject : batch.subjects) next.differing.push_back(std::move(subject));
  }
  *hint = std::move(next);
  co_return true;
}

// A site that does not hear of the end forgets the round after a while.
Task<void> Round::End(Endpoint& site, bool completed) {
  if (site.is_unreachable()) co_return;
  proto::MergeRequest request = StepOf(proto::MergeRequest::END);
  request.set_completed(completed);
  (co_await site.Ask(std::move(request))).IgnoreError();
}

Task<Status> Round::Run(std::optional<Hint>* hint) {
  StatusOr<bool> completed = false;
  for (int attempt = 0; attempt < kAttemptsMax && completed.ok() && !*completed; ++attempt)
    completed = co_await Attempt(hint);
  const bool ok = completed.value_or(false);
  if (!ok) co_await End(receiver_, false);
  co_await End(sender_, ok);
  if (ok || !completed.ok()) co_return completed.status();
  co_return Aborted("other rounds merged first in ", kAttemptsMax, " attempts; retry");
}

}  // namespace quadraft::node::merging
