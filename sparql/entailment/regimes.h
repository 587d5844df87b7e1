// The entailment regimes that queries may name, ENTAILMENT <http://www.w3.org/ns/entailment/RDFS>: one row for each.
#ifndef QUADRAFT_SPARQL_ENTAILMENT_REGIMES_H_
#define QUADRAFT_SPARQL_ENTAILMENT_REGIMES_H_

#include <optional>
#include <string_view>

#include "sparql/algebra/algebra.h"

namespace quadraft::sparql {

inline constexpr std::string_view kRegimeNamespace = "http://www.w3.org/ns/entailment/";

struct Regime {
  std::string_view name;  // In the namespace.
  Entailment entailment;
};
inline constexpr Regime kRegimes[] = {{"Simple", Entailment::kSimple},
                                      {"RDF", Entailment::kRdf},
                                      {"RDFS", Entailment::kRdfs},
                                      {"D", Entailment::kDatatypes},
                                      {"OWL-Direct", Entailment::kOwlDirect}};

// These are the values of the setting and of the parameter `entailment`.
inline constexpr Regime kOnDemandRegimes[] = {{"none", Entailment::kSimple},
                                              {"rdfs", Entailment::kRdfsOnDemand},
                                              {"owl2-rl", Entailment::kOwlRlOnDemand}};

constexpr std::optional<Entailment> OnDemandRegimeNamed(std::string_view name) {
  for (const Regime& regime : kOnDemandRegimes) {
    if (regime.name == name) return regime.entailment;
  }
  return std::nullopt;
}

// In FROM or USING, this name turns inference off. In GRAPH, it stands for the stored triples of
// the default graph while inference is on.
inline constexpr std::string_view kExplicitGraph = "http://www.ontotext.com/explicit";

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_ENTAILMENT_REGIMES_H_
