// SHACL shapes after they were read from their graph and checked. They hold terms and no ids, and
// never change, so several validations may share them.
//
//   QR_ASSIGN_OR_RETURN(std::shared_ptr<const Shapes> shapes, ReadShapes(triples));
#ifndef QUADRAFT_SPARQL_SHACL_SHAPES_H_
#define QUADRAFT_SPARQL_SHACL_SHAPES_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/base/status.h"
#include "sparql/algebra/algebra.h"
#include "sparql/engine.h"
#include "store/read/read_view.h"

namespace quadraft::sparql::shacl {

class ReadingBudget;

using ShapeId = uint32_t;

// Shapes may refer to each other in chains of this length, and a path may nest this deeply.
inline constexpr size_t kShapeNestingMax = 100;
// A path has at most this many parts, counting a shared blank node each time that it is used.
inline constexpr size_t kPathPartsMax = 1000;

enum class Component : uint8_t {
  // The next ones judge each value node by its term alone (value_tests.h).
  kDatatype,
  kNodeKind,
  kMinExclusive,
  kMinInclusive,
  kMaxExclusive,
  kMaxInclusive,
  kMinLength,
  kMaxLength,
  kPattern,
  kLanguageIn,
  // The next ones judge each value node by lists or by the data.
  kIn,
  kClass,
  kClosed,
  // The next ones judge the value nodes of a focus node together.
  kMinCount,
  kMaxCount,
  kUniqueLang,
  kHasValue,
  kEquals,
  kDisjoint,
  kLessThan,
  kLessThanOrEquals,
  // The next ones ask whether value nodes conform to other shapes.
  kNot,
  kAnd,
  kOr,
  kXone,
  kNode,
  kProperty,
  kQualifiedMinCount,
  kQualifiedMaxCount,
  // This is sh:sparql, or a component that the shapes graph defines.
  kSparql,
};

constexpr bool TestsTerms(Component component) { return component <= Component::kLanguageIn; }
constexpr bool AsksOtherShapes(Component component) {
  return component >= Component::kNot && component <= Component::kQualifiedMaxCount;
}
constexpr bool ComparesProperties(Component component) {
  return component >= Component::kEquals && component <= Component::kLessThanOrEquals;
}

// The query of a constraint or a validator (sparql_constraints.h).
struct ConstraintQuery {
  // This is a SELECT whose solutions are violations, or an ASK that is true for valid values.
  Query query;
  // These variables are pre-bound to constants, which are the parameters and the current shape.
  std::vector<std::pair<std::string, rdf::Term>> constants;
  // These may have placeholders such as {?value}.
  std::vector<rdf::Term> messages;
  // This is the value of sh:sparql, and nullopt for a component.
  std::optional<rdf::Term> source;
};

struct Constraint {
  Component component;
  // Results name this IRI as their source constraint component.
  rdf::Term name;
  // This is the value of the parameter, or the members of its list. kPattern has the flags as a
  // second term, and kClosed has the allowed properties.
  std::vector<rdf::Term> terms = {};
  // This is a count or a length.
  uint64_t number = 0;
  // A qualified count has its value shape, followed by the siblings that exclude a value.
  std::vector<ShapeId> shapes = {};
  std::shared_ptr<const ConstraintQuery> query = nullptr;
};

struct Targets {
  std::vector<rdf::Term> nodes, classes, subjects_of, objects_of;
  // Each of these projects only the focus node.
  std::vector<Query> queries;

  bool empty() const {
    return nodes.empty() && classes.empty() && subjects_of.empty() && objects_of.empty() &&
           queries.empty();
  }
};

struct Shape {
  rdf::Term node;
  // This is null for a node shape.
  std::unique_ptr<Path> path;
  rdf::Term severity;
  std::vector<rdf::Term> messages;
  // A deactivated shape has neither targets nor constraints.
  Targets targets;
  std::vector<Constraint> constraints;
  // Shapes that can reach each other have the same number here. It is nullopt unless the shape can
  // reach itself.
  std::optional<uint32_t> cycle;
};

struct Shapes {
  std::vector<Shape> all;
  // These sentences say what was ignored although the author may have meant it to count.
  std::vector<std::string> warnings;
  // This has the shapes graph if a query reads it, and is null otherwise.
  std::shared_ptr<const store::ReadView> view;
  // The shapes take about so much memory.
  size_t bytes = 0;
  // Some shape is an owl:Class, and would target its instances if the graph had OwlClassAxiom.
  bool needs_owl_class_axiom = false;
  // This is Unimplemented if a shape has a constraint of DASH that the graph does not define, or
  // the graph has a link of RDF4J. SHACL ignores both, and a warning says the same.
  Status unenforced;
};

// Returns `owl:Class rdfs:subClassOf rdfs:Class` in the graph. By SHACL's own rules, this triple
// gives an implicit target to each shape of its graph that is an owl:Class.
rdf::Quad OwlClassAxiom(rdf::Term graph);

// Returns InvalidArgument for ill-formed shapes, and Unimplemented for a part of SHACL or of its
// extensions that is not supported. The message names the shape. It also returns the errors of
// the limits, which are the default ones in the first form.
StatusOr<std::shared_ptr<const Shapes>> ReadShapes(std::span<const rdf::Quad> triples);
StatusOr<std::shared_ptr<const Shapes>> ReadShapes(std::span<const rdf::Quad> triples,
                                                   const QueryLimits& limits);
StatusOr<std::shared_ptr<const Shapes>> ReadShapes(std::span<const rdf::Quad> triples,
                                                   ReadingBudget* budget);

}  // namespace quadraft::sparql::shacl

#endif  // QUADRAFT_SPARQL_SHACL_SHAPES_H_
