#include "sparql/shacl/screening.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "sparql/algebra/clone.h"
#include "sparql/algebra/foreign_vocabulary.h"
#include "sparql/algebra/search_vocabulary.h"
#include "sparql/shacl/pattern_bytes.h"
#include "sparql/shacl/reading_budget.h"
#include "sparql/shacl/value_tests.h"
#include "sparql/shacl/vocabulary.h"

namespace quadraft::sparql::shacl {
namespace {

// Beyond these, a screen skips nested shapes, and suspects every node that has a value.
constexpr size_t kScreenDepthMax = 3, kScreenBranchesMax = 32;
// The plan for a join of n steps has n * n / 2 columns, so a longer path is left to the validator.
constexpr size_t kScreenedStepsMax = 16;
constexpr Var kFocus{0};

OwnedPattern NewJoin(OwnedPattern left, OwnedPattern right) {
  return NewPattern(PatternKind::kJoin, std::move(left), std::move(right));
}

OwnedPattern NewMinus(OwnedPattern left, OwnedPattern right) {
  return NewPattern(PatternKind::kMinus, std::move(left), std::move(right));
}

OwnedPattern NewUnion(std::vector<OwnedPattern> branches) {
  if (branches.size() == 1) return std::move(branches.front());
  OwnedPattern all = NewPattern(PatternKind::kUnion);
  all->children = std::move(branches);
  return all;
}

OwnedPattern NewValues(Var variable, const std::vector<rdf::Term>& terms) {
  OwnedPattern values = NewPattern(PatternKind::kValues);
  values->value_variables = {variable};
  for (const rdf::Term& term : terms) values->value_rows.push_back({term});
  return values;
}

// A path with repetitions is no star, and is left to the validator.
bool HasFixedLength(const Path& path) {
  return (path.kind == PathKind::kLink || path.kind == PathKind::kInverse ||
          path.kind == PathKind::kSequence || path.kind == PathKind::kAlternative) &&
         std::ranges::all_of(path.args, [](const auto& part) { return HasFixedLength(*part); });
}

size_t StepCountOf(const Path& path) {
  size_t steps = path.kind == PathKind::kLink ? 1 : 0;
  for (const auto& part : path.args) steps += StepCountOf(*part);
  return steps;
}

}  // namespace

// Builds one query. Its branches each bind the focus node to some of the suspects.
class Screening::Compiler {
 public:
  explicit Compiler(const Screening& screening)
      : screening_(screening), charge_(screening.context_) {}

  // Returns null if the shape has no targets of these kinds.
  StatusOr<OwnedPattern> TargetsOf(const Targets& targets) {
    std::vector<OwnedPattern> kinds;
    if (!targets.classes.empty()) {
      QR_ASSIGN_OR_RETURN(kinds.emplace_back(), InstancesOf(targets.classes, kFocus));
    }
    for (const rdf::Term& predicate : targets.subjects_of)
      kinds.push_back(NewTriple(kFocus, predicate, Fresh()));
    for (const rdf::Term& predicate : targets.objects_of)
      kinds.push_back(NewTriple(Fresh(), predicate, kFocus));
    if (kinds.empty()) return OwnedPattern();
    OwnedPattern all = NewUnion(std::move(kinds));
    // Otherwise a node with many triples would be joined with each of its values many times.
    if (targets.subjects_of.empty() && targets.objects_of.empty()) return all;
    return NewPattern(PatternKind::kDistinct, NewProjection(std::move(all), {kFocus}));
  }

  // Returns nullopt if every focus node is a suspect.
  StatusOr<std::optional<Query>> Screen(const Shape& shape, const Constraint& constraint) {
    QR_ASSIGN_OR_RETURN(const OwnedPattern targets, TargetsOf(shape.targets));
    QR_RETURN_IF_ERROR(AddConstraints(shape, {&constraint, 1}, {targets.get(), kFocus, 0}));
    if (suspects_all_) return std::optional<Query>();
    if (branches_.empty()) branches_.push_back(NewValues(kFocus, {}));
    return std::optional(Select(NewUnion(std::move(branches_))));
  }

  Query Select(OwnedPattern pattern) {
    return {
        .variables = std::move(variables_),
        .pattern = NewPattern(PatternKind::kDistinct, NewProjection(std::move(pattern), {kFocus})),
        .projection = {kFocus},
        .dataset = screening_.dataset_};
  }

 private:
  // A pattern that binds the focus node, and `node` to a node that it reaches in so many steps.
  struct Reached {
    const Pattern* pattern;
    Var node;
    size_t depth;

    OwnedPattern Copy() const { return ClonePattern(*pattern); }
  };

  Var Fresh() { return AddHiddenVariable(&variables_); }

  // The validator reads stored triples, so a variable stands for a computed predicate.
  OwnedPattern NewTriple(VarOrTerm subject, VarOrTerm predicate, VarOrTerm object) {
    OwnedPattern basic = NewPattern(PatternKind::kBasic);
    basic->triples.push_back({std::move(subject), std::move(predicate), std::move(object)});
    TriplePattern& triple = basic->triples.back();
    if (SearchFormOf(triple) == SearchForm::kNone && ComputedPredicatesOf(triple).empty())
      return basic;
    const Var stored = Fresh();
    OwnedPattern only =
        NewValues(stored, {std::get<rdf::Term>(std::exchange(triple.predicate, stored))});
    return NewJoin(std::move(only), std::move(basic));
  }

  Status Charge(size_t bytes) {
    QR_RETURN_IF_ERROR(charge_.Add(bytes));
    return screening_.context_->CountWork(bytes);
  }

  Status ChargeNewBranches() {
    while (charged_branches_ < branches_.size())
      QR_RETURN_IF_ERROR(Charge(BytesOfPattern(*branches_[charged_branches_++])));
    return OkStatus();
  }

  StatusOr<OwnedPattern> InstancesOf(const std::vector<rdf::Term>& types, Var node) {
    std::vector<rdf::Term> classes;
    for (const rdf::Term& type : types) {
      QR_ASSIGN_OR_RETURN(const TermId id, screening_.data_->IdOf(type));
      QR_ASSIGN_OR_RETURN(const IdSet* const below, screening_.data_->SubclassesOf(id));
      for (const TermId one : *below) {
        QR_ASSIGN_OR_RETURN(classes.emplace_back(), screening_.context_->Lookup(one));
        QR_RETURN_IF_ERROR(Charge(BytesOfTerm(classes.back())));
      }
    }
    if (classes.size() == 1) return NewTriple(node, Rdf("type"), classes.front());
    const Var type = Fresh();
    return NewJoin(NewTriple(node, Rdf("type"), type), NewValues(type, classes));
  }

  OwnedPattern Along(const Path& path, const VarOrTerm& from, const VarOrTerm& to) {
    if (path.kind == PathKind::kLink) return NewTriple(from, path.iri, to);
    if (path.kind == PathKind::kInverse) return Along(*path.args[0], to, from);
    if (path.kind == PathKind::kAlternative) {
      std::vector<OwnedPattern> branches;
      branches.reserve(path.args.size());
      for (const auto& part : path.args) branches.push_back(Along(*part, from, to));
      return NewUnion(std::move(branches));
    }
    OwnedPattern steps;
    VarOrTerm here = from;
    for (const auto& part : path.args) {
      const VarOrTerm next = &part == &path.args.back() ? to : Fresh();
      OwnedPattern step = Along(*part, std::exchange(here, next), next);
      steps = steps == nullptr ? std::move(step) : NewJoin(std::move(steps), std::move(step));
    }
    return steps;
  }

  void SuspectAll(const Reached& nodes) {
    suspects_all_ = suspects_all_ || nodes.node == kFocus;
    branches_.push_back(nodes.Copy());
  }

  Status AddShape(ShapeId id, const Reached& nodes) {
    const Shape& shape = screening_.shapes_.all[id];
    QR_RETURN_IF_ERROR(ChargeNewBranches());
    if (shape.cycle || nodes.depth > kScreenDepthMax || branches_.size() > kScreenBranchesMax) {
      SuspectAll(nodes);
      return OkStatus();
    }
    return AddConstraints(shape, shape.constraints, {nodes.pattern, nodes.node, nodes.depth + 1});
  }

  Status AddConstraints(const Shape& shape, std::span<const Constraint> constraints,
                        const Reached& focus) {
    if (shape.path != nullptr &&
        (!HasFixedLength(*shape.path) || StepCountOf(*shape.path) > kScreenedStepsMax)) {
      SuspectAll(focus);
      return OkStatus();
    }
    Reached values = focus;
    OwnedPattern joined;
    if (shape.path != nullptr) {
      values.node = Fresh();
      joined = NewJoin(focus.Copy(), Along(*shape.path, focus.node, values.node));
      values.pattern = joined.get();
    }
    OwnedExpression tests;
    for (const Constraint& constraint : constraints) {
      QR_RETURN_IF_ERROR(ChargeNewBranches());
      if (OwnedExpression test = ValueTestOf(screening_.shapes_, constraint, values.node)) {
        QR_RETURN_IF_ERROR(Charge(BytesOfExpression(*test)));
        AddConjunct(std::move(test), &tests);
      } else if (shape.path == nullptr ||
                 !AddTestOfAllValues(*shape.path, constraint, focus, values)) {
        QR_RETURN_IF_ERROR(AddTestOfEachValue(constraint, focus, values));
      }
    }
    if (tests != nullptr) branches_.push_back(NewFilter(values.Copy(), Fails(std::move(tests))));
    return OkStatus();
  }

  // Keeps the groups whose number of distinct values compares with `bound` in this way.
  void AddCount(OwnedPattern rows, std::vector<Var> keys, Var value, ExpressionKind comparison,
                uint64_t bound) {
    OwnedExpression count = NewExpression(ExpressionKind::kAggregate, NewVariable(value));
    count->function = "COUNT";
    count->distinct = true;
    OwnedPattern group = NewPattern(PatternKind::kGroup, std::move(rows));
    if (keys.front() != kFocus) keys.push_back(kFocus);
    group->group_keys = std::move(keys);
    const Var counted = group->aggregates.emplace_back(Fresh(), std::move(count)).first;
    OwnedExpression limit = NewConstant(rdf::Term::Literal(StrCat(bound), rdf::kXsdInteger));
    branches_.push_back(NewFilter(
        std::move(group), NewExpression(comparison, NewVariable(counted), std::move(limit))));
  }

  // Returns false unless the constraint judges all values of a property together.
  bool AddTestOfAllValues(const Path& path, const Constraint& constraint, const Reached& focus,
                          const Reached& values) {
    const Var node = focus.node, value = values.node;
    switch (constraint.component) {
      case Component::kMinCount:
        if (constraint.number > 0)
          branches_.push_back(NewMinus(focus.Copy(), Along(path, node, value)));
        if (constraint.number > 1)
          AddCount(values.Copy(), {node}, value, ExpressionKind::kLess, constraint.number);
        return true;
      case Component::kMaxCount:
        AddCount(values.Copy(), {node}, value, ExpressionKind::kGreater, constraint.number);
        return true;
      case Component::kHasValue:
        branches_.push_back(NewMinus(focus.Copy(), Along(path, node, constraint.terms.front())));
        return true;
      case Component::kUniqueLang: {
        OwnedPattern tagged = NewPattern(
            PatternKind::kExtend, NewFilter(values.Copy(), NewCall("LANG", NewVariable(value))));
        tagged->condition = NewCall("LANG", NewVariable(value));
        const Var language = tagged->variable = Fresh();
        AddCount(std::move(tagged), {node, language}, value, ExpressionKind::kGreater, 1);
        return true;
      }
      case Component::kEquals:
        branches_.push_back(NewMinus(values.Copy(), NewTriple(node, constraint.terms[0], value)));
        branches_.push_back(
            NewMinus(NewJoin(focus.Copy(), NewTriple(node, constraint.terms[0], value)),
                     Along(path, node, value)));
        return true;
      case Component::kDisjoint:
        branches_.push_back(NewJoin(values.Copy(), NewTriple(node, constraint.terms[0], value)));
        return true;
      case Component::kLessThan:
      case Component::kLessThanOrEquals:
        AddComparison(constraint, node, values);
        return true;
      default:
        return false;
    }
  }

  void AddComparison(const Constraint& constraint, Var node, const Reached& values) {
    const Var other = Fresh();
    const bool is_strict = constraint.component == Component::kLessThan;
    OwnedExpression is_less =
        NewExpression(is_strict ? ExpressionKind::kLess : ExpressionKind::kLessEqual,
                      NewVariable(values.node), NewVariable(other));
    branches_.push_back(
        NewFilter(NewJoin(values.Copy(), NewTriple(node, constraint.terms[0], other)),
                  Fails(std::move(is_less))));
  }

  Status AddTestOfEachValue(const Constraint& constraint, const Reached& focus,
                            const Reached& values) {
    switch (constraint.component) {
      case Component::kIn:
        branches_.push_back(NewMinus(values.Copy(), NewValues(values.node, constraint.terms)));
        break;
      case Component::kClass: {
        QR_ASSIGN_OR_RETURN(OwnedPattern instances, InstancesOf(constraint.terms, values.node));
        branches_.push_back(NewMinus(values.Copy(), std::move(instances)));
        break;
      }
      case Component::kClosed: {
        const Var predicate = Fresh();
        OwnedExpression is_other = NewExpression(ExpressionKind::kNotIn, NewVariable(predicate));
        for (const rdf::Term& allowed : constraint.terms)
          is_other->args.push_back(NewConstant(allowed));
        branches_.push_back(
            NewFilter(NewJoin(values.Copy(), NewTriple(values.node, predicate, Fresh())),
                      std::move(is_other)));
        break;
      }
      case Component::kAnd:
      case Component::kNode:
      case Component::kProperty:
        for (const ShapeId shape : constraint.shapes) QR_RETURN_IF_ERROR(AddShape(shape, values));
        break;
      case Component::kOr:
        // A value that conforms to the first alternative is valid.
        if (!constraint.shapes.empty()) return AddShape(constraint.shapes.front(), values);
        [[fallthrough]];
      default:
        SuspectAll(NeedsValue(constraint) ? values : focus);
    }
    return OkStatus();
  }

  // Returns true if a focus node without values cannot violate the constraint.
  static bool NeedsValue(const Constraint& constraint) {
    if (constraint.query != nullptr) return constraint.query->query.form == QueryForm::kAsk;
    return constraint.component != Component::kQualifiedMinCount;
  }

  const Screening& screening_;
  MemoryCharge charge_;
  size_t charged_branches_ = 0;
  std::vector<std::string> variables_ = {"this"};
  std::vector<OwnedPattern> branches_;
  bool suspects_all_ = false;
};

StatusOr<std::optional<Query>> Screening::FocusNodesOf(const Shape& shape, const rdf::Term* only) {
  Compiler compiler(*this);
  QR_ASSIGN_OR_RETURN(OwnedPattern targets, compiler.TargetsOf(shape.targets));
  if (targets == nullptr) return std::optional<Query>();
  if (only != nullptr) {
    if (targets->kind == PatternKind::kDistinct)
      targets = OwnedPattern(std::move(targets->children[0]->children[0]));
    targets = NewJoin(NewValues(kFocus, {*only}), std::move(targets));
  }
  return std::optional(compiler.Select(std::move(targets)));
}

StatusOr<std::optional<Query>> Screening::SuspectsOf(const Shape& shape,
                                                     const Constraint& constraint) {
  return Compiler(*this).Screen(shape, constraint);
}

}  // namespace quadraft::sparql::shacl
