#include "tools/cli/partition/planner.h"

#include <gtest/gtest.h>

#include <cstdio>
#include <sstream>

namespace quadraft::cli {
namespace {

class PartitionPlannerTest : public testing::Test {
 protected:
  using Kind = PartitionPlan::Kind;
  static constexpr int kSites = 16, kPages = 100;

  static rdf::Term Page(int site, int page) {
    return rdf::Term::Iri(StrCat("http://localhost/site", site % kSites, "/", page));
  }

  // Citations connect every fourth site, and mirrors connect four sites in a row.
  PartitionPlannerTest() {
    for (int site = 0; site < kSites; ++site) {
      for (int page = 0; page < kPages; ++page) {
        const auto add = [&](const char* predicate, const rdf::Term& object) {
          sample_.Add({Page(site, page), rdf::Term::Iri(predicate), object, {}});
        };
        add("urn:cites", Page(site + 4, page));
        add("urn:mirrors", Page(site / 4 * 4 + (site + 1) % 4, page));
        add("urn:kind", rdf::Term::Iri("urn:Page"));
        add("urn:text", rdf::Term::Literal("text"));
      }
    }
    sample_.Finish();
  }

  PlannedPartitioner Plan(Kind kind) const {
    return PlanPartitioner({sample_, workload_, 4}, kind).value();
  }
  Status Read(const std::string& log) {
    std::istringstream in(log);
    return workload_.Read(in);
  }

  DataSample sample_{5000};
  Workload workload_;
};

TEST_F(PartitionPlannerTest, HashCutsThreeQuartersOfTheLinksAndNoStar) {
  EXPECT_EQ(sample_.quads().size(), 5000u);
  EXPECT_NEAR(Plan(Kind::kHash).link_cut, 0.75, 0.05);
  EXPECT_EQ(Plan(Kind::kHash).star_cut, 0);
  for (const Kind kind :
       {Kind::kHash, Kind::kRange, Kind::kLocality, Kind::kPredicate, Kind::kHybrid})
    EXPECT_LT(Plan(kind).balance, 1.15) << Plan(kind).partitioner.plan().name();
}

TEST_F(PartitionPlannerTest, SplittersRevealOnlyTheBeginningsOfNames) {
  DataSample people(5000);
  constexpr std::string_view kPerson = "urn:person:";
  for (int i = 0; i < 4000; ++i) {
    const rdf::Term person = rdf::Term::Iri(StrCat(kPerson, Fingerprint(StrCat(i)).ToHex()));
    people.Add({person, rdf::Term::Iri("urn:text"), rdf::Term::Literal("text"), {}});
  }
  people.Finish();
  const PlannedPartitioner planned = PlanPartitioner({people, workload_, 4}, Kind::kRange).value();
  EXPECT_LT(planned.balance, 1.05);
  EXPECT_EQ(planned.partitioner.plan().splitters.size(), 127u);
  for (const std::string& splitter : planned.partitioner.plan().splitters) {
    EXPECT_TRUE(splitter.ends_with(' ')) << splitter;
    EXPECT_LE(splitter.size(), kPerson.size() + 4) << splitter;
  }
}

TEST_F(PartitionPlannerTest, LocalityKeepsTheLinksThatTheQueriesFollow) {
  const PlanningInput by_site{sample_, workload_, 4, 1};
  EXPECT_NEAR(PlanPartitioner(by_site, Kind::kLocality).value().link_cut, 0.5, 0.1);
  for (const char* query :
       {"SELECT * { ?a <urn:cites>/<urn:text> ?t }", "ASK { ?a <urn:mirrors>+ ?b }"}) {
    workload_ = {};
    ASSERT_TRUE(Read(query).ok());
    EXPECT_GT(Plan(Kind::kHash).link_cut, 0.7) << query;
    const PlannedPartitioner planned = Plan(Kind::kLocality);
    EXPECT_EQ(planned.link_cut, 0) << query;
    EXPECT_EQ(planned.partitioner.plan().prefixes.size(), size_t{kSites});
  }
}

TEST_F(PartitionPlannerTest, ASmallSampleOfRandomLinksPromisesNoLocality) {
  Random random(1, "links");
  const auto any = [&] { return rdf::Term::Iri(StrCat("urn:page:", random.Below(2000))); };
  DataSample sample(2000);
  for (int i = 0; i < 40'000; ++i) sample.Add({any(), rdf::Term::Iri("urn:cites"), any(), {}});
  sample.Finish();
  EXPECT_NEAR(PlanPartitioner({sample, workload_, 4}, Kind::kLocality).value().link_cut, 0.75, 0.1);
}

TEST_F(PartitionPlannerTest, OneHostFillsOneBucket) {
  const PlanningInput by_host{sample_, workload_, 4, 0};
  EXPECT_EQ(PlanPartitioner(by_host, Kind::kPrefix)->largest_bucket, 1);
  EXPECT_TRUE(absl::IsFailedPrecondition(PlanPartitioner(by_host, Kind::kLocality).status()));
}

TEST_F(PartitionPlannerTest, HybridKeepsTheStarsOfTheQueriesWhole) {
  ASSERT_TRUE(Read("SELECT * { ?a <urn:cites> ?b ; <urn:mirrors> ?c ; <urn:kind> ?k }").ok());
  const PlannedPartitioner planned = Plan(Kind::kHybrid);
  ASSERT_EQ(planned.partitioner.family_count(), 2u);
  EXPECT_EQ(planned.partitioner.FamilyOf(rdf::Term::Iri("urn:text")), 1u);
  EXPECT_EQ(planned.star_cut, 0);
}

TEST_F(PartitionPlannerTest, LogsAreArraysOrLinesOfJson) {
  EXPECT_TRUE(Read(R"([{"query": "ASK {}"}, {"query": "ASK {"}, 7])").ok());
  EXPECT_TRUE(Read("{\"text\": \"ASK {}\"}\n\n{\"user\": \"a\"}\n").ok());
  EXPECT_EQ(workload_.queries, 2u);
  EXPECT_EQ(workload_.skipped, 3u);
  for (const char* bad : {"", "[", "{}", "SELECT"}) EXPECT_FALSE(Read(bad).ok()) << bad;
}

TEST_F(PartitionPlannerTest, LogMayBeginWithAByteOrderMark) {
  for (const char* log : {R"({"query": "ASK {}"})", R"( [{"query": "ASK {}"}])", "ASK {}"})
    EXPECT_TRUE(Read(StrCat("\xEF\xBB\xBF", log)).ok()) << log;
  EXPECT_EQ(workload_.queries, 3u);
}

TEST_F(PartitionPlannerTest, SyntaxErrorInALogHasItsPlace) {
  const std::string json = Message(Read("\n[{\"query\": \"ASK {}\"},\n ]"));
  EXPECT_TRUE(json.starts_with("line 3, column 2: not JSON")) << json;
  const std::string sparql = Message(Read("\n\nASK }"));
  EXPECT_TRUE(sparql.starts_with("line 3,")) << sparql;
}

TEST_F(PartitionPlannerTest, MetisPrintsNothingAboutEmptyParts) {
  DataSample sample(10'000);
  const auto add = [&sample](const rdf::Term& subject) {
    sample.Add({subject, rdf::Term::Iri("urn:text"), rdf::Term::Literal("text"), {}});
  };
  for (int i = 0; i < 5000; ++i) add(rdf::Term::Blank(StrCat("b", i)));
  for (int i = 0; i < 400; ++i) add(Page(0, i));
  for (int site = 1; site <= 12; ++site) add(Page(site, 0));
  sample.Finish();
  testing::internal::CaptureStdout();
  const Status status = PlanPartitioner({sample, workload_, 8, 1}, Kind::kLocality).status();
  std::puts("later output");
  EXPECT_EQ(testing::internal::GetCapturedStdout(), "later output\n");
  EXPECT_TRUE(status.ok()) << ToString(status);
}

}  // namespace
}  // namespace quadraft::cli
