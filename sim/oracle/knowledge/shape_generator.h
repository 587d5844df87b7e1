// Writes small graphs and shapes in which every component of SHACL Core both passes and fails.
// The texts are Turtle that uses the prefixes `:`, `sh:`, `rdf:`, `rdfs:` and `xsd:`.
#ifndef QUADRAFT_SIM_ORACLE_KNOWLEDGE_SHAPE_GENERATOR_H_
#define QUADRAFT_SIM_ORACLE_KNOWLEDGE_SHAPE_GENERATOR_H_

#include <cstdint>
#include <string>
#include <vector>

#include "core/env/random.h"

namespace quadraft::sim::oracle {

class ShapeGenerator {
 public:
  // Portable shapes avoid recursion, which SHACL leaves undefined, and what Jena 4.5 judges against
  // the specification: it applies sh:closed and nested sh:property of a property shape to the focus
  // node, and orders literals that SPARQL does not.
  ShapeGenerator(uint64_t seed, bool portable) : random_(seed, "shapes"), portable_(portable) {}

  std::string Data();
  std::string Shapes();

 private:
  std::string OneOf(const std::vector<std::string>& choices);
  std::string Numbered(const char* prefix, uint64_t count);
  std::string Node() { return Numbered(":n", 8); }
  std::string Class() { return Numbered(":C", 4); }
  std::string Predicate() { return Numbered(":p", 3); }
  std::string Count() { return Numbered("", 3); }
  std::string Literal();
  std::string Value() { return random_.OneIn(2) ? Node() : Literal(); }
  std::string Path();
  // Returns a constraint that means the same for each value node.
  std::string OnValues(const std::string& constraint) const;
  std::string Shape(int depth);
  std::string PropertyShape(int depth);
  std::string Constraint(int depth);

  Random random_;
  const bool portable_;
};

}  // namespace quadraft::sim::oracle

#endif  // QUADRAFT_SIM_ORACLE_KNOWLEDGE_SHAPE_GENERATOR_H_
