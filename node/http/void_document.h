// The queries that summarize a dataset, and the VoID document (https://www.w3.org/TR/void/) that
// their answers give. This is pure, and runs on a worker.
//
// The document has the dataset's property partitions and class partitions. A class partition has
// the properties of its instances, and each of those has the classes and datatypes of its objects.
#ifndef QUADRAFT_NODE_HTTP_VOID_DOCUMENT_H_
#define QUADRAFT_NODE_HTTP_VOID_DOCUMENT_H_

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "core/base/status.h"
#include "sparql/engine.h"

namespace quadraft::node {

// The document has at most this many partitions of each kind, which are the largest ones.
inline constexpr size_t kVoidPartitionsMax = 10'000;

// Returns the texts of the queries. They are meant for the merge of all graphs.
std::vector<std::string> VoidQueries(size_t partitions_max = kVoidPartitionsMax);

struct VoidFacts {
  // The URL of the dataset's SPARQL endpoint, or empty if it is unknown.
  std::string endpoint;
  std::map<std::string, std::string> prefixes;
  size_t partitions_max = kVoidPartitionsMax;
  // If this is not empty, the document is this service description, and the summary describes its
  // node _:dataset.
  std::vector<rdf::Quad> description = {};
};

// `answers` are those of VoidQueries, in their order and as TSV, or none for a document
// without partitions. `format` is one for triples.
StatusOr<std::string> WriteVoid(const std::vector<std::string>& answers, const VoidFacts& facts,
                                sparql::ResultFormat format);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_VOID_DOCUMENT_H_
