#include "sparql/shacl/vocabulary.h"

#include "core/rdf/known_prefixes.h"
#include "core/rdf/syntax.h"

namespace quadraft::sparql::shacl {

std::string Spell(const rdf::Term& term) {
  if (term.is_iri()) {
    const std::string_view iri = term.value;
    const size_t local = iri.find_last_of("#/") + 1;
    const std::string_view prefix = rdf::KnownPrefix(iri.substr(0, local));
    if (!prefix.empty()) return StrCat(prefix, ":", iri.substr(local));
  }
  if (term.is_literal() && (term.datatype == rdf::kXsdInteger || term.datatype == rdf::kXsdDecimal))
    return term.value;
  std::string text;
  rdf::AppendNTerm(&text, term);
  return text;
}

}  // namespace quadraft::sparql::shacl
