// The names of SHACL and RDF that this folder reads and writes.
#ifndef QUADRAFT_SPARQL_SHACL_VOCABULARY_H_
#define QUADRAFT_SPARQL_SHACL_VOCABULARY_H_

#include <string>
#include <string_view>

#include "core/base/strings.h"
#include "core/rdf/term.h"

namespace quadraft::sparql::shacl {

inline constexpr std::string_view kNamespace = "http://www.w3.org/ns/shacl#";

inline rdf::Term Sh(std::string_view name) { return rdf::Term::Iri(StrCat(kNamespace, name)); }
inline rdf::Term Rdf(std::string_view name) {
  return rdf::Term::Iri(StrCat("http://www.w3.org/1999/02/22-rdf-syntax-ns#", name));
}
inline rdf::Term Rdfs(std::string_view name) {
  return rdf::Term::Iri(StrCat("http://www.w3.org/2000/01/rdf-schema#", name));
}
inline rdf::Term Owl(std::string_view name) {
  return rdf::Term::Iri(StrCat("http://www.w3.org/2002/07/owl#", name));
}
inline rdf::Term Boolean(bool value) {
  return rdf::Term::Literal(value ? "true" : "false", rdf::kXsdBoolean);
}

// Returns the local name of an IRI in SHACL's namespace, and an empty text for any other term.
inline std::string_view ShaclNameOf(const rdf::Term& term) {
  const std::string_view iri = term.value;
  return term.is_iri() && iri.starts_with(kNamespace) ? iri.substr(kNamespace.size()) : "";
}

// Returns a term as messages show it, with a prefix if its namespace is well known.
std::string Spell(const rdf::Term& term);

}  // namespace quadraft::sparql::shacl

#endif  // QUADRAFT_SPARQL_SHACL_VOCABULARY_H_
