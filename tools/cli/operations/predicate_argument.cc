#include "tools/cli/operations/predicate_argument.h"

#include <utility>

#include "core/rdf/checked_term.h"
#include "core/rdf/known_prefixes.h"
#include "net/http/percent.h"
#include "tools/cli/common/dry_run.h"

namespace quadraft::cli {
namespace {

// Returns an empty string if the prefix is neither stored nor well known.
Task<StatusOr<std::string>> NamespaceOfPrefix(ClusterClient& client, std::string prefix,
                                              Duration timeout) {
  http::Request request =
      RequestTo("GET", StrCat("/repositories/ds/namespaces/", http::PercentEncode(prefix)));
  QR_CO_ASSIGN_OR_RETURN(http::Response response,
                         co_await client.Send(std::move(request), timeout));
  if (response.status == 404) co_return std::string(rdf::KnownNamespace(prefix));
  QR_CO_RETURN_IF_ERROR(ErrorOf(response));
  co_return std::move(response.body);
}

}  // namespace

Task<StatusOr<std::string>> ExpandPredicate(ClusterClient& client, std::string flag,
                                            std::string word, Duration timeout) {
  const size_t colon = word.find(':');
  std::string iri = word;
  if (word.starts_with('<') && word.ends_with('>')) {
    iri = word.substr(1, word.size() - 2);
  } else if (colon != std::string::npos && word.compare(colon, 3, "://") != 0 &&
             !word.starts_with("urn:")) {
    const std::string prefix = word.substr(0, colon);
    QR_CO_ASSIGN_OR_RETURN(const std::string space,
                           co_await NamespaceOfPrefix(client, prefix, timeout));
    if (space.empty()) {
      co_return InvalidArgument(flag, " ", word, ": the prefix ", prefix,
                                ": is neither stored in the cluster nor well known; write the "
                                "whole IRI between < and >");
    }
    iri = space + word.substr(colon + 1);
  }
  QR_CO_RETURN_IF_ERROR(Annotate(rdf::CheckedIri(iri).status(), flag));
  co_return iri;
}

}  // namespace quadraft::cli
