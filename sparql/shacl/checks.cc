#include "sparql/shacl/checks.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "sparql/functions/calendar.h"
#include "sparql/shacl/value_tests.h"

namespace quadraft::sparql::shacl {
namespace {

constexpr size_t kWorkPerComparison = 64;

bool Has(std::span<const TermId> sorted, TermId id) {
  return std::ranges::binary_search(sorted, id);
}

bool IsInOrder(Component component, const Value& first, const Value& second) {
  const auto precedes = [component](const Value& a, const Value& b) {
    const auto order = ValuesCompare(a, b);
    return order && (component == Component::kLessThan ? *order < 0 : *order <= 0);
  };
  if (precedes(first, second)) return true;
  if (first.kind != ValueKind::kOther || second.kind != ValueKind::kOther) return false;
  return std::ranges::all_of(DurationStarts(), [&](const rdf::Term& term) {
    const Value start = ValueFromTerm(term);
    return precedes(CalendarArithmetic(ExpressionKind::kAdd, start, first),
                    CalendarArithmetic(ExpressionKind::kAdd, start, second));
  });
}

}  // namespace

Status CoreChecks::Check(const Constraint& constraint, const ValueNodes& nodes,
                         Failures* failures) {
  if (TestsTerms(constraint.component)) return CheckTerms(constraint, nodes, failures);
  for (size_t i = 0; i < nodes.focus.size(); ++i) {
    const size_t first = failures->size();
    QR_RETURN_IF_ERROR(CheckFocus(constraint, nodes.focus[i], nodes.Of(i), failures));
    for (Failure& failure : std::span(*failures).subspan(first)) failure.focus = i;
  }
  return environment_.status();
}

Status CoreChecks::CheckTerms(const Constraint& constraint, const ValueNodes& nodes,
                              Failures* failures) {
  std::unique_ptr<BoundExpression>& test = tests_[&constraint];
  if (test == nullptr) {
    const ExpressionScope scope{.env = &environment_, .columns = {Var()}};
    QR_ASSIGN_OR_RETURN(test, BoundExpression::Bind(*ValueTestOf(constraint, Var()), scope));
  }
  const Batch batch{.columns = {nodes.values}, .rows = nodes.values.size()};
  for (size_t i = 0; i < nodes.focus.size(); ++i) {
    for (size_t row = nodes.begins[i]; row < nodes.begins[i + 1]; ++row) {
      if (test->Test(batch, row) != true) failures->push_back({i, nodes.values[row]});
    }
  }
  return environment_.status();
}

StatusOr<const IdSet*> CoreChecks::IdsOf(const Constraint& constraint) {
  std::unique_ptr<IdSet>& ids = ids_[&constraint];
  if (ids != nullptr) return ids.get();
  ids = std::make_unique<IdSet>();
  for (const rdf::Term& term : constraint.terms) {
    QR_ASSIGN_OR_RETURN(ids->emplace_back(), data_->IdOf(term));
  }
  SortAndDeduplicate(ids.get());
  return ids.get();
}

Status CoreChecks::CheckFocus(const Constraint& constraint, TermId focus,
                              std::span<const TermId> values, Failures* failures) {
  const auto expect = [failures](bool holds) {
    if (!holds) failures->emplace_back();
    return OkStatus();
  };
  switch (constraint.component) {
    case Component::kMinCount:
      return expect(values.size() >= constraint.number);
    case Component::kMaxCount:
      return expect(values.size() <= constraint.number);
    case Component::kHasValue: {
      QR_ASSIGN_OR_RETURN(const TermId wanted, data_->IdOf(constraint.terms.front()));
      return expect(Has(values, wanted));
    }
    case Component::kUniqueLang:
      return CheckLanguages(values, failures);
    case Component::kIn:
    case Component::kClass:
    case Component::kClosed:
      for (const TermId value : values) QR_RETURN_IF_ERROR(CheckValue(constraint, value, failures));
      return OkStatus();
    default:
      return CheckPairs(constraint, focus, values, failures);
  }
}

Status CoreChecks::CheckValue(const Constraint& constraint, TermId value, Failures* failures) {
  QR_ASSIGN_OR_RETURN(const IdSet* const listed, IdsOf(constraint));
  if (constraint.component == Component::kClosed) {
    QR_ASSIGN_OR_RETURN(const auto properties, data_->PropertiesOf(value));
    for (const auto& [predicate, object] : properties) {
      if (!Has(*listed, predicate)) failures->push_back({.value = object, .path = predicate});
    }
    return OkStatus();
  }
  bool holds = Has(*listed, value);
  if (constraint.component == Component::kClass) {
    QR_ASSIGN_OR_RETURN(holds, data_->IsInstance(value, constraint.terms.front()));
  }
  if (!holds) failures->push_back({.value = value});
  return OkStatus();
}

// Each language that is used more than once gives one result.
Status CoreChecks::CheckLanguages(std::span<const TermId> values, Failures* failures) {
  if (values.size() < 2) return OkStatus();
  std::map<std::string, size_t> uses;
  for (const TermId id : values) {
    const Value& value = environment_.ValueOf(id);
    if (value.kind == ValueKind::kLangString && ++uses[value.extra] == 2) failures->emplace_back();
  }
  return OkStatus();
}

Status CoreChecks::CheckPairs(const Constraint& constraint, TermId focus,
                              std::span<const TermId> values, Failures* failures) {
  const Component component = constraint.component;
  QR_ASSIGN_OR_RETURN(const TermId predicate, data_->IdOf(constraint.terms.front()));
  QR_ASSIGN_OR_RETURN(const IdSet others, data_->Objects(focus, predicate));
  // Each pair may fail. The caller charges the failures only once it has them all.
  MemoryCharge charge(&data_->context());
  for (const TermId id : values) {
    if (component == Component::kEquals || component == Component::kDisjoint) {
      if (Has(others, id) != (component == Component::kEquals)) failures->push_back({.value = id});
      continue;
    }
    QR_RETURN_IF_ERROR(charge.Set(2 * failures->capacity() * sizeof(Failure)));
    // The environment may reuse the place of one value for the next.
    const Value value = environment_.ValueOf(id);
    for (const TermId other : others) {
      if (!environment_.CountWork(kWorkPerComparison)) return environment_.status();
      if (!IsInOrder(component, value, environment_.ValueOf(other)))
        failures->push_back({.value = id});
    }
  }
  for (const TermId other : others) {
    if (component == Component::kEquals && !Has(values, other))
      failures->push_back({.value = other});
  }
  return OkStatus();
}

}  // namespace quadraft::sparql::shacl
