#include "sparql/shacl/value_tests.h"

#include <algorithm>
#include <utility>

#include "sparql/functions/calendar.h"
#include "sparql/shacl/vocabulary.h"

namespace quadraft::sparql::shacl {
namespace {

// A shape that is used several times is copied each time, so its test could grow exponentially.
constexpr size_t kCombinedTestsMax = 64;

OwnedExpression NewCount(uint64_t count) {
  return NewConstant(rdf::Term::Literal(StrCat(count), rdf::kXsdInteger));
}

// `kind` is kAnd or kOr.
OwnedExpression Combine(ExpressionKind kind, std::vector<OwnedExpression> operands) {
  if (operands.empty()) return NewConstant(Boolean(kind == ExpressionKind::kAnd));
  if (operands.size() == 1) return std::move(operands.front());
  OwnedExpression all = NewExpression(kind);
  all->args = std::move(operands);
  return all;
}

OwnedExpression DatatypeTest(const rdf::Term& datatype, Var value) {
  OwnedExpression has_type = NewExpression(
      ExpressionKind::kEqual, NewCall("DATATYPE", NewVariable(value)), NewConstant(datatype));
  if (datatype.value == rdf::kXsdString) return has_type;
  return NewExpression(ExpressionKind::kAnd, std::move(has_type),
                       NewCall("urn:quadraft:isWellFormed", NewVariable(value)));
}

OwnedExpression NodeKindTest(std::string_view kind, Var value) {
  constexpr std::pair<std::string_view, std::string_view> kFunctions[] = {
      {"IRI", "ISIRI"}, {"BlankNode", "ISBLANK"}, {"Literal", "ISLITERAL"}};
  std::vector<OwnedExpression> tests;
  for (const auto& [word, function] : kFunctions) {
    if (kind.find(word) != kind.npos) tests.push_back(NewCall(function, NewVariable(value)));
  }
  return Combine(ExpressionKind::kOr, std::move(tests));
}

OwnedExpression LanguageTest(const std::vector<rdf::Term>& ranges, Var value) {
  std::vector<OwnedExpression> tests;
  tests.reserve(ranges.size());
  for (const rdf::Term& range : ranges)
    tests.push_back(
        NewCall("LANGMATCHES", NewCall("LANG", NewVariable(value)), NewConstant(range)));
  return Combine(ExpressionKind::kOr, std::move(tests));
}

// A blank node has no text, and so fails every test of one.
OwnedExpression TextTest(const Constraint& constraint, Var value) {
  OwnedExpression text = NewCall("STR", NewVariable(value));
  OwnedExpression test;
  if (constraint.component == Component::kPattern) {
    test = NewCall("REGEX", std::move(text), NewConstant(constraint.terms[0]),
                   NewConstant(constraint.terms[1]));
  } else {
    const bool is_least = constraint.component == Component::kMinLength;
    test = NewExpression(is_least ? ExpressionKind::kGreaterEqual : ExpressionKind::kLessEqual,
                         NewCall("STRLEN", std::move(text)), NewCount(constraint.number));
  }
  OwnedExpression has_text =
      NewExpression(ExpressionKind::kNot, NewCall("ISBLANK", NewVariable(value)));
  return NewExpression(ExpressionKind::kAnd, std::move(has_text), std::move(test));
}

OwnedExpression RangeTest(ExpressionKind kind, const rdf::Term& bound, Var value) {
  OwnedExpression test = NewExpression(kind, NewVariable(value), NewConstant(bound));
  const std::optional<CalendarValue> calendar = CalendarOf(ValueFromTerm(bound));
  if (!calendar || !calendar->is_duration()) return test;
  std::vector<OwnedExpression> of_ends;
  for (const rdf::Term& start : DurationStarts()) {
    of_ends.push_back(NewExpression(
        kind, NewExpression(ExpressionKind::kAdd, NewConstant(start), NewVariable(value)),
        NewExpression(ExpressionKind::kAdd, NewConstant(start), NewConstant(bound))));
  }
  return NewExpression(ExpressionKind::kOr, std::move(test),
                       Combine(ExpressionKind::kAnd, std::move(of_ends)));
}

class TestCombiner {
 public:
  TestCombiner(const Shapes& shapes, Var value) : shapes_(shapes), value_(value) {}

  OwnedExpression OfShape(ShapeId id) {
    const Shape& shape = shapes_.all[id];
    if (shape.path != nullptr || shape.cycle) return nullptr;
    std::vector<OwnedExpression> tests;
    for (const Constraint& constraint : shape.constraints) {
      if (tests.emplace_back(OfConstraint(constraint)) == nullptr) return nullptr;
    }
    return Combine(ExpressionKind::kAnd, std::move(tests));
  }

  OwnedExpression OfConstraint(const Constraint& constraint) {
    using enum Component;
    const Component component = constraint.component;
    if (++tests_ > kCombinedTestsMax) return nullptr;
    if (TestsTerms(component)) return ValueTestOf(constraint, value_);
    if (component != kNot && component != kAnd && component != kOr && component != kNode)
      return nullptr;
    std::vector<OwnedExpression> tests;
    for (const ShapeId shape : constraint.shapes) {
      if (tests.emplace_back(OfShape(shape)) == nullptr) return nullptr;
    }
    OwnedExpression test =
        Combine(component == kOr ? ExpressionKind::kOr : ExpressionKind::kAnd, std::move(tests));
    return component == kNot ? Fails(std::move(test)) : std::move(test);
  }

 private:
  const Shapes& shapes_;
  const Var value_;
  size_t tests_ = 0;
};

}  // namespace

std::array<rdf::Term, 4> DurationStarts() {
  const auto at = [](std::string_view month) {
    return rdf::Term::Literal(StrCat(month, "-01T00:00:00Z"), rdf::kXsdDateTime);
  };
  return {at("1696-09"), at("1697-02"), at("1903-03"), at("1903-07")};
}

OwnedExpression NewConstant(rdf::Term term) {
  OwnedExpression constant = NewExpression(ExpressionKind::kTerm);
  constant->term = std::move(term);
  return constant;
}

OwnedExpression Fails(OwnedExpression test) {
  return NewExpression(ExpressionKind::kNot,
                       NewCall("COALESCE", std::move(test), NewConstant(Boolean(false))));
}

OwnedExpression ValueTestOf(const Constraint& constraint, Var value) {
  const auto compare = [&](ExpressionKind kind) {
    return RangeTest(kind, constraint.terms.front(), value);
  };
  switch (constraint.component) {
    case Component::kDatatype:
      return DatatypeTest(constraint.terms.front(), value);
    case Component::kNodeKind:
      return NodeKindTest(ShaclNameOf(constraint.terms.front()), value);
    case Component::kMinExclusive:
      return compare(ExpressionKind::kGreater);
    case Component::kMinInclusive:
      return compare(ExpressionKind::kGreaterEqual);
    case Component::kMaxExclusive:
      return compare(ExpressionKind::kLess);
    case Component::kMaxInclusive:
      return compare(ExpressionKind::kLessEqual);
    case Component::kLanguageIn:
      return LanguageTest(constraint.terms, value);
    default:
      return TextTest(constraint, value);
  }
}

OwnedExpression ValueTestOf(const Shapes& shapes, ShapeId shape, Var value) {
  return TestCombiner(shapes, value).OfShape(shape);
}

OwnedExpression ValueTestOf(const Shapes& shapes, const Constraint& constraint, Var value) {
  return TestCombiner(shapes, value).OfConstraint(constraint);
}

}  // namespace quadraft::sparql::shacl
