#include "core/geo/geo_search.h"

#include <cmath>
#include <map>
#include <utility>

#include "core/base/mutant.h"
#include "core/geo/candidates.h"
#include "core/geo/cells.h"
#include "core/geo/coordinates.h"
#include "core/geo/distance_bounds.h"
#include "core/geo/literal.h"
#include "core/geo/measures.h"
#include "core/geo/projection.h"
#include "core/geo/relations.h"

namespace quadraft::geo {
namespace {

using Hits = std::vector<search::Hit>;

// A ranking reads so many candidates at first, and twice as many in each further round.
constexpr size_t kFirstRound = 16;
constexpr size_t kRoundMax = 4096;

const Relation* RelationOfIri(std::string_view iri) {
  if (!iri.starts_with(kFunctionNamespace)) return nullptr;
  return FindRelation(iri.substr(kFunctionNamespace.size()));
}

// Returns a box in CRS84 around a figure whose system NeedsProjection.
Box CoverOf(const Figure& figure) {
  const Box cover = CoverInDegrees(figure.system(), figure.box());
  return kWorld.Covers(cover) ? cover : kWorld;
}

// Returns the literals whose boxes are kInside, and those of the undecided ones that pass `test`.
// InvalidArgument from `test` is an expression error, which does not pass.
StatusOr<Hits> FindMatches(search::Corpus& corpus, const search::Indexer& indexer,
                           const Selection& selection, SideTest side_of, KeptFigures* kept,
                           absl::FunctionRef<StatusOr<bool>(Figure&)> test) {
  std::vector<TermId> matches, undecided;
  QR_RETURN_IF_ERROR(VisitCandidates(
      corpus, indexer, selection, side_of,
      [&](TermId literal, const Box&, Side side) {
        (side == Side::kInside ? matches : undecided).push_back(literal);
      },
      [&] { return (matches.size() + undecided.size()) * 2 * sizeof(search::Hit); }));
  QR_RETURN_IF_ERROR(ReadFigures(
      corpus, std::move(undecided), kept, [&](TermId literal, uint32_t, Figure* figure) {
        const StatusOr<bool> passes = figure != nullptr ? test(*figure) : false;
        if (passes.value_or(false)) matches.push_back(literal);
        return absl::IsInvalidArgument(passes.status()) ? OkStatus() : passes.status();
      }));
  SortDistinct(&matches);
  Hits hits;
  hits.reserve(matches.size());
  for (const TermId literal : matches) hits.push_back({literal});
  return hits;
}

class TestSearch final : public search::Search {
 public:
  TestSearch(const search::Indexer& indexer, const GeoRequest& request, Geometry other)
      : indexer_(indexer),
        relation_(*RelationOfIri(request.function)),
        indexed_first_(request.indexed_first),
        kept_(request.kept),
        other_(std::move(other)) {}

  StatusOr<Hits> Find(search::Corpus& corpus, std::span<const uint64_t>,
                      std::optional<uint64_t>) override {
    const auto test = [&](Figure& figure) {
      return indexed_first_ ? Holds(relation_, figure, other_) : Holds(relation_, other_, figure);
    };
    if (other_.empty()) {
      if (relation_.kind != Relation::Kind::kEquals) return Hits();
      return FindMatches(
          corpus, indexer_, {.key = kEmptyKey}, [](const Box&) { return Side::kInside; }, kept_,
          test);
    }
    if (NeedsProjection(other_.system())) {
      const Box cover = CoverOf(other_);
      return FindMatches(
          corpus, indexer_, {{cover}, kBeyondKey},
          [&](const Box& box) { return cover.Intersects(box) ? Side::kUnknown : Side::kOutside; },
          kept_, test);
    }
    const bool geographic = other_.system().geographic();
    const Selection selection =
        geographic ? Selection{{other_.box()}, kBeyondKey} : Selection{.key = kOtherSystemKey};
    // The key of other systems does not say which one a literal has, so it must be read.
    const bool inside_matches = geographic && HoldsInside(relation_, indexed_first_) == true;
    const Region* const region = other_.AsRegion().value_or(nullptr);
    const auto side_of = [&](const Box& box) {
      if (!other_.box().Intersects(box)) return Side::kOutside;
      const Side side = region != nullptr ? region->SideOf(box) : Side::kUnknown;
      if (side != Side::kInside || inside_matches) return side;
      return HoldsInside(relation_, indexed_first_) == false ? Side::kOutside : Side::kUnknown;
    };
    return FindMatches(corpus, indexer_, selection, side_of, kept_, test);
  }

 private:
  const search::Indexer& indexer_;
  const Relation& relation_;
  const bool indexed_first_;
  KeptFigures* const kept_;
  Figure other_;
};

// Keeps the least distances that together have `limit` quads.
class NearestQuads {
 public:
  explicit NearestQuads(uint64_t limit) : limit_(limit) {}

  void Add(double distance, uint32_t quads) {
    quads_at_[distance] += quads;
    quads_ += quads;
    while (quads_at_.size() > 1 && quads_ - quads_at_.rbegin()->second >= limit_) {
      quads_ -= quads_at_.rbegin()->second;
      quads_at_.erase(std::prev(quads_at_.end()));
    }
  }
  // A literal beyond this distance is not needed.
  double cutoff() const {
    return quads_ >= limit_ && quads_ > 0 ? quads_at_.rbegin()->first : Box::kInfinity;
  }

 private:
  const uint64_t limit_;
  uint64_t quads_ = 0;
  std::map<double, uint64_t> quads_at_;
};

class DistanceSearch final : public search::Search {
 public:
  DistanceSearch(const search::Indexer& indexer, const GeoRequest& request, const Unit& unit,
                 Geometry other)
      : indexer_(indexer),
        nearest_(request.kind == GeoRequest::Kind::kNearest),
        indexed_first_(request.indexed_first),
        inclusive_(nearest_ || request.inclusive),
        radius_(nearest_ ? Box::kInfinity : request.radius),
        unit_(unit),
        kept_(request.kept),
        other_(std::move(other)) {}

  bool prefers_low_scores() const override { return true; }

  StatusOr<Hits> Find(search::Corpus& corpus, std::span<const uint64_t>,
                      std::optional<uint64_t> limit) override {
    const bool is_projected = NeedsProjection(other_.system());
    const bool measurable =
        !other_.empty() && (is_projected || CheckMeasurable(other_, SurfaceOf(unit_)).ok());
    if (!measurable || std::isnan(radius_) || radius_ < 0) return Errors(corpus, {});
    // A distance in the plane of a projection may be a little shorter than that on the ellipsoid,
    // and much longer outside the projection's area of use.
    Unit longest = unit_;
    if (is_projected) longest.size *= 1 + 2 * kScaleErrorMax;
    const DistanceBounds bounds(is_projected ? CoverOf(other_) : other_.box(), longest);
    const Selection selection = {bounds.WindowsWithin(radius_), kBeyondKey};
    const double nearer = is_projected ? 0 : bounds.SurelyNearer(radius_);
    const double farther = bounds.SurelyFarther(radius_);
    const auto side_of = [&](const Box& box) {
      if (nearest_) return Side::kUnknown;
      if (bounds.Low(box) > farther) return Side::kOutside;
      return bounds.High(box) < nearer ? Side::kInside : Side::kUnknown;
    };
    if (!nearest_ && !limit) {
      return FindMatches(corpus, indexer_, selection, side_of, kept_,
                         [&](Figure& at) -> StatusOr<bool> {
                           QR_ASSIGN_OR_RETURN(const double distance, DistanceTo(at, corpus));
                           return InRadius(distance);
                         });
    }
    std::vector<Candidate> candidates;
    QR_RETURN_IF_ERROR(VisitCandidates(
        corpus, indexer_, selection, side_of,
        [&](TermId literal, const Box& box, Side) {
          candidates.emplace_back(bounds.Low(box), literal);
        },
        [&] { return candidates.size() * 2 * sizeof(Candidate); }));
    QR_ASSIGN_OR_RETURN(Hits hits, Errors(corpus, candidates));
    QR_RETURN_IF_ERROR(
        Rank(corpus, bounds, std::move(candidates), limit.value_or(UINT64_MAX), &hits));
    return hits;
  }

 private:
  // This is the lowest level of distance that a literal's box allows, and the literal.
  using Candidate = std::pair<double, TermId>;

  bool InRadius(double distance) const {
    return inclusive_ ? distance <= radius_ : distance < radius_;
  }

  StatusOr<double> DistanceTo(Figure& figure, search::Corpus& corpus) {
    const auto count = [&](size_t work) { return corpus.CountWork(work); };
    return indexed_first_ ? Distance(figure, other_, unit_, count)
                          : Distance(other_, figure, unit_, count);
  }

  // For kNearest, returns the literals that have no distance because they are no candidates.
  StatusOr<Hits> Errors(search::Corpus& corpus, const std::vector<Candidate>& candidates) const {
    Hits hits;
    if (!nearest_) return hits;
    std::vector<TermId> literals;
    literals.reserve(candidates.size());
    for (const Candidate& candidate : candidates) literals.push_back(candidate.second);
    QR_ASSIGN_OR_RETURN(literals, LiteralsBesides(corpus, std::move(literals)));
    for (const TermId literal : literals) hits.push_back({literal, std::nan("")});
    return hits;
  }

  // Reads the candidates in the order of their bounds, until no other can be among the nearest.
  Status Rank(search::Corpus& corpus, const DistanceBounds& bounds, std::vector<Candidate> heap,
              uint64_t limit, Hits* hits) {
    NearestQuads best(limit);
    const auto score = [&](TermId literal, uint32_t quads, Figure* figure) -> Status {
      const StatusOr<double> distance =
          figure != nullptr ? DistanceTo(*figure, corpus) : InvalidArgument("malformed");
      if (absl::IsInvalidArgument(distance.status())) {
        if (nearest_) hits->push_back({literal, std::nan("")});
        return OkStatus();
      }
      if (!distance.ok() || !InRadius(*distance)) return distance.status();
      hits->push_back({literal, *distance});
      if (limit != UINT64_MAX) best.Add(*distance, quads);
      return OkStatus();
    };
    std::ranges::make_heap(heap, std::greater());
    std::optional<Candidate> last;
    for (size_t round = kFirstRound;; round = std::min(2 * round, kRoundMax)) {
      const double farther = bounds.SurelyFarther(best.cutoff());
      std::vector<TermId> literals;
      for (; literals.size() < round && !heap.empty() && heap[0].first <= farther;
           heap.pop_back()) {
        if (std::exchange(last, heap[0]) != heap[0]) literals.push_back(heap[0].second);
        std::ranges::pop_heap(heap, std::greater());
      }
      if (literals.empty()) break;
      QR_RETURN_IF_ERROR(ReadFigures(corpus, std::move(literals), kept_, score));
    }
    std::erase_if(*hits, [&](const search::Hit& hit) { return hit.score > best.cutoff(); });
    return OkStatus();
  }

  const search::Indexer& indexer_;
  const bool nearest_, indexed_first_, inclusive_;
  const double radius_;
  const Unit unit_;
  KeptFigures* const kept_;
  Figure other_;
};

}  // namespace

bool ImpliesContact(std::string_view function_iri) {
  const Relation* const relation = RelationOfIri(function_iri);
  return relation != nullptr && (!HoldsApart(*relation) || QR_MUTANT("disjoint-uses-index"));
}

StatusOr<std::unique_ptr<search::Search>> NewGeoSearch(const search::Indexer& indexer,
                                                       const GeoRequest& request) {
  QR_ASSIGN_OR_RETURN(Geometry other, ParseTerm(rdf::TermView::Of(request.other)));
  if (request.kind == GeoRequest::Kind::kTest) {
    if (!ImpliesContact(request.function)) {
      return InvalidArgument("a spatial index cannot answer <", request.function, ">");
    }
    return std::unique_ptr<search::Search>(
        std::make_unique<TestSearch>(indexer, request, std::move(other)));
  }
  QR_ASSIGN_OR_RETURN(const Unit unit,
                      request.unit ? UnitOfTerm(rdf::TermView::Of(*request.unit)) : kMetre);
  if (unit.kind == Unit::Kind::kArea) {
    return InvalidArgument("<", request.unit->value, "> is a unit of area, not of distance");
  }
  if (request.kind >= GeoRequest::Kind::kLatitudes) {
    Figure figure(std::move(other));
    QR_RETURN_IF_ERROR(CheckMeasurable(figure, SurfaceOf(unit)));
    if (figure.empty() || request.radius < 0) return InvalidArgument("no point is within reach");
    return NewCoordinateSearch(indexer,
                               DistanceBounds(figure.box(), unit).WindowsWithin(request.radius),
                               request.kind == GeoRequest::Kind::kLatitudes);
  }
  return std::unique_ptr<search::Search>(
      std::make_unique<DistanceSearch>(indexer, request, unit, std::move(other)));
}

}  // namespace quadraft::geo
