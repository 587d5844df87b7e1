#include "node/merge/site_reads.h"

#include <algorithm>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/merge/limits.h"
#include "node/merge/site.h"
#include "node/update/dot_reads.h"
#include "sparql/own_limit.h"

namespace quadraft::node::merging {
namespace {

using ReadAnswer = StatusOr<proto::MergeAnswer>;

Surveys::Wish WishOf(const SiteStore& store, const proto::MergeRequest& request) {
  return {store.graph(), Timestamp(request.at()), request.caller()};
}

StatusOr<std::vector<uint32_t>> NodesIn(const proto::MergeRequest& request, uint32_t depth) {
  std::vector<uint32_t> nodes(request.nodes().begin(), request.nodes().end());
  const bool ascend = std::ranges::adjacent_find(nodes, std::greater_equal<>()) == nodes.end();
  if (!nodes.empty() && nodes.size() <= kNodesPerRequestMax && ascend &&
      nodes.back() < merge::NodesAt(depth))
    return nodes;
  return InvalidArgument("a request names 1 to ", kNodesPerRequestMax,
                         " nodes of one depth of the tree, in ascending order");
}

void AddSum(const SubjectSum& sum, proto::MergeAnswer* answer) {
  proto::MergeSubject* const added = answer->add_sums();
  added->set_subject(sum.subject);
  added->set_sum(merge::EncodeHashes({&sum.sum, 1}));
  added->set_dots(sum.dots);
  added->set_bytes(sum.bytes);
}

// Returns ResourceExhausted if the subjects have more dots than one transaction merges.
Task<StatusOr<std::vector<rdf::Quad>>> DotsOfSubjects(const SiteStore& store,
                                                      const proto::MergeRequest& request) {
  if (static_cast<uint64_t>(request.subjects_size()) > merge::kLeafDotsMax)
    co_return InvalidArgument("a request names at most ", merge::kLeafDotsMax, " subjects");
  std::vector<std::string> encoded(request.subjects().begin(), request.subjects().end());
  std::function<StatusOr<std::vector<txn::ReadPattern>>()> decode =
      [encoded = std::move(encoded),
       family = store.dot_family()]() -> StatusOr<std::vector<txn::ReadPattern>> {
    std::vector<rdf::Term> subjects;
    for (const std::string& subject : encoded) {
      QR_ASSIGN_OR_RETURN(subjects.emplace_back(), merge::DecodeSubject(subject));
    }
    std::ranges::sort(subjects);
    if (std::ranges::adjacent_find(subjects) != subjects.end())
      return InvalidArgument("the request lists a subject twice");
    return PatternsOfDots(subjects, family);
  };
  QR_CO_ASSIGN_OR_RETURN(const auto patterns,
                         co_await OnWorker(store.context().env, std::move(decode)));
  co_return co_await store.ReadDots(patterns, Timestamp(request.at()), merge::kLeafDotsMax);
}

Task<ReadAnswer> AnswerChanged(const SiteStore& store, Surveys& surveys,
                               const proto::MergeRequest& request) {
  QR_CO_ASSIGN_OR_RETURN(auto changed,
                         co_await surveys.ChangedSince(store.graph(), Timestamp(request.since()),
                                                       Timestamp(request.at())));
  proto::MergeAnswer answer;
  answer.set_unknown(!changed);
  if (!changed) co_return answer;
  answer.set_hashes(merge::EncodeHashes({&changed->root, 1}));
  for (std::string& subject : changed->subjects) answer.add_subjects(std::move(subject));
  co_return answer;
}

Task<ReadAnswer> AnswerSums(const SiteStore& store, const proto::MergeRequest& request) {
  StatusOr<std::vector<rdf::Quad>> dots = co_await DotsOfSubjects(store, request);
  proto::MergeAnswer unknown;
  unknown.set_unknown(true);
  if (absl::IsResourceExhausted(dots.status())) co_return unknown;
  QR_CO_RETURN_IF_ERROR(dots.status());
  std::function<proto::MergeAnswer()> add_up = [dots = *std::move(dots),
                                                subjects = request.subjects()] {
    std::map<std::string, SubjectSum> sums;
    for (const rdf::Quad& dot : dots) sums[rdf::EncodeTerm(dot.subject)].Add(dot, 0);
    proto::MergeAnswer answer;
    for (const std::string& subject : subjects) AddSum(sums[subject], &answer);
    return answer;
  };
  co_return co_await OnWorker(store.context().env, std::move(add_up));
}

Task<ReadAnswer> AnswerTree(const SiteStore& store, Surveys& surveys,
                            const proto::MergeRequest& request) {
  if (request.depth() >= merge::kLeafDepth)
    co_return InvalidArgument("the tree has no children at that depth");
  QR_CO_ASSIGN_OR_RETURN(std::vector<uint32_t> nodes, NodesIn(request, request.depth()));
  QR_CO_ASSIGN_OR_RETURN(
      const auto hashes,
      co_await surveys.Children(WishOf(store, request), request.depth(), std::move(nodes)));
  proto::MergeAnswer answer;
  answer.set_pending(!hashes);
  if (hashes) answer.set_hashes(merge::EncodeHashes(*hashes));
  co_return answer;
}

Task<ReadAnswer> AnswerSubjects(const SiteStore& store, Surveys& surveys,
                                const proto::MergeRequest& request) {
  QR_CO_ASSIGN_OR_RETURN(std::vector<uint32_t> leaves, NodesIn(request, merge::kLeafDepth));
  QR_CO_ASSIGN_OR_RETURN(const auto page,
                         co_await surveys.Subjects(WishOf(store, request), std::move(leaves)));
  proto::MergeAnswer answer;
  answer.set_pending(!page);
  if (!page) co_return answer;
  answer.set_leaves(page->leaves);
  for (const SubjectSum& sum : page->subjects) AddSum(sum, &answer);
  co_return answer;
}

Task<ReadAnswer> AnswerDots(const SiteStore& store, const proto::MergeRequest& request) {
  StatusOr<std::vector<rdf::Quad>> dots = co_await DotsOfSubjects(store, request);
  if (absl::IsResourceExhausted(dots.status()))
    co_return sparql::OverOwnLimit("those subjects are too large for one transaction: ",
                                   dots.status().message());
  QR_CO_RETURN_IF_ERROR(dots.status());
  std::function<std::string()> encode = [dots = *std::move(dots)]() mutable {
    return merge::EncodeDots(std::move(dots));
  };
  std::string encoded = co_await OnWorker(store.context().env, std::move(encode));
  proto::MergeAnswer answer;
  answer.set_dots(std::move(encoded));
  co_return answer;
}

Task<ReadAnswer> RefuseStep(int step) { co_return InvalidArgument("a round has no step ", step); }

}  // namespace

Task<StatusOr<proto::MergeAnswer>> AnswerRead(const SiteStore& store, Surveys& surveys,
                                              const proto::MergeRequest& request) {
  switch (request.step()) {
    case proto::MergeRequest::CHANGED:
      return AnswerChanged(store, surveys, request);
    case proto::MergeRequest::SUMS:
      return AnswerSums(store, request);
    case proto::MergeRequest::TREE:
      return AnswerTree(store, surveys, request);
    case proto::MergeRequest::SUBJECTS:
      return AnswerSubjects(store, surveys, request);
    case proto::MergeRequest::DOTS:
      return AnswerDots(store, request);
    default:
      return RefuseStep(request.step());
  }
}

}  // namespace quadraft::node::merging
