#include "sparql/entailment/axioms.h"

#include <utility>

#include "core/base/status.h"

namespace quadraft::sparql {
namespace {

constexpr std::string_view kRdfNamespace = "http://www.w3.org/1999/02/22-rdf-syntax-ns#";

constexpr Axiom kOfRdf[] = {
    {"type", "type", "Property"},      {"subject", "type", "Property"},
    {"predicate", "type", "Property"}, {"object", "type", "Property"},
    {"first", "type", "Property"},     {"rest", "type", "Property"},
    {"value", "type", "Property"},     {"reifies", "type", "Property"},
    {"nil", "type", "List"},
};
constexpr Axiom kOfRdfs[] = {
    {"type", "rdfs:domain", "rdfs:Resource"},
    {"type", "rdfs:range", "rdfs:Class"},
    {"rdfs:domain", "rdfs:domain", "Property"},
    {"rdfs:domain", "rdfs:range", "rdfs:Class"},
    {"rdfs:range", "rdfs:domain", "Property"},
    {"rdfs:range", "rdfs:range", "rdfs:Class"},
    {"rdfs:subPropertyOf", "rdfs:domain", "Property"},
    {"rdfs:subPropertyOf", "rdfs:range", "Property"},
    {"rdfs:subClassOf", "rdfs:domain", "rdfs:Class"},
    {"rdfs:subClassOf", "rdfs:range", "rdfs:Class"},
    {"subject", "rdfs:domain", "Statement"},
    {"subject", "rdfs:range", "rdfs:Resource"},
    {"predicate", "rdfs:domain", "Statement"},
    {"predicate", "rdfs:range", "rdfs:Resource"},
    {"object", "rdfs:domain", "Statement"},
    {"object", "rdfs:range", "rdfs:Resource"},
    {"rdfs:member", "rdfs:domain", "rdfs:Resource"},
    {"rdfs:member", "rdfs:range", "rdfs:Resource"},
    {"first", "rdfs:domain", "List"},
    {"first", "rdfs:range", "rdfs:Resource"},
    {"rest", "rdfs:domain", "List"},
    {"rest", "rdfs:range", "List"},
    {"rdfs:seeAlso", "rdfs:domain", "rdfs:Resource"},
    {"rdfs:seeAlso", "rdfs:range", "rdfs:Resource"},
    {"rdfs:isDefinedBy", "rdfs:domain", "rdfs:Resource"},
    {"rdfs:isDefinedBy", "rdfs:range", "rdfs:Resource"},
    {"rdfs:comment", "rdfs:domain", "rdfs:Resource"},
    {"rdfs:comment", "rdfs:range", "rdfs:Literal"},
    {"rdfs:label", "rdfs:domain", "rdfs:Resource"},
    {"rdfs:label", "rdfs:range", "rdfs:Literal"},
    {"value", "rdfs:domain", "rdfs:Resource"},
    {"value", "rdfs:range", "rdfs:Resource"},
    {"reifies", "rdfs:domain", "rdfs:Resource"},
    {"reifies", "rdfs:range", "rdfs:Proposition"},
    {"Alt", "rdfs:subClassOf", "rdfs:Container"},
    {"Bag", "rdfs:subClassOf", "rdfs:Container"},
    {"Seq", "rdfs:subClassOf", "rdfs:Container"},
    {"rdfs:ContainerMembershipProperty", "rdfs:subClassOf", "Property"},
    {"rdfs:isDefinedBy", "rdfs:subPropertyOf", "rdfs:seeAlso"},
    {"rdfs:Datatype", "rdfs:subClassOf", "rdfs:Class"},
    {"langString", "type", "rdfs:Datatype"},
    {"dirLangString", "type", "rdfs:Datatype"},
};
constexpr Axiom kOfOwl[] = {{"owl:Thing", "type", "owl:Class"},
                            {"owl:Nothing", "type", "owl:Class"}};

}  // namespace

const std::span<const Axiom> kRdfAxioms = kOfRdf, kRdfsAxioms = kOfRdfs, kOwlAxioms = kOfOwl;

rdf::Term NameOf(std::string_view name) {
  constexpr std::pair<std::string_view, std::string_view> kPrefixes[] = {
      {"rdf:", kRdfNamespace},
      {"rdfs:", "http://www.w3.org/2000/01/rdf-schema#"},
      {"owl:", "http://www.w3.org/2002/07/owl#"},
      {"q:", "urn:quadraft:entailment:"}};
  if (name == "a") return rdf::Term::Iri(rdf::kRdfType);
  if (name.find_first_not_of("0123456789") == std::string_view::npos)
    return rdf::Term::Literal(name, rdf::kXsdInteger);
  for (const auto& [prefix, space] : kPrefixes) {
    if (name.starts_with(prefix)) return rdf::Term::Iri(StrCat(space, name.substr(prefix.size())));
  }
  return rdf::Term::Iri(StrCat(kRdfNamespace, name));
}

bool IsMembershipProperty(const rdf::Term& term) {
  const std::string_view iri = term.value;
  return iri.starts_with(kRdfNamespace) && iri.substr(kRdfNamespace.size()).starts_with('_');
}

}  // namespace quadraft::sparql
