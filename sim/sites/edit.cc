#include "sim/sites/edit.h"

#include <algorithm>
#include <iterator>

#include "absl/strings/numbers.h"
#include "core/base/strings.h"
#include "sim/checkers/history.h"

namespace quadraft::sim::sites {
namespace {

std::string TermsOf(const Property& property) {
  return StrCat("<", property.subject, "> <",
                kPredicateIris[static_cast<size_t>(property.predicate)], ">");
}

std::string OperationOf(const Edit& edit) {
  const auto with = [&edit](const auto& object) {
    return StrCat("{ GRAPH <", edit.graph, "> { ", TermsOf(edit.fact.property), " ", object,
                  " } }");
  };
  const int64_t value = edit.fact.value;
  switch (edit.kind) {
    case Edit::Kind::kInsert:
      return StrCat("INSERT DATA ", with(value));
    case Edit::Kind::kDelete:
      return StrCat("DELETE DATA ", with(value));
    case Edit::Kind::kClear:
      return StrCat("DELETE WHERE ", with("?o"));
    case Edit::Kind::kReplace:
      return StrCat("DELETE WHERE ", with("?o"), "; INSERT DATA ", with(value));
    case Edit::Kind::kAdd:
      return StrCat("DELETE ", with("?o"), " INSERT ", with("?n"), " WHERE { OPTIONAL ", with("?o"),
                    " BIND(COALESCE(?o, 0) + (", value, ") AS ?n) }");
    case Edit::Kind::kDrop:
    case Edit::Kind::kErase:
      break;
  }
  return StrCat("DROP SILENT GRAPH <", edit.graph, ">");
}

}  // namespace

StatusOr<Fact> FactOf(const rdf::Quad& quad) {
  const auto* const predicate = std::ranges::find(kPredicateIris, quad.predicate.value);
  Fact fact{{quad.subject.value, static_cast<Predicate>(predicate - std::begin(kPredicateIris))}};
  if (predicate != std::end(kPredicateIris) && quad.object.datatype == rdf::kXsdInteger &&
      absl::SimpleAtoi(quad.object.value, &fact.value))
    return fact;
  return Internal("convergence: no client has written ", quad.subject.value, " ",
                  quad.predicate.value, " ", quad.object.value);
}

std::string LineOf(const Fact& fact) {
  return StrCat(TermsOf(fact.property), " \"", fact.value, "\"^^<", rdf::kXsdInteger, "> .\n");
}

std::string TextOf(const Fact& fact) { return StrCat(TermsOf(fact.property), " ", fact.value); }

std::string SparqlOf(const Update& update, size_t number) {
  if (update.kind == Update::Kind::kDropAll) return StrCat("DROP ALL; ", History::MarkText(number));
  std::string ordinary = StrCat("INSERT DATA { <urn:o", number, "> <urn:n> ", number,
                                " GRAPH <urn:ordinary> { <urn:o> <urn:n> ", number, " } }");
  if (update.kind == Update::Kind::kOrdinary) return ordinary;
  std::string text;
  for (const Edit& edit : update.edits) StrAppend(&text, OperationOf(edit), "; ");
  // The number has an edit's subject, so that an update of one subject stays in one shard.
  const std::string& subject = update.edits.back().fact.property.subject;
  StrAppend(&text, "INSERT DATA { GRAPH <", kNumbersGraph, "> { <",
            subject.empty() ? "urn:drop" : subject, "> <", kNumberPredicate, "> ", number, " } }");
  return update.kind == Update::Kind::kMixed ? StrCat(text, "; ", ordinary) : text;
}

}  // namespace quadraft::sim::sites
