// Compares searches with testing every literal, and shows that this kills the planted bugs.
#include "core/geo/geo_search.h"

#include <cmath>
#include <map>
#include <string>
#include <vector>

#include "core/base/mutant.h"
#include "core/geo/literal.h"
#include "core/geo/measures.h"
#include "core/geo/projection.h"
#include "core/geo/relations.h"
#include "core/geo/testing/random_shapes.h"
#include "core/search/testing/memory_corpus.h"
#include "gtest/gtest.h"

namespace quadraft::geo {
namespace {

using Kind = GeoRequest::Kind;
// An error has the score -1 here.
using Scores = std::map<TermId, double>;

struct Scene {
  Position middle;
  double step;
};
constexpr Scene kScenes[] = {
    {{8.5, 47.3}, 0.01}, {{180, -16.7}, 0.1}, {{-180, 89.3}, 0.1},  {{20.1, -80}, 2.3},
    {{0, 0}, 1e-6},      {{0, 0}, 11.25},     {{-179.9, 60}, 1e-2},
};

rdf::Term Wkt(std::string_view text) { return rdf::Term::Literal(text, DatatypeOf(Format::kWkt)); }

class Trial {
 public:
  Trial(uint64_t seed, const Scene& scene)
      : random_(seed), scene_(scene), shapes_(&random_, scene.middle, scene.step) {
    for (int i = 0; i < 420; ++i) {
      rdf::Term term = LiteralOf(i % 3 == 0 ? shapes_.Any() : shapes_.Of(Type::kPoint));
      if (i % 50 == 7) term = i % 100 == 7 ? Wkt("POINT(1") : rdf::Term::Literal("POINT(0 0)");
      StatusOr<Geometry> geometry = ParseTerm(rdf::TermView::Of(term));
      const TermId id = corpus_.Add(term, static_cast<uint32_t>(random_.Below(6) + 3) / 4);
      figures_[id] = geometry.ok() ? std::make_unique<Figure>(*std::move(geometry)) : nullptr;
    }
    if (seed % 4 != 0) corpus_.Index(*indexer_, seed % 4 == 3 ? 3 : 1);
  }

  // Returns a description of the first search that differs from brute force, or an empty text.
  std::string FirstDifference(size_t* hits) {
    for (const Relation& relation : kRelations) {
      const std::string function = StrCat(kFunctionNamespace, relation.name);
      for (const GeoRequest& request : {TestRequest(function), DistanceRequest()}) {
        if (request.kind == Kind::kTest && !ImpliesContact(function)) continue;
        std::optional<uint64_t> limit;
        if (request.kind == Kind::kNearest || random_.OneIn(4)) limit = 1 + random_.Below(20);
        const Scores expected = BruteForce(request, relation, limit);
        *hits += expected.size();
        if (Found(request, limit) == expected) continue;
        return StrCat(static_cast<int>(request.kind), " ", request.function, " ",
                      request.other.value, " ", request.radius);
      }
    }
    return "";
  }

 private:
  rdf::Term LiteralOf(Shape shape) {
    if (random_.OneIn(40)) shape = {.type = shape.type};
    // Most geometries beyond the 180th meridian move to the other side.
    const Box box = BoxOf(shape);
    if (const double turn = box.min_x > 180 ? -360 : 360;
        (box.min_x > 180 || box.max_x < -180) && !random_.OneIn(5)) {
      ForEachPosition(&shape, [&](Position& at) { at.x += turn; });
    }
    Geometry geometry = {.shape = std::move(shape)};
    geometry.notation.format = static_cast<Format>(random_.Below(6) % 4);
    if (geometry.notation.format == Format::kWkt && random_.OneIn(2)) {
      // The EPSG lacks the code 1, and 3031 is true to scale only near the South Pole.
      constexpr int kCodes[] = {4326, 4326, 4326, 2056, 2056, 3857, 3031, 4258, 32660, 1};
      ReferenceSystem& system = geometry.notation.system;
      system = ReferenceSystem::Named(
          StrCat("urn:ogc:def:crs:EPSG::", kCodes[random_.Below(std::size(kCodes))]));
      if (random_.OneIn(30)) system = ReferenceSystem::Named("urn:floor-plan");
      // The others keep their degrees, which lie elsewhere in that system.
      Shape projected = geometry.shape;
      if (!random_.OneIn(5) && Transform({}, system, &projected).ok()) geometry.shape = projected;
    }
    return rdf::Term::Literal(*WriteLiteral(geometry), DatatypeOf(geometry.notation.format));
  }

  GeoRequest TestRequest(const std::string& function) {
    GeoRequest request = {.function = function, .indexed_first = random_.OneIn(2)};
    request.other = LiteralOf(random_.OneIn(2) ? shapes_.Of(Type::kPolygon) : shapes_.Any());
    return request;
  }

  GeoRequest DistanceRequest() {
    GeoRequest request = {.kind = random_.OneIn(4) ? Kind::kNearest : Kind::kWithinDistance};
    request.indexed_first = random_.OneIn(2);
    request.inclusive = random_.OneIn(2);
    request.other = LiteralOf(random_.OneIn(6) ? shapes_.Any() : shapes_.Of(Type::kPoint));
    request.radius = static_cast<double>(random_.Below(12)) * scene_.step;
    const uint64_t unit = random_.Below(4);
    if (unit < 2) {
      request.unit = rdf::Term::Iri(unit == 0 ? "http://www.opengis.net/def/uom/OGC/1.0/degree"
                                              : "http://qudt.org/vocab/unit/KiloM");
    }
    if (unit > 0) request.radius *= unit == 1 ? 111 : 111'000;
    return request;
  }

  Scores BruteForce(const GeoRequest& request, const Relation& relation,
                    std::optional<uint64_t> limit) {
    Figure other(*ParseTerm(rdf::TermView::Of(request.other)));
    const Unit unit = request.unit ? *UnitOfTerm(rdf::TermView::Of(*request.unit)) : kMetre;
    Scores scores;
    for (const auto& [id, figure] : figures_) {
      if (corpus_.QuadsOf(id) == 0) continue;
      if (request.kind == Kind::kNearest) scores[id] = -1;
      if (figure == nullptr) continue;
      Figure& a = request.indexed_first ? *figure : other;
      Figure& b = request.indexed_first ? other : *figure;
      if (request.kind == Kind::kTest) {
        if (Holds(relation, a, b).value_or(false)) scores[id] = 0;
        continue;
      }
      const StatusOr<double> distance = Distance(a, b, unit, [](size_t) { return OkStatus(); });
      if (!distance.ok()) continue;
      const bool near =
          request.inclusive ? *distance <= request.radius : *distance < request.radius;
      if (near || request.kind == Kind::kNearest) scores[id] = limit ? *distance : 0;
    }
    if (limit) Cut(*limit, &scores);
    return scores;
  }

  // Keeps the errors, and the literals that fewer than `limit` quads beat.
  void Cut(uint64_t limit, Scores* scores) const {
    std::vector<double> best;
    for (const auto& [id, score] : *scores) {
      if (score >= 0) best.insert(best.end(), corpus_.QuadsOf(id), score);
    }
    if (best.size() < limit) return;
    std::ranges::sort(best);
    std::erase_if(*scores, [&](const auto& hit) { return hit.second > best[limit - 1]; });
  }

  Scores Found(GeoRequest request, std::optional<uint64_t> limit) {
    request.kept = &kept_;
    const auto hits = NewGeoSearch(*indexer_, request).value()->Find(corpus_, {}, limit).value();
    Scores scores;
    for (const search::Hit& hit : hits) {
      if (corpus_.QuadsOf(hit.literal) == 0) continue;
      EXPECT_TRUE(scores.emplace(hit.literal, std::isnan(hit.score) ? -1 : hit.score).second);
    }
    return scores;
  }

  Random random_;
  const Scene scene_;
  RandomShapes shapes_;
  const std::unique_ptr<search::Indexer> indexer_ =
      NewGeoIndexer({.kind = search::IndexKind::kGeo});
  search::MemoryCorpus corpus_;
  KeptFigures kept_{[](size_t) { return true; }};
  std::map<TermId, std::unique_ptr<Figure>> figures_;
};

std::string FirstDifferenceOfAll(size_t* hits) {
  for (uint64_t seed = 1; seed <= 2 * std::size(kScenes); ++seed) {
    const std::string difference =
        Trial(seed, kScenes[seed % std::size(kScenes)]).FirstDifference(hits);
    if (!difference.empty()) return StrCat("seed ", seed, ": ", difference);
  }
  return "";
}

TEST(GeoSearchTest, SearchesEqualBruteForce) {
  size_t hits = 0;
  EXPECT_EQ(FirstDifferenceOfAll(&hits), "");
  EXPECT_GT(hits, 5000);
}

TEST(GeoSearchTest, BruteForceKillsThePlantedBugs) {
  for (const char* const name : {"ancestor-cell-missed", "axes-not-swapped", "box-rounded-inwards",
                                 "circle-ends-at-meridian", "disjoint-uses-index"}) {
    SetActiveMutants({name});
    size_t hits = 0;
    EXPECT_NE(FirstDifferenceOfAll(&hits), "") << name;
  }
  SetActiveMutants({});
}

TEST(GeoSearchTest, JoinKeepsAGeometryThatItHasReadTwiceIfThereIsRoom) {
  const auto indexer = NewGeoIndexer({.kind = search::IndexKind::kGeo});
  std::string outline = "POLYGON((0 0";
  for (int x = 1; x <= 50; ++x) StrAppend(&outline, ", ", x, " ", x % 2);
  for (const bool has_room : {true, false}) {
    search::MemoryCorpus corpus;
    corpus.Add(Wkt(outline + ", 50 10, 0 10, 0 0))"));
    KeptFigures kept([has_room](size_t) { return has_room; });
    for (int x = 1; x <= 20; ++x) {
      const GeoRequest request = {.function = StrCat(kFunctionNamespace, "sfContains"),
                                  .other = Wkt(StrCat("POINT(", x, " 0.5)")),
                                  .kept = &kept};
      EXPECT_EQ(NewGeoSearch(*indexer, request).value()->Find(corpus, {}, {})->size(), 1 - x % 2);
    }
    EXPECT_EQ(corpus.literals_read(), has_room ? 2 : 20);
  }
}

TEST(GeoSearchTest, BoxesDecideAlmostAllPointsAndListsHaveDozens) {
  const auto indexer = NewGeoIndexer({.kind = search::IndexKind::kGeo});
  search::MemoryCorpus corpus;
  Random random(1);
  for (int i = 0; i < 30'000; ++i) {
    const double x = 8 + static_cast<double>(random.Below(1'000'000)) / 1e6;
    const double y = 47 + static_cast<double>(random.Below(1'000'000)) / 1e6;
    corpus.Add(Wkt(StrCat("POINT(", x, " ", y, ")")));
  }
  corpus.Index(*indexer);
  const auto companions = corpus.CompanionsOf(*indexer, [](auto, auto) { return true; });
  const size_t keys = static_cast<const search::PostingTable&>(*companions->at(0)).key_count();
  EXPECT_GT(keys, 30'000 / 256);
  EXPECT_LT(keys, 30'000 / 12);
  const GeoRequest triangle = {.function = StrCat(kFunctionNamespace, "sfWithin"),
                               .other = Wkt("POLYGON((8.1 47.1, 8.9 47.2, 8.4 47.9, 8.1 47.1))")};
  const GeoRequest circle = {
      .kind = Kind::kWithinDistance, .other = Wkt("POINT(8.5 47.5)"), .radius = 20'000};
  for (const GeoRequest& request : {triangle, circle}) {
    const uint64_t before = corpus.literals_read();
    const auto hits = NewGeoSearch(*indexer, request).value()->Find(corpus, {}, {}).value();
    EXPECT_GT(hits.size(), 4000);
    EXPECT_LT(corpus.literals_read() - before, hits.size() / 30);
  }
  const uint64_t before = corpus.literals_read();
  const GeoRequest nearest = {.kind = Kind::kNearest, .other = circle.other};
  EXPECT_EQ(NewGeoSearch(*indexer, nearest).value()->Find(corpus, {}, 10)->size(), 10);
  EXPECT_LT(corpus.literals_read() - before, 50);
}

TEST(GeoSearchTest, RegroupingKeepsEachPostingAndCanBeRepeated) {
  const auto indexer = NewGeoIndexer({.kind = search::IndexKind::kGeo});
  const auto lists_of = [](const search::PostingTable& table) {
    std::map<TermId, std::vector<std::string>> payloads;
    for (size_t number = 0; number < table.key_count(); ++number) {
      const search::PostingList list = table.ListAt(number);
      EXPECT_EQ(std::ranges::adjacent_find(list.ids, std::greater_equal()), list.ids.end());
      for (size_t i = 0; i < list.ids.size(); ++i) {
        payloads[list.ids[i]].emplace_back(list.payload(i), list.payload_bytes);
      }
    }
    return payloads;
  };
  Random random(1);
  search::PostingTable::Builder builder(indexer->payload_bytes());
  for (uint64_t id = 1; id <= 7000; ++id) {
    const Scene& scene = kScenes[id % std::size(kScenes)];
    const rdf::Term term =
        Wkt(*WriteLiteral({.shape = RandomShapes(&random, scene.middle, scene.step).Any()}));
    indexer->AddPostings(rdf::TermView::Of(term),
                         [&](auto key, auto payload) { builder.Add(key, TermId(id), payload); });
  }
  const auto go_on = [] { return OkStatus(); };
  const auto first = std::move(builder).Finish();
  const auto once = indexer->Regroup(*first, go_on).value();
  const auto twice = indexer->Regroup(*once, go_on).value();
  EXPECT_TRUE(lists_of(*once) == lists_of(*first));
  EXPECT_TRUE(lists_of(*twice) == lists_of(*first));
  EXPECT_EQ(twice->key_count(), once->key_count());
}

TEST(GeoSearchTest, RefusesMalformedRequests) {
  const auto indexer = NewGeoIndexer({.kind = search::IndexKind::kGeo});
  const auto refusal = [&](const GeoRequest& request) {
    return ToString(NewGeoSearch(*indexer, request).status());
  };
  EXPECT_EQ(refusal({.kind = Kind::kNearest, .other = Wkt("POINT(1 x)")}),
            "INVALID_ARGUMENT: malformed WKT: found \"x)\" at byte 9, expected a number");
  EXPECT_TRUE(refusal({.kind = Kind::kNearest, .other = Wkt(""), .unit = rdf::Term::Iri("urn:u")})
                  .starts_with("INVALID_ARGUMENT: <urn:u> is not a known unit"));
  EXPECT_NE(refusal({.function = StrCat(kFunctionNamespace, "rcc8dc"), .other = Wkt("")}), "OK");
  EXPECT_FALSE(ImpliesContact(StrCat(kFunctionNamespace, "relate")));
}

TEST(GeoSearchTest, LiteralWithTooManyVerticesFailsTheSearchAsItFailsAScan) {
  std::string line = "LINESTRING(0 0";
  for (size_t i = 0; i < kVerticesMax; ++i) line += ",1 1";
  const auto indexer = NewGeoIndexer({.kind = search::IndexKind::kGeo});
  search::MemoryCorpus corpus;
  corpus.Add(Wkt(line + ")"));
  const GeoRequest request = {.function = StrCat(kFunctionNamespace, "sfIntersects"),
                              .other = Wkt("POINT(1 1)")};
  EXPECT_TRUE(absl::IsResourceExhausted(
      NewGeoSearch(*indexer, request).value()->Find(corpus, {}, {}).status()));
}

}  // namespace

}  // namespace quadraft::geo
