// The single steps that a property path consists of.
#ifndef QUADRAFT_SPARQL_ALGEBRA_PATH_STEPS_H_
#define QUADRAFT_SPARQL_ALGEBRA_PATH_STEPS_H_

#include <vector>

#include "sparql/algebra/algebra.h"

namespace quadraft::sparql {

// A step along one triple. Exactly one of the pointers is set, and it points into the path.
struct PathStep {
  const rdf::Term* predicate = nullptr;
  const std::vector<rdf::Term>* excluded = nullptr;  // Any other predicate matches.
  bool forward = true;                               // It leads from the subject to the object.
};

// Returns true if the path may join a node to itself without any step.
bool MayHaveLengthZero(const Path& path);
// Returns all steps of the path, which is followed from its end unless `forward` is set.
std::vector<PathStep> AllStepsOf(const Path& path, bool forward);
// Returns the steps that a match of the path may begin with.
std::vector<PathStep> FirstStepsOf(const Path& path);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_ALGEBRA_PATH_STEPS_H_
