// Predicts from a query's patterns what its next runs will miss, so that it is fetched early.
//
// In `<a> :knows ?x . ?x :name ?n ; :age ?y`, a run that misses the names has no rows with which to
// probe the ages. The round that fetches a subject's name therefore fetches its age as well. The
// first round also fetches the patterns with a constant subject, among them the first level of a
// closure. A wrong prediction costs a few quads and cannot change an answer.
#ifndef QUADRAFT_SPARQL_GATHER_LOOK_AHEAD_H_
#define QUADRAFT_SPARQL_GATHER_LOOK_AHEAD_H_

#include <cstdint>
#include <set>
#include <vector>

#include "sparql/gather/closure_steps.h"
#include "sparql/gather/coverage.h"

namespace quadraft::sparql {

struct GatheredData;

class LookAhead {
 public:
  // Patterns and triples beyond these numbers are fetched only when a run misses them.
  static constexpr size_t kPatternsMax = 64, kProbesMax = 64;
  // More predicted lookups than these would cost more than the round that they save.
  static constexpr size_t kLookupsMax = Coverage::kQuadsPerRound;
  // A predicted lookup stops after this many quads. A run that needs the rest misses it.
  static constexpr uint64_t kQuadsPerLookupMax = 16;

  // Adds a pattern that the runs evaluate, unless the same object has been added before.
  void Add(const Pattern& pattern);
  // Returns the steps of the closures in all patterns. The list only grows.
  const std::vector<ClosureStep>& closure_steps() const { return closure_steps_; }

  // Appends the predicted lookups to the misses of a run.
  Status Extend(GatheredData* data, std::vector<Miss>* misses);

 private:
  // A triple pattern with a constant predicate, or a forward step with which a path begins.
  struct Probe {
    VarOrTerm subject, predicate, object;
    // These are the ids of its constants. Extend sets them.
    IdQuad ids;
    // The plan reads the predicate without a subject, so it needs no lookups.
    bool scanned = false;
  };

  void AddTriple(const TriplePattern& triple);
  // Sets the ids of new probes, and adds those with a constant subject to *lookups.
  Status ResolveProbes(GatheredData* data, std::set<IdQuad>* lookups);
  // Returns the lookups of the probes that share their subject with a missed one.
  std::set<IdQuad> SiblingsOf(const std::vector<Miss>& misses) const;

  // The addresses are only compared for equality.
  std::vector<const Pattern*> patterns_;
  std::vector<ClosureStep> closure_steps_;
  std::vector<Probe> probes_;
  size_t resolved_ = 0;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_GATHER_LOOK_AHEAD_H_
