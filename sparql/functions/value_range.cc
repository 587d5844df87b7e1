#include "sparql/functions/value_range.h"

#include <algorithm>
#include <limits>

#include "sparql/functions/registry.h"

namespace quadraft::sparql {
namespace {

using store::IdTag;

constexpr uint32_t BitOfTag(IdTag tag) { return 1u << static_cast<int>(tag); }

constexpr uint32_t kLiteralTags = BitOfTag(IdTag::kLiteral) | BitOfTag(IdTag::kInteger) |
                                  BitOfTag(IdTag::kDecimal) | BitOfTag(IdTag::kDouble) |
                                  BitOfTag(IdTag::kBoolean) | BitOfTag(IdTag::kString) |
                                  BitOfTag(IdTag::kDate);
// An id with one of these tags does not say what kind of term it has.
constexpr uint32_t kOpaqueTags = BitOfTag(IdTag::kSpecial) | BitOfTag(IdTag::kLocal);
constexpr uint32_t kOrderedTags = BitOfTag(IdTag::kInteger) | BitOfTag(IdTag::kDecimal) |
                                  BitOfTag(IdTag::kDouble) | BitOfTag(IdTag::kDate);

ExpressionKind Mirrored(ExpressionKind comparison) {
  if (comparison == ExpressionKind::kLess) return ExpressionKind::kGreater;
  if (comparison == ExpressionKind::kGreater) return ExpressionKind::kLess;
  if (comparison == ExpressionKind::kLessEqual) return ExpressionKind::kGreaterEqual;
  return comparison == ExpressionKind::kGreaterEqual ? ExpressionKind::kLessEqual : comparison;
}

bool IsVar(const Expression& expression, Var var) {
  return expression.kind == ExpressionKind::kVariable && expression.variable == var;
}

// Returns the first and the last value bits of the class that has `id`.
std::pair<uint64_t, uint64_t> ClassBits(TermId id) {
  const uint64_t bits = store::IdValueOf(id);
  if (store::TagOf(id) == IdTag::kDecimal) {
    constexpr uint64_t kDigits = (uint64_t{1} << store::kInlineDecimalBits) - 1;
    return {bits & ~kDigits, bits | kDigits};
  }
  if (store::TagOf(id) != IdTag::kDouble) return {0, store::kIdValueMask};
  // The NaNs of each sign lie behind its infinity.
  constexpr uint64_t kSign = store::kInlineBias;
  constexpr uint64_t kInfinity =
      std::bit_cast<uint64_t>(std::numeric_limits<double>::infinity()) >> 4;
  const uint64_t sign = bits & kSign;
  if ((bits ^ sign) <= kInfinity) return {sign, sign | kInfinity};
  return {(sign | kInfinity) + 1, sign | (kSign - 1)};
}

}  // namespace

bool ValueRanges::Add(const Expression& condition, Var var) {
  if (condition.kind == ExpressionKind::kNot) return AddKindTest(*condition.args[0], var, true);
  if (condition.kind == ExpressionKind::kFunction) return AddKindTest(condition, var, false);
  if (condition.args.size() != 2) return false;
  const bool turned = IsVar(*condition.args[1], var);
  const Expression& constant = *condition.args[turned ? 0 : 1];
  return IsVar(*condition.args[turned ? 1 : 0], var) && constant.kind == ExpressionKind::kTerm &&
         !constant.term.datatype.empty() &&
         AddComparison(condition.kind, ValueFromTerm(constant.term), turned);
}

bool ValueRanges::AddComparison(ExpressionKind comparison, const Value& constant, bool turned) {
  if (comparison != ExpressionKind::kEqual && Mirrored(comparison) == comparison) return false;
  Value named = constant;
  named.id = store::kDefaultGraphId;  // Any id will do, because only the value is compared.
  const Cell cell = CellOfValue(named);
  if (!cell.is_numeric() && !cell.is_date()) return false;
  if (comparison == ExpressionKind::kEqual) {
    comparisons_.emplace_back(ExpressionKind::kGreaterEqual, cell);
    comparisons_.emplace_back(ExpressionKind::kLessEqual, cell);
  } else {
    comparisons_.emplace_back(turned ? Mirrored(comparison) : comparison, cell);
  }
  tags_ &= kOrderedTags | kOpaqueTags | BitOfTag(IdTag::kLiteral);
  known_.clear();
  return true;
}

bool ValueRanges::AddKindTest(const Expression& call, Var var, bool negated) {
  if (call.kind != ExpressionKind::kFunction || call.args.size() != 1 || !IsVar(*call.args[0], var))
    return false;
  const StatusOr<const FunctionRow*> row = ResolveFunction(call.function, 1);
  const std::string_view name = row.ok() ? (*row)->name : "";
  uint32_t tags = 0;
  if (name == "ISIRI" || name == "ISURI") tags = BitOfTag(IdTag::kIri);
  if (name == "ISBLANK") tags = BitOfTag(IdTag::kBlank);
  if (name == "ISLITERAL") tags = kLiteralTags;
  if (tags == 0) return false;
  tags_ &= (negated ? ~tags : tags) | kOpaqueTags;
  known_.clear();
  return true;
}

const ValueRanges::Class& ValueRanges::Around(TermId id) {
  for (const Class& known : known_) {
    if (known.Has(id)) return known;
  }
  const IdTag tag = store::TagOf(id);
  const auto [first_bits, last_bits] = ClassBits(id);
  const TermId begin = store::MakeTermId(tag, first_bits), last = store::MakeTermId(tag, last_bits);
  const bool opaque =
      (BitOfTag(tag) & kOpaqueTags) != 0 || (tag == IdTag::kLiteral && !comparisons_.empty());
  const bool excluded = (BitOfTag(tag) & tags_) == 0;
  known_.push_back({begin, last, begin, excluded ? begin.Previous() : last, excluded || !opaque});
  for (const auto& [comparison, constant] : comparisons_) {
    if (!opaque && !known_.back().passes_none()) Narrow(comparison, constant);
  }
  return known_.back();
}

// In a class, an inequality holds for its lowest ids or for its highest, so bisection finds them.
void ValueRanges::Narrow(ExpressionKind comparison, const Cell& constant) {
  Class& it = known_.back();
  const auto passes = [&](uint64_t id) {
    return CompareCells(comparison, CellOfInline(TermId(id)), constant).number != 0;
  };
  uint64_t low = it.first_passing.value(), high = it.last_passing.value();
  const bool low_passes = passes(low);
  if (low_passes == passes(high)) {
    if (!low_passes) it.last_passing = it.first_passing.Previous();
    return;
  }
  while (high - low > 1) {
    const uint64_t middle = low + (high - low) / 2;
    (passes(middle) == low_passes ? low : high) = middle;
  }
  (low_passes ? it.last_passing : it.first_passing) = TermId(low_passes ? low : high);
}

}  // namespace quadraft::sparql
