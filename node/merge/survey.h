// The result of one scan of a graph's dots: their hash tree, and a sum for each subject. The sums
// are sorted by leaf, by way of the disk if they are many, so that a round of any size scans only
// once.
//
//   survey.Add(toggles); ...; survey.Finish();
//   const Survey::Page page = *survey.Take(leaves);   // Later calls ask for higher leaves.
//
// One worker at a time may use a survey.
#ifndef QUADRAFT_NODE_MERGE_SURVEY_H_
#define QUADRAFT_NODE_MERGE_SURVEY_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/merge/dot.h"
#include "core/merge/hash_tree.h"
#include "node/txn/changes.h"
#include "store/state/snapshot_sorter.h"

namespace quadraft::node::merging {

// What a site has of one subject.
struct SubjectSum {
  // This is the output of rdf::EncodeTerm.
  std::string subject;
  Hash128 sum = {};
  uint64_t dots = 0, bytes = 0;
  // The site of its dots, or zero if they are of several sites.
  merge::SiteName only_site = 0;

  // `dot` is the quad of a dot of this subject.
  void Add(const rdf::Quad& dot, merge::SiteName site);
  void Add(const SubjectSum& other);
};

class Survey {
 public:
  // A page ends after the leaf that reaches one of these.
  static constexpr size_t kPageSubjects = 50'000, kPageBytes = 8u << 20;

  struct Page {
    // So many of the wanted leaves are complete.
    uint32_t leaves = 0;
    // They are sorted by leaf, and then by subject.
    std::vector<SubjectSum> subjects;
  };

  // The survey lists the subjects from `first_leaf` on. The tree always covers all.
  Survey(rdf::Term family, const store::SnapshotSortOptions& options, uint32_t first_leaf);

  void Add(const std::vector<Toggle>& dots);
  void Finish();

  const merge::HashTree& tree() const { return tree_; }
  uint64_t dots() const { return dots_; }
  // Returns false if listing this leaf takes another survey.
  bool CanList(uint32_t leaf) const { return leaf >= next_leaf_; }
  // `leaves` ascend, and CanList holds for the first. If the disk had no room, the page may end
  // early or be empty, and CanList then fails for the rest.
  StatusOr<Page> Take(std::span<const uint32_t> leaves);

 private:
  void Flush();
  // Returns false if the sorter lacks some of the leaf's records.
  StatusOr<bool> TakeLeaf(uint32_t leaf, std::vector<SubjectSum>* subjects);

  const rdf::Term family_;
  const uint32_t first_leaf_;
  uint32_t next_leaf_;
  merge::HashTree tree_;
  uint64_t dots_ = 0, records_ = 0;
  store::SnapshotSorter sorter_;
  // The dots of one subject mostly come together, and then share a record.
  rdf::Term subject_;
  SubjectSum open_;
  std::optional<store::SnapshotSorter::Record> next_;
};

}  // namespace quadraft::node::merging

#endif  // QUADRAFT_NODE_MERGE_SURVEY_H_
