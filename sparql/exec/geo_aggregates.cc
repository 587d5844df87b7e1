#include "sparql/exec/geo_aggregates.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/geo/aggregation.h"
#include "core/geo/literal.h"
#include "sparql/functions/figure_cache.h"
#include "sparql/functions/geo_budget.h"

namespace quadraft::sparql {
namespace {

// Parsing and combining a byte of a literal takes about as long as going over so many.
constexpr size_t kWorkPerLiteralByte = 16;

class GeoAggregate final : public Aggregate {
 public:
  GeoAggregate(ExecContext* context, EvaluationEnvironment* env, geo::Aggregation::Kind kind,
               bool distinct, std::vector<std::unique_ptr<BoundExpression>> args)
      : context_(context),
        env_(env),
        kind_(kind),
        // Only a centroid changes when a geometry comes twice.
        distinct_(distinct || kind != geo::Aggregation::Kind::kCentroid),
        args_(std::move(args)),
        charge_(context) {}

  Status Add(const Batch& batch, const std::vector<uint32_t>& group_of_row,
             size_t group_count) override {
    groups_.resize(std::max(groups_.size(), group_count));
    for (size_t row = 0; row < batch.rows; ++row) {
      Group& group = groups_[group_of_row[row]];
      const TermId literal = args_[0]->EvaluateId(batch, row);
      if (literal == kNoTerm || (args_.size() > 1 && !TakeRatio(batch, row, &group))) {
        group.failed = true;
      }
      if (!group.failed) rows_.emplace_back(group_of_row[row], literal);
    }
    QR_RETURN_IF_ERROR(env_->status());
    return charge_.Set(groups_.capacity() * sizeof(Group) + rows_.capacity() * sizeof(Row));
  }

  Status EndInput() override {
    std::ranges::sort(rows_);
    if (distinct_) rows_.erase(std::ranges::unique(rows_).begin(), rows_.end());
    for (auto begin = rows_.begin(); begin != rows_.end();) {
      const auto end = std::ranges::upper_bound(begin, rows_.end(), begin->first, {}, &Row::first);
      if (Group& group = groups_[begin->first]; !group.failed) {
        const StatusOr<geo::Geometry> result = Combine(std::span(begin, end), group);
        if (!result.ok() && !absl::IsInvalidArgument(result.status())) return result.status();
        if (result.ok()) group.result = env_->IdOf(ValueOfGeometry(*env_, *result));
        group.failed = group.result == kNoTerm;
        QR_RETURN_IF_ERROR(env_->status());
      }
      begin = end;
    }
    std::vector<Row>().swap(rows_);
    return charge_.Set(groups_.capacity() * sizeof(Group));
  }

  Value Finish(size_t group) override {
    if (group < groups_.size() && (groups_[group].failed || groups_[group].result != kNoTerm)) {
      return env_->ValueOf(groups_[group].result);
    }
    return ValueOfGeometry(*env_, geo::Geometry());
  }

  Status Clear() override {
    std::vector<Row>().swap(rows_);
    std::vector<Group>().swap(groups_);
    return charge_.Set(0);
  }

 private:
  // This is the number of a group, and the id of one of its literals.
  using Row = std::pair<uint32_t, TermId>;
  using Literal = std::pair<geo::Format, std::string>;
  struct Group {
    bool failed = false;
    std::optional<double> ratio;
    TermId result;
  };

  // All rows of a group must give a concave hull the same ratio.
  bool TakeRatio(const Batch& batch, size_t row, Group* group) const {
    const Value value = args_[1]->Evaluate(batch, row);
    if (!value.is_numeric()) return false;
    const double ratio = value.AsDouble();
    return std::exchange(group->ratio, ratio).value_or(ratio) == ratio;
  }

  // InvalidArgument is an expression error.
  StatusOr<geo::Geometry> Combine(std::span<const Row> rows, const Group& group) {
    MemoryCharge texts(context_), shapes(context_);
    std::vector<Literal> literals;
    for (const Row& row : rows) {
      const Value& value = env_->ValueOf(row.second);
      QR_RETURN_IF_ERROR(env_->status());
      const std::optional<geo::Format> format = geo::FormatOfDatatype(value.extra);
      if (!format) return InvalidArgument("a value is not a geometry");
      QR_RETURN_IF_ERROR(texts.Add(2 * sizeof(Literal) + value.text.size()));
      literals.emplace_back(*format, value.text);
    }
    std::ranges::sort(literals);
    GeoBudget budget(context_);
    geo::Aggregation all(kind_, group.ratio.value_or(geo::kDefaultConcaveRatio));
    for (const auto& [format, text] : literals) {
      QR_RETURN_IF_ERROR(context_->CountWork(kWorkPerLiteralByte * text.size()));
      StatusOr<geo::Geometry> geometry = geo::ParseLiteral(text, format);
      QR_RETURN_IF_ERROR(budget.Explain(geometry.status()));
      QR_RETURN_IF_ERROR(budget.Explain(all.Add(std::move(*geometry))));
      QR_RETURN_IF_ERROR(shapes.Set(all.bytes()));
    }
    StatusOr<geo::Geometry> result = std::move(all).Finish();
    QR_RETURN_IF_ERROR(budget.Explain(result.status()));
    return result;
  }

  ExecContext* const context_;
  EvaluationEnvironment* const env_;
  const geo::Aggregation::Kind kind_;
  const bool distinct_;
  const std::vector<std::unique_ptr<BoundExpression>> args_;
  MemoryCharge charge_;
  std::vector<Row> rows_;
  std::vector<Group> groups_;
};

}  // namespace

bool IsGeoAggregate(std::string_view function) {
  return geo::Aggregation::KindOf(function).has_value();
}

StatusOr<std::unique_ptr<Aggregate>> NewGeoAggregate(const Expression& aggregate,
                                                     ExecContext* context,
                                                     const ExpressionScope& scope) {
  const std::optional<geo::Aggregation::Kind> kind = geo::Aggregation::KindOf(aggregate.function);
  if (!kind) return Unimplemented("the aggregate ", aggregate.function);
  const size_t args_max = kind == geo::Aggregation::Kind::kConcaveHull ? 2 : 1;
  if (aggregate.args.empty() || aggregate.args.size() > args_max) {
    return InvalidArgument(aggregate.function, " called with ", aggregate.args.size(),
                           " arguments");
  }
  std::vector<std::unique_ptr<BoundExpression>> args;
  for (const auto& arg : aggregate.args) {
    QR_ASSIGN_OR_RETURN(args.emplace_back(), BoundExpression::Bind(*arg, scope));
  }
  return std::unique_ptr<Aggregate>(std::make_unique<GeoAggregate>(
      context, scope.env, *kind, aggregate.distinct, std::move(args)));
}

}  // namespace quadraft::sparql
