// Which addresses a node may ask on behalf of queries (SERVICE) and updates (LOAD). Nothing is allowed unless an operator says so:
// a query could otherwise reach whatever the node can reach.
//
//   "http://example.org/sparql"                               this very address
//   "http://example.org/data/"                                it ends in '/': everything below, too
//   "https://example.org/sparql=http://127.0.0.1:8080/x"      the same, but asked there: a proxy, a mirror, or a test's server
#ifndef QUADRAFT_SPARQL_FEDERATION_ALLOW_LIST_H_
#define QUADRAFT_SPARQL_FEDERATION_ALLOW_LIST_H_

#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"

namespace quadraft::sparql {

// Returns the part of an entry that says where to ask.
std::string_view UrlOfAllowance(std::string_view entry);

class AllowList {
 public:
  // InvalidArgument: no absolute IRI, or one that is neither http nor https without an address to ask instead.
  static StatusOr<AllowList> Parse(const std::vector<std::string>& entries);

  bool empty() const { return entries_.empty(); }
  // Where to ask for `iri`. PermissionDenied: it is not on the list; `flag` names what would put it there.
  StatusOr<std::string> UrlFor(std::string_view iri, std::string_view flag) const;

 private:
  struct Entry {
    std::string iri, url;
  };
  std::vector<Entry> entries_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FEDERATION_ALLOW_LIST_H_
