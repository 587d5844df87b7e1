// The keys and payloads of a spatial index.
//
// A quadtree divides the world in longitude and latitude. Keys use every second level, so that a
// search looks up half as many ancestors: a cell has 16 children, and its key is 'c' followed by
// the number of the child at each depth. The keys of all cells inside a cell begin with its key.
//
// A geometry lies under up to four cells that together cover its box. The payload is that box as
// four floats, rounded outwards.
#ifndef QUADRAFT_CORE_GEO_CELLS_H_
#define QUADRAFT_CORE_GEO_CELLS_H_

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/geo/geometry.h"
#include "core/search/companion.h"

namespace quadraft::geo {

// A cell at this depth is 38 m wide at the equator.
inline constexpr int kCellDepthMax = 10;
inline constexpr size_t kCellChildren = 16;

inline constexpr std::string_view kRootKey = "c";
inline constexpr std::string_view kEmptyKey = "e";
// This is for malformed literals, so that a search can tell whether it has passed over any.
inline constexpr std::string_view kMalformedKey = "m";
// The keys of numbers begin with the first, and the second is for texts that resemble a coordinate
// (coordinates.h).
inline constexpr std::string_view kCoordinateKey = "n", kMiswrittenKey = "u";
// This is for the systems that the EPSG does not list. The payload has their own coordinates.
inline constexpr std::string_view kOtherSystemKey = "o";
// This is for geometries that leave kWorld, are too large to read, or have no box in CRS84.
inline constexpr std::string_view kBeyondKey = "x";

using Payload = std::array<char, 4 * sizeof(float)>;
Payload PayloadOf(const Box& box);
Box BoxOfPayload(const char* payload);

// The columns and rows of the cells of one depth that cover a box, both ends included.
struct CellSpan {
  int depth = kCellDepthMax;
  uint32_t min_column = 0, min_row = 0, max_column = 0, max_row = 0;

  // Returns the span at kCellDepthMax. What lies beyond kWorld counts for the cells at its edge.
  static CellSpan Of(const Box& box);
  // `lesser_depth` must not be above `depth`.
  CellSpan At(int lesser_depth) const;
  // Returns the deepest span that has at most two columns and two rows.
  CellSpan Compact() const;
};

struct Cell {
  int depth = 0;
  uint32_t column = 0, row = 0;

  // The key must begin with kRootKey.
  static Cell OfKey(std::string_view key);
  std::string Key() const;
  Cell Child(size_t number) const;
  // Returns the part of a span, which must be deeper, that lies in the children of this cell.
  CellSpan ChildrenIn(const CellSpan& span) const;
  // Returns a box that is slightly larger than the cell, to allow for rounding in CellSpan::Of.
  Box Bounds() const;
};

// Returns the number of the cell at this column and row among the children of its parent.
size_t ChildNumber(uint32_t column, uint32_t row);

// Appends ranges that contain the keys of all cells, at any depth, that touch the window.
void AppendRangesOver(const Box& window, std::vector<search::KeyRange>* ranges);

}  // namespace quadraft::geo

#endif  // QUADRAFT_CORE_GEO_CELLS_H_
