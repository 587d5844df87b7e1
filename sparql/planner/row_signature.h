// Names an intermediate result, so that the rows of one plan can correct the estimates of another.
// A signature does not depend on the order or the methods of the joins, on the places of the
// filters, or on the constants. It means something only within one shape of query (query_traits.h).
// Two results that share a signature by accident get a poor estimate, and never a wrong answer.
#ifndef QUADRAFT_SPARQL_PLANNER_ROW_SIGNATURE_H_
#define QUADRAFT_SPARQL_PLANNER_ROW_SIGNATURE_H_

#include <cstdint>

namespace quadraft::sparql {

struct Expression;
struct Plan;
struct RowCorrections;

constexpr uint64_t MixHash(uint64_t hash, uint64_t value) {
  hash = (hash * 0x9e3779b97f4a7c15u + value + 1) * 0xc2b2ae3d27d4eb4fu;
  return hash ^ (hash >> 32);
}

struct RowSignature {
  uint64_t items = 0;    // This is the sum of the hashes of the joined items.
  uint64_t filters = 0;  // Each filter sets a few bits, so applying it twice changes nothing.
  // This is the product of what the constants select: the rows of the scans that have a constant
  // subject or object, and the sampled shares of the filters.
  double scale = 1;
  // It passes from the leaves to all plans above them, and is null if nothing was learned.
  const RowCorrections* corrections = nullptr;

  uint64_t key() const { return MixHash(items, filters); }
  // Returns the rows that were learned for this result, or else `estimate`.
  double Corrected(double estimate) const {
    return corrections == nullptr ? estimate : LookUp(estimate);
  }

  void Scale(double factor);
  void Join(const RowSignature& other);
  // `selectivity` is negative if it was not sampled.
  void Filter(const Expression& condition, double selectivity);
  // Has the effect of a filter `left = right`.
  void Equate(const Expression& left, const Expression& right);
  // Makes this the result of an operation that is no inner join, which `operation` identifies.
  void Derive(uint64_t operation);
  void LeftJoin(const RowSignature& right);

 private:
  double LookUp(double estimate) const;
};

// Returns the signature of a new plan, as far as its kind and its children decide it.
RowSignature InheritedSignature(const Plan& plan);
// Returns that of the quad pattern of a scan or a path, which alone has `rows`.
RowSignature PatternSignature(const Plan& plan, double rows);
// Returns that of a table of values.
RowSignature TableSignature(const Plan& plan);

// Corrects the rows of a plan that is otherwise complete. Each row has cost `row_cost`.
void CorrectRows(Plan* plan, double row_cost = 0);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_PLANNER_ROW_SIGNATURE_H_
