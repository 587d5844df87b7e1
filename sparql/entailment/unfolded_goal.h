// Finds the triples of one unfolded class or property (unfolding.h) in the stored triples of one
// graph. It lives as long as the query, and remembers the members that it had to test by a join.
//
//   UnfoldedGoal goal(unfolding, &stored, derivation.terms(), graphs);
//   QR_ASSIGN_OR_RETURN(const bool done, goal.Find(pattern, &triples));
#ifndef QUADRAFT_SPARQL_ENTAILMENT_UNFOLDED_GOAL_H_
#define QUADRAFT_SPARQL_ENTAILMENT_UNFOLDED_GOAL_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "sparql/entailment/stored_triples.h"
#include "sparql/entailment/unfolding.h"

namespace quadraft::sparql {

class UnfoldedGoal {
 public:
  // `stored` and `terms` outlive this object.
  UnfoldedGoal(std::shared_ptr<const Unfolding> unfolding, StoredTriples* stored,
               OntologyTerms& terms, GraphMerge graphs)
      : unfolding_(std::move(unfolding)),
        stored_(stored),
        terms_(terms),
        graphs_(std::move(graphs)),
        rows_(unfolding_->unions.size()),
        charge_(stored->context()) {}

  // Call the first for an unfolding of members, and the second for one of pairs. Both call `use`
  // for the matches of the pattern, perhaps several times for one. The first returns false, and
  // calls nothing, if the joins recurse so deeply through the data that a derivation is needed.
  StatusOr<bool> ForEachMember(const IdTriple& pattern, StoredTriples::Use use);
  Status ForEachPair(const IdTriple& pattern, StoredTriples::Use use);

 private:
  using UsePair = absl::FunctionRef<Status(TermId x, TermId y)>;
  using Source = Unfolding::Source;
  enum class Verdict : uint8_t { kOpen, kMember, kNoMember };

  // `x` and `y` may be kNoTerm, which stands for any term.
  Status ScanSource(const Source& source, TermId x, TermId y, UsePair use);
  Status ScanUnion(uint32_t number, TermId x, TermId y, UsePair use);
  // Calls `use` for the other end of each pair of the automaton that begins at `start`, or ends
  // there if it goes backwards.
  Status FollowChains(TermId start, bool backwards, absl::FunctionRef<Status(TermId end)> use);

  // Returns the ascending members of the union's sources.
  StatusOr<std::vector<TermId>> StoredMembers(uint32_t number);
  // Appends nodes among which are all members of the union's joins.
  Status AddCandidates(uint32_t number, std::vector<bool>* visited, std::vector<TermId>* out);
  StatusOr<uint64_t> EstimateRows(uint32_t number);

  StatusOr<bool> IsStoredMember(uint32_t number, TermId node);
  StatusOr<bool> IsMember(uint32_t number, TermId node);
  StatusOr<bool> IsJoined(uint32_t number, TermId node);

  const std::shared_ptr<const Unfolding> unfolding_;
  StoredTriples* const stored_;
  OntologyTerms& terms_;
  const GraphMerge graphs_;

  // What is known of each union: its estimated rows, how many nodes were looked up in it, and its
  // stored members once reading all of them was cheaper than further look-ups.
  struct Rows {
    std::optional<uint64_t> estimate;
    uint64_t look_ups = 0;
    std::optional<std::vector<TermId>> members;
  };
  std::vector<Rows> rows_;
  // This has the tests of joins, by union and node. It is never iterated.
  absl::flat_hash_map<std::pair<uint32_t, TermId>, Verdict> verdicts_;
  // These count the open tests, the tests within the outermost one, and the meetings with an open
  // one.
  size_t depth_ = 0, steps_ = 0, cycles_ = 0;
  bool gave_up_ = false;
  MemoryCharge charge_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_ENTAILMENT_UNFOLDED_GOAL_H_
