// The paths at which the clients of Fuseki, RDF4J and GraphDB create, list and drop datasets
// (docs/datasets.md).
#ifndef QUADRAFT_NODE_HTTP_DATASET_HANDLER_H_
#define QUADRAFT_NODE_HTTP_DATASET_HANDLER_H_

#include <string>

#include "core/base/status.h"
#include "core/base/task.h"
#include "core/env/env.h"
#include "core/http/message.h"
#include "net/http/server.h"

namespace quadraft::node {

class Access;
struct DatasetConfiguration;
class Datasets;
class Indexes;
class OtherStoresHandler;
class QueryHandler;

class DatasetHandler {
 public:
  struct Parts {
    Env& env;
    TaskScope& tasks;
    Access& access;
    Datasets& datasets;
    Indexes& indexes;
    QueryHandler& query_handler;
    OtherStoresHandler& other_stores;
  };
  explicit DatasetHandler(Parts parts) : parts_(parts), started_(parts.env.clock().Now()) {}

  // This serves the paths below /$/ and /rest/repositories.
  void DatasetsPage(http::Request request, http::ResponseWriter writer);
  void Ping(http::Request request, http::ResponseWriter writer);
  void Rdf4jRepositories(http::Request request, http::ResponseWriter writer);
  // This creates and drops, and passes queries and updates on.
  void Rdf4jRepository(http::Request request, http::ResponseWriter writer);

 private:
  Task<void> Serve(http::Request request, http::ResponseWriter writer);
  Task<StatusOr<http::Response>> Show(const http::Request& request, std::string name);
  Task<StatusOr<http::Response>> Change(const http::Request& request, std::string name);
  Task<Status> Create(const http::Request& request, DatasetConfiguration wanted);
  Task<void> ListRepositories(http::Request request, http::ResponseWriter writer);

  const Parts parts_;
  const MonotonicTime started_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_DATASET_HANDLER_H_
