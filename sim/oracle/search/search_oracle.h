// Makes datasets and searches, and answers those by testing every quad. It shares no code with the
// engine: the data has only plain words, points on a grid, boxes and short vectors.
//
//   SearchOracle oracle(&random);
//   const std::vector<rdf::Quad> quads = oracle.Quads(200);
//   const SearchCase one = oracle.Case(quads, mean_length);
//   QR_RETURN_IF_ERROR(one.Check(Ask(one.query)));
#ifndef QUADRAFT_SIM_ORACLE_SEARCH_SEARCH_ORACLE_H_
#define QUADRAFT_SIM_ORACLE_SEARCH_SEARCH_ORACLE_H_

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/status.h"
#include "core/env/random.h"
#include "core/rdf/term.h"
#include "core/search/definition.h"

namespace quadraft::sim::oracle {

struct SearchCase {
  // This names the kind of search, for tallies.
  std::string kind;
  // The query selects ?score last, if at all.
  std::string where, query;
  // Each row has its other values with spaces between them, and its score or zero.
  std::vector<std::pair<std::string, double>> rows;

  // Compares an answer in JSON with the rows, whatever its order is.
  Status Check(std::string_view json) const;
};

class SearchOracle {
 public:
  static constexpr std::string_view kPrefixes =
      "PREFIX : <urn:q:> PREFIX qr: <urn:quadraft:> PREFIX text: <http://jena.apache.org/text#> "
      "PREFIX geo: <http://www.opengis.net/ont/geosparql#> "
      "PREFIX geof: <http://www.opengis.net/def/function/geosparql/> ";

  explicit SearchOracle(Random* random) : random_(*random) {}

  // Returns one index of each kind, which together cover the generated literals.
  static search::IndexCatalog Indexes();
  // The quads lie in the default graph and in the graphs urn:q:g0 to urn:q:g2. Some may repeat.
  std::vector<rdf::Quad> Quads(size_t count);
  // `visible` has each quad that the user may read once. `indexed` says that Indexes() exist.
  SearchCase Case(const std::vector<rdf::Quad>& visible, bool indexed);

  // Returns INSERT DATA or DELETE DATA for the quads.
  static std::string DataUpdate(std::string_view verb, const std::vector<rdf::Quad>& quads);

 private:
  struct Scope;
  struct Found;

  rdf::Term Text();
  std::string Vector();
  // Returns a box whose edges lie between the points of the grid: west, south, east and north.
  std::vector<double> Box();
  Scope AnyScope();
  SearchCase TextCase(const std::vector<rdf::Quad>& visible, double mean_length);
  SearchCase NearestCase(const std::vector<rdf::Quad>& visible);
  SearchCase SortCase(const std::vector<rdf::Quad>& visible);
  SearchCase PlaceCase(const std::vector<rdf::Quad>& visible);
  SearchCase JoinCase(const std::vector<rdf::Quad>& visible);
  // Applies the scope and the limit to the matches, and may join them with the subjects' kinds.
  SearchCase Finish(std::string kind, std::string before, std::string search, const Scope& scope,
                    std::vector<Found> found, size_t limit, const std::vector<rdf::Quad>& visible);

  Random& random_;
};

}  // namespace quadraft::sim::oracle

#endif  // QUADRAFT_SIM_ORACLE_SEARCH_SEARCH_ORACLE_H_
