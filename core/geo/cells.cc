#include "core/geo/cells.h"

#include <bit>
#include <cmath>
#include <cstring>

#include "core/base/mutant.h"

namespace quadraft::geo {
namespace {

constexpr uint32_t kDeepestColumns = 1U << (2 * kCellDepthMax);
constexpr double kCellMargin = 1e-9;

static_assert(std::endian::native == std::endian::little, "payloads are little-endian");

// Returns the nearest float that is not on the other side of `value` from `direction`.
float RoundToward(double value, float direction) {
  const auto nearest = static_cast<float>(value);
  const bool wrong_side = direction < 0 ? nearest > value : nearest < value;
  return wrong_side ? std::nextafter(nearest, direction) : nearest;
}

uint32_t DeepestIndex(double value, double half_range) {
  const double index = (value + half_range) * (kDeepestColumns / (2 * half_range));
  return static_cast<uint32_t>(std::clamp(index, 0.0, kDeepestColumns - 1.0));
}

}  // namespace

Payload PayloadOf(const Box& box) {
  float up = std::numeric_limits<float>::infinity();
  if (QR_MUTANT("box-rounded-inwards")) up = -up;
  return std::bit_cast<Payload>(std::array{RoundToward(box.min_x, -up), RoundToward(box.min_y, -up),
                                           RoundToward(box.max_x, up), RoundToward(box.max_y, up)});
}

Box BoxOfPayload(const char* payload) {
  std::array<float, 4> numbers{};
  std::memcpy(numbers.data(), payload, sizeof(numbers));
  return {numbers[0], numbers[1], numbers[2], numbers[3]};
}

CellSpan CellSpan::Of(const Box& box) {
  return {kCellDepthMax, DeepestIndex(box.min_x, kWorld.max_x),
          DeepestIndex(box.min_y, kWorld.max_y), DeepestIndex(box.max_x, kWorld.max_x),
          DeepestIndex(box.max_y, kWorld.max_y)};
}

CellSpan CellSpan::At(int lesser_depth) const {
  const int shift = 2 * (depth - lesser_depth);
  return {lesser_depth, min_column >> shift, min_row >> shift, max_column >> shift,
          max_row >> shift};
}

CellSpan CellSpan::Compact() const {
  CellSpan span = *this;
  while (span.max_column > span.min_column + 1 || span.max_row > span.min_row + 1) {
    span = span.At(span.depth - 1);
  }
  return span;
}

// The bits alternate, as in a quadtree, so a box's children lie between those of its corners.
size_t ChildNumber(uint32_t column, uint32_t row) {
  return (column & 1) | (row & 1) << 1 | (column & 2) << 1 | (row & 2) << 2;
}

Cell Cell::Child(size_t number) const {
  const auto bits = static_cast<uint32_t>(number);
  return {depth + 1, column << 2 | (bits & 1) | (bits >> 1 & 2),
          row << 2 | (bits >> 1 & 1) | (bits >> 2 & 2)};
}

Cell Cell::OfKey(std::string_view key) {
  Cell cell;
  for (const char number : key.substr(1, kCellDepthMax)) {
    cell = cell.Child(static_cast<uint8_t>(number));
  }
  return cell;
}

std::string Cell::Key() const {
  std::string key(kRootKey);
  for (int shift = 2 * (depth - 1); shift >= 0; shift -= 2) {
    key.push_back(static_cast<char>(ChildNumber(column >> shift, row >> shift)));
  }
  return key;
}

CellSpan Cell::ChildrenIn(const CellSpan& span) const {
  const CellSpan all = span.At(depth + 1);
  return {all.depth, std::max(all.min_column, 4 * column), std::max(all.min_row, 4 * row),
          std::min(all.max_column, 4 * column + 3), std::min(all.max_row, 4 * row + 3)};
}

Box Cell::Bounds() const {
  const double height = 180.0 / (1U << (2 * depth)), width = 2 * height;
  const double x = kWorld.min_x + column * width, y = kWorld.min_y + row * height;
  return {std::max(x - kCellMargin, kWorld.min_x), std::max(y - kCellMargin, kWorld.min_y),
          std::min(x + width + kCellMargin, kWorld.max_x),
          std::min(y + height + kCellMargin, kWorld.max_y)};
}

void AppendRangesOver(const Box& window, std::vector<search::KeyRange>* ranges) {
  if (!window.Intersects(kWorld)) return;
  const CellSpan deepest = CellSpan::Of(window);
  const int last = deepest.Compact().depth;
  for (int depth = QR_MUTANT("ancestor-cell-missed") ? last : 0; depth <= last; ++depth) {
    const CellSpan span = deepest.At(depth);
    for (uint32_t row = span.min_row; row <= span.max_row; ++row) {
      for (uint32_t column = span.min_column; column <= span.max_column; ++column) {
        const Cell cell = {depth, column, row};
        search::KeyRange& range = ranges->emplace_back(search::KeyRange::Only(cell.Key()));
        if (depth < last || depth == kCellDepthMax) continue;
        // The range goes on to the end of the last child that touches the window.
        const CellSpan children = cell.ChildrenIn(deepest);
        range.high =
            range.low + static_cast<char>(ChildNumber(children.max_column, children.max_row) + 1);
      }
    }
  }
}

}  // namespace quadraft::geo
