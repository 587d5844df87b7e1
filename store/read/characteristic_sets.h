// Which predicates the subjects of one graph have together: a subject's characteristic set is the set of its predicates, and data have few
// different ones (Neumann, Moerkotte: "Characteristic sets: accurate cardinality estimation for RDF queries with multiple joins", ICDE 2011). A planner
// reads off them how many subjects match several patterns at once.
//
//   QR_ASSIGN_OR_RETURN(auto sets, CharacteristicSets::Collect(view, graph));
//   for (const auto [set, rows] : sets->Having({predicate})) ...   // sets->subjects(set) subjects, with so many rows of it together.
//
// Here a class is part of the set as if it were a predicate: queries name classes, and what a subject has depends on its class more than on anything.
//
// Of large graphs a sample is read from the whole range of subjects (subject_sample.h). The counts
// are weighted, and scaled so that they add up to about the number of subjects that were read. The
// sample bounds the number of sets, so none is merged into another.
#ifndef QUADRAFT_STORE_READ_CHARACTERISTIC_SETS_H_
#define QUADRAFT_STORE_READ_CHARACTERISTIC_SETS_H_

#include <compare>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "core/base/status.h"
#include "store/read/read_view.h"
#include "store/read/term_id.h"

namespace quadraft::store {

inline constexpr uint64_t kSetSampleRows = 64u << 10;  // About so many are read; never more than twice as many.
inline constexpr uint32_t kSetSubjectRowsMax = 4096;   // A subject with more is left out.

class CharacteristicSets {
 public:
  struct Feature {
    TermId predicate;
    TermId type = kNoTerm;  // Of rdf:type: one class, and kNoTerm for that it has any.
    friend auto operator<=>(const Feature&, const Feature&) = default;
  };
  struct Member {
    uint32_t set;
    uint32_t rows;  // That the subjects of the set have of the feature, all together.
  };

  // The same sets in the same order for the same quads and ids. The view's errors.
  static StatusOr<std::shared_ptr<const CharacteristicSets>> Collect(const ReadView& view, TermId graph);

  // What a quad with this predicate and object shows of its subject; `object` may be kNoTerm.
  Feature FeatureOf(TermId predicate, TermId object) const { return {predicate, predicate == rdf_type_ ? object : kNoTerm}; }
  size_t size() const { return subjects_.size(); }
  uint32_t subjects(uint32_t set) const { return subjects_[set]; }  // Of the sample.
  // The sets with this feature, ascending.
  std::span<const Member> Having(const Feature& feature) const;

 private:
  friend class SetCollector;
  std::optional<TermId> rdf_type_;
  std::vector<uint32_t> subjects_;  // By set.
  std::vector<Feature> features_;   // Ascending.
  std::vector<uint32_t> starts_;    // Where the members of each feature begin; one more at the end.
  std::vector<Member> members_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_READ_CHARACTERISTIC_SETS_H_
