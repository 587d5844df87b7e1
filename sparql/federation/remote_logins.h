// What a node shows to other servers when it asks them on behalf of queries and updates. An
// operator says it, never a query.
//
//   https://example.org/sparql  basic alice:secret       this very address
//   https://example.org/data/   bearer eyJhbGciOi...     it ends in '/': everything below, too
#ifndef QUADRAFT_SPARQL_FEDERATION_REMOTE_LOGINS_H_
#define QUADRAFT_SPARQL_FEDERATION_REMOTE_LOGINS_H_

#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"

namespace quadraft::sparql {

class RemoteLogins {
 public:
  // A line for each server; empty ones and those that begin with '#' say nothing. InvalidArgument
  // names the line, and not what it says.
  static StatusOr<RemoteLogins> Parse(std::string_view text);

  // The Authorization header for that address; empty: it is shown nothing. The longest entry that
  // fits counts.
  std::string HeaderFor(std::string_view url) const;

 private:
  struct Entry {
    std::string url, header;
  };
  std::vector<Entry> entries_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FEDERATION_REMOTE_LOGINS_H_
