// The plans that rest on all subjects or on their sets of predicates, and the counts of a cluster.
#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <sstream>

#include "tools/cli/partition/communities.h"
#include "tools/cli/partition/planner.h"

namespace quadraft::cli {
namespace {

class SubjectPlansTest : public testing::Test {
 protected:
  static constexpr uint32_t kShards = 6;
  static constexpr int kTeamSize = 40;

  // Nothing in the IRI shows the team.
  static rdf::Term Member(int team, int member) {
    return rdf::Term::Iri("urn:uuid:" + Fingerprint(StrCat(team, "/", member)).ToHex());
  }

  void Add(const rdf::Term& subject, std::string_view predicate, const rdf::Term& object) {
    const rdf::Quad quad{subject, rdf::Term::Iri(std::string(predicate)), object, {}};
    sample_.Add(quad);
    subjects_->Add(quad);
    predicates_.Add(quad);
  }

  // Each member knows four others, a tenth of whom are in any team. Mentors are in any team.
  void AddTeams(int teams) {
    const auto any = [this](int bound) { return static_cast<int>(random_.Below(bound)); };
    for (int member = 0; member < kTeamSize; ++member) {
      for (int team = 0; team < teams; ++team) {
        for (int i = 0; i < 4; ++i) {
          const int other = random_.OneIn(10) ? any(teams) : team;
          Add(Member(team, member), "urn:knows", Member(other, any(kTeamSize)));
        }
        const int other = any(teams);
        Add(Member(team, member), "urn:mentor", Member(other, any(kTeamSize)));
      }
    }
  }

  // A third of the subjects are people, and the others are orders.
  void AddPeopleAndOrders() {
    for (int i = 0; i < 3000; ++i) {
      const bool is_person = i % 3 == 0;
      Add(Member(0, i), rdf::kRdfType, rdf::Term::Iri(is_person ? "urn:Person" : "urn:Order"));
      Add(Member(0, i), is_person ? "urn:name" : "urn:price", rdf::Term::Literal(StrCat(i)));
      Add(Member(0, i), is_person ? "urn:mail" : "urn:date", rdf::Term::Literal(StrCat(i, "a")));
      if (i % 30 == 0) Add(Member(0, i), "urn:nick", rdf::Term::Literal(StrCat(i, "b")));
    }
  }

  StatusOr<PlannedPartitioner> Plan(std::string_view method, uint32_t shards = kShards) {
    if (!std::exchange(finished_, true)) sample_.Finish();
    return PlanByMethod({sample_, workload_, shards, std::nullopt, &*subjects_, &predicates_},
                        method);
  }
  std::string Refusal(std::string_view method, uint32_t shards = kShards) {
    const Status status = Plan(method, shards).status();
    EXPECT_TRUE(absl::IsFailedPrecondition(status)) << ToString(status);
    return Message(status);
  }
  static uint32_t ShardOf(const PlannedPartitioner& planned, const rdf::Term& subject) {
    const uint32_t bucket = planned.partitioner.BucketOf(subject, rdf::Term::Iri("urn:p"));
    uint32_t shard = 0;
    while (!EvenBucketRange(shard, kShards).Contains(bucket)) ++shard;
    return shard;
  }

  Random random_{7, "teams"};
  DataSample sample_;
  std::optional<SubjectGraph> subjects_{SubjectGraph::Options()};
  PredicateSets predicates_;
  Workload workload_;
  bool finished_ = false;
};

TEST(CommunitiesTest, FindsCliquesInARingUnlessTheyAreTooHeavy) {
  std::vector<WeightedGraph::Edge> edges;
  for (uint32_t vertex = 0; vertex < 80; ++vertex) {
    for (uint32_t other = vertex / 8 * 8; other < vertex; ++other)
      edges.push_back({vertex, other, 1});
    if (vertex % 8 == 0) edges.push_back({vertex, (vertex + 9) % 80, 1});
  }
  const WeightedGraph graph(std::vector<uint64_t>(80, 1), edges);
  const std::vector<uint32_t> found = FindCommunities(graph, 8);
  for (uint32_t vertex = 0; vertex < 80; ++vertex) EXPECT_EQ(found[vertex], vertex / 8) << vertex;
  const std::vector<uint32_t> bounded = FindCommunities(graph, 5);
  for (const uint32_t community : bounded) EXPECT_LE(std::ranges::count(bounded, community), 5);
}

TEST(CommunitiesTest, DividesGraphsWithoutEdgesOrWithTooFewVertices) {
  for (const size_t size : {0, 1, 3, 5000}) {
    const std::vector<uint32_t> parts =
        DivideByCommunities({std::vector<uint64_t>(size, 1), {}}, 4).value();
    ASSERT_EQ(parts.size(), size);
    for (const uint32_t part : std::set(parts.begin(), parts.end())) {
      EXPECT_LT(part, 4u);
      EXPECT_LE(std::ranges::count(parts, part), 1350);
    }
  }
}

TEST_F(SubjectPlansTest, CommunitiesKeepTheLinksThatTheQueriesFollowAmongRandomIris) {
  AddTeams(150);
  ASSERT_TRUE(workload_.AddQuery("ASK { ?a <urn:knows>/<urn:mentor> ?b }").ok());
  EXPECT_GT(Plan("range")->link_cut, 0.8);
  const PlannedPartitioner planned = Plan("communities").value();
  // No plan can keep the tenth of the links that go to any team.
  EXPECT_LT(planned.link_cut, 0.1);
  EXPECT_LT(planned.balance, 1.06);
  EXPECT_EQ(Plan("communities")->partitioner, planned.partitioner);
  // Two rounds of splits keep the teams together too.
  EXPECT_LT(PredictPartitioner({sample_, workload_, 4 * kShards}, planned.partitioner).link_cut,
            0.15);
}

TEST_F(SubjectPlansTest, TableIsChosenOverAListOfIrisButNotForASmallGain) {
  AddTeams(30);
  std::vector plans = {*Plan("hash"), *Plan("locality"), *Plan("communities")};
  EXPECT_TRUE(plans[1].lists_subjects);
  EXPECT_EQ(BestPlan(plans).method, "communities");
  plans[1].lists_subjects = false;
  plans[1].link_cut = plans[2].link_cut + 0.09;
  EXPECT_EQ(BestPlan(plans).method, "locality");
  plans[1].link_cut = plans[2].link_cut + 0.11;
  EXPECT_EQ(BestPlan(plans).method, "communities");
  plans[1].balance = plans[2].balance = 1.3;
  EXPECT_EQ(BestPlan(plans).method, "hash");
}

TEST_F(SubjectPlansTest, SmallTablePlacesSomeSubjectsAndSpreadsTheRest) {
  subjects_.emplace(SubjectGraph::Options{.placed_max = 2000});
  AddTeams(150);
  EXPECT_EQ(subjects_->subjects().size(), 4000u);
  EXPECT_FALSE(subjects_->is_complete());
  const PlannedPartitioner planned = Plan("communities").value();
  EXPECT_LT(planned.partitioner.encoded().size(), 2600u);
  EXPECT_LT(planned.link_cut, Plan("hash")->link_cut - 0.05);
  EXPECT_LT(planned.balance, 1.1);
}

TEST_F(SubjectPlansTest, SimilarityUnitesSubjectsThatShareValuesAndHaveNoLinks) {
  constexpr int kTopics = 60;
  for (int i = 0; i < kTopics * kTeamSize; ++i) {
    const rdf::Term article = Member(i % kTopics, i / kTopics);
    Add(article, rdf::kRdfType, rdf::Term::Iri("urn:Article"));
    Add(article, "urn:title", rdf::Term::Literal(StrCat(i)));
    for (int tag = 0; tag < 6; ++tag)
      Add(article, "urn:tag", rdf::Term::Literal(StrCat(i % kTopics, "-", random_.Below(12))));
  }
  EXPECT_EQ(Refusal("communities"), "no IRI links to another subject");
  const PlannedPartitioner planned = Plan("similarity").value();
  int with_first = 0;
  for (int i = 0; i < kTopics * kTeamSize; ++i) {
    with_first += ShardOf(planned, Member(i % kTopics, i / kTopics)) ==
                  ShardOf(planned, Member(i % kTopics, 0));
  }
  EXPECT_GT(with_first, 0.9 * kTopics * kTeamSize);
  EXPECT_LT(planned.balance, 1.06);
}

TEST_F(SubjectPlansTest, ChosenClassHasItsShardsToItself) {
  subjects_.emplace(SubjectGraph::Options{.classes = {"urn:Person"}});
  AddPeopleAndOrders();
  const PlannedPartitioner planned = Plan("classes").value();
  EXPECT_EQ(planned.notes, "The 1000 subjects of <urn:Person> get shards 1 to 2.\n");
  for (int i = 0; i < 3000; ++i) ASSERT_EQ(ShardOf(planned, Member(0, i)) < 2, i % 3 == 0) << i;
  EXPECT_LT(planned.balance, 1.1);
}

TEST_F(SubjectPlansTest, ClassesMayCoverAllSubjects) {
  subjects_.emplace(SubjectGraph::Options{.classes = {"urn:Order", "urn:Person"}});
  AddPeopleAndOrders();
  EXPECT_EQ(Plan("classes", 2)->notes,
            "The 2000 subjects of <urn:Order> get shard 1.\n"
            "The 1000 subjects of <urn:Person> get shard 2.\n");
  subjects_->Add({Member(1, 0), rdf::Term::Iri("urn:name"), rdf::Term::Literal("no class"), {}});
  EXPECT_EQ(Refusal("classes", 2), "it needs at least 3 --shards");
}

TEST_F(SubjectPlansTest, ClassesNeedMembersAndATableForAllSubjects) {
  subjects_.emplace(SubjectGraph::Options{.classes = {"urn:Preson"}});
  AddPeopleAndOrders();
  EXPECT_EQ(Refusal("classes"), "no IRI has the rdf:type <urn:Preson>; check --class");
  subjects_.emplace(SubjectGraph::Options{.placed_max = 1, .classes = {"urn:Person"}});
  for (int i = 0; i < 2; ++i) subjects_->Add({Member(0, i), Member(1, 0), Member(1, 0), {}});
  EXPECT_NE(Refusal("classes").find("raise --subjects"), std::string::npos);
}

TEST_F(SubjectPlansTest, FamiliesFollowTheSubjectsAndTheStarsOfTheQueries) {
  AddPeopleAndOrders();
  const PlannedPartitioner planned = Plan("families").value();
  ASSERT_EQ(planned.partitioner.family_count(), 2u);
  EXPECT_EQ(planned.partitioner.plan().families[1].predicates,
            (std::vector<std::string>{"urn:mail", "urn:name", "urn:nick"}));
  EXPECT_LT(planned.balance, 1.15);
  ASSERT_TRUE(workload_.AddQuery("ASK { ?a a ?class ; <urn:name> ?name }").ok());
  EXPECT_EQ(Refusal("families"), "the subjects and the queries do not divide the predicates");
}

TEST_F(SubjectPlansTest, ShapesWeighHalfByCallsAndHalfByBytes) {
  const auto shape = [](int id, std::string_view path, int calls, int bytes) {
    return StrCat(R"({"id": ")", id, R"(", "counts": {"calls": )", calls, R"(, "moved_bytes": )",
                  bytes, R"(}, "patterns": [{"subject": "_", "predicate": ")", path,
                  R"(", "object": "?v1"}, {"subject": "?v1", "predicate": "<urn:name>", )",
                  R"("object": "_"}]})");
  };
  const std::string often = shape(1, "<urn:knows>", 90, 0);
  std::istringstream report(StrCat("{\n  \"shapes\": [", often, ",\n", often, ",\n",
                                   shape(2, "<urn:mentor>+", 8, 5000), ",\n",
                                   R"({"id": "3", "counts": {"calls": 2}}, 7,
                                       {"id": "4", "counts": {"calls": 5, "moved_bytes": 9000},
                                        "patterns": []}, {"id": [], "counts": 1,
                                       "patterns": [3]}]})"));
  ASSERT_TRUE(workload_.Read(report).ok());
  EXPECT_EQ(workload_.queries, 98u);
  EXPECT_EQ(workload_.skipped, 2u);
  EXPECT_EQ(workload_.WeightOfLink(EncodeTerm(rdf::Term::Iri("urn:knows"))), 45);
  EXPECT_EQ(workload_.WeightOfLink(EncodeTerm(rdf::Term::Iri("urn:mentor"))), 53);
}

}  // namespace
}  // namespace quadraft::cli
