#include "tools/cli/common/prefixes.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "core/rdf/chars.h"
#include "core/rdf/dataset_graph.h"
#include "core/rdf/known_prefixes.h"
#include "net/http/percent.h"
#include "tools/cli/common/dry_run.h"
#include "tools/cli/common/json_request.h"
#include "tools/cli/common/login.h"
#include "tools/cli/common/select.h"

namespace quadraft::cli {
namespace {

std::string NamespacesPath() {
  const std::string_view dataset = SelectedDataset();
  return StrCat("/repositories/", dataset.empty() ? rdf::kFirstDataset : dataset, "/namespaces");
}

// Checks the rule PN_LOCAL of SPARQL, without its escapes and colons.
bool IsPlainLocalName(std::string_view name) {
  const char* const end = name.data() + name.size();
  for (const char* at = name.data(); at < end;) {
    char32_t c = 0;
    const int length = rdf::DecodeUtf8(at, end, &c);
    if (length <= 0) return false;
    const bool may_begin = rdf::IsPnCharsU(c) || (c >= '0' && c <= '9');
    if (!may_begin && (at == name.data() || (!rdf::IsPnChars(c) && c != '.'))) return false;
    at += length;
  }
  return !name.ends_with('.');
}

std::string ShortIri(std::string_view iri, const PrefixTable& prefixes) {
  std::string_view best;
  size_t length = 0;
  for (const auto& [prefix, space] : prefixes) {
    if (space.size() <= length || !iri.starts_with(space)) continue;
    if (!IsPlainLocalName(iri.substr(space.size()))) continue;
    best = prefix;
    length = space.size();
  }
  if (length > 0) return StrCat(best, ":", iri.substr(length));
  length = iri.find_last_of("#/") + 1;
  best = rdf::KnownPrefix(iri.substr(0, length));
  // The user must be able to write the name in the next query.
  const bool fits = !rdf::ImpliedNamespace(best).empty() && !prefixes.contains(best) &&
                    IsPlainLocalName(iri.substr(length));
  return fits ? StrCat(best, ":", iri.substr(length)) : StrCat("<", iri, ">");
}

// Returns the length of the quoted string at the beginning of `text`.
size_t QuotedLength(std::string_view text) {
  size_t at = 1;
  while (at < text.size() && text[at] != '"') at += text[at] == '\\' ? 2 : 1;
  return std::min(at + 1, text.size());
}

}  // namespace

Task<StatusOr<PrefixTable>> FetchPrefixes(ClusterClient& client, Duration timeout) {
  http::Request request = RequestTo("GET", NamespacesPath());
  QR_CO_ASSIGN_OR_RETURN(const nlohmann::json rows,
                         co_await FetchSolutions(client, std::move(request), timeout));
  PrefixTable prefixes;
  for (const nlohmann::json& row : rows)
    prefixes.emplace(BoundValue(row, "prefix"), BoundValue(row, "namespace"));
  co_return prefixes;
}

Task<Status> AddPrefixes(ClusterClient& client, PrefixTable prefixes, Duration timeout) {
  QR_CO_ASSIGN_OR_RETURN(const PrefixTable stored, co_await FetchPrefixes(client, timeout));
  Status malformed;
  std::string clashes;
  for (const auto& entry : prefixes) {
    if (const auto known = stored.find(entry.first); known != stored.end()) {
      if (known->second != entry.second) StrAppend(&clashes, " ", entry.first, ":");
      continue;
    }
    http::Request request = RequestTo(
        "PUT", StrCat(NamespacesPath(), "/", http::PercentEncode(entry.first)), "if-absent=true");
    request.headers.emplace_back("content-type", "text/plain");
    request.body = entry.second;
    QR_CO_ASSIGN_OR_RETURN(const http::Response response,
                           co_await client.Send(std::move(request), timeout));
    if (response.status == 400) {
      malformed.Update(ErrorOf(response));
    } else if (response.status != 409) {
      QR_CO_RETURN_IF_ERROR(ErrorOf(response));
    }
  }
  if (!malformed.ok() || clashes.empty()) co_return malformed;
  co_return absl::AlreadyExistsError(StrCat("the dataset keeps its own namespaces for", clashes));
}

std::string ShortenIris(std::string_view term, const PrefixTable& prefixes) {
  std::string out;
  while (!term.empty()) {
    size_t length = 1;
    if (term.starts_with("<<")) length = 2;
    if (term.starts_with('"')) length = QuotedLength(term);
    const size_t close = term.starts_with('<') && length == 1 ? term.find('>') : term.npos;
    if (close != term.npos) length = close + 1;
    StrAppend(&out, close != term.npos ? ShortIri(term.substr(1, close - 1), prefixes)
                                       : std::string(term.substr(0, length)));
    term.remove_prefix(length);
  }
  return out;
}

}  // namespace quadraft::cli
