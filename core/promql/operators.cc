// lint: allow determinism: the last digit of a power decides nothing that a simulated run shows
#include "core/promql/operators.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "core/base/check.h"

namespace quadraft::promql {
namespace {

template <typename Functor>
double Apply(double left, double right) {
  return Functor()(left, right);
}

constexpr Operator kOperators[] = {
    {"or", 1, Operator::kSet},
    {"and", 2, Operator::kSet},
    {"unless", 2, Operator::kSet},
    {"==", 3, Operator::kComparison, Apply<std::equal_to<>>},
    {"!=", 3, Operator::kComparison, Apply<std::not_equal_to<>>},
    {"<=", 3, Operator::kComparison, Apply<std::less_equal<>>},
    {">=", 3, Operator::kComparison, Apply<std::greater_equal<>>},
    {"<", 3, Operator::kComparison, Apply<std::less<>>},
    {">", 3, Operator::kComparison, Apply<std::greater<>>},
    {"+", 4, Operator::kArithmetic, Apply<std::plus<>>},
    {"-", 4, Operator::kArithmetic, Apply<std::minus<>>},
    {"*", 5, Operator::kArithmetic, Apply<std::multiplies<>>},
    {"/", 5, Operator::kArithmetic, Apply<std::divides<>>},
    {"%", 5, Operator::kArithmetic, [](double a, double b) { return std::fmod(a, b); }},
    {"^", 6, Operator::kArithmetic, [](double a, double b) { return std::pow(a, b); }},
};

constexpr Aggregator kAggregators[] = {
    {"avg", "v", Mean},
    {"bottomk", "sv"},
    {"count", "v", Count},
    {"group", "v", One},
    {"max", "v", Max},
    {"min", "v", Min},
    {"quantile", "sv", Quantile},
    {"stddev", "v", Deviation},
    {"stdvar", "v", Variance},
    {"sum", "v", Sum},
    {"topk", "sv"},
};

bool Filters(const Expr& expr) {
  return expr.binary->kind == Operator::kComparison && !expr.as_bool;
}

// The samples that have a partner among `others`, or those that have none.
Vector WithPartner(const Grouping& grouping, Vector samples, const Vector& others, bool wanted) {
  std::set<Labels> keys;
  for (const Sample& other : others) keys.insert(grouping.KeyOf(other.labels));
  std::erase_if(samples, [&](const Sample& sample) {
    return keys.contains(grouping.KeyOf(sample.labels)) != wanted;
  });
  return samples;
}

Vector CombineSets(const Expr& expr, const Vector& left, const Vector& right) {
  if (expr.binary->name != "or")
    return WithPartner(expr.grouping, left, right, expr.binary->name == "and");
  Vector both = WithPartner(expr.grouping, right, left, false);
  both.insert(both.begin(), left.begin(), left.end());
  return both;
}

Vector CombineWithScalar(const Expr& expr, const Vector& samples, double scalar,
                         bool scalar_first) {
  Vector out;
  for (const Sample& sample : samples) {
    const double value = scalar_first ? expr.binary->apply(scalar, sample.value)
                                      : expr.binary->apply(sample.value, scalar);
    if (!Filters(expr)) {
      out.push_back({sample.labels, value});
      out.back().labels.erase(kNameLabel);
    } else if (value != 0) {
      out.push_back(sample);
    }
  }
  return out;
}

Labels LabelsOfPair(const Expr& expr, Labels labels, const Labels& partner) {
  if (!Filters(expr)) labels.erase(kNameLabel);
  if (expr.many != Expr::Many::kNeither) {
    for (const std::string& name : expr.copied) SetLabel(name, ValueOf(partner, name), &labels);
  } else if (expr.grouping.all_but) {
    for (const std::string& name : expr.grouping.names) labels.erase(name);
  } else {
    labels = expr.grouping.KeyOf(labels);
  }
  return labels;
}

Status Ambiguous(const Expr& expr, const Labels& key) {
  return InvalidArgument("several series on one side of ", expr.binary->name, " have the labels ",
                         LabelsText(key), "; aggregate them, or say group_left or group_right");
}

StatusOr<Vector> CombineVectors(const Expr& expr, const Vector& left, const Vector& right) {
  Vector out;
  if (left.empty() || right.empty()) return out;
  const bool swapped = expr.many == Expr::Many::kRight;
  std::map<Labels, const Sample*> partners;
  for (const Sample& sample : swapped ? left : right) {
    const auto [partner, fresh] = partners.emplace(expr.grouping.KeyOf(sample.labels), &sample);
    if (!fresh) return Ambiguous(expr, partner->first);
  }
  std::set<Labels> used;
  for (const Sample& sample : swapped ? right : left) {
    const auto found = partners.find(expr.grouping.KeyOf(sample.labels));
    if (found == partners.end()) continue;
    const auto& [key, partner] = *found;
    const double first = swapped ? partner->value : sample.value;
    const double value = expr.binary->apply(first, swapped ? sample.value : partner->value);
    if (Filters(expr) && value == 0) continue;
    if (expr.many == Expr::Many::kNeither && !used.insert(key).second) return Ambiguous(expr, key);
    out.push_back(
        {LabelsOfPair(expr, sample.labels, partner->labels), Filters(expr) ? first : value});
  }
  return out;
}

}  // namespace

Labels Grouping::KeyOf(const Labels& labels) const {
  Labels key;
  for (const auto& label : labels) {
    const bool named = std::find(names.begin(), names.end(), label.first) != names.end();
    if (all_but ? !named && label.first != kNameLabel : named) key.insert(key.end(), label);
  }
  return key;
}

std::span<const Operator> Operators() { return kOperators; }

const Operator& OperatorNamed(std::string_view name) {
  const auto* const found = std::find_if(std::begin(kOperators), std::end(kOperators),
                                         [&](const Operator& one) { return one.name == name; });
  QR_CHECK(found != std::end(kOperators));
  return *found;
}

StatusOr<Vector> Combine(const Expr& binary, const Vector& left, const Vector& right) {
  if (binary.binary->kind == Operator::kSet) return CombineSets(binary, left, right);
  if (binary.operands[0].type == Type::kScalar)
    return CombineWithScalar(binary, right, left[0].value, true);
  if (binary.operands[1].type == Type::kScalar)
    return CombineWithScalar(binary, left, right[0].value, false);
  return CombineVectors(binary, left, right);
}

const Aggregator* FindAggregator(std::string_view name) {
  for (const Aggregator& aggregator : kAggregators) {
    if (absl::EqualsIgnoreCase(Absl(aggregator.name), Absl(name))) return &aggregator;
  }
  return nullptr;
}

Vector Aggregate(const Expr& aggregation, Vector samples, double parameter) {
  const Statistic statistic = aggregation.aggregator->statistic;
  Vector out;
  if (statistic != nullptr) {
    std::map<Labels, Values> groups;
    for (const Sample& sample : samples)
      groups[aggregation.grouping.KeyOf(sample.labels)].push_back(sample.value);
    for (const auto& [labels, values] : groups)
      out.push_back({labels, statistic(values, parameter)});
    return out;
  }
  const double sign = aggregation.aggregator->name == "topk" ? 1 : -1;
  std::stable_sort(samples.begin(), samples.end(), [sign](const Sample& a, const Sample& b) {
    return Less(sign * b.value, sign * a.value);
  });
  std::map<Labels, double> taken;
  for (Sample& sample : samples) {
    if (++taken[aggregation.grouping.KeyOf(sample.labels)] <= parameter)
      out.push_back(std::move(sample));
  }
  return out;
}

}  // namespace quadraft::promql
