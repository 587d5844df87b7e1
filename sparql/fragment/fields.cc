#include "sparql/fragment/fields.h"

#include <utility>

namespace quadraft::sparql {

void PutGrants(std::string* out, const ReadGrants& grants) {
  PutVarint(out, grants ? 1 : 0);
  if (!grants) return;
  PutVarint(out, grants->size());
  for (const auth::Grant& grant : *grants) {
    PutVarint(out, grant.deny ? 1 : 0);
    PutVarint(out, grant.actions);
    PutVarint(out, static_cast<uint64_t>(grant.scope));
    PutLengthPrefixed(out, grant.iri);
  }
}

void PutTerms(std::string* out, const std::vector<rdf::Term>& terms) {
  PutVarint(out, terms.size());
  std::string encoded;
  for (const rdf::Term& term : terms) {
    encoded.clear();
    rdf::AppendTerm(&encoded, term);
    PutLengthPrefixed(out, encoded);
  }
}

rdf::Term FieldReader::Term() {
  StatusOr<rdf::Term> term = rdf::DecodeTerm(Bytes());
  Require(term.ok());
  return std::move(term).value_or(rdf::Term());
}

std::vector<rdf::Term> FieldReader::Terms() {
  return List([this] { return Term(); });
}

ReadGrants FieldReader::Grants() {
  if (!Flag()) return std::nullopt;
  return List([this] {
    auth::Grant grant;
    grant.deny = Flag();
    grant.actions = static_cast<uint8_t>(Number(UINT8_MAX));
    grant.scope = Choice(auth::Grant::Scope::kStoredIn);
    grant.iri = Bytes();
    return grant;
  });
}

}  // namespace quadraft::sparql
