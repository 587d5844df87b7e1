// The functions that tell where the quads of a subject lie (docs/system-graph.md).
#include <optional>
#include <string>

#include "sparql/functions/families.h"

namespace quadraft::sparql::functions {
namespace {

// Returns nullopt for a term that is neither a possible subject nor a triple term.
std::optional<SubjectPlace> PlaceOf(EvaluationEnvironment& env, const Value& subject) {
  const auto& places = env.context().limits().places;
  if (places == nullptr) {
    env.Fail(
        Unimplemented("only a query to a node can ask where a subject lies; run that query first"));
    return std::nullopt;
  }
  if (subject.kind == ValueKind::kIri) return (*places)(rdf::Term::Iri(subject.text));
  if (subject.kind == ValueKind::kBlank) return (*places)(rdf::Term::Blank(subject.text));
  if (subject.kind == ValueKind::kTriple) return (*places)(TermFromValue(subject));
  return std::nullopt;
}

Value SubjectBucket(EvaluationEnvironment& env, FunctionArguments args) {
  const std::optional<SubjectPlace> place = PlaceOf(env, args[0]);
  return place ? Value::Integer(int64_t{place->bucket}) : Value::Error();
}

Value SubjectShard(EvaluationEnvironment& env, FunctionArguments args) {
  const std::optional<SubjectPlace> place = PlaceOf(env, args[0]);
  return place ? Value::Integer(static_cast<int64_t>(place->shard)) : Value::Error();
}

Value SubjectNodes(EvaluationEnvironment& env, FunctionArguments args) {
  const std::optional<SubjectPlace> place = PlaceOf(env, args[0]);
  if (!place) return Value::Error();
  std::string numbers;
  for (const NodeId node : place->nodes) StrAppend(&numbers, numbers.empty() ? "" : " ", node);
  return Value::String(numbers);
}

}  // namespace

// They do not count as deterministic, because another node may know another directory. That keeps
// them out of fragments and of their cache.
std::span<const FunctionRow> PlacementFunctions() {
  static constexpr FunctionRow kRows[] = {
      {"urn:quadraft:bucketOf", 1, 1, false, "17.6", SubjectBucket},
      {"urn:quadraft:shardOf", 1, 1, false, "17.6", SubjectShard},
      {"urn:quadraft:nodesOf", 1, 1, false, "17.6", SubjectNodes},
  };
  return kRows;
}

}  // namespace quadraft::sparql::functions
