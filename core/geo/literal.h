// Reads and writes the literals of GeoSPARQL 1.1 (section 10.8): WKT, GeoJSON, GML and KML.
//
//   QR_ASSIGN_OR_RETURN(Geometry geometry, ParseLiteral("POINT(8.54 47.37)", Format::kWkt));
//   geometry.notation.format = Format::kGeoJson;
//   QR_ASSIGN_OR_RETURN(const std::string text, WriteLiteral(geometry));
#ifndef QUADRAFT_CORE_GEO_LITERAL_H_
#define QUADRAFT_CORE_GEO_LITERAL_H_

#include <optional>
#include <string>
#include <string_view>

#include "core/geo/geometry.h"
#include "core/rdf/term_view.h"

namespace quadraft::geo {

std::optional<Format> FormatOfDatatype(std::string_view datatype);
std::string_view DatatypeOf(Format format);

// A blank text is an empty geometry. Returns InvalidArgument, saying why, for a malformed text,
// and ResourceExhausted for one with more than kVerticesMax vertices or members.
StatusOr<Geometry> ParseLiteral(std::string_view text, Format format);
// Also returns InvalidArgument for a term that is not a geometry literal.
StatusOr<Geometry> ParseTerm(const rdf::TermView& term);

// Writes the geometry in its notation. Only WKT keeps measures. GeoJSON and KML are always in
// CRS84, so for them it also returns the errors of a transformation (projection.h).
StatusOr<std::string> WriteLiteral(const Geometry& geometry);

}  // namespace quadraft::geo

#endif  // QUADRAFT_CORE_GEO_LITERAL_H_
