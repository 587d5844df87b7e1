// Vectors as literals, and the scores of two vectors (docs/vector-search.md).
//
//   std::vector<float> a, b;
//   QR_RETURN_IF_ERROR(ParseVector("[0.12, -0.5, 0.33]", &a));
//   const double score = Score(search::Metric::kCosine, a, b);   // NaN if there is none.
#ifndef QUADRAFT_CORE_VECTOR_VECTOR_H_
#define QUADRAFT_CORE_VECTOR_VECTOR_H_

#include <span>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/rdf/term_view.h"
#include "core/search/definition.h"

namespace quadraft::vectors {

inline constexpr std::string_view kVectorDatatype = "urn:quadraft:vector";
// This allows 256 bytes for each component of the longest vector.
inline constexpr size_t kVectorTextBytesMax = size_t{1} << 20;

// Replaces *components by those of `text`, each rounded to the nearest float. The text has 1 to
// search::kDimensionsMax finite decimal numbers between square brackets, separated by commas.
// Returns InvalidArgument, with the position, for any other text.
Status ParseVector(std::string_view text, std::vector<float>* components);

// Returns true, and sets *components, if the term is a well-formed literal of kVectorDatatype.
bool ReadVector(const rdf::TermView& term, std::vector<float>* components);

// Returns the cosine, the dot product or the Euclidean distance. Returns NaN if the lengths
// differ, and for the cosine of a zero vector. Every other result is finite, is the same on every
// processor, and does not depend on the order of the two arguments.
double Score(search::Metric metric, std::span<const float> a, std::span<const float> b);

}  // namespace quadraft::vectors

#endif  // QUADRAFT_CORE_VECTOR_VECTOR_H_
