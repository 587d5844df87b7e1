#include "node/merge/comparison.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "core/merge/limits.h"
#include "sparql/own_limit.h"

namespace quadraft::node::merging {
namespace {

using Step = proto::MergeRequest;

// An answer with a list of subjects is expected to have this many bytes.
constexpr uint64_t kListBytes = 2u << 20;

struct ChangedRoot {
  Hash128 root;
  bool unknown = false;
};

Task<StatusOr<ChangedRoot>> AddChanged(Endpoint& site, Timestamp since,
                                       std::set<std::string>* subjects) {
  proto::MergeRequest request = StepOf(Step::CHANGED);
  request.set_since(since.value());
  QR_CO_ASSIGN_OR_RETURN(const proto::MergeAnswer answer,
                         co_await site.Ask(std::move(request), kListBytes / 8));
  if (answer.unknown()) co_return ChangedRoot{{}, true};
  const auto root = merge::DecodeHashes(answer.hashes(), 1);
  if (!root.ok() || static_cast<size_t>(answer.subjects_size()) > merge::kChangedSubjectsMax)
    co_return site.Malformed("the list of changes is invalid");
  subjects->insert(answer.subjects().begin(), answer.subjects().end());
  co_return ChangedRoot{root->front(), false};
}

// Takes the sums of the subjects off the root.
Task<StatusOr<proto::MergeAnswer>> SubtractSums(Endpoint& site,
                                                const std::set<std::string>& subjects,
                                                Hash128* root) {
  proto::MergeRequest request = StepOf(Step::SUMS);
  for (const std::string& subject : subjects) request.add_subjects(subject);
  QR_CO_ASSIGN_OR_RETURN(
      proto::MergeAnswer answer,
      co_await site.Ask(std::move(request), subjects.size() * 2 * sizeof(Hash128)));
  if (answer.unknown()) co_return answer;
  if (static_cast<size_t>(answer.sums_size()) != subjects.size())
    co_return site.Malformed("some sums are missing");
  for (const proto::MergeSubject& subject : answer.sums()) {
    const auto sum = merge::DecodeHashes(subject.sum(), 1);
    if (!sum.ok()) co_return site.Malformed(Message(sum.status()));
    root->Subtract(sum->front());
  }
  co_return answer;
}

}  // namespace

void Comparison::AddIfDifferent(std::string subject, const proto::MergeSubject& sent,
                                const proto::MergeSubject& present) {
  if (sent.sum() == present.sum()) return;
  // The bound keeps the sums of a batch from overflowing.
  const auto bounded = [](uint64_t number) { return std::min<uint64_t>(number, UINT32_MAX); };
  const uint32_t leaf = merge::LeafOfEncoded(subject);
  differences_.push_back({leaf, std::move(subject), bounded(sent.dots()), bounded(present.dots()),
                          bounded(sent.bytes()) + bounded(present.bytes())});
}

void Comparison::SortDifferences() {
  std::ranges::sort(differences_, {},
                    [](const Difference& one) { return std::tie(one.leaf, one.subject); });
}

Task<StatusOr<bool>> Comparison::ByHistory(const Hint& hint) {
  std::set<std::string> subjects;
  const bool as_delta = QR_MUTANT("history-as-delta");
  if (!as_delta) subjects.insert(hint.differing.begin(), hint.differing.end());
  QR_CO_ASSIGN_OR_RETURN(ChangedRoot sent, co_await AddChanged(sender_, hint.sender_at, &subjects));
  if (sent.unknown) co_return false;
  QR_CO_ASSIGN_OR_RETURN(ChangedRoot present,
                         co_await AddChanged(receiver_, hint.receiver_at, &subjects));
  if (present.unknown) co_return false;
  if (sent.root == present.root) co_return true;
  if (subjects.size() > merge::kChangedSubjectsMax) co_return false;
  QR_CO_ASSIGN_OR_RETURN(const proto::MergeAnswer of_sender,
                         co_await SubtractSums(sender_, subjects, &sent.root));
  QR_CO_ASSIGN_OR_RETURN(const proto::MergeAnswer of_receiver,
                         co_await SubtractSums(receiver_, subjects, &present.root));
  if (of_sender.unknown() || of_receiver.unknown()) co_return false;
  if (sent.root != present.root && !as_delta && !QR_MUTANT("root-not-compared")) co_return false;
  int i = 0;
  for (const std::string& subject : subjects) {
    AddIfDifferent(subject, of_sender.sums(i), of_receiver.sums(i));
    ++i;
  }
  SortDifferences();
  co_return true;
}

Task<StatusOr<std::vector<Hash128>>> Comparison::ChildrenAt(Endpoint& site, uint32_t depth,
                                                            std::span<const uint32_t> nodes) {
  proto::MergeRequest request = StepOf(Step::TREE);
  request.set_depth(depth);
  request.mutable_nodes()->Add(nodes.begin(), nodes.end());
  const size_t count = nodes.size() * merge::kChildren;
  QR_CO_ASSIGN_OR_RETURN(const proto::MergeAnswer answer,
                         co_await site.Ask(std::move(request), count * sizeof(Hash128)));
  StatusOr<std::vector<Hash128>> hashes = merge::DecodeHashes(answer.hashes(), count);
  if (!hashes.ok()) co_return site.Malformed(Message(hashes.status()));
  co_return hashes;
}

Task<Status> Comparison::ByTree() {
  static_assert(merge::NodesAt(merge::kLeafDepth - 1) <= kNodesPerRequestMax);
  std::vector<uint32_t> nodes(1, 0);
  for (uint32_t depth = 0; depth < merge::kLeafDepth && !nodes.empty(); ++depth) {
    QR_CO_ASSIGN_OR_RETURN(const std::vector<Hash128> sent,
                           co_await ChildrenAt(sender_, depth, nodes));
    QR_CO_ASSIGN_OR_RETURN(const std::vector<Hash128> present,
                           co_await ChildrenAt(receiver_, depth, nodes));
    std::vector<uint32_t> differing;
    for (uint32_t i = 0; i < sent.size(); ++i) {
      if (sent[i] != present[i])
        differing.push_back(nodes[i / merge::kChildren] * merge::kChildren + i % merge::kChildren);
    }
    nodes = std::move(differing);
  }
  leaves_ = std::move(nodes);
  co_return OkStatus();
}

Task<StatusOr<size_t>> Comparison::ListSubjects(Endpoint& site, std::span<const uint32_t> leaves,
                                                std::vector<proto::MergeSubject>* sums) {
  proto::MergeRequest request = StepOf(Step::SUBJECTS);
  request.mutable_nodes()->Add(leaves.begin(), leaves.end());
  QR_CO_ASSIGN_OR_RETURN(proto::MergeAnswer answer,
                         co_await site.Ask(std::move(request), kListBytes));
  if (answer.leaves() == 0 || answer.leaves() > leaves.size())
    co_return site.Malformed("it lists the wrong number of leaves");
  for (proto::MergeSubject& sum : *answer.mutable_sums()) {
    if (!std::ranges::binary_search(leaves.first(answer.leaves()),
                                    merge::LeafOfEncoded(sum.subject())))
      co_return site.Malformed("it lists a subject of another leaf");
    sums->push_back(std::move(sum));
  }
  co_return size_t{answer.leaves()};
}

// The receiver may have far more subjects in the sender's page of leaves, so the two lists are
// compared one page of the receiver at a time.
Task<Status> Comparison::ListMoreLeaves() {
  const std::span<const uint32_t> rest = std::span(leaves_).subspan(listed_);
  if (sender_leaves_ == 0) {
    std::vector<proto::MergeSubject> sums;
    QR_CO_ASSIGN_OR_RETURN(
        sender_leaves_,
        co_await ListSubjects(sender_, rest.first(std::min(rest.size(), kNodesPerRequestMax)),
                              &sums));
    for (proto::MergeSubject& sum : sums) {
      std::pair key(merge::LeafOfEncoded(sum.subject()), std::move(*sum.mutable_subject()));
      sender_sums_[std::move(key)] = std::move(sum);
    }
  }
  std::vector<proto::MergeSubject> present;
  QR_CO_ASSIGN_OR_RETURN(const size_t count,
                         co_await ListSubjects(receiver_, rest.first(sender_leaves_), &present));
  const proto::MergeSubject nothing;
  for (const proto::MergeSubject& sum : present) {
    const auto sent = sender_sums_.extract({merge::LeafOfEncoded(sum.subject()), sum.subject()});
    AddIfDifferent(sum.subject(), sent.empty() ? nothing : sent.mapped(), sum);
  }
  while (!sender_sums_.empty() && sender_sums_.begin()->first.first <= rest[count - 1]) {
    auto sent = sender_sums_.extract(sender_sums_.begin());
    AddIfDifferent(std::move(sent.key().second), sent.mapped(), nothing);
  }
  sender_leaves_ -= count;
  listed_ += count;
  SortDifferences();
  co_return OkStatus();
}

Task<StatusOr<Batch>> Comparison::Next() {
  const uint64_t dots_max = SIM_MAYBE("small-merge-batch") ? 1 : merge::kBatchDots;
  Batch batch;
  batch.range.first = next_leaf_;
  while (true) {
    while (differences_.empty() && listed_ < leaves_.size())
      QR_CO_RETURN_IF_ERROR(co_await ListMoreLeaves());
    if (differences_.empty()) break;
    const uint32_t leaf = differences_.front().leaf;
    Difference with{leaf, {}, batch.sender_dots, batch.receiver_dots, batch.bytes};
    size_t count = 0;
    for (; count < differences_.size() && differences_[count].leaf == leaf; ++count) {
      with.sender_dots += differences_[count].sender_dots;
      with.receiver_dots += differences_[count].receiver_dots;
      with.bytes += differences_[count].bytes;
    }
    const uint64_t dots =
        std::max({with.sender_dots, with.receiver_dots, uint64_t{batch.subjects.size() + count}});
    if (!batch.subjects.empty() && (dots > dots_max || with.bytes > merge::kBatchBytes)) {
      batch.range.end = leaf;
      break;
    }
    if (dots > merge::kLeafDotsMax) {
      co_return sparql::OverOwnLimit("a subject has about ", dots,
                                     " quads, and one transaction merges at most ",
                                     merge::kLeafDotsMax, "; divide them among several subjects");
    }
    std::tie(batch.sender_dots, batch.receiver_dots, batch.bytes) =
        std::tie(with.sender_dots, with.receiver_dots, with.bytes);
    for (; count > 0; --count, differences_.pop_front())
      batch.subjects.push_back(std::move(differences_.front().subject));
  }
  next_leaf_ = batch.range.end;
  co_return batch;
}

Task<StatusOr<std::string>> FetchDots(Endpoint& site, const Batch& batch) {
  if (batch.subjects.empty()) co_return std::string();
  proto::MergeRequest request = StepOf(Step::DOTS);
  for (const std::string& subject : batch.subjects) request.add_subjects(subject);
  QR_CO_ASSIGN_OR_RETURN(proto::MergeAnswer answer,
                         co_await site.Ask(std::move(request), batch.bytes));
  if (answer.dots().empty()) co_return site.Malformed("the dots are missing");
  co_return std::move(*answer.mutable_dots());
}

Task<Status> AwaitTree(Endpoint& site) {
  proto::MergeRequest request = StepOf(Step::TREE);
  request.add_nodes(0);
  co_return (co_await site.Ask(std::move(request))).status();
}

}  // namespace quadraft::node::merging
