#include "node/merge/round.h"

#include <algorithm>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "core/merge/limits.h"
#include "node/merge/erasure_exchange.h"
#include "sparql/protocol/errors.h"

namespace quadraft::node::merging {

// A site's erasures only grow. So if the lists have no more entries than the sites had when they
// were opened, they are the lists of those moments.
Task<StatusOr<bool>> Round::ExchangeErasures() {
  unknown_to_sender_.clear();
  if (AreEqual(sender_erasures_, receiver_erasures_) || QR_MUTANT("edge-brings-erased-back"))
    co_return true;
  QR_CO_ASSIGN_OR_RETURN(const ErasureIds sent, co_await ErasureIdsOf(sender_));
  QR_CO_ASSIGN_OR_RETURN(const ErasureIds present, co_await ErasureIdsOf(receiver_));
  const ErasureIds missing = IdsMissingFrom(sent, present), surplus = IdsMissingFrom(present, sent);
  QR_CO_RETURN_IF_ERROR(co_await PassErasures(sender_, missing, receiver_));
  if (!one_way_) {
    QR_CO_RETURN_IF_ERROR(co_await PassErasures(receiver_, surplus, sender_));
    co_return false;
  }
  QR_CO_ASSIGN_OR_RETURN(unknown_to_sender_, co_await FetchErasures(receiver_, surplus));
  co_return missing.empty() && present.size() == receiver_erasures_.count();
}

Task<Status> Round::OpenSender() {
  QR_CO_ASSIGN_OR_RETURN(const proto::MergeAnswer sent,
                         co_await sender_.Ask(StepOf(proto::MergeRequest::SEND)));
  StatusOr<merge::VersionVector> vector = merge::VersionVector::Decode(sent.vector());
  if (!vector.ok()) co_return sender_.Malformed(Message(vector.status()));
  vector_ = *std::move(vector);
  sender_.ReadAt(sent);
  sender_erasures_ = sent.erasures();
  co_return OkStatus();
}

Task<StatusOr<bool>> Round::OpenReceiver() {
  proto::MergeRequest receive = StepOf(proto::MergeRequest::RECEIVE);
  AddTags(vector_.TagsOf(receiver_.site()), receive.mutable_tags());
  QR_CO_ASSIGN_OR_RETURN(const proto::MergeAnswer received,
                         co_await receiver_.Ask(std::move(receive)));
  receiver_.ReadAt(received);
  revision_ = received.revision();
  receiver_erasures_ = received.erasures();
  const std::vector<merge::Tag> own = vector_.TagsOf(sender_.site());
  proto::MergeRequest check = StepOf(proto::MergeRequest::CHECK);
  for (const proto::MergeTag& tag : received.tags()) {
    if (std::ranges::count(own, merge::Tag{tag.serial(), tag.tag()}) == 0) *check.add_tags() = tag;
  }
  if (!check.tags().empty())
    QR_CO_RETURN_IF_ERROR((co_await sender_.Ask(std::move(check))).status());
  co_return co_await ExchangeErasures();
}

Task<StatusOr<bool>> Round::MergeBatch(const Batch& batch) {
  proto::MergeRequest request = StepOf(proto::MergeRequest::MERGE);
  QR_CO_ASSIGN_OR_RETURN(*request.mutable_dots(), co_await FetchDots(sender_, batch));
  if (!unknown_to_sender_.empty()) {
    std::function<StatusOr<std::string>()> filter = [graph = store_.graph(), dots = request.dots(),
                                                     erasures = unknown_to_sender_] {
      return WithoutErased(dots, graph->shared, privacy::ErasedTerms(erasures));
    };
    StatusOr<std::string> kept = co_await OnWorker(store_.context().env, std::move(filter));
    if (!kept.ok()) co_return sender_.Malformed(Message(kept.status()));
    request.set_dots(*std::move(kept));
  }
  for (const std::string& subject : batch.subjects) request.add_subjects(subject);
  request.set_vector(vector_.Encode());
  request.set_first_leaf(batch.range.first);
  request.set_end_leaf(batch.range.end);
  request.set_revision(revision_);
  *request.mutable_erasures() = receiver_erasures_;
  const StatusOr<proto::MergeAnswer> merged = co_await receiver_.Ask(std::move(request));
  if (absl::IsInvalidArgument(merged.status()))
    co_return sender_.Malformed(Message(merged.status()));
  QR_CO_RETURN_IF_ERROR(merged.status());
  SIM_SOMETIMES(merged->superseded(), "merge-round-superseded");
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
  if (receiver_first) QR_CO_RETURN_IF_ERROR((co_await OpenReceiver()).status());
  QR_CO_RETURN_IF_ERROR(co_await OpenSender());
  Comparison comparison(sender_, receiver_);
  counts_.by_history = false;
  if (*hint) {
    if (!receiver_first) {
      QR_CO_ASSIGN_OR_RETURN(const bool open, co_await OpenReceiver());
      if (!open) co_return false;
    }
    QR_CO_ASSIGN_OR_RETURN(counts_.by_history, co_await comparison.ByHistory(**hint));
  }
  if (!counts_.by_history) {
    // The receiver does not keep other senders waiting while this one scans.
    if (*hint) co_await End(receiver_, /*completed=*/false);
    QR_CO_RETURN_IF_ERROR(co_await AwaitTree(sender_));
    if (!receiver_first) {
      QR_CO_ASSIGN_OR_RETURN(const bool open, co_await OpenReceiver());
      if (!open) co_return false;
    }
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
  counts_.erasures = sender_erasures_.count();
  co_return true;
}

// A site that does not hear of the end forgets the round after a while.
Task<void> Round::End(Endpoint& site, bool completed) {
  if (site.is_unreachable()) co_return;
  proto::MergeRequest request = StepOf(proto::MergeRequest::END);
  request.set_completed(completed);
  *request.mutable_erasures() = sender_erasures_;
  (co_await site.Ask(std::move(request))).IgnoreError();
}

Task<Status> Round::Run(std::optional<Hint>* hint) {
  StatusOr<bool> completed = false;
  for (int attempt = 0; attempt < kAttemptsMax && completed.ok() && !*completed; ++attempt) {
    completed = co_await Attempt(hint);
    // The compaction after an erasure ends a site's history, so the round needs new timestamps.
    const bool gone =
        !completed.ok() && sparql::HttpStatusFor(completed.status()) == kHistoryGoneStatus;
    if (gone && attempt + 1 < kAttemptsMax) completed = false;
  }
  const bool ok = completed.value_or(false);
  SIM_SOMETIMES(ok && counts_.by_history, "merge-round-by-history");
  SIM_SOMETIMES(ok && !counts_.by_history, "merge-round-by-tree");
  SIM_SOMETIMES(!ok, "merge-round-broken");
  SIM_SOMETIMES(!ok && counts_.transactions > 0, "merge-round-broken-midway");
  if (!ok) co_await End(receiver_, false);
  co_await End(sender_, ok);
  if (ok || !completed.ok()) co_return completed.status();
  co_return Aborted("other rounds or erasures came first in ", kAttemptsMax, " attempts; retry");
}

}  // namespace quadraft::node::merging
