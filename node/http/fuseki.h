// Translates the requests that Apache Jena's clients send to a Fuseki server with a dataset `ds`
// into our own.
#ifndef QUADRAFT_NODE_HTTP_FUSEKI_H_
#define QUADRAFT_NODE_HTTP_FUSEKI_H_

#include <optional>
#include <string>
#include <string_view>

#include "core/http/message.h"

namespace quadraft::node {

// Maps /ds/query, /ds/sparql and /ds/update to /sparql, and /ds/data to /store. For /ds itself, the
// parameters and the body's type decide. A PUT without any parameter replaces the dataset, which is
// what putDataset sends and means. `graph=default` and `graph=union` name Fuseki's special graphs,
// and `output=` or `format=` takes the place of the Accept header.
http::Request FromFuseki(http::Request request);

// For an administrative path of Fuseki that the node lacks, returns what to use instead.
std::optional<std::string> AdviceOnFusekiPath(std::string_view path);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_FUSEKI_H_
