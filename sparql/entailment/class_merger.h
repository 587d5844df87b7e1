// Adds the triples of an ontology to a closure, with one representative for each group of
// equivalent classes. Rules alone would relate all pairs of a group, and in cubic time.
//
//   ClassMerger merger(triples, id_of_name, is_word);
//   while (!merger.done()) { merger.AddNextStage(&closure); closure.Run(); }
//
// A group consists of named classes with owl:equivalentClass between them, or of class expressions
// that are written alike. The members besides the representative are its COPIES. Expressions are
// merged only after the rules have shown two of them to be equivalent, so merging changes nothing
// that follows. A node stays apart if an axiom uses it as anything but a class.
#ifndef QUADRAFT_SPARQL_ENTAILMENT_CLASS_MERGER_H_
#define QUADRAFT_SPARQL_ENTAILMENT_CLASS_MERGER_H_

#include <array>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "sparql/entailment/ontology.h"

namespace quadraft::sparql {

// A triple with one of these predicates also holds for the copies of its subject and its object.
inline constexpr std::string_view kPredicatesBetweenClasses[] = {
    "rdfs:subClassOf", "owl:equivalentClass", "owl:disjointWith"};
// With these, it holds for the copies of its object.
inline constexpr std::string_view kPredicatesToClasses[] = {"rdfs:domain", "rdfs:range", "a"};

class ClassMerger {
 public:
  // `triples` outlives the merger. `is_word` recognizes the terms that rules name.
  ClassMerger(std::span<const IdTriple> triples, absl::FunctionRef<TermId(std::string_view)> id_of,
              absl::FunctionRef<bool(TermId)> is_word);

  bool done() const { return done_; }
  // The closure must have run since the previous stage.
  Status AddNextStage(Closure* closure);

  // Each pair has a copy and its representative.
  const std::vector<std::array<TermId, 2>>& copies() const { return copies_; }
  // These parts of expressions name a representative where the stored triple has a copy. Rules read
  // them, but they do not follow from the ontology.
  const std::vector<IdTriple>& substitutes() const { return substitutes_; }

 private:
  // What a predicate says about its subject and its object.
  enum class Role : uint8_t { kOther, kBetweenClasses, kToClass, kHasClass, kHasList, kHasTerm };
  struct Node {
    // These are the positions of the triples that describe the node, and the nodes that they name.
    std::vector<size_t> description;
    std::vector<TermId> parents;
    size_t waiting_children = 0;
    bool is_cell = false, stays_apart = false;
    TermId representative;
  };
  using Group = std::vector<TermId>;
  using Signature = std::vector<std::array<TermId, 2>>;

  Role RoleOf(const IdTriple& triple) const;
  void KeepApart(std::vector<TermId> terms);
  void MergeNamedClasses();
  TermId RepresentativeOf(TermId term, bool is_list) const;
  IdTriple WithRepresentatives(const IdTriple& triple) const;
  Signature SignatureOf(TermId term) const;
  Status Add(size_t position, Closure* closure);
  Status Describe(TermId term, Closure* closure);
  Status Settle(const Group& group, Closure* closure);

  const std::span<const IdTriple> triples_;
  const TermId type_, sub_class_, equivalent_class_, first_, class_, restriction_;
  // Neither is ever iterated.
  absl::flat_hash_map<TermId, Role> roles_;
  absl::flat_hash_map<TermId, Node> nodes_;
  // A triple is handled once it is in the closure, or belongs to a copy.
  std::vector<bool> handled_;
  // The next stage settles the groups, and then describes the blank nodes whose parts are settled.
  std::vector<Group> groups_;
  std::vector<TermId> ready_;
  bool has_begun_ = false, done_ = false;
  std::vector<std::array<TermId, 2>> copies_;
  std::vector<IdTriple> substitutes_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_ENTAILMENT_CLASS_MERGER_H_
