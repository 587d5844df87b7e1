// Prefixes that everybody means the same by (https://prefix.cc, Wikidata's own): for hints in
// messages, and for texts that we write.
#ifndef QUADRAFT_CORE_RDF_KNOWN_PREFIXES_H_
#define QUADRAFT_CORE_RDF_KNOWN_PREFIXES_H_

#include <string_view>

namespace quadraft::rdf {

// "foaf" -> "http://xmlns.com/foaf/0.1/"; empty when the prefix is not one of them.
std::string_view KnownNamespace(std::string_view prefix);
// The way back; `space` is a namespace in full.
std::string_view KnownPrefix(std::string_view space);
// Returns the namespace that a query means by a prefix that it does not declare, or an empty text.
// This covers the prefixes that Wikibase, Blazegraph and DBpedia predeclare, except for those on
// which they disagree.
std::string_view ImpliedNamespace(std::string_view prefix);

}  // namespace quadraft::rdf

#endif  // QUADRAFT_CORE_RDF_KNOWN_PREFIXES_H_
