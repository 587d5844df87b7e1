// All that follows from triples by a set of rules (rules.h), on ids: forward chaining.
//
//   Closure closure(&context, &rules, &listener, false);
//   QR_RETURN_IF_ERROR(closure.Add({s, p, o}));  ...  QR_RETURN_IF_ERROR(closure.Run());
//   closure.all();                                // What was added, and what follows from it.
//
// Each triple is taken once, and joined with those before it: so every rule fires when the last triple of its body is taken, and
// the end is reached when none is left. A triple's predecessors with the same key hang together as a list through arrays, which
// costs four bytes for each index.
#ifndef QUADRAFT_SPARQL_ENTAILMENT_CLOSURE_H_
#define QUADRAFT_SPARQL_ENTAILMENT_CLOSURE_H_

#include <array>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "sparql/entailment/rules.h"
#include "sparql/exec/context.h"

namespace quadraft::sparql {

// Looked-at triples of one closure: a bound on the work, beside the query's own deadline.
inline constexpr uint64_t kClosureStepsMax = uint64_t{1} << 34;

class Closure {
 public:
  using Triple = std::array<TermId, 3>;
  class Listener {
   public:
    virtual ~Listener() = default;
    // Each triple once, in the order in which they are taken; it may add more.
    virtual Status OnTriple(const Triple& triple, Closure* closure) = 0;
    virtual Status OnContradiction(std::string_view rule, const Triple& last) = 0;  // An error.
    // A triple for which this returns false is left out, and nothing follows from it.
    virtual bool Admits(const Triple& triple) const { return true; }
  };

  // All must outlive the closure. `any_subject`: literals and triple terms may be subjects; else what follows of them is left
  // out, which nothing but literals' own types needs.
  Closure(ExecContext* context, const RuleSet* rules, Listener* listener, bool any_subject)
      : rules_(rules), listener_(listener), any_subject_(any_subject), context_(context), charge_(context) {}

  Status Add(const Triple& triple);
  // ResourceExhausted: memory_bytes_max or kClosureStepsMax; also what the listener returns.
  Status Run() { return Run([this] { return context_->CheckInterrupted(); }); }
  // Calls `check` at intervals. If that returns an error, so does Run, and a later call goes on.
  Status Run(absl::FunctionRef<Status()> check);
  bool Has(const Triple& triple) const { return known_.contains(triple); }
  const std::vector<Triple>& all() const { return all_; }

 private:
  using Key = std::array<TermId, 2>;
  using Bindings = std::array<TermId, kRuleVariablesMax>;  // kNoTerm: not bound.
  struct Index {
    absl::flat_hash_map<Key, uint32_t> last;  // Never iterated.
    std::vector<uint32_t> before;             // By triple: the one before it with the same key; as far as there is one.
  };

  static Key KeyOf(Access access, const Triple& triple);
  void AddToIndexes(uint32_t at);
  Status Fire(const RulePlan& plan, const Triple& triple);
  Status Match(const RulePlan& plan, size_t step, const Bindings& bindings, const Triple& last);
  Status CountStep();

  const RuleSet* const rules_;
  Listener* const listener_;
  const bool any_subject_;
  ExecContext* const context_;
  MemoryCharge charge_;
  std::vector<Triple> all_;
  absl::flat_hash_set<Triple> known_;  // Never iterated.
  std::array<Index, kIndexes> indexes_;
  uint32_t taken_ = 0, indexed_ = 0;
  const absl::FunctionRef<Status()>* check_ = nullptr;  // During Run.
  uint64_t steps_ = 0;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_ENTAILMENT_CLOSURE_H_
