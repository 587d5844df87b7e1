// The DE-9IM matrix of two geometries: the dimensions of the intersections of the first one's
// interior, boundary and exterior with those of the second, row by row, and F for an empty one.
#ifndef QUADRAFT_CORE_GEO_MATRIX_H_
#define QUADRAFT_CORE_GEO_MATRIX_H_

#include <string>

#include "core/geo/figure.h"

namespace quadraft::geo {

// Returns InvalidArgument if GEOS fails.
StatusOr<std::string> MatrixOf(Figure& a, Figure& b);

}  // namespace quadraft::geo

#endif  // QUADRAFT_CORE_GEO_MATRIX_H_
