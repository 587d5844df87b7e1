// A view of all that follows from the data under an entailment regime (SPARQL 1.1 Entailment Regimes; regimes.h): queries run
// on it as on any other.
//
//   QR_ASSIGN_OR_RETURN(view, Entail(view, &query, limits));
//
// The triples that follow are made once, in memory, for each graph of the dataset by itself; why so, and what it costs:
// docs/adr/0007-entailment.md. This serves the keyword ENTAILMENT, and inferred_view.h serves the regimes on demand.
#ifndef QUADRAFT_SPARQL_ENTAILMENT_ENTAILMENT_H_
#define QUADRAFT_SPARQL_ENTAILMENT_ENTAILMENT_H_

#include <memory>
#include <string>
#include <vector>

#include "sparql/engine.h"

namespace quadraft::sparql {

struct EntailOptions {
  // IRIs of datatypes to recognize besides those of the regime: D and OWL-Direct have all that datatypes.h knows, the others none.
  std::vector<std::string> datatypes;
  // The query's patterns are a graph, and the question is whether the data entails it (RDF 1.2 Semantics, section 5.2): a blank
  // node may then stand for a literal or a triple term also where it is a subject, which SPARQL's answers exclude.
  bool about_graph = false;
};

// What `query` says is brought into the view's terms: literals that mean the same are one, OWL's class expressions have names.
// InvalidArgument: the data contradicts itself under the regime (IsInconsistency). ResourceExhausted: more follows than
// limits.memory_bytes_max holds. Unimplemented: a class expression with variables.
StatusOr<std::shared_ptr<const store::ReadView>> Entail(std::shared_ptr<const store::ReadView> view, Query* query,
                                                        const QueryLimits& limits, const EntailOptions& options = {});

// From data that contradicts itself everything follows, so there is no useful answer but this error.
inline constexpr std::string_view kInconsistent = "the data is inconsistent under the query's entailment regime: ";
template <typename... Pieces>
Status Inconsistent(const Pieces&... pieces) {
  return InvalidArgument(kInconsistent, pieces...);
}
inline bool IsInconsistency(const Status& status) {
  return absl::IsInvalidArgument(status) && Message(status).starts_with(kInconsistent);
}

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_ENTAILMENT_ENTAILMENT_H_
