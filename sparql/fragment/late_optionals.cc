#include "sparql/fragment/late_optionals.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "sparql/algebra/walk.h"
#include "sparql/fragment/demand.h"
#include "sparql/fragment/locality.h"

namespace quadraft::sparql {
namespace {

// A larger limit saves too little to pay for a second sort.
constexpr uint64_t kDelayedRowsMax = 10'000;

class OptionalTaker {
 public:
  OptionalTaker(const Partitioner& partitioner, const LimitedInput& limited)
      : partitioner_(partitioner) {
    const auto count = [this](Var* variable) { ++mentions_[*variable]; };
    VisitVariables(limited.input, count);
    for (const OrderKey& key : limited.order->order) VisitVariables(key.expression.get(), count);
  }

  // Replaces the OPTIONALs by their left sides, and moves them to `taken` without those.
  void Take(Pattern* pattern) {
    using enum PatternKind;
    const PatternKind kind = pattern->kind;
    if ((kind != kJoin && kind != kLeftJoin && kind != kMinus && kind != kFilter &&
         kind != kExtend) ||
        IsDistributive(partitioner_, *pattern))
      return;
    Take(pattern->children[0].get());
    if (kind == kJoin) Take(pattern->children[1].get());
    if (kind != kLeftJoin || !IsUnread(*pattern)) return;
    const OwnedPattern left = std::move(pattern->children[0]);
    taken.push_back(std::make_unique<Pattern>(std::exchange(*pattern, std::move(*left))));
  }

  std::vector<OwnedPattern> taken;

 private:
  // Returns true if each of its variables is always bound on the left, or occurs nowhere else.
  bool IsUnread(const Pattern& optional) const {
    std::map<Var, int> own;
    const auto count = [&own](Var* variable) { ++own[*variable]; };
    VisitVariables(optional.children[1].get(), count);
    if (optional.condition != nullptr) VisitVariables(optional.condition.get(), count);
    const VarSet bound = Certain(*optional.children[0]);
    return std::ranges::all_of(own, [&](const auto& one) {
      return Contains(bound, one.first) || mentions_.at(one.first) == one.second;
    });
  }

  const Partitioner& partitioner_;
  std::map<Var, int> mentions_;
};

}  // namespace

void DelayOptionals(const Partitioner& partitioner, Pattern* slice) {
  const std::optional<LimitedInput> limited = MatchLimit(partitioner, slice, {});
  if (!limited || limited->order == nullptr || limited->distinct ||
      limited->rows > kDelayedRowsMax || !IsDeterministic(*slice))
    return;
  OptionalTaker taker(partitioner, *limited);
  taker.Take(limited->input);
  if (taker.taken.empty()) return;
  OwnedPattern rows = std::make_unique<Pattern>(std::move(*limited->input));
  rows = NewPattern(PatternKind::kSlice, SortedLike(std::move(rows), limited->order));
  rows->limit = limited->rows;
  for (OwnedPattern& optional : taker.taken) {
    optional->children[0] = std::move(rows);
    rows = std::move(optional);
  }
  *limited->input = std::move(*rows);
}

}  // namespace quadraft::sparql
