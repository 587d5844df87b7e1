// The postings of a spatial index. A literal alone gets coarse cells. Regroup then moves each
// posting up or down the tree by the density of the companion's geometries, so that its lists have
// some dozens of postings in a city and in an ocean alike. A literal keeps the number of its
// postings, on which the store's check relies. A search needs no knowledge of the depths.
#include <utility>

#include "core/base/mutant.h"
#include "core/geo/budget.h"
#include "core/geo/cells.h"
#include "core/geo/coordinates.h"
#include "core/geo/geo_search.h"
#include "core/geo/literal.h"
#include "core/geo/projection.h"
#include "core/search/posting_table.h"

namespace quadraft::geo {
namespace {

// Change this whenever a literal gets other postings, also through a change of a parser.
constexpr std::string_view kPostingsVersion = "geo 3";
// A cell at this depth is 39 km wide at the equator.
constexpr int kFirstDepthMax = 5;
// A cell with more postings hands them down to its children.
constexpr size_t kCellPostingsMax = 256;

struct BoxPosting {
  TermId id;
  Payload payload;
  // The posting may lie under this cell, or under an ancestor of it from `depth_min` on.
  Cell deepest;
  int depth_min = 0;
};

// Returns the cells of a literal before it is regrouped.
absl::InlinedVector<Cell, 4> FirstCells(const Payload& payload) {
  const CellSpan span = CellSpan::Of(BoxOfPayload(payload.data())).At(kFirstDepthMax).Compact();
  absl::InlinedVector<Cell, 4> cells;
  for (uint32_t row = span.min_row; row <= span.max_row; ++row) {
    for (uint32_t column = span.min_column; column <= span.max_column; ++column) {
      cells.push_back({span.depth, column, row});
    }
  }
  return cells;
}

// Returns all postings of the literals. Each may sink as long as one cell covers its part of the
// box. It may rise only if it is its literal's only one, so that no two meet under one key.
std::vector<BoxPosting> PostingsOfBoxes(const std::vector<std::pair<TermId, Payload>>& boxes) {
  std::vector<BoxPosting> postings;
  postings.reserve(boxes.size());
  for (const auto& [id, payload] : boxes) {
    const CellSpan span = CellSpan::Of(BoxOfPayload(payload.data()));
    const auto cells = FirstCells(payload);
    for (Cell cell : cells) {
      const int depth_min = cells.size() == 1 ? 0 : cell.depth;
      while (cell.depth < kCellDepthMax) {
        const CellSpan part = cell.ChildrenIn(span);
        if (part.min_column != part.max_column || part.min_row != part.max_row) break;
        cell = {part.depth, part.min_column, part.min_row};
      }
      postings.push_back({id, payload, cell, depth_min});
    }
  }
  return postings;
}

class CellDivider {
 public:
  CellDivider(search::PostingTable* table, absl::FunctionRef<Status()> interrupted)
      : table_(table), interrupted_(interrupted) {}

  // Appends the postings, whose ids ascend, under the keys of the cell and of its descendants.
  Status Divide(const Cell& cell, std::vector<BoxPosting> postings) {
    if (postings.empty()) return OkStatus();
    const bool crowded = postings.size() > kCellPostingsMax;
    if (crowded) QR_RETURN_IF_ERROR(interrupted_());
    std::vector<BoxPosting> staying;
    std::array<std::vector<BoxPosting>, kCellChildren> children;
    for (const BoxPosting& posting : std::exchange(postings, {})) {
      const Cell& deepest = posting.deepest;
      if (cell.depth >= (crowded ? deepest.depth : posting.depth_min)) {
        staying.push_back(posting);
        continue;
      }
      const int shift = 2 * (deepest.depth - cell.depth - 1);
      children[ChildNumber(deepest.column >> shift, deepest.row >> shift)].push_back(posting);
    }
    Append(cell, staying);
    for (size_t number = 0; number < kCellChildren; ++number) {
      QR_RETURN_IF_ERROR(Divide(cell.Child(number), std::move(children[number])));
    }
    return OkStatus();
  }

 private:
  void Append(const Cell& cell, const std::vector<BoxPosting>& postings) {
    if (postings.empty()) return;
    ids_.clear();
    payloads_.clear();
    for (const BoxPosting& posting : postings) {
      ids_.push_back(posting.id);
      payloads_.append(posting.payload.data(), posting.payload.size());
    }
    table_->Append({cell.Key(), ids_, payloads_.data(), sizeof(Payload)});
  }

  search::PostingTable* const table_;
  absl::FunctionRef<Status()> interrupted_;
  std::vector<TermId> ids_;
  std::string payloads_;
};

class GeoIndexer final : public search::Indexer {
 public:
  explicit GeoIndexer(search::IndexDefinition definition)
      : Indexer(std::move(definition), sizeof(Payload), kPostingsVersion) {}

  bool indexes_numbers() const override { return true; }

  void AddPostings(const rdf::TermView& literal, search::PostingSink add) const override {
    const std::optional<Format> format = FormatOfDatatype(literal.datatype);
    if (!format) return AddCoordinatePosting(literal.value, add);
    const auto post = [&](std::string_view key, const Payload& payload) {
      add(key, std::string_view(payload.data(), payload.size()));
    };
    // Postings outlive the search that has them made, so they must not depend on its limits.
    Budget unlimited;
    const StatusOr<Geometry> geometry = ParseLiteral(literal.value, *format);
    // Every search meets such a literal and fails, as a scan does, instead of leaving it out.
    if (!geometry.ok()) {
      return post(absl::IsInvalidArgument(geometry.status()) ? kMalformedKey : kBeyondKey,
                  PayloadOf(kEverywhere));
    }
    Box box = BoxOf(geometry->shape);
    const ReferenceSystem& system = geometry->notation.system;
    if (system.axes == Axes::kLatitudeLongitude && QR_MUTANT("axes-not-swapped")) {
      box = {box.min_y, box.min_x, box.max_y, box.max_x};
    }
    if (box.empty()) return post(kEmptyKey, Payload{});
    if (!system.geographic()) {
      if (!NeedsProjection(system)) return post(kOtherSystemKey, PayloadOf(box));
      box = CoverInDegrees(system, box);
    }
    const Payload payload = PayloadOf(box);
    if (!kWorld.Covers(box)) return post(kBeyondKey, payload);
    for (const Cell& cell : FirstCells(payload)) post(cell.Key(), payload);
  }

  bool regroups() const override { return true; }

  StatusOr<std::unique_ptr<search::PostingTable>> Regroup(
      const search::PostingTable& postings,
      absl::FunctionRef<Status()> interrupted) const override {
    std::vector<std::pair<TermId, Payload>> boxes;
    boxes.reserve(postings.postings());
    // The keys of cells come before all others.
    size_t number = 0;
    for (; number < postings.key_count(); ++number) {
      const search::PostingList list = postings.ListAt(number);
      if (!list.key.starts_with(kRootKey)) break;
      for (size_t i = 0; i < list.ids.size(); ++i) {
        Payload& payload = boxes.emplace_back(list.ids[i], Payload{}).second;
        std::copy_n(list.payload(i), payload.size(), payload.data());
      }
    }
    QR_RETURN_IF_ERROR(interrupted());
    const auto id_of = [](const auto& box) { return box.first; };
    std::ranges::sort(boxes, {}, id_of);
    boxes.erase(std::ranges::unique(boxes, {}, id_of).begin(), boxes.end());
    auto table = std::make_unique<search::PostingTable>(sizeof(Payload));
    QR_RETURN_IF_ERROR(
        CellDivider(table.get(), interrupted).Divide(Cell(), PostingsOfBoxes(boxes)));
    for (; number < postings.key_count(); ++number) table->Append(postings.ListAt(number));
    return table;
  }
};

}  // namespace

std::unique_ptr<search::Indexer> NewGeoIndexer(search::IndexDefinition definition) {
  return std::make_unique<GeoIndexer>(std::move(definition));
}

}  // namespace quadraft::geo
