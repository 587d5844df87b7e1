// What a SPARQL endpoint says of itself (SPARQL 1.1 Service Description, W3C Recommendation, 21 March
// 2013): the answer to a GET of the endpoint without a query.
//
//   for (const rdf::Quad& quad : DescribeService({.endpoint = "http://host:8001/sparql"})) ...
#ifndef QUADRAFT_SPARQL_PROTOCOL_DESCRIPTION_H_
#define QUADRAFT_SPARQL_PROTOCOL_DESCRIPTION_H_

#include <string>
#include <vector>

#include "core/rdf/term.h"
#include "sparql/algebra/algebra.h"

namespace quadraft::sparql {

struct ServiceFacts {
  std::string endpoint;    // The URL at which it was asked.
  bool federates = false;  // SERVICE is allowed somewhere.
  bool loads = false;      // So is LOAD.
  bool union_default_graph = false;  // What a query sees that does not say otherwise.
  Entailment entailment = Entailment::kSimple;  // The regime of such a query.
};

// Triples of the default graph.
std::vector<rdf::Quad> DescribeService(const ServiceFacts& facts);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_PROTOCOL_DESCRIPTION_H_
