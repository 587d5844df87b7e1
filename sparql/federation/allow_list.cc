#include "sparql/federation/allow_list.h"

#include <algorithm>

#include "core/rdf/iri.h"
#include "sparql/federation/refusal.h"

namespace quadraft::sparql {
namespace {

bool CanBeAsked(std::string_view url) { return url.starts_with("http://") || url.starts_with("https://"); }

// Where the address to ask instead begins, or npos. Behind '?' "=http://" is a parameter's: nothing divides there.
size_t FindDivider(std::string_view text) {
  const std::string_view path = text.substr(0, text.find('?'));
  const size_t plain = path.rfind("=http://"), tls = path.rfind("=https://");
  if (plain == std::string_view::npos || tls == std::string_view::npos) return std::min(plain, tls);
  return std::max(plain, tls);
}

// "a/../b" below an allowed folder may be anywhere.
bool Climbs(std::string_view rest) {
  return rest.find("..") != std::string_view::npos || rest.find("%2e") != std::string_view::npos ||
         rest.find("%2E") != std::string_view::npos;
}

}  // namespace

std::string_view UrlOfAllowance(std::string_view entry) {
  const size_t divider = FindDivider(entry);
  return divider == std::string_view::npos ? entry : entry.substr(divider + 1);
}

StatusOr<AllowList> AllowList::Parse(const std::vector<std::string>& entries) {
  AllowList list;
  for (const std::string& text : entries) {
    Entry entry{text.substr(0, FindDivider(text)), std::string(UrlOfAllowance(text))};
    if (!rdf::IsAbsoluteIri(entry.iri) || rdf::FindForbiddenInIri(text) != std::string_view::npos) {
      return InvalidArgument("'", text, "' is not an absolute IRI");
    }
    if (!CanBeAsked(entry.url)) {
      return InvalidArgument("'", text, "' cannot be asked: it is neither http nor https. Name an address to ask instead: ", text,
                             "=http://HOST:PORT/PATH");
    }
    list.entries_.push_back(std::move(entry));
  }
  return list;
}

StatusOr<std::string> AllowList::UrlFor(std::string_view iri, std::string_view flag) const {
  for (const Entry& entry : entries_) {
    if (iri == entry.iri) return entry.url;
    if (!entry.iri.ends_with('/') || !iri.starts_with(entry.iri)) continue;
    const std::string_view rest = iri.substr(entry.iri.size());
    if (!Climbs(rest)) return StrCat(entry.url, rest);
  }
  return NotAllowedBySettings(StrCat("this node may not ask <", iri, ">; a start with ", flag, " ", iri, " allows it"));
}

}  // namespace quadraft::sparql
