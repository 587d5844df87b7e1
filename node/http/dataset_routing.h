// Finds the dataset that a request names by its path or by the header Quadraft-Dataset.
//
//   /books/sparql                    ->  /ds/sparql
//   /books/changes                   ->  /changes
//   /repositories/books/statements   ->  /repositories/ds/statements
//   /bigdata/namespace/books/sparql  ->  /bigdata/namespace/ds/sparql
//
// The handlers see only the paths on the right, and find the dataset in the request's principal.
#ifndef QUADRAFT_NODE_HTTP_DATASET_ROUTING_H_
#define QUADRAFT_NODE_HTTP_DATASET_ROUTING_H_

#include <optional>
#include <string>
#include <string_view>

#include "core/base/status.h"
#include "core/http/message.h"
#include "node/http/paths.h"

namespace quadraft::node {

struct DatasetInPath {
  std::string name;
  // This is the path without the dataset.
  std::string path;
  // If this is true, the original path is also one of the node's own, such as /bigdata/sparql. It
  // names the dataset only while that exists.
  bool only_if_it_exists = false;
};

// Returns nullopt for the node's own paths, and for one that no dataset could have.
std::optional<DatasetInPath> FindDatasetInPath(const http::Request& request,
                                               const ApiTable& api = ProductApi());

// Replaces the path, and names the dataset in the header. Returns InvalidArgument if the header
// names another one.
Status MoveDatasetToHeader(DatasetInPath found, http::Request* request);

// Returns NotFound if the path of another store still has a name other than `ds`. The router leaves
// that name in place if no dataset can have it.
Status CheckDatasetWasFound(std::string_view path);

// Returns true if requests at that path concern one dataset.
bool IsOfOneDataset(const Path& path);

// Leaves the header only if it names another dataset than `ds` and the path concerns one dataset.
// Returns InvalidArgument for a malformed header, and for one that the DatasetScope refuses.
Status NormalizeDatasetHeader(const Path& path, http::Request* request);

// Returns the path at which a client reaches the request's path in the request's dataset.
std::string PathInDataset(const http::Request& request);

// Returns InvalidArgument if a dataset with that name would hide one of the node's paths.
Status CheckNameIsFree(std::string_view name, const ApiTable& api = ProductApi());

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_DATASET_ROUTING_H_
