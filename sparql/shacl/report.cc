#include "sparql/shacl/report.h"

#include <algorithm>
#include <map>
#include <numeric>
#include <string>
#include <tuple>
#include <utility>

#include "sparql/functions/term_ranks.h"
#include "sparql/shacl/components.h"
#include "sparql/shacl/paths.h"
#include "sparql/shacl/vocabulary.h"

namespace quadraft::sparql::shacl {
namespace {

// A message names at most this many members of a list.
constexpr size_t kListedInMessageMax = 10;

// '#' stands for the number of the constraint, and '%' for its terms.
constexpr std::pair<Component, std::string_view> kMessages[] = {
    {Component::kDatatype, "The value must be a well-formed literal of the datatype %."},
    {Component::kNodeKind, "The value must be of the kind %."},
    {Component::kMinExclusive, "The value must be greater than %."},
    {Component::kMinInclusive, "The value must be at least %."},
    {Component::kMaxExclusive, "The value must be less than %."},
    {Component::kMaxInclusive, "The value must be at most %."},
    {Component::kMinLength, "The length of the value must be at least #."},
    {Component::kMaxLength, "The length of the value must be at most #."},
    {Component::kPattern, "The value must match the pattern %."},
    {Component::kLanguageIn, "The language of the value must be one of %."},
    {Component::kIn, "The value must be one of %."},
    {Component::kClass, "The value must be an instance of %."},
    {Component::kClosed, "The shape is closed, and does not allow this property."},
    {Component::kMinCount, "The number of values must be at least #."},
    {Component::kMaxCount, "The number of values must be at most #."},
    {Component::kUniqueLang, "No two values may have the same language."},
    {Component::kHasValue, "One of the values must be %."},
    {Component::kEquals, "The values must be the same as those of %."},
    {Component::kDisjoint, "The value must not also be a value of %."},
    {Component::kLessThan, "The value must be less than the values of %."},
    {Component::kLessThanOrEquals, "The value must not be greater than the values of %."},
    {Component::kNot, "The value must not conform to the shape in sh:not."},
    {Component::kAnd, "The value must conform to all shapes in sh:and."},
    {Component::kOr, "The value must conform to a shape in sh:or."},
    {Component::kXone, "The value must conform to exactly one shape in sh:xone."},
    {Component::kNode, "The value must conform to the shape %."},
    {Component::kQualifiedMinCount, "The number of qualified values must be at least #."},
    {Component::kQualifiedMaxCount, "The number of qualified values must be at most #."},
    {Component::kSparql, "The query of the constraint has found a violation."},
};

std::string TermsInMessage(const Constraint& constraint) {
  const size_t count = constraint.component == Component::kPattern ? 1 : constraint.terms.size();
  std::string text;
  for (size_t i = 0; i < std::min(count, kListedInMessageMax); ++i) {
    const rdf::Term& term = constraint.terms[i];
    StrAppend(&text, i == 0 ? "" : ", ", term.is_blank() ? "[...]" : Spell(term));
  }
  if (count > kListedInMessageMax) StrAppend(&text, " and ", count - kListedInMessageMax, " more");
  return count == 0 ? "an empty list" : text;
}

rdf::Term DefaultMessage(const Constraint& constraint) {
  if (constraint.number == kUnreachableCount)
    return rdf::Term::Literal(
        StrCat("Nothing is within the maximum ", TermsInMessage(constraint), "."));
  using Row = std::pair<Component, std::string_view>;
  std::string text;
  for (const char c : std::ranges::find(kMessages, constraint.component, &Row::first)->second) {
    text += c == '#'   ? StrCat(constraint.number)
            : c == '%' ? TermsInMessage(constraint)
                       : std::string(1, c);
  }
  return rdf::Term::Literal(text);
}

// Shapes and constraints lie in vectors, so their addresses are in the order of their numbers.
StatusOr<std::vector<size_t>> OrderOfResults(const std::vector<Result>& results,
                                             ExecContext* context) {
  std::vector<TermId> ids;
  for (const Result& result : results)
    ids.insert(ids.end(), {result.focus, result.path, result.value});
  QR_ASSIGN_OR_RETURN(const std::vector<uint32_t> ranks, RanksOfTerms(context, ids));
  std::vector<size_t> order(results.size());
  std::iota(order.begin(), order.end(), 0);
  std::ranges::sort(order, {}, [&](size_t i) {
    const Result& result = results[i];
    return std::tie(ranks[3 * i], result.shape, result.constraint, ranks[3 * i + 1],
                    ranks[3 * i + 2], result.messages);
  });
  return order;
}

class ReportWriter {
 public:
  ReportWriter(ExecContext* context, TripleSink sink) : context_(context), sink_(sink) {}

  Status Write(const std::vector<Result>& results) {
    QR_ASSIGN_OR_RETURN(const std::vector<size_t> order, OrderOfResults(results, context_));
    QR_ASSIGN_OR_RETURN(const TermId report, context_->IdOf(rdf::Term::Blank("report")));
    QR_RETURN_IF_ERROR(Add(report, Rdf("type"), Sh("ValidationReport")));
    QR_RETURN_IF_ERROR(Add(report, Sh("conforms"), Boolean(results.empty())));
    std::vector<TermId> nodes(results.size());
    for (size_t i = 0; i < nodes.size(); ++i) {
      QR_ASSIGN_OR_RETURN(nodes[i], context_->IdOf(rdf::Term::Blank(StrCat("result_", i + 1))));
      QR_RETURN_IF_ERROR(Add(report, "result", nodes[i]));
    }
    for (size_t i = 0; i < nodes.size(); ++i)
      QR_RETURN_IF_ERROR(WriteResult(nodes[i], results[order[i]]));
    return OkStatus();
  }

 private:
  using Property = std::pair<TermId, TermId>;

  Status Add(TermId subject, const rdf::Term& predicate, const rdf::Term& object) {
    QR_ASSIGN_OR_RETURN(const TermId predicate_id, context_->IdOf(predicate));
    QR_ASSIGN_OR_RETURN(const TermId object_id, context_->IdOf(object));
    return sink_({subject, predicate_id, object_id});
  }

  // `name` is a local name in SHACL's namespace, and a string literal.
  Status Add(TermId subject, std::string_view name, TermId object) {
    TermId& predicate = predicates_[name];
    if (predicate == kNoTerm) {
      QR_ASSIGN_OR_RETURN(predicate, context_->IdOf(Sh(name)));
    }
    return object == kNoTerm ? OkStatus() : sink_({subject, predicate, object});
  }

  Status WriteResult(TermId node, const Result& result) {
    QR_ASSIGN_OR_RETURN(const std::vector<Property>* const shared, SharedPropertiesOf(result));
    for (const auto& [predicate, object] : *shared)
      QR_RETURN_IF_ERROR(sink_({node, predicate, object}));
    QR_RETURN_IF_ERROR(Add(node, "focusNode", result.focus));
    QR_RETURN_IF_ERROR(Add(node, "value", result.value));
    for (const rdf::Term& message : result.messages)
      QR_RETURN_IF_ERROR(Add(node, Sh("resultMessage"), message));
    const Path* const path = result.shape->path.get();
    if (result.path != kNoTerm || path == nullptr) return Add(node, "resultPath", result.path);
    // Each result has a copy of a complex path, as in the W3C's tests.
    std::vector<rdf::Quad> triples;
    const auto new_blank = [this] { return rdf::Term::Blank(StrCat("path_", ++path_nodes_)); };
    QR_ASSIGN_OR_RETURN(const TermId root, context_->IdOf(WritePath(*path, new_blank, &triples)));
    QR_RETURN_IF_ERROR(Add(node, "resultPath", root));
    for (const rdf::Quad& triple : triples) {
      QR_ASSIGN_OR_RETURN(const TermId subject, context_->IdOf(triple.subject));
      QR_RETURN_IF_ERROR(Add(subject, triple.predicate, triple.object));
    }
    return OkStatus();
  }

  // Returns what all results of the same constraint have in common.
  StatusOr<const std::vector<Property>*> SharedPropertiesOf(const Result& result) {
    const Constraint& constraint = *result.constraint;
    std::vector<Property>& shared = shared_[{&constraint, result.messages.empty()}];
    if (!shared.empty()) return &shared;
    std::vector<std::pair<rdf::Term, rdf::Term>> terms = {
        {Rdf("type"), Sh("ValidationResult")},
        {Sh("resultSeverity"), result.shape->severity},
        {Sh("sourceConstraintComponent"), constraint.name},
        {Sh("sourceShape"), result.shape->node}};
    if (constraint.query != nullptr && constraint.query->source)
      terms.emplace_back(Sh("sourceConstraint"), *constraint.query->source);
    std::vector<rdf::Term> messages = result.shape->messages;
    if (messages.empty()) messages = {DefaultMessage(constraint)};
    for (rdf::Term& message : messages) {
      if (result.messages.empty()) terms.emplace_back(Sh("resultMessage"), std::move(message));
    }
    for (const auto& [predicate, object] : terms) {
      Property& property = shared.emplace_back();
      QR_ASSIGN_OR_RETURN(property.first, context_->IdOf(predicate));
      QR_ASSIGN_OR_RETURN(property.second, context_->IdOf(object));
    }
    return &shared;
  }

  ExecContext* const context_;
  const TripleSink sink_;
  std::map<std::string_view, TermId> predicates_;
  // It is never iterated.
  absl::flat_hash_map<std::pair<const Constraint*, bool>, std::vector<Property>> shared_;
  size_t path_nodes_ = 0;
};

}  // namespace

std::string MessageOf(const Result& result) {
  if (!result.messages.empty()) return result.messages.front().value;
  const std::vector<rdf::Term>& of_shape = result.shape->messages;
  return of_shape.empty() ? DefaultMessage(*result.constraint).value : of_shape.front().value;
}

Status WriteReport(std::vector<Result> results, ExecContext* context, TripleSink sink) {
  return ReportWriter(context, sink).Write(results);
}

}  // namespace quadraft::sparql::shacl
