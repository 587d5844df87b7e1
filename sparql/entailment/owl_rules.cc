// OWL 2 by rules: those of OWL 2 RL (OWL 2 Profiles, section 4.3, whose names stand here), with ones of our own ("+") for what
// the Direct Semantics of class expressions also says and rules can. Every one is sound; OWL 2 DL as a whole needs more than rules.
//
// Relations that only rules know: ?l q:has ?x, an item of a list; ?r q:some ?c, a restriction to things with at least one value in
// ?c; ?x q:atMostOne ?p, all values of ?p of ?x are the same. A list that is a chain of properties, or a key, is itself used as a
// property between what it relates.
#include "sparql/entailment/rules.h"

namespace quadraft::sparql {
namespace {

constexpr Rule kOwl[] = {
    // Equality.
    {"eq-ref", "?x a owl:Thing -> ?x owl:sameAs ?x"},
    {"eq-same", "?x owl:sameAs ?y -> ?x q:same ?y"},
    {"eq-sameAs", "?x q:same ?y, ?x a owl:Thing -> ?x owl:sameAs ?y"},
    {"eq-trans", "?x owl:sameAs ?y, ?y owl:sameAs ?z -> ?x owl:sameAs ?z"},
    {"eq-diff1", "?x owl:sameAs ?y, ?x owl:differentFrom ?y -> false"},
    {"eq-diff-same", "?x q:same ?y, ?x owl:differentFrom ?y -> false"},
    {"eq-diff-sym", "?x owl:differentFrom ?y -> ?y owl:differentFrom ?x"},
    {"eq-diff2", "?d a owl:AllDifferent, ?d owl:members ?l -> ?l a q:Different"},
    {"eq-diff3", "?d a owl:AllDifferent, ?d owl:distinctMembers ?l -> ?l a q:Different"},
    {"eq-diff-rest", "?l a q:Different, ?l rdf:rest ?r -> ?r a q:Different"},
    {"eq-diff-list", "?l a q:Different -> ?l a q:List"},
    {"eq-diff-pair", "?l a q:Different, ?l rdf:first ?x, ?l rdf:rest ?r, ?r q:has ?y -> ?x owl:differentFrom ?y"},

    // Lists.
    {"list-rest", "?l a q:List, ?l rdf:rest ?r -> ?r a q:List"},
    {"list-first", "?l a q:List, ?l rdf:first ?x -> ?l q:has ?x"},
    {"list-has", "?l a q:List, ?l rdf:rest ?r, ?r q:has ?x -> ?l q:has ?x"},

    // Properties.
    {"prp-dom", "?p rdfs:domain ?c, ?x ?p ?y -> ?x a ?c"},
    {"prp-rng", "?p rdfs:range ?c, ?x ?p ?y -> ?y a ?c"},
    {"prp-fp", "?p a owl:FunctionalProperty, ?x ?p ?y -> ?x q:atMostOne ?p"},
    {"prp-one", "?x q:atMostOne ?p, ?x ?p ?y, ?x ?p ?z -> ?y q:same ?z"},
    {"prp-ifp", "?p a owl:InverseFunctionalProperty, ?x ?p ?z, ?y ?p ?z -> ?x q:same ?y"},
    {"prp-irp", "?p a owl:IrreflexiveProperty, ?x ?p ?x -> false"},
    {"prp-symp", "?p a owl:SymmetricProperty, ?x ?p ?y -> ?y ?p ?x"},
    {"prp-asyp", "?p a owl:AsymmetricProperty, ?x ?p ?y, ?y ?p ?x -> false"},
    {"prp-trp", "?p a owl:TransitiveProperty, ?x ?p ?y, ?y ?p ?z -> ?x ?p ?z"},
    {"+prp-refl", "?p a owl:ReflexiveProperty, ?x a owl:Thing -> ?x ?p ?x"},
    {"prp-spo1", "?p rdfs:subPropertyOf ?q, ?x ?p ?y -> ?x ?q ?y"},
    {"prp-spo2", "?p owl:propertyChainAxiom ?l, ?x ?l ?y -> ?x ?p ?y"},
    {"prp-chain", "?p owl:propertyChainAxiom ?l -> ?l a q:Chain"},
    {"prp-chain-rest", "?l a q:Chain, ?l rdf:rest ?r -> ?r a q:Chain"},
    {"prp-chain-last", "?l a q:Chain, ?l rdf:rest rdf:nil, ?l rdf:first ?p, ?x ?p ?y -> ?x ?l ?y"},
    {"prp-chain-step", "?l a q:Chain, ?l rdf:rest ?r, ?l rdf:first ?p, ?x ?p ?y, ?y ?r ?z -> ?x ?l ?z"},
    {"prp-eqp", "?p owl:equivalentProperty ?q -> ?p rdfs:subPropertyOf ?q, ?q rdfs:subPropertyOf ?p"},
    {"prp-pdw", "?p owl:propertyDisjointWith ?q, ?x ?p ?y, ?x ?q ?y -> false"},
    {"prp-adp", "?d a owl:AllDisjointProperties, ?d owl:members ?l -> ?l a q:DisjointProperties"},
    {"prp-adp-list", "?l a q:DisjointProperties -> ?l a q:List"},
    {"prp-adp-rest", "?l a q:DisjointProperties, ?l rdf:rest ?r -> ?r a q:DisjointProperties"},
    {"prp-adp-pair", "?l a q:DisjointProperties, ?l rdf:first ?p, ?l rdf:rest ?r, ?r q:has ?q -> ?p owl:propertyDisjointWith ?q"},
    {"prp-inv1", "?p owl:inverseOf ?q, ?x ?p ?y -> ?y ?q ?x"},
    {"prp-inv2", "?p owl:inverseOf ?q -> ?q owl:inverseOf ?p"},
    {"prp-key", "?c owl:hasKey ?l -> ?l a q:Key"},
    {"prp-key-rest", "?l a q:Key, ?l rdf:rest ?r -> ?r a q:Key"},
    {"prp-key-last", "?l a q:Key, ?l rdf:rest rdf:nil, ?l rdf:first ?p, ?x ?p ?v, ?y ?p ?v -> ?x ?l ?y"},
    {"prp-key-step", "?l a q:Key, ?l rdf:rest ?r, ?l rdf:first ?p, ?x ?p ?v, ?y ?p ?v, ?x ?r ?y -> ?x ?l ?y"},
    {"prp-key-same", "?c owl:hasKey ?l, ?x ?l ?y, ?x a ?c, ?y a ?c -> ?x q:same ?y"},
    {"prp-npa1", "?n owl:sourceIndividual ?x, ?n owl:assertionProperty ?p, ?n owl:targetIndividual ?y, ?x ?p ?y -> false"},
    {"prp-npa2", "?n owl:sourceIndividual ?x, ?n owl:assertionProperty ?p, ?n owl:targetValue ?y, ?x ?p ?y -> false"},

    // Classes: what has an expression is one.
    {"+thing", "?x a owl:NamedIndividual -> ?x a owl:Thing"},
    {"+class-restriction", "?r owl:onProperty ?p -> ?r a owl:Class"},
    {"cls-nothing2", "?x a owl:Nothing -> false"},
    {"cls-int", "?c owl:intersectionOf ?l -> ?c a owl:Class, ?l a q:List, ?l a q:All"},
    {"cls-int-rest", "?l a q:All, ?l rdf:rest ?r -> ?r a q:All"},
    {"cls-int-last", "?l a q:All, ?l rdf:rest rdf:nil, ?l rdf:first ?c, ?x a ?c -> ?x q:inAll ?l"},
    {"cls-int-step", "?l a q:All, ?l rdf:rest ?r, ?l rdf:first ?c, ?x a ?c, ?x q:inAll ?r -> ?x q:inAll ?l"},
    {"cls-int1", "?c owl:intersectionOf ?l, ?x q:inAll ?l -> ?x a ?c"},
    {"scm-int", "?c owl:intersectionOf ?l, ?l q:has ?d -> ?c rdfs:subClassOf ?d"},
    {"+scm-int-last", "?l a q:All, ?l rdf:rest rdf:nil, ?l rdf:first ?c, ?s rdfs:subClassOf ?c -> ?s q:belowAll ?l"},
    {"+scm-int-step", "?l a q:All, ?l rdf:rest ?r, ?l rdf:first ?c, ?s rdfs:subClassOf ?c, ?s q:belowAll ?r -> ?s q:belowAll ?l"},
    {"+scm-int-sub", "?c owl:intersectionOf ?l, ?s q:belowAll ?l -> ?s rdfs:subClassOf ?c"},
    {"cls-uni", "?c owl:unionOf ?l -> ?c a owl:Class, ?l a q:List, ?l a q:Any"},
    {"scm-uni", "?c owl:unionOf ?l, ?l q:has ?d -> ?d rdfs:subClassOf ?c"},
    {"+scm-uni-rest", "?l a q:Any, ?l rdf:rest ?r -> ?r a q:Any"},
    {"+scm-uni-last", "?l a q:Any, ?l rdf:rest rdf:nil, ?l rdf:first ?c, ?c rdfs:subClassOf ?s -> ?l q:allBelow ?s"},
    {"+scm-uni-step", "?l a q:Any, ?l rdf:rest ?r, ?l rdf:first ?c, ?c rdfs:subClassOf ?s, ?r q:allBelow ?s -> ?l q:allBelow ?s"},
    {"+scm-uni-sub", "?c owl:unionOf ?l, ?l q:allBelow ?s -> ?c rdfs:subClassOf ?s"},
    {"cls-oo", "?c owl:oneOf ?l -> ?c a owl:Class, ?l a q:List"},
    {"cls-oo-has", "?c owl:oneOf ?l, ?l q:has ?x -> ?x a ?c"},
    {"+cls-com", "?c owl:complementOf ?d -> ?c a owl:Class, ?d owl:complementOf ?c, ?c owl:disjointWith ?d"},
    {"+cls-com-sub", "?n owl:complementOf ?d, ?c owl:disjointWith ?d -> ?c rdfs:subClassOf ?n"},
    {"cax-dw", "?c owl:disjointWith ?d, ?x a ?c, ?x a ?d -> false"},
    {"+cax-dw-sym", "?c owl:disjointWith ?d -> ?d owl:disjointWith ?c"},
    {"+cax-dw-sub", "?c owl:disjointWith ?d, ?s rdfs:subClassOf ?c -> ?s owl:disjointWith ?d"},
    {"cax-adc", "?d a owl:AllDisjointClasses, ?d owl:members ?l -> ?l a q:Disjoint"},
    {"+disjoint-union", "?c owl:disjointUnionOf ?l -> ?c owl:unionOf ?l, ?l a q:Disjoint"},
    {"cax-adc-list", "?l a q:Disjoint -> ?l a q:List"},
    {"cax-adc-rest", "?l a q:Disjoint, ?l rdf:rest ?r -> ?r a q:Disjoint"},
    {"cax-adc-pair", "?l a q:Disjoint, ?l rdf:first ?c, ?l rdf:rest ?r, ?r q:has ?d -> ?c owl:disjointWith ?d"},

    // Restrictions.
    {"cls-svf", "?r owl:someValuesFrom ?c -> ?r q:some ?c"},
    {"+cls-minc", "?r owl:minCardinality 1 -> ?r q:some owl:Thing"},
    {"+cls-minqc", "?r owl:minQualifiedCardinality 1, ?r owl:onClass ?c -> ?r q:some ?c"},
    {"cls-svf1", "?r q:some ?c, ?r owl:onProperty ?p, ?x ?p ?y, ?y a ?c -> ?x a ?r"},
    {"cls-svf2", "?r q:some owl:Thing, ?r owl:onProperty ?p, ?x ?p ?y -> ?x a ?r"},
    {"cls-avf", "?r owl:allValuesFrom ?c, ?r owl:onProperty ?p, ?x a ?r, ?x ?p ?y -> ?y a ?c"},
    {"+cls-avf-one", "?x q:atMostOne ?p, ?x ?p ?y, ?r owl:onProperty ?p, ?r owl:allValuesFrom ?c, ?y a ?c -> ?x a ?r"},
    {"+cls-avf-oo", "?r owl:allValuesFrom ?c, ?c owl:oneOf ?l, ?l rdf:rest rdf:nil, ?r owl:onProperty ?p, ?x a ?r -> ?x q:atMostOne ?p"},
    {"cls-hv1", "?r owl:hasValue ?v, ?r owl:onProperty ?p, ?x a ?r -> ?x ?p ?v"},
    {"cls-hv2", "?r owl:hasValue ?v, ?r owl:onProperty ?p, ?x ?p ?v -> ?x a ?r"},
    {"cls-maxc1", "?r owl:maxCardinality 0, ?r owl:onProperty ?p, ?x a ?r, ?x ?p ?y -> false"},
    {"cls-maxc2", "?r owl:maxCardinality 1, ?r owl:onProperty ?p, ?x a ?r -> ?x q:atMostOne ?p"},
    {"+cls-maxc-is", "?r owl:maxCardinality 1, ?r owl:onProperty ?p, ?x q:atMostOne ?p -> ?x a ?r"},
    {"cls-maxqc1", "?r owl:maxQualifiedCardinality 0, ?r owl:onProperty ?p, ?r owl:onClass ?c, ?x a ?r, ?x ?p ?y, ?y a ?c -> false"},
    {"cls-maxqc3",
     "?r owl:maxQualifiedCardinality 1, ?r owl:onProperty ?p, ?r owl:onClass ?c, ?x a ?r, ?x ?p ?y, ?y a ?c, ?x ?p ?z, ?z a ?c -> "
     "?y q:same ?z"},
    {"+cls-maxqc-is", "?r owl:maxQualifiedCardinality 1, ?r owl:onProperty ?p, ?x q:atMostOne ?p -> ?x a ?r"},
    {"+cls-maxc-fp", "?r owl:maxCardinality 1, ?r owl:onProperty ?p, ?p a owl:FunctionalProperty -> owl:Thing rdfs:subClassOf ?r"},
    {"+cls-maxqc-fp",
     "?r owl:maxQualifiedCardinality 1, ?r owl:onProperty ?p, ?p a owl:FunctionalProperty -> owl:Thing rdfs:subClassOf ?r"},
    {"+cls-card", "?r owl:cardinality 1, ?r owl:onProperty ?p, ?x a ?r -> ?x q:atMostOne ?p"},
    {"+cls-card-is", "?r owl:cardinality 1, ?r owl:onProperty ?p, ?x q:atMostOne ?p, ?x ?p ?y -> ?x a ?r"},
    {"+cls-card-some", "?r owl:cardinality 1, ?r owl:onProperty ?p, ?s owl:onProperty ?p, ?s q:some owl:Thing -> ?r rdfs:subClassOf ?s"},
    {"+cls-qcard-is",
     "?r owl:qualifiedCardinality 1, ?r owl:onProperty ?p, ?r owl:onClass ?c, ?x q:atMostOne ?p, ?x ?p ?y, ?y a ?c -> ?x a ?r"},
    {"+cls-qcard-some",
     "?r owl:qualifiedCardinality 1, ?r owl:onProperty ?p, ?r owl:onClass ?c, ?s owl:onProperty ?p, ?s q:some ?d, ?c rdfs:subClassOf ?d "
     "-> ?r rdfs:subClassOf ?s"},

    // Of classes and properties among each other.
    {"cax-sco", "?c rdfs:subClassOf ?d, ?x a ?c -> ?x a ?d"},
    {"scm-cls", "?c a owl:Class -> ?c rdfs:subClassOf ?c, ?c rdfs:subClassOf owl:Thing, owl:Nothing rdfs:subClassOf ?c"},
    {"scm-sco", "?c rdfs:subClassOf ?d, ?d rdfs:subClassOf ?e -> ?c rdfs:subClassOf ?e"},
    {"scm-eqc1", "?c owl:equivalentClass ?d -> ?c rdfs:subClassOf ?d, ?d rdfs:subClassOf ?c"},
    {"scm-eqc2", "?c rdfs:subClassOf ?d, ?d rdfs:subClassOf ?c -> ?c owl:equivalentClass ?d"},
    {"scm-op", "?p a owl:ObjectProperty -> ?p rdfs:subPropertyOf ?p, ?p rdfs:domain owl:Thing, ?p rdfs:range owl:Thing"},
    {"scm-dp", "?p a owl:DatatypeProperty -> ?p rdfs:subPropertyOf ?p, ?p rdfs:domain owl:Thing"},
    {"scm-spo", "?p rdfs:subPropertyOf ?q, ?q rdfs:subPropertyOf ?r -> ?p rdfs:subPropertyOf ?r"},
    {"scm-eqp2", "?p rdfs:subPropertyOf ?q, ?q rdfs:subPropertyOf ?p -> ?p owl:equivalentProperty ?q"},
    {"scm-dom1", "?p rdfs:domain ?c, ?c rdfs:subClassOf ?d -> ?p rdfs:domain ?d"},
    {"scm-dom2", "?p rdfs:domain ?c, ?q rdfs:subPropertyOf ?p -> ?q rdfs:domain ?c"},
    {"scm-rng1", "?p rdfs:range ?c, ?c rdfs:subClassOf ?d -> ?p rdfs:range ?d"},
    {"scm-rng2", "?p rdfs:range ?c, ?q rdfs:subPropertyOf ?p -> ?q rdfs:range ?c"},
    {"+scm-inv-dom", "?p owl:inverseOf ?q, ?p rdfs:domain ?c -> ?q rdfs:range ?c"},
    {"+scm-inv-rng", "?p owl:inverseOf ?q, ?p rdfs:range ?c -> ?q rdfs:domain ?c"},
    {"scm-svf1",
     "?r q:some ?c, ?r owl:onProperty ?p, ?s owl:onProperty ?p, ?s q:some ?d, ?c rdfs:subClassOf ?d -> ?r rdfs:subClassOf ?s"},
    {"scm-svf2",
     "?r q:some ?c, ?r owl:onProperty ?p, ?p rdfs:subPropertyOf ?q, ?s owl:onProperty ?q, ?s q:some ?c -> ?r rdfs:subClassOf ?s"},
    {"scm-avf1",
     "?r owl:allValuesFrom ?c, ?r owl:onProperty ?p, ?s owl:onProperty ?p, ?s owl:allValuesFrom ?d, ?c rdfs:subClassOf ?d -> "
     "?r rdfs:subClassOf ?s"},
    {"scm-avf2",
     "?r owl:allValuesFrom ?c, ?r owl:onProperty ?p, ?p rdfs:subPropertyOf ?q, ?s owl:onProperty ?q, ?s owl:allValuesFrom ?c -> "
     "?s rdfs:subClassOf ?r"},
    {"scm-hv",
     "?r owl:hasValue ?v, ?r owl:onProperty ?p, ?p rdfs:subPropertyOf ?q, ?s owl:onProperty ?q, ?s owl:hasValue ?v -> ?r rdfs:subClassOf ?s"},
};

}  // namespace

const std::span<const Rule> kOwlRules = kOwl;

}  // namespace quadraft::sparql
