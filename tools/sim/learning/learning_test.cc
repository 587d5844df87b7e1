// The learning planner over a real store: replaced plans, pages, hidden graphs and predicted times.
#include <algorithm>
#include <cstdio>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

#include "gtest/gtest.h"
#include "sim/oracle/fast_paths/metered_view.h"
#include "sim/oracle/fast_paths/versioned_store.h"
#include "sim/oracle/generator.h"
#include "sim/oracle/oracle.h"
#include "sparql/planner/plan_memory.h"
#include "sparql/results/json_reader.h"
#include "sparql/testing/spill_disk.h"
#include "store/read/restricted_view.h"

namespace quadraft::sim::oracle {
namespace {

constexpr int kFans = 30'000;

sparql::QueryLimits Learning() { return {.plan_memory = std::make_shared<sparql::PlanMemory>()}; }

bool IsReplaced(const std::string& plan) {
  return plan.find("replaced plans") != std::string::npos;
}

std::vector<std::string> SortedLines(const std::string& text) {
  std::vector<std::string> lines;
  std::istringstream stream(text);
  for (std::string line; std::getline(stream, line);) lines.push_back(line);
  std::ranges::sort(lines);
  return lines;
}

// An average person has two fans, but the two with an award have half of all. The planner therefore
// expects a few fans of a winner, and looks up the city of each. Every fourth fan has a city.
StoreView Fans() {
  static const VersionedStore* const kStore = [] {
    txn::WriteSet writes;
    const auto add = [&writes](const std::string& s, const char* p, const std::string& o) {
      writes.inserts.push_back({rdf::Term::Iri(s), rdf::Term::Iri(p), rdf::Term::Iri(o), {}});
    };
    for (int i = 0; i < 2 * kFans; ++i) {
      const std::string fan = StrCat("n:", i);
      add(fan, "p:follows", i < kFans ? StrCat("star:", i % 2) : StrCat("n:", i - 1));
      if (i / 2 % 4 == 0) add(fan, "p:city", StrCat("city:", i % 97));
    }
    for (int i = 0; i < 2; ++i) add(StrCat("star:", i), "p:won", StrCat("award:", i));
    auto* const store = new VersionedStore(/*block_rows=*/256);
    store->Apply(writes);
    return store;
  }();
  return kStore->ViewAt(1, /*sharded=*/false);
}

std::string CitiesOfFans(int award, std::string_view select = "?city", std::string_view rest = "") {
  return StrCat("SELECT ", select, " { ?star <p:won> <award:", award,
                "> . ?fan <p:follows> ?star ; <p:city> ?city } ", rest);
}

uint64_t LookUpsOf(const std::string& query, const sparql::QueryLimits& limits) {
  ReadCounts counts;
  const auto answer = AnswerOf(query, std::make_shared<MeteredView>(Fans(), &counts), limits);
  EXPECT_EQ(SortedLines(answer.value()), SortedLines(AnswerOf(query, Fans(), {}).value()));
  return counts.look_ups();
}

// The first query has handed out rows, many of them equal, when its plan is replaced.
TEST(LearningTest, ReplacesACostlyPlanAndAvoidsItForOtherConstants) {
  const std::pair<const char*, const char*> forms[] = {
      {"?city", ""},
      {"DISTINCT ?city", ""},
      {"?fan", "ORDER BY ?fan OFFSET 3 LIMIT 5"},
      {"?city (COUNT(*) AS ?n)", "GROUP BY ?city ORDER BY ?n ?city LIMIT 5"}};
  for (const auto& [select, rest] : forms) {
    const std::string query = CitiesOfFans(0, select, rest);
    const sparql::QueryLimits limits = Learning();
    const uint64_t fixed = LookUpsOf(query, {}), replaced = LookUpsOf(query, limits);
    const uint64_t next = LookUpsOf(CitiesOfFans(1, select, rest), limits);
    std::puts(StrCat("look-ups: ", fixed, " without learning, ", replaced,
                     " with a replaced plan, ", next, " for the next query")
                  .c_str());
    EXPECT_LT(replaced * 5, fixed) << query;
    EXPECT_LT(next * 100, fixed) << query;
    EXPECT_PRED1(IsReplaced, PlanOf(query, Fans(), Learning()));
    EXPECT_FALSE(IsReplaced(PlanOf(query, Fans(), limits)));
  }
}

TEST(LearningTest, KeepsACostlyPlanIfThereIsNoBetterOne) {
  const std::string query =
      "SELECT (COUNT(*) AS ?n) { <urn:quadraft:hint> <urn:quadraft:joinMethod> 'index' ; "
      "<urn:quadraft:joinOrder> 'written' . ?star <p:won> ?award . ?fan <p:follows> ?star ; "
      "<p:city> ?city }";
  EXPECT_FALSE(IsReplaced(PlanOf(query, Fans(), Learning())));
}

TEST(LearningTest, PagesKeepTheirPlan) {
  const sparql::QueryLimits limits = Learning();
  for (const char* const order : {"", "ORDER BY ?city"}) {
    for (int offset = 0; offset < kFans / 8; offset += 1500) {
      const std::string page =
          CitiesOfFans(0, "?fan ?city", StrCat(order, " LIMIT 1500 OFFSET ", offset));
      ASSERT_TRUE(AnswerOf(CitiesOfFans(0, "?fan ?city", order), Fans(), limits).ok());
      EXPECT_EQ(AnswerOf(page, Fans(), limits).value(), AnswerOf(page, Fans(), {}).value());
      EXPECT_EQ(PlanOf(page, Fans(), limits), PlanOf(page, Fans(), {}));
    }
  }
}

TEST(LearningTest, OtherRightsDoNotChangeAUsersEstimates) {
  const auth::GraphRights rights({auth::Grant::Parse("allow read default").value()});
  const auth::GraphRights wider(
      {rights.grants()[0], auth::Grant::Parse("allow read graph g:x").value()});
  sparql::PlanMemories memories;
  const auto plan = [&memories](const auth::GraphRights* of, bool estimate) {
    return PlanOf(CitiesOfFans(0), of == nullptr ? Fans() : store::Restrict(Fans(), *of),
                  {.estimate_only = estimate, .plan_memory = memories.For(of)});
  };
  const std::string before = plan(&rights, true);
  plan(nullptr, false);
  plan(&wider, false);
  EXPECT_EQ(plan(&rights, true), before);
  plan(&rights, false);
  EXPECT_NE(plan(&rights, true), before);
}

// Each row that is read takes a tenth of a millisecond.
class ReadClock : public Clock {
 public:
  MonotonicTime Now() const override { return MonotonicTime() + microseconds(100 * counts.rows); }
  WallTime WallNow() const override { return {}; }

  ReadCounts counts;
};

TEST(LearningTest, PredictsTheTimeOfThisMachine) {
  ReadClock clock;
  sparql::QueryLimits limits = Learning();
  limits.clock = &clock;
  const auto share_predicted = [&](int award) {
    const std::string plan = PlanOf(CitiesOfFans(award, "?fan", "LIMIT 9999"),
                                    std::make_shared<MeteredView>(Fans(), &clock.counts), limits);
    const auto after = [&plan](std::string_view text) {
      return std::stod(plan.substr(plan.find(text) + text.size()));
    };
    return 1000 * after("expected time ") / after("), ");
  };
  EXPECT_LT(share_predicted(0), 0.1);
  EXPECT_NEAR(share_predicted(1), 1, 0.1);
}

class SpawnedHelpers : public HelperThreads {
 public:
  size_t threads() const override { return 3; }
  void RunTogether(size_t helpers_max, absl::FunctionRef<void()> work) override {
    std::vector<std::jthread> helpers(helpers_max);
    for (std::jthread& helper : helpers) helper = std::jthread(work);
    work();
  }
};

TEST(LearningTest, ConcurrentQueriesShareAMemoryAndReplacePlansInMorsels) {
  const StoreView view = Fans();
  sparql::QueryLimits shared = Learning();
  shared.fast_paths.eager = true;
  shared.helpers = std::make_shared<SpawnedHelpers>();
  std::vector<std::jthread> clients(2);
  for (int award = 0; award < 2; ++award) {
    clients[award] = std::jthread([&view, limits = shared, query = CitiesOfFans(award)]() mutable {
      const auto expected = SortedLines(AnswerOf(query, view, {}).value());
      for (; limits.random_seed < 16; ++limits.random_seed)
        EXPECT_EQ(SortedLines(AnswerOf(query, view, limits).value()), expected);
    });
  }
}

// Eager runs replace their plans after a few batches, whatever they cost.
TEST(LearningTest, ReplacedPlansGiveTheAnswersOfTheOracle) {
  constexpr int kCases = 200, kQueriesPerCase = 25, kStepsMax = 300'000;
  sparql::SpillDisk disk;
  int replaced = 0;
  for (int seed = 1; seed <= kCases && !HasFailure(); ++seed) {
    Random random(seed, "learning");
    Generator generator({}, &random);
    const Dataset data =
        Apply(sparql::ParseUpdate(generator.InsertData(50), {}).value(), Dataset(), "x").value();
    VersionedStore store(/*block_rows=*/3);
    store.Apply({.inserts = data.Quads()});
    for (int i = 0; i < kQueriesPerCase; ++i) {
      const StoreView view = store.ViewAt(1, /*sharded=*/random.OneIn(2));
      sparql::QueryLimits limits = random.OneIn(6) ? disk.SpillAtOnce() : sparql::QueryLimits();
      limits.plan_memory = Learning().plan_memory;
      limits.fast_paths.eager = true;
      limits.random_seed = random.Next();
      if (random.OneIn(2)) limits.helpers = std::make_shared<NoHelperThreads>(3);
      const std::string text = generator.Query();
      const std::string plan = PlanOf(text, view, limits);
      replaced += IsReplaced(plan) ? 1 : 0;
      const auto json = AnswerOf(text, view, limits, sparql::ResultFormat::kJson);
      ASSERT_TRUE(json.ok()) << ToString(json.status()) << "\n" << text;
      sparql::JsonResults results = sparql::ReadJsonResults(*json).value();
      const Answer answer{
          results.boolean, std::move(results.variables), std::move(results.rows), {}};
      const Judgement judged =
          JudgeAnswer(sparql::ParseQuery(text, {}).value(), data, answer, kStepsMax);
      EXPECT_NE(judged.verdict, Judgement::kWrong) << "seed " << seed << ": " << judged.why << "\n"
                                                   << text << "\n"
                                                   << plan;
    }
  }
  std::printf("%d of %d queries replaced a plan\n", replaced, kCases * kQueriesPerCase);
  EXPECT_GT(replaced * 5, kCases * kQueriesPerCase);
}

}  // namespace
}  // namespace quadraft::sim::oracle
