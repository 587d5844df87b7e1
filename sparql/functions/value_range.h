// Finds the ids that can pass conditions such as `?o >= 100`, `?o < "2020-01-01"^^xsd:date` and
// `isBlank(?o)`, so that a scan can seek past the others and a filter can compare bare ids.
//
//   ValueRanges range;
//   if (range.Add(condition, var)) ... range.Around(id) ...
//
// Ids fall into classes, inside which they ascend or descend with their values: the integers, the
// decimals of each scale, the doubles of each sign, and the dates. The literals of the dictionary
// have no order, so the conditions must be evaluated for them (but see term_orders.h).
#ifndef QUADRAFT_SPARQL_FUNCTIONS_VALUE_RANGE_H_
#define QUADRAFT_SPARQL_FUNCTIONS_VALUE_RANGE_H_

#include <utility>
#include <vector>

#include "sparql/algebra/algebra.h"
#include "sparql/functions/cell.h"

namespace quadraft::sparql {

class ValueRanges {
 public:
  // What the conditions do with one class of ids.
  struct Class {
    TermId begin, last;  // These are its lowest and its highest id.
    // Exactly the ids from `first_passing` to `last_passing` pass, unless `decided` is false. None
    // does if the first is above the last.
    TermId first_passing, last_passing;
    bool decided = false;

    bool Has(TermId id) const { return begin <= id && id <= last; }
    bool passes_none() const { return first_passing > last_passing; }
  };

  // These two add a condition, or return false if it has no form that they know.
  bool Add(const Expression& condition, Var var);
  // The condition is `value comparison constant`, or with `turned` the other way round.
  bool AddComparison(ExpressionKind comparison, const Value& constant, bool turned);
  bool empty() const { return comparisons_.empty() && tags_ == kAllTags; }

  // Returns the class of `id`. The result is valid until the next call.
  const Class& Around(TermId id);

 private:
  static constexpr uint32_t kAllTags = 0xffff;

  bool AddKindTest(const Expression& call, Var var, bool negated);
  void Narrow(ExpressionKind comparison, const Cell& constant);

  std::vector<std::pair<ExpressionKind, Cell>> comparisons_;
  uint32_t tags_ = kAllTags;  // Bit i says that ids with the tag i may pass.
  std::vector<Class> known_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FUNCTIONS_VALUE_RANGE_H_
