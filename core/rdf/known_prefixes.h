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

}  // namespace quadraft::rdf

#endif  // QUADRAFT_CORE_RDF_KNOWN_PREFIXES_H_
