// The generators keep to the published descriptions: counts by class and by predicate, and the same bytes for the same seed.
#include <algorithm>
#include <map>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "tools/bench/data/benchmarks.h"
#include "tools/bench/data/lubm.h"
#include "tools/bench/data/sp2bench.h"

namespace quadraft::bench {
namespace {

using Generator = void (*)(uint64_t, uint64_t, TripleWriter*);

std::string Generated(Generator generate, uint64_t triples, uint64_t seed = 1) {
  std::string text;
  TripleWriter out([&](std::string_view piece) { text.append(piece); });
  generate(triples, seed, &out);
  out.Flush();
  return text;
}

std::string LocalName(const std::string& iri) { return iri.substr(iri.find_last_of("/#") + 1, iri.size() - iri.find_last_of("/#") - 2); }

struct Counts {
  std::map<std::string, double> classes, predicates;
  double triples = 0;
};
Counts CountsOf(const std::string& text) {
  Counts counts;
  for (size_t at = 0; at < text.size(); at = text.find('\n', at) + 1) {
    const size_t predicate = text.find(' ', at) + 1, object = text.find(' ', predicate) + 1;
    const std::string name = LocalName(text.substr(predicate, object - 1 - predicate));
    ++counts.predicates[name];
    ++counts.triples;
    if (name == "type") ++counts.classes[LocalName(text.substr(object, text.find(' ', object) - object))];
  }
  return counts;
}

TEST(GenerateTest, SameSeedSameBytes) {
  for (const Generator generate : {GenerateLubm, GenerateSp2Bench}) {
    const std::string once = Generated(generate, 30'000);
    EXPECT_EQ(once, Generated(generate, 30'000));
    EXPECT_NE(once, Generated(generate, 30'000, 2));
    EXPECT_EQ(once.substr(0, 100'000), Generated(generate, 60'000).substr(0, 100'000));  // More is the same and more.
  }
}

std::set<std::string> DistinctLinesOf(std::string_view benchmark, uint64_t triples) {
  std::istringstream text(Generated(FindBenchmark(benchmark)->generate, triples));
  std::set<std::string> lines;
  for (std::string line; std::getline(text, line);) lines.insert(line);
  return lines;
}

TEST(GenerateTest, ScatteredDataHasExactlyItsSizeInEitherOrder) {
  for (const uint64_t triples : {60, 10'000}) {
    EXPECT_EQ(DistinctLinesOf("scattered", triples).size(), triples);
    EXPECT_EQ(DistinctLinesOf("scattered-skewed", triples).size(), triples);
    EXPECT_EQ(DistinctLinesOf("scattered-by-predicate", triples), DistinctLinesOf("scattered", triples));
  }
}

TEST(GenerateTest, OnlySkewedDataHasPopularWorks) {
  const auto most_citations = [](std::string_view benchmark) {
    std::map<std::string, int> citations;
    int most = 0;
    for (const std::string& line : DistinctLinesOf(benchmark, 10'000)) {
      if (const size_t at = line.find("#cites>"); at != line.npos) most = std::max(most, ++citations[line.substr(at)]);
    }
    return most;
  };
  EXPECT_LT(most_citations("scattered"), 20);
  EXPECT_GT(most_citations("scattered-skewed"), 300);
}

TEST(GenerateTest, UniversitiesAreAsDescribed) {
  const Counts counts = CountsOf(Generated(GenerateLubm, 400'000));
  EXPECT_GE(counts.triples, 400'000);
  EXPECT_LT(counts.triples, 420'000);
  const auto& c = counts.classes;
  const double departments = c.at("Department"), faculty = c.at("Faculty");
  EXPECT_NEAR(c.at("FullProfessor") / departments, 8.5, 0.6);
  EXPECT_NEAR(c.at("AssociateProfessor") / departments, 12, 0.8);
  EXPECT_NEAR(c.at("AssistantProfessor") / departments, 9.5, 0.7);
  EXPECT_NEAR(c.at("Lecturer") / departments, 6, 0.6);
  EXPECT_EQ(c.at("Chair"), departments);
  EXPECT_NEAR(c.at("UndergraduateStudent") / faculty, 11, 1);
  EXPECT_NEAR(c.at("GraduateStudent") / faculty, 3.5, 0.3);
  EXPECT_EQ(c.at("Student"), c.at("UndergraduateStudent") + c.at("GraduateStudent"));
  EXPECT_EQ(c.at("Person"), c.at("Student") + faculty);
  EXPECT_NEAR(c.at("ResearchGroup") / departments, 15, 1.5);
  const auto& p = counts.predicates;
  EXPECT_EQ(p.at("headOf"), departments);
  EXPECT_EQ(p.at("worksFor"), faculty);
  EXPECT_EQ(p.at("memberOf"), c.at("Person"));
  EXPECT_EQ(p.at("doctoralDegreeFrom"), faculty);
  EXPECT_EQ(p.at("degreeFrom"), 3 * faculty + c.at("GraduateStudent"));
  EXPECT_EQ(p.at("hasAlumnus"), p.at("degreeFrom"));
  EXPECT_EQ(p.at("teacherOf"), c.at("Course"));
}

// The paper's table of characteristics of a document of 50,000 triples.
TEST(GenerateTest, BibliographyIsAsDescribed) {
  const Counts counts = CountsOf(Generated(GenerateSp2Bench, 50'000));
  EXPECT_GE(counts.triples, 50'000);
  EXPECT_LT(counts.triples, 50'500);
  const auto& c = counts.classes;
  EXPECT_NEAR(c.at("Article"), 4000, 1000);
  EXPECT_NEAR(c.at("Inproceedings"), 1400, 700);
  EXPECT_NEAR(c.at("Journal"), 104, 40);
  const auto& p = counts.predicates;
  EXPECT_EQ(p.at("subClassOf"), 9);
  EXPECT_EQ(p.at("journal") > 0.99 * c.at("Article"), true);
  EXPECT_NEAR(p.at("pages") / (c.at("Article") + c.at("Inproceedings")), 0.93, 0.02);
  EXPECT_EQ(p.at("name"), c.at("Person"));
}

TEST(GenerateTest, ErdoesWritesTenPapersAYear) {
  const std::string text = Generated(GenerateSp2Bench, 50'000);
  std::map<std::string, int> papers;
  const std::string end = "<http://purl.org/dc/elements/1.1/creator> <http://localhost/persons/Paul_Erdoes> .\n";
  for (size_t at = text.find(end); at != std::string::npos; at = text.find(end, at + 1)) {
    const size_t line = text.rfind('\n', at) + 1;
    const size_t year = text.find("/19", line);
    ++papers[text.substr(year + 1, 4)];
  }
  ASSERT_GT(papers.size(), 15u);
  EXPECT_EQ(papers.begin()->first, "1940");
  papers.erase(std::prev(papers.end()));  // It may be broken off.
  for (const auto& [year, count] : papers) EXPECT_EQ(count, 10) << year;
}

}  // namespace
}  // namespace quadraft::bench
