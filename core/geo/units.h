// The units of measure, by their IRIs in the vocabularies of the OGC, QUDT and EPSG.
#ifndef QUADRAFT_CORE_GEO_UNITS_H_
#define QUADRAFT_CORE_GEO_UNITS_H_

#include <cstdint>
#include <optional>
#include <string_view>

#include "core/rdf/term_view.h"

namespace quadraft::geo {

struct Unit {
  enum class Kind : uint8_t { kLength, kAngle, kArea };
  Kind kind = Kind::kLength;
  // The unit has so many metres, degrees or square metres.
  double size = 1;
};
inline constexpr Unit kMetre;

std::optional<Unit> FindUnit(std::string_view iri);
// The term may be an IRI, an xsd:anyURI or a string. Returns InvalidArgument for an unknown unit.
StatusOr<Unit> UnitOfTerm(const rdf::TermView& term);

}  // namespace quadraft::geo

#endif  // QUADRAFT_CORE_GEO_UNITS_H_
