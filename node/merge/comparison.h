// Finds the subjects whose dots differ between two sites, each at its timestamp, and hands them out
// in batches that one transaction can merge. A subject is left out only if its dots are equal.
//
//   Comparison comparison(sender, receiver);
//   QR_CO_ASSIGN_OR_RETURN(const bool found, co_await comparison.ByHistory(hint));
//   if (!found) QR_CO_RETURN_IF_ERROR(co_await comparison.ByTree());
//   while (!comparison.done()) merge(co_await comparison.Next());
#ifndef QUADRAFT_NODE_MERGE_COMPARISON_H_
#define QUADRAFT_NODE_MERGE_COMPARISON_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "node/merge/endpoint.h"

namespace quadraft::node::merging {

// Where two sites stood in their last round. It only says where to look: if it is wrong, the roots
// show that.
struct Hint {
  Timestamp sender_at, receiver_at;
  // The encoded subjects that differed then.
  std::vector<std::string> differing;
};

struct Batch {
  // The ranges of all batches together cover all leaves.
  merge::LeafRange range;
  // These are encoded terms.
  std::vector<std::string> subjects;
  uint64_t sender_dots = 0, receiver_dots = 0, bytes = 0;
};

class Comparison {
 public:
  Comparison(Endpoint& sender, Endpoint& receiver) : sender_(sender), receiver_(receiver) {}

  // Compares only the subjects that either site has changed since the hint, and those that differed
  // then. Returns false if that does not explain the difference between the roots.
  Task<StatusOr<bool>> ByHistory(const Hint& hint);
  // Descends the hash trees where they differ.
  Task<Status> ByTree();

  bool done() const { return next_leaf_ == merge::kLeaves; }
  Task<StatusOr<Batch>> Next();

 private:
  struct Difference {
    uint32_t leaf = 0;
    std::string subject;
    uint64_t sender_dots = 0, receiver_dots = 0, bytes = 0;
  };

  static Task<StatusOr<std::vector<Hash128>>> ChildrenAt(Endpoint& site, uint32_t depth,
                                                         std::span<const uint32_t> nodes);
  // Adds the sums of the first of `leaves` to `sums`, and returns the number of those leaves.
  static Task<StatusOr<size_t>> ListSubjects(Endpoint& site, std::span<const uint32_t> leaves,
                                             std::vector<proto::MergeSubject>* sums);
  Task<Status> ListMoreLeaves();
  void AddIfDifferent(std::string subject, const proto::MergeSubject& sent,
                      const proto::MergeSubject& present);
  void SortDifferences();

  Endpoint& sender_;
  Endpoint& receiver_;
  // The differing leaves, of which the first `listed_` have gone into `differences_`.
  std::vector<uint32_t> leaves_;
  size_t listed_ = 0;
  // What the sender has listed of the next `sender_leaves_` leaves, by leaf and subject.
  size_t sender_leaves_ = 0;
  std::map<std::pair<uint32_t, std::string>, proto::MergeSubject> sender_sums_;
  // They are sorted by leaf, and hold whole leaves.
  std::deque<Difference> differences_;
  uint32_t next_leaf_ = 0;
};

// Returns the dots that a site has of the batch's subjects, as core/merge/dot.h encodes them.
Task<StatusOr<std::string>> FetchDots(Endpoint& site, const Batch& batch);
// Makes the site scan its dots, which is the slow part of a comparison by the tree.
Task<Status> AwaitTree(Endpoint& site);

}  // namespace quadraft::node::merging

#endif  // QUADRAFT_NODE_MERGE_COMPARISON_H_
