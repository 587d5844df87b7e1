// GEOS 3.11 takes each member of a mixed collection for an area if one is, and refuses some such
// collections. Their matrix is therefore put together from those of their points, lines and areas,
// whose interiors the union has made disjoint.
#include "core/geo/matrix.h"

#include <array>
#include <deque>
#include <utility>

#include "core/geo/constructions.h"
#include "core/geo/crossings.h"
#include "core/geo/geos.h"

namespace quadraft::geo {
namespace {

// These are the places of the intersections that involve no exterior.
constexpr std::array<size_t, 4> kInnerEntries = {0, 1, 3, 4};

char Higher(char a, char b) { return a == 'F' || (b != 'F' && b > a) ? b : a; }
char DigitOf(const Shape& shape) { return static_cast<char>('0' + DimensionOf(shape)); }

StatusOr<std::string> MatrixByGeos(Figure& a, Figure& b) {
  QR_RETURN_IF_ERROR(CheckCrossings({&a.shape(), &b.shape()}, "a test of geometries"));
  QR_ASSIGN_OR_RETURN(const GEOSGeometry* const first, a.Valid());
  QR_ASSIGN_OR_RETURN(const GEOSGeometry* const second, b.Valid());
  char* const text = GEOSRelate_r(a.geos().handle(), first, second);
  if (text == nullptr) return a.geos().Error();
  std::string matrix = text;
  GEOSFree_r(a.geos().handle(), text);
  return matrix;
}

std::deque<Figure> FiguresOfLayers(const Shape& valid) {
  std::deque<Figure> figures;
  for (Shape& layer : LayersOf(valid)) {
    if (VertexCount(layer) > 0) figures.emplace_back(Geometry{.shape = std::move(layer)});
  }
  return figures;
}

// Returns the dimension of `figure` if `layers` do not cover it, and else F.
StatusOr<char> DimensionOutside(Figure& figure, std::deque<Figure>& layers) {
  if (figure.empty()) return 'F';
  const Geos& geos = figure.geos();
  QR_ASSIGN_OR_RETURN(const GEOSGeometry* rest, figure.Valid());
  Geos::Owned owned;
  for (Figure& layer : layers) {
    QR_ASSIGN_OR_RETURN(const Shape* const shape, layer.ValidShape());
    if (DimensionOf(*shape) < DimensionOf(figure.shape())) continue;
    QR_ASSIGN_OR_RETURN(const GEOSGeometry* const cover, layer.Valid());
    QR_ASSIGN_OR_RETURN(owned, geos.Apply(GEOSDifference_r, rest, cover));
    rest = owned.get();
  }
  return GEOSisEmpty_r(geos.handle(), rest) == 1 ? 'F' : DigitOf(figure.shape());
}

// Returns the dimensions of the interior and of the boundary of `own` in the exterior of `other`.
StatusOr<std::string> DimensionsOutside(std::deque<Figure>& own, std::deque<Figure>& other) {
  std::string dimensions = "FF";
  for (Figure& layer : own) {
    QR_ASSIGN_OR_RETURN(Shape rim, Boundary(layer));
    Figure boundary({.shape = std::move(rim)});
    QR_ASSIGN_OR_RETURN(const char of_interior, DimensionOutside(layer, other));
    QR_ASSIGN_OR_RETURN(const char of_boundary, DimensionOutside(boundary, other));
    dimensions = {Higher(dimensions[0], of_interior), Higher(dimensions[1], of_boundary)};
  }
  return dimensions;
}

}  // namespace

StatusOr<std::string> MatrixOf(Figure& a, Figure& b) {
  QR_ASSIGN_OR_RETURN(const Shape* const first, a.ValidShape());
  QR_ASSIGN_OR_RETURN(const Shape* const second, b.ValidShape());
  if (first->type != Type::kCollection && second->type != Type::kCollection) {
    return MatrixByGeos(a, b);
  }
  std::deque<Figure> a_layers = FiguresOfLayers(*first), b_layers = FiguresOfLayers(*second);
  QR_ASSIGN_OR_RETURN(const std::string a_outside, DimensionsOutside(a_layers, b_layers));
  QR_ASSIGN_OR_RETURN(const std::string b_outside, DimensionsOutside(b_layers, a_layers));
  std::string matrix = StrCat("FF", a_outside[0], "FF", a_outside[1], b_outside, "2");
  for (Figure& a_layer : a_layers) {
    for (Figure& b_layer : b_layers) {
      QR_ASSIGN_OR_RETURN(const std::string part, MatrixByGeos(a_layer, b_layer));
      for (const size_t entry : kInnerEntries) matrix[entry] = Higher(matrix[entry], part[entry]);
    }
  }
  return matrix;
}

}  // namespace quadraft::geo
