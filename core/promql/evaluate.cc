#include "core/promql/evaluate.h"

#include <algorithm>
#include <cmath>
#include <iterator>
#include <span>
#include <utility>

#include "core/promql/functions.h"
#include "core/promql/operators.h"

namespace quadraft::promql {
namespace {

constexpr int64_t kLookBackMs = 300'000;
constexpr uint64_t kWorkOfSeries = 20;  // Copying labels costs as much as reading so many samples.

std::span<const Point> PointsIn(const Series& series, int64_t begin_ms, int64_t end_ms) {
  const auto begin =
      std::partition_point(series.points.begin(), series.points.end(),
                           [&](const Point& point) { return point.unix_ms < begin_ms; });
  return {begin, std::partition_point(begin, series.points.end(),
                                      [&](const Point& point) { return point.unix_ms <= end_ms; })};
}

class Evaluator {
 public:
  explicit Evaluator(const Database& database) : database_(database) {}

  StatusOr<Vector> Instant(const Expr& expr, int64_t now_ms) {
    QR_RETURN_IF_ERROR(Spend(kWorkOfSeries));
    if (expr.kind == Expr::Kind::kNumber) return Vector{Sample{.value = expr.number}};
    if (expr.kind == Expr::Kind::kSelector) return Newest(expr, now_ms - expr.offset_ms);
    if (expr.kind == Expr::Kind::kBinary) {
      QR_ASSIGN_OR_RETURN(const Vector left, Instant(expr.operands[0], now_ms));
      QR_ASSIGN_OR_RETURN(const Vector right, Instant(expr.operands[1], now_ms));
      return Combine(expr, left, right);
    }
    Call call{.expr = expr, .now_ms = now_ms};
    for (const Expr& argument : expr.operands) QR_RETURN_IF_ERROR(AddArgument(argument, &call));
    if (expr.kind == Expr::Kind::kCall) return expr.function->evaluate(call);
    return Aggregate(expr, std::move(call.samples), call.numbers.empty() ? 0 : call.numbers[0]);
  }

 private:
  Status Spend(uint64_t work) {
    if ((work_ += work) <= kWorkMax) return OkStatus();
    return ResourceExhausted("it reads more than ", kWorkMax,
                             " samples; take shorter ranges or longer steps");
  }

  Status AddArgument(const Expr& argument, Call* call) {
    if (argument.type == Type::kRange) {
      call->end_ms = call->now_ms - argument.offset_ms;
      call->begin_ms = call->end_ms - argument.range_ms;
      const auto read =
          argument.kind == Expr::Kind::kSubquery ? &Evaluator::Subquery : &Evaluator::Range;
      QR_ASSIGN_OR_RETURN(call->range, (this->*read)(argument, call->begin_ms, call->end_ms));
    } else if (argument.type == Type::kVector) {
      QR_ASSIGN_OR_RETURN(call->samples, Instant(argument, call->now_ms));
    } else if (argument.type == Type::kScalar) {
      QR_ASSIGN_OR_RETURN(const Vector scalar, Instant(argument, call->now_ms));
      call->numbers.push_back(scalar[0].value);
    }
    return OkStatus();
  }

  std::span<const Series> SeriesOf(const Expr& selector) const {
    const auto found = database_.metrics.find(selector.text);
    return found == database_.metrics.end() ? std::span<const Series>() : found->second;
  }

  StatusOr<Vector> Newest(const Expr& selector, int64_t at_ms) {
    Vector out;
    for (const Series& series : SeriesOf(selector)) {
      QR_RETURN_IF_ERROR(Spend(kWorkOfSeries));
      const std::span<const Point> points = PointsIn(series, at_ms - kLookBackMs, at_ms);
      if (points.empty() || std::isnan(points.back().value) ||
          !Matches(selector.matchers, series.labels))
        continue;
      out.push_back({series.labels, points.back().value});
      out.back().labels[kNameLabel] = selector.text;
    }
    return out;
  }

  StatusOr<std::vector<Series>> Range(const Expr& selector, int64_t begin_ms, int64_t end_ms) {
    std::vector<Series> out;
    for (const Series& series : SeriesOf(selector)) {
      const auto points = Matches(selector.matchers, series.labels)
                              ? PointsIn(series, begin_ms, end_ms)
                              : std::span<const Point>();
      QR_RETURN_IF_ERROR(Spend(kWorkOfSeries + points.size()));
      std::vector<Point> present;
      std::copy_if(points.begin(), points.end(), std::back_inserter(present),
                   [](const Point& point) { return !std::isnan(point.value); });
      if (present.empty()) continue;
      out.push_back({series.labels, std::move(present)});
      out.back().labels[kNameLabel] = selector.text;
    }
    return out;
  }

  // The steps of a subquery are the multiples of its interval since 1970.
  StatusOr<std::vector<Series>> Subquery(const Expr& subquery, int64_t begin_ms, int64_t end_ms) {
    const int64_t step_ms = subquery.step_ms != 0 ? subquery.step_ms : database_.interval_ms;
    std::map<Labels, std::vector<Point>> found;
    for (int64_t at_ms = begin_ms / step_ms * step_ms; at_ms <= end_ms; at_ms += step_ms) {
      if (at_ms < begin_ms) continue;
      QR_ASSIGN_OR_RETURN(const Vector samples, Instant(subquery.operands[0], at_ms));
      for (const Sample& sample : samples) found[sample.labels].push_back({at_ms, sample.value});
    }
    std::vector<Series> out;
    out.reserve(found.size());
    for (auto& [labels, points] : found) out.push_back({labels, std::move(points)});
    return out;
  }

  const Database& database_;
  uint64_t work_ = 0;
};

void AddNeedsFrom(const Expr& expr, int64_t back_ms, Needs* needs) {
  back_ms += expr.range_ms + expr.offset_ms;
  if (expr.kind == Expr::Kind::kSelector) {
    int64_t& needed = (*needs)[expr.text];
    needed = std::max(needed, back_ms);
  }
  for (const Expr& operand : expr.operands) AddNeedsFrom(operand, back_ms, needs);
}

}  // namespace

void AddNeeds(const Expr& expr, Needs* needs) { AddNeedsFrom(expr, 0, needs); }

StatusOr<Vector> Evaluate(const Expr& expr, const Database& database, int64_t now_ms) {
  return Evaluator(database).Instant(expr, now_ms);
}

}  // namespace quadraft::promql
