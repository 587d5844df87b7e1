#include "sim/oracle/search/search_oracle.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <set>
#include <sstream>
#include <tuple>

#include "absl/strings/str_split.h"
#include "core/rdf/syntax.h"
#include "sparql/results/json_reader.h"

namespace quadraft::sim::oracle {
namespace {

using QuadList = std::vector<rdf::Quad>;

constexpr std::string_view kWkt = "http://www.opengis.net/ont/geosparql#wktLiteral";
constexpr std::array<std::string_view, 9> kWords = {"red",  "fox",    "reed",  "dog",          "a",
                                                    "rest", "forest", "river", "extraordinary"};
constexpr double kIndexedMeanLength = 3, kScoreTolerance = 1e-5;
constexpr uint64_t kSubjects = 40, kGridSize = 9, kDimensions = 4;

rdf::Term Name(std::string_view local) { return rdf::Term::Iri(StrCat("urn:q:", local)); }

// Returns all numbers in a text.
std::vector<double> NumbersIn(std::string text) {
  std::ranges::replace_if(
      text, [](char c) { return c != '.' && c != '-' && (c < '0' || c > '9'); }, ' ');
  std::istringstream in(text);
  std::vector<double> numbers;
  for (double number = 0; in >> number;) numbers.push_back(number);
  return numbers;
}

std::string PolygonOf(const std::vector<double>& box) {
  const auto& [w, s, e, n] = std::tie(box[0], box[1], box[2], box[3]);
  return StrCat("POLYGON((", w, " ", s, ",", e, " ", s, ",", e, " ", n, ",", w, " ", n, ",", w, " ",
                s, "))");
}

bool IsInPolygon(const std::string& point, const std::string& polygon) {
  const std::vector<double> at = NumbersIn(point), ring = NumbersIn(polygon);
  return at[0] > ring[0] && at[1] > ring[1] && at[0] < ring[4] && at[1] < ring[5];
}

double Cosine(const std::string& first, const std::string& second) {
  const std::vector<double> a = NumbersIn(first), b = NumbersIn(second);
  double ab = 0, aa = 0, bb = 0;
  for (size_t i = 0; i < a.size(); ++i) {
    ab += a[i] * b[i];
    aa += a[i] * a[i];
    bb += b[i] * b[i];
  }
  return ab / std::sqrt(aa * bb);
}

std::vector<std::string> WordsOf(const rdf::Term& literal) {
  return absl::StrSplit(literal.value, ' ');
}

bool IsOfFirstKind(const QuadList& visible, const rdf::Term& subject) {
  return std::ranges::count(visible, rdf::Quad{subject, Name("kind"), Name("kind0"), {}}) > 0;
}

}  // namespace

// The graphs of a search: the default graph, one named graph, each of them, or two merged by FROM.
struct SearchOracle::Scope {
  enum class Kind : uint8_t { kDefault, kNamed, kEach, kMerged } kind = Kind::kDefault;

  bool InDataset(const rdf::Term& graph) const { return kind != Kind::kMerged || IsActive(graph); }
  bool IsActive(const rdf::Term& graph) const {
    if (kind == Kind::kDefault || kind == Kind::kEach)
      return graph.is_default_graph() == (kind == Kind::kDefault);
    return graph == Name("g0") || (kind == Kind::kMerged && graph == Name("g1"));
  }
};

struct SearchOracle::Found {
  rdf::Quad quad;
  double score = 0;
};

Status SearchCase::Check(std::string_view json) const {
  QR_ASSIGN_OR_RETURN(const sparql::JsonResults answer, sparql::ReadJsonResults(json));
  std::vector<std::pair<std::string, double>> got, expected = rows;
  for (const auto& cells : answer.rows) {
    auto& [key, score] = got.emplace_back();
    for (size_t i = 0; i < cells.size(); ++i) {
      if (!cells[i]) return Internal("?", answer.variables[i], " is unbound in ", query);
      if (answer.variables[i] == "score") {
        score = std::stod(cells[i]->value);
      } else {
        StrAppend(&key, i == 0 ? "" : " ", cells[i]->value, cells[i]->language);
      }
    }
  }
  std::ranges::sort(got);
  std::ranges::sort(expected);
  const auto [wrong, right] =
      std::ranges::mismatch(got, expected, [](const auto& a, const auto& b) {
        return a.first == b.first && std::abs(a.second - b.second) < kScoreTolerance;
      });
  if (wrong == got.end() && right == expected.end()) return OkStatus();
  const auto text = [](const auto& list, auto row) {
    return row == list.end() ? std::string("no row") : StrCat(row->first, " ", row->second);
  };
  return Internal(got.size(), " rows instead of ", expected.size(), ", and ", text(got, wrong),
                  " instead of ", text(expected, right), " for ", where);
}

search::IndexCatalog SearchOracle::Indexes() {
  return {{{.name = "words",
            .predicates = {Name("label").value, Name("note").value},
            .mean_length = kIndexedMeanLength},
           {.name = "places", .kind = search::IndexKind::kGeo},
           {.name = "vectors",
            .kind = search::IndexKind::kVector,
            .predicates = {Name("vector").value},
            .dimensions = kDimensions}}};
}

std::string SearchOracle::DataUpdate(std::string_view verb, const QuadList& quads) {
  std::string text = StrCat(verb, " DATA {");
  for (const rdf::Quad& quad : quads) {
    const bool named = !quad.graph.is_default_graph();
    if (named) StrAppend(&text, " GRAPH <", quad.graph.value, "> {");
    for (const rdf::Term* const term : {&quad.subject, &quad.predicate, &quad.object}) {
      text += ' ';
      rdf::AppendNTerm(&text, *term);
    }
    text += named ? " }" : " .";
  }
  return text + " }";
}

// Short texts are held in their ids, and the others by the dictionary.
rdf::Term SearchOracle::Text() {
  std::string text;
  for (uint64_t left = 1 + random_.Below(4); left > 0; --left)
    StrAppend(&text, text.empty() ? "" : " ", kWords[random_.Below(kWords.size())]);
  if (random_.OneIn(2)) return rdf::Term::Literal(text);
  return rdf::Term::Literal(text, {}, random_.OneIn(2) ? "en" : "de");
}

std::string SearchOracle::Vector() {
  std::string text;
  for (uint64_t i = 0; i < kDimensions; ++i)
    StrAppend(&text, i == 0 ? "[" : ",", random_.OneIn(2) ? "-" : "", "0.",
              1000 + random_.Below(9000));
  return text + "]";
}

std::vector<double> SearchOracle::Box() {
  const auto below = [this](uint64_t most) { return static_cast<double>(random_.Below(most)); };
  const double west = below(kGridSize - 3) - 4.5, south = below(kGridSize - 3) - 4.5;
  return {west, south, west + 2 + below(6), south + 2 + below(6)};
}

QuadList SearchOracle::Quads(size_t count) {
  QuadList quads;
  const auto grid = [this] { return static_cast<int>(random_.Below(kGridSize)) - 4; };
  while (quads.size() < count) {
    rdf::Quad quad{.subject = Name(StrCat("s", random_.Below(kSubjects)))};
    const uint64_t kind = random_.Below(12);
    if (kind < 5) {
      quad.predicate = Name(kind < 3 ? "label" : "note");
      quad.object = Text();
    } else if (kind < 7) {
      quad.predicate = Name("point");
      const int east = grid();
      quad.object = rdf::Term::Literal(StrCat("POINT(", east, " ", grid(), ")"), kWkt);
    } else if (kind < 8) {
      quad.predicate = Name("area");
      quad.object = rdf::Term::Literal(PolygonOf(Box()), kWkt);
    } else if (kind < 10) {
      quad.predicate = Name("vector");
      quad.object = rdf::Term::Literal(Vector(), "urn:quadraft:vector");
    } else {
      quad.predicate = Name("kind");
      quad.object = Name(StrCat("kind", random_.Below(2)));
    }
    // Equal literals make ties, and equal triples in several graphs must be merged.
    if (!quads.empty() && random_.OneIn(4)) {
      const rdf::Quad& earlier = quads[random_.Below(quads.size())];
      quad = {random_.OneIn(2) ? earlier.subject : quad.subject, earlier.predicate, earlier.object};
    }
    if (random_.OneIn(2)) quad.graph = Name(StrCat("g", random_.Below(3)));
    quads.push_back(std::move(quad));
  }
  return quads;
}

SearchOracle::Scope SearchOracle::AnyScope() {
  return {random_.OneIn(3) ? Scope::Kind::kDefault : static_cast<Scope::Kind>(random_.Below(4))};
}

SearchCase SearchOracle::Finish(std::string kind, std::string before, std::string search,
                                const Scope& scope, std::vector<Found> found, size_t limit,
                                const QuadList& visible) {
  using Kind = Scope::Kind;
  const bool scores = search.find("?score") != std::string::npos;
  const bool joins = scope.kind != Kind::kMerged && random_.OneIn(3);
  const auto key_of = [](const Found& one) {
    const auto& [subject, predicate, object, graph] = one.quad;
    return std::tuple(-static_cast<float>(one.score), object.value, object.language, subject.value,
                      predicate.value);
  };
  std::ranges::sort(found, {}, key_of);
  SearchCase made{.kind = std::move(kind)};
  std::map<std::string, size_t> taken;
  std::set<decltype(key_of(Found()))> triples;
  for (const Found& one : found) {
    const auto& [subject, predicate, object, graph] = one.quad;
    if (!scope.IsActive(graph) ||
        (scope.kind == Kind::kMerged && !triples.insert(key_of(one)).second))
      continue;
    const std::string column = scope.kind == Kind::kEach ? " " + graph.value : "";
    if (++taken[column] > limit || (joins && !IsOfFirstKind(visible, subject))) continue;
    made.rows.emplace_back(StrCat(subject.value, " ", object.value, object.language, column),
                           scores ? one.score : 0);
  }
  if (scope.kind == Kind::kNamed || scope.kind == Kind::kEach)
    search = StrCat("GRAPH ", scope.kind == Kind::kEach ? "?g" : ":g0", " { ", search, " }");
  made.where =
      StrCat("SELECT ?s ?o", scope.kind == Kind::kEach ? " ?g" : "", scores ? " ?score" : "",
             scope.kind == Kind::kMerged ? " FROM :g0 FROM :g1" : "", " { ", before, " ", search,
             joins ? " ?s :kind :kind0" : "", " }");
  return made;
}

SearchCase SearchOracle::TextCase(const QuadList& visible, double mean_length) {
  const Scope scope = AnyScope();
  const bool both = random_.OneIn(2), all = random_.OneIn(3), prefix = random_.OneIn(5),
             english = random_.OneIn(4);
  std::map<std::string, double> weights;
  for (uint64_t left = prefix ? 0 : 1 + random_.Below(3); left > 0; --left)
    weights[std::string(kWords[random_.Below(kWords.size())])] = 0;
  QuadList searched;
  std::ranges::copy_if(visible, std::back_inserter(searched), [&](const rdf::Quad& quad) {
    return (quad.predicate == Name("label") || (both && quad.predicate == Name("note"))) &&
           scope.InDataset(quad.graph);
  });
  std::string words = prefix ? "re*" : "";
  double weight_sum = 0;
  for (auto& [word, weight] : weights) {
    StrAppend(&words, all ? " +" : " ", word);
    double with = 0;
    for (const rdf::Quad& quad : searched)
      with += std::ranges::count(WordsOf(quad.object), word) > 0 ? 1 : 0;
    // lint: allow determinism: scores are compared with a tolerance
    weight = std::log(1 + (static_cast<double>(searched.size()) - with + 0.5) / (with + 0.5));
    weight_sum += weight;
  }
  std::vector<Found> found;
  for (const rdf::Quad& quad : searched) {
    const std::vector<std::string> has = WordsOf(quad.object);
    size_t matched =
        prefix ? std::ranges::count_if(has, [](const auto& word) { return word.starts_with("re"); })
               : 0;
    double score = prefix ? 1 : 0;
    for (const auto& [word, weight] : weights) {
      const auto times = static_cast<double>(std::ranges::count(has, word));
      matched += times > 0 ? 1 : 0;
      score += weight * times /
               (times + 1.2 * (0.25 + 0.75 * static_cast<double>(has.size()) / mean_length)) /
               weight_sum;
    }
    if (matched > 0 && (!all || matched >= weights.size()) &&
        (!english || quad.object.language == "en"))
      found.push_back({quad, score});
  }
  const size_t limit = random_.OneIn(3) ? SIZE_MAX : 1 + random_.Below(8);
  const bool supplied = random_.OneIn(3);
  const std::string search =
      StrCat("(?s ", random_.OneIn(4) ? "[]" : "?score", " ?o) text:query (:label",
             both ? " :note " : " ", supplied ? "?words" : StrCat("'", words, "'"),
             limit == SIZE_MAX ? "" : StrCat(" ", limit), english ? " 'lang:en'" : "", ") .");
  return Finish(weights.size() > 1 ? "several words" : "one word or a prefix",
                supplied ? StrCat("VALUES ?words { '", words, "' }") : "", search, scope,
                std::move(found), limit, visible);
}

SearchCase SearchOracle::NearestCase(const QuadList& visible) {
  const std::string wanted = Vector();
  std::vector<Found> found;
  for (const rdf::Quad& quad : visible) {
    if (quad.predicate == Name("vector"))
      found.push_back({quad, Cosine(quad.object.value, wanted)});
  }
  const size_t limit = 1 + random_.Below(6);
  return Finish(
      "nearest vectors", "",
      StrCat("(?s ?score ?o) qr:nearest (:vector '", wanted, "'^^qr:vector ", limit, ") ."),
      AnyScope(), std::move(found), limit, visible);
}

SearchCase SearchOracle::SortCase(const QuadList& visible) {
  const std::string wanted = Vector();
  SearchCase made{.kind = "sorts by similarity"};
  for (const rdf::Quad& quad : visible) {
    if (quad.predicate == Name("vector") && quad.graph.is_default_graph() &&
        IsOfFirstKind(visible, quad.subject))
      made.rows.emplace_back(quad.subject.value, Cosine(quad.object.value, wanted));
  }
  std::ranges::sort(made.rows, {},
                    [](const auto& row) { return std::pair(-row.second, row.first); });
  const size_t limit = 1 + random_.Below(3);
  made.rows.resize(std::min(limit, made.rows.size()));
  made.where = StrCat("SELECT ?s (qr:cosine(?v, '", wanted,
                      "'^^qr:vector) AS ?score) "
                      "{ ?s :kind :kind0 ; :vector ?v } ORDER BY DESC(?score) ?s LIMIT ",
                      limit);
  return made;
}

// Neighbours on the grid are 111 km apart, and diagonal ones 157 km.
SearchCase SearchOracle::PlaceCase(const QuadList& visible) {
  const bool circle = random_.OneIn(2);
  const std::vector<double> box = Box();
  const double east = box[0] + 0.5, north = box[1] + 0.5;
  const uint64_t steps = random_.Below(3);
  std::vector<Found> found;
  for (const rdf::Quad& quad : visible) {
    if (quad.predicate != Name("point")) continue;
    const std::vector<double> at = NumbersIn(quad.object.value);
    const double squared = (at[0] - east) * (at[0] - east) + (at[1] - north) * (at[1] - north);
    if (circle ? squared <= static_cast<double>(steps)
               : IsInPolygon(quad.object.value, PolygonOf(box)))
      found.push_back({quad});
  }
  const std::string test =
      circle ? StrCat("geof:metricDistance(?o, 'POINT(", east, " ", north, ")'^^geo:wktLiteral) < ",
                      std::array{50'000, 133'000, 180'000}[steps])
             : StrCat("geof:sfContains('", PolygonOf(box), "'^^geo:wktLiteral, ?o)");
  return Finish(circle ? "circles" : "boxes", "", StrCat("?s :point ?o FILTER(", test, ")"),
                AnyScope(), std::move(found), SIZE_MAX, visible);
}

SearchCase SearchOracle::JoinCase(const QuadList& visible) {
  const bool named = random_.OneIn(2), counts = random_.OneIn(3);
  SearchCase made{.kind = "spatial joins"};
  for (const rdf::Quad& area : visible) {
    if (area.predicate != Name("area") || !area.graph.is_default_graph()) continue;
    const size_t before = made.rows.size();
    for (const rdf::Quad& point : visible) {
      if (point.predicate == Name("point") && point.graph == (named ? Name("g0") : rdf::Term()) &&
          IsInPolygon(point.object.value, area.object.value))
        made.rows.emplace_back(StrCat(area.subject.value, " ", point.subject.value), 0);
    }
    if (counts && made.rows.size() == before)
      made.rows.emplace_back(area.subject.value + " none", 0);
  }
  const std::string points = StrCat(named ? "GRAPH :g0 { ?p :point ?x }" : "?p :point ?x",
                                    " FILTER geof:sfWithin(?x, ?y)");
  made.where = StrCat("SELECT ?a (COALESCE(?p, 'none') AS ?inside) { ?a :area ?y ",
                      counts ? StrCat("OPTIONAL { ", points, " }") : ". " + points, " }");
  return made;
}

SearchCase SearchOracle::Case(const QuadList& visible, bool indexed) {
  const uint64_t kind = random_.Below(10);
  SearchCase made =
      kind < 5   ? TextCase(visible, indexed ? kIndexedMeanLength : search::kDefaultMeanLength)
      : kind < 7 ? PlaceCase(visible)
      : kind < 8 ? JoinCase(visible)
      : kind < 9 ? NearestCase(visible)
                 : SortCase(visible);
  made.query = StrCat(kPrefixes, made.where);
  return made;
}

}  // namespace quadraft::sim::oracle
