// Requests as Apache Jena's clients send them to a Fuseki server with a dataset `ds`, as requests
// of our own.
#ifndef QUADRAFT_NODE_HTTP_FUSEKI_H_
#define QUADRAFT_NODE_HTTP_FUSEKI_H_

#include "core/http/message.h"

namespace quadraft::node {

// To /sparql what comes to /ds/query, /ds/sparql and /ds/update, to /store what comes to /ds/data;
// at /ds itself the parameters and the body's type decide. A PUT without any parameter replaces the
// dataset: that is what putDataset sends and means. `graph=default` and `graph=union` name
// Fuseki's special graphs, and `output=` or `format=` takes the place of the Accept header.
http::Request FromFuseki(http::Request request);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_FUSEKI_H_
