// Query in, plan without estimates out, over the data below: the cases of testdata/plans.txt (sparql/testing/golden.h).
#include <sstream>
#include <string>
#include <vector>

#include "core/env/random.h"
#include "gtest/gtest.h"
#include "sparql/exec/solutions.h"
#include "sparql/parser/parser.h"
#include "sparql/testing/golden.h"
#include "sparql/testing/memory_view.h"

namespace quadraft::sparql {
namespace {

// 3,000 people of three classes, each of whom knows five others; they wrote 2,000 papers and work for 20 organizations. The papers have a home
// page, and so have three of the people.
std::shared_ptr<const MemoryView> People() {
  Random random(1, "people");
  std::vector<rdf::Quad> quads;
  const auto iri = [](std::string_view kind, uint64_t number) { return rdf::Term::Iri(StrCat("e:", kind, number)); };
  const auto add = [&](const rdf::Term& subject, std::string_view predicate, const rdf::Term& object) {
    quads.push_back({subject, rdf::Term::Iri(StrCat("e:", predicate)), object, rdf::Term::DefaultGraph()});
  };
  for (uint64_t i = 0; i < 3000; ++i) {
    const rdf::Term person = iri("person", i);
    add(person, "type", iri("Class", i % 3));
    add(person, "name", rdf::Term::Literal(StrCat("The name of person ", i)));
    add(person, "worksFor", iri("organization", random.Below(20)));
    for (int k = 0; k < 5; ++k) add(person, "knows", iri("person", random.Below(3000)));
  }
  for (uint64_t i = 0; i < 2000; ++i) {
    add(iri("paper", i), "author", iri("person", random.Below(3000)));
    add(iri("paper", i), "author", iri("person", random.Below(3000)));
    add(iri("paper", i), "title", rdf::Term::Literal(StrCat("The title of paper ", i)));
  }
  for (uint64_t i = 0; i < 3; ++i) add(iri("Class", i), "subClassOf", iri("Class", 100));
  for (uint64_t i = 0; i < 2000; ++i) add(iri("paper", i), "homepage", iri("page", i));
  for (uint64_t i = 0; i < 3; ++i) add(iri("person", i), "homepage", iri("page", i));
  return MemoryView::Of(std::move(quads));
}

std::string PlanOf(const std::string& text, const std::shared_ptr<const MemoryView>& view) {
  auto query = ParseQuery(text, {});
  if (!query.ok()) return ToString(query.status()) + "\n";
  const auto solutions = Solutions::Open(*query->pattern, query->variables, query->dataset, view, {}, query->projection);
  if (!solutions.ok()) return ToString(solutions.status()) + "\n";
  std::istringstream lines((*solutions)->Report(ExplainForm::kText));
  std::string plan;
  for (std::string line; std::getline(lines, line);) {
    const size_t measures = line.find("  rows ", line.find_first_not_of(' '));
    plan += line.substr(0, measures) + "\n";
  }
  return plan;
}

TEST(PlansTest, EveryCase) {
  const auto view = People();
  EXPECT_GT(CheckGoldenCases("sparql/planner/testdata/plans.txt", [&](const std::string& query) { return PlanOf(query, view); }), 10u);
}

TEST(PlansTest, ExpectsFewGroupsOfDatatypesAndLanguages) {
  const auto view = People();
  for (const std::string_view function : {"DATATYPE", "LANG", "STR"}) {
    const Query query = ParseQuery(StrCat("SELECT ?k (COUNT(*) AS ?n) { ?s <e:name> ?o BIND(", function, "(?o) AS ?k) } GROUP BY ?k"), {}).value();
    const auto solutions = Solutions::Open(*query.pattern, query.variables, query.dataset, view, {}, query.projection).value();
    const std::string plan = solutions->Report(ExplainForm::kText);
    EXPECT_EQ(plan.substr(0, plan.find('\n')).find("(expected 16)") != std::string::npos, function != "STR") << plan;
  }
}

}  // namespace
}  // namespace quadraft::sparql
