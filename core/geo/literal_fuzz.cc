// Parses the input in the format QR_GEO_FORMAT. What is accepted must be written and read again as
// the same shape, and must be safe to index, test and measure.
#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/check.h"
#include "core/geo/geo_search.h"
#include "core/geo/literal.h"
#include "core/geo/measures.h"

#ifndef QR_GEO_FORMAT
#define QR_GEO_FORMAT kWkt
#endif

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace geo = quadraft::geo;
  constexpr geo::Format kFormat = geo::Format::QR_GEO_FORMAT;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const auto geometry = geo::ParseLiteral(text, kFormat);
  if (!geometry.ok()) return 0;
  const std::string written = geo::WriteLiteral(*geometry).value();
  const auto again = geo::ParseLiteral(written, kFormat);
  QR_CHECK(again.ok() && again->shape == geometry->shape) << written;

  size_t keys = 0;
  geo::NewGeoIndexer({.kind = quadraft::search::IndexKind::kGeo})
      ->AddPostings({quadraft::rdf::TermKind::kLiteral, text, geo::DatatypeOf(kFormat)},
                    [&](std::string_view, std::string_view) { ++keys; });
  QR_CHECK(keys >= 1 && keys <= 4) << written;

  geo::Figure figure(*geometry), point({.shape = {geo::Type::kPoint, {{1, 1}}}});
  const auto count = [](size_t) { return quadraft::OkStatus(); };
  QR_CHECK(geo::Distance(figure, point, geo::kMetre, count).value_or(0) >= 0) << written;
  QR_CHECK(geo::Area(figure, geo::kMetre, count).value_or(0) >= 0) << written;
  return 0;
}
