#include "core/geo/candidates.h"

#include <utility>

#include "core/geo/budget.h"
#include "core/geo/cells.h"
#include "core/geo/literal.h"

namespace quadraft::geo {
namespace {

// A set of ids is kept as a bitmap if that takes at most so many bits for each.
constexpr uint64_t kBitsPerIdMax = 128;

// Returns true for the keys of literals that a search cannot compare with its geometry.
bool IsSkippedKey(std::string_view key, const Selection& selection) {
  return key == kMalformedKey || (key == kOtherSystemKey && !selection.windows.empty());
}

// Tells the budget if one of those literals has a quad.
Status NoteSkipped(search::Corpus& corpus, const search::Companions& companions,
                   const Selection& selection) {
  std::vector<uint32_t> quads;
  const auto wanted = [&](std::string_view key) {
    return Budget::AwaitsSkip() && IsSkippedKey(key, selection);
  };
  const auto visit = [&](const search::PostingList& list) -> Status {
    QR_RETURN_IF_ERROR(corpus.CountQuads(list.ids, &quads));
    const bool has_quad = std::ranges::any_of(quads, [](uint32_t count) { return count > 0; });
    return has_quad ? Budget::Skip(OkStatus()) : OkStatus();
  };
  for (const auto& companion : companions) {
    for (const std::string_view key : {kMalformedKey, kOtherSystemKey})
      QR_RETURN_IF_ERROR(companion->VisitSome(search::KeyRange::Only(key), wanted, visit));
  }
  return OkStatus();
}

}  // namespace

Status VisitCandidates(search::Corpus& corpus, const search::Indexer& indexer,
                       const Selection& selection, SideTest side_of, CandidateSink add,
                       absl::FunctionRef<size_t()> held) {
  std::vector<search::KeyRange> ranges;
  for (const Box& window : selection.windows) AppendRangesOver(window, &ranges);
  if (!selection.key.empty()) ranges.push_back(search::KeyRange::Only(selection.key));
  const auto needed = [&](std::string_view key, std::string_view payload) {
    if (IsSkippedKey(key, selection)) return true;
    return (key.starts_with(kRootKey) ? !selection.windows.empty() : key == selection.key) &&
           side_of(BoxOfPayload(payload.data())) != Side::kOutside;
  };
  QR_ASSIGN_OR_RETURN(const search::Companions companions, corpus.CompanionsOf(indexer, needed));
  if (Budget::AwaitsSkip()) QR_RETURN_IF_ERROR(NoteSkipped(corpus, companions, selection));
  // A geometry that matches has a matching point, and is also under the cell of that point.
  const auto wanted = [&](std::string_view key) {
    return !key.starts_with(kRootKey) || side_of(Cell::OfKey(key).Bounds()) != Side::kOutside;
  };
  const auto visit = [&](const search::PostingList& list) -> Status {
    Box inside = list.key.starts_with(kRootKey) ? Cell::OfKey(list.key).Bounds() : Box();
    if (!inside.empty() && side_of(inside) != Side::kInside) inside = Box();
    for (size_t i = 0; i < list.ids.size(); ++i) {
      const Box box = BoxOfPayload(list.payload(i));
      const Side side = inside.Covers(box) ? Side::kInside : side_of(box);
      if (side != Side::kOutside) add(list.ids[i], box, side);
    }
    QR_RETURN_IF_ERROR(corpus.CountWork(list.ids.size() * list.payload_bytes));
    return corpus.Hold(held());
  };
  for (const auto& companion : companions) {
    for (const search::KeyRange& range : ranges) {
      QR_RETURN_IF_ERROR(companion->VisitSome(range, wanted, visit));
    }
  }
  return OkStatus();
}

void SortDistinct(std::vector<TermId>* literals) {
  std::ranges::sort(*literals);
  literals->erase(std::ranges::unique(*literals).begin(), literals->end());
}

Status ReadFigures(
    search::Corpus& corpus, std::vector<TermId> literals, KeptFigures* kept,
    absl::FunctionRef<Status(TermId literal, uint32_t quads, Figure* figure)> visit) {
  if (literals.empty()) return OkStatus();
  SortDistinct(&literals);
  std::vector<uint32_t> quads;
  QR_RETURN_IF_ERROR(corpus.CountQuads(literals, &quads));
  size_t unread = 0;
  for (size_t i = 0; i < literals.size(); ++i) {
    if (quads[i] == 0) continue;
    if (Figure* const figure = kept != nullptr ? kept->Find(literals[i]) : nullptr) {
      QR_RETURN_IF_ERROR(corpus.CountWork(figure->vertices()));
      QR_RETURN_IF_ERROR(visit(literals[i], quads[i], figure));
      continue;
    }
    quads[unread] = quads[i];
    literals[unread++] = literals[i];
  }
  literals.resize(unread);
  return corpus.ReadLiterals(literals, [&](size_t i, const rdf::TermView& literal) -> Status {
    QR_RETURN_IF_ERROR(corpus.CountWork(literal.value.size()));
    StatusOr<Geometry> geometry = ParseTerm(literal);
    if (absl::IsInvalidArgument(geometry.status())) return visit(literals[i], quads[i], nullptr);
    QR_RETURN_IF_ERROR(geometry.status());
    auto figure = std::make_unique<Figure>(*std::move(geometry));
    QR_RETURN_IF_ERROR(visit(literals[i], quads[i], figure.get()));
    if (kept != nullptr) kept->Offer(literals[i], std::move(figure));
    return OkStatus();
  });
}

StatusOr<std::vector<TermId>> LiteralsBesides(search::Corpus& corpus,
                                              std::vector<TermId> literals) {
  QR_ASSIGN_OR_RETURN(std::vector<TermId> others, corpus.AllLiterals());
  if (literals.empty()) return others;
  const auto ends = std::ranges::minmax(literals);
  const uint64_t first = ends.min.value(), span = ends.max.value() - first;
  if (span / kBitsPerIdMax > literals.size()) {
    std::ranges::sort(literals);
    std::erase_if(others, [&](TermId id) { return std::ranges::binary_search(literals, id); });
    return others;
  }
  std::vector<bool> listed(span + 1);
  for (const TermId id : literals) listed[id.value() - first] = true;
  std::erase_if(
      others, [&](TermId id) { return id.value() - first <= span && listed[id.value() - first]; });
  return others;
}

}  // namespace quadraft::geo
