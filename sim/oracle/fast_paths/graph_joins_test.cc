// Random nestings of GRAPH, EXISTS, OPTIONAL, MINUS and costly filters against the oracle, over a
// real store and over remote shards. The data has few terms, so that the same triples lie in some
// graphs but not in others. QUADRAFT_DIFFERENTIAL_CASES makes the test longer.
#include <cstdio>
#include <cstdlib>
#include <initializer_list>
#include <map>
#include <string>

#include "gtest/gtest.h"
#include "sim/oracle/fast_paths/versioned_store.h"
#include "sim/oracle/generator.h"
#include "sim/oracle/oracle.h"
#include "sparql/algebra/clone.h"
#include "sparql/algebra/walk.h"
#include "sparql/planner/variables.h"
#include "sparql/results/json_reader.h"
#include "sparql/testing/failing_view.h"
#include "sparql/testing/memory_shards.h"
#include "sparql/testing/spill_disk.h"
#include "store/read/restricted_view.h"

namespace quadraft::sim::oracle {
namespace {

using sparql::Pattern;
using sparql::PatternKind;

class NestingGenerator {
 public:
  explicit NestingGenerator(Random* random) : random_(*random) {}

  // The nodes :n0 to :n2 also name the graphs.
  std::vector<rdf::Quad> Quads() {
    std::string text = "PREFIX : <urn:q:> INSERT DATA { ";
    for (int i = 0; i < 44; ++i) {
      const Text triple{Node(), Pick({":p ", ":q "}), random_.OneIn(8) ? "'n1'@en " : Node(), ". "};
      text += i % 4 == 3 ? triple.text : StrCat("GRAPH :n", i % 4, " { ", triple.text, "} ");
    }
    return Apply(sparql::ParseUpdate(text + "}", {}).value(), Dataset(), "x").value().Quads();
  }

  std::string Query() {
    const std::string from =
        random_.OneIn(5) ? "FROM :n0 FROM :n1 FROM NAMED :n1 FROM NAMED :n2 " : "";
    const int depth = 1 + static_cast<int>(random_.Below(3));
    std::string body = random_.OneIn(2) ? Group(depth) : Chain("?a ", depth);
    if (random_.OneIn(2))
      body = StrCat("{ GRAPH ?g ", body, random_.OneIn(2) ? Element(1) : "", "}");
    return StrCat("PREFIX : <urn:q:> SELECT ", Pick({"* ", "* ", "?a ", "(COUNT(*) AS ?n) "}), from,
                  body);
  }

 private:
  std::string Pick(std::initializer_list<const char*> choices) {
    return choices.begin()[random_.Below(choices.size())];
  }
  std::string Node() { return StrCat(":n", random_.Below(5), " "); }
  std::string Variable() {
    return random_.OneIn(14) ? "?g " : Pick({"?a ", "?a ", "?b ", "?b ", "?c ", "?d "});
  }

  std::string Triple() {
    return Text{Variable(),
                random_.OneIn(12) ? Pick({":p+ ", ":q? ", ":p|:q ", ":p/:q ", ":none "})
                                  : Pick({":p ", ":q "}),
                random_.OneIn(5) ? Node() : Variable(), ". "}
        .text;
  }

  std::string Condition() {
    switch (random_.Below(7)) {
      case 0:
        return Text{Pick({"", "!"}), "BOUND(", Variable(), ")"}.text;
      case 1:
        return Text{Variable(), Pick({"= ", "!= "}), Variable()}.text;
      case 2:
        return Text{random_.OneIn(2) ? "?g " : Variable(), "= ", Node()}.text;
      case 3:
        return Text{"STR(", Variable(), ") <= STR(", Variable(), ")"}.text;
      default:
        return Text{"!STRENDS(STR(", Variable(), "), '", random_.Below(5), "')"}.text;
    }
  }

  std::string Exists(int depth) {
    return Text{Pick({"EXISTS ", "NOT EXISTS "}), Group(depth)}.text;
  }
  std::string Graph(int depth) {
    return Text{"GRAPH ", Pick({"?g ", "?g ", "?g ", "?h ", "?a ", ":n0 "}), Group(depth)}.text;
  }

  // BIND and VALUES get new variables, since SPARQL does not define a substitution for theirs.
  std::string Element(int depth) {
    switch (random_.Below(14)) {
      case 0 ... 3:
        return StrCat("FILTER ", Exists(depth));
      case 4:
        return Text{"FILTER(", Condition(), " || ", Exists(depth), ") "}.text;
      case 5:
        return Text{"BIND(", Exists(depth), "AS ?z", ++fresh_, ") "}.text;
      case 6 ... 7:
        return StrCat("OPTIONAL ", Group(depth));
      case 8 ... 9:
        return StrCat("MINUS ", Group(depth));
      case 10:
        return Graph(depth);
      case 11:
        return Text{Group(depth), "UNION ", Group(0)}.text;
      case 12:
        return Text{"VALUES ?z", ++fresh_, " { 1 UNDEF } ", Group(depth)}.text;
      default:
        return Text{Triple(), "FILTER(", Condition(), ") "}.text;
    }
  }

  std::string Group(int depth) {
    std::string text = random_.OneIn(6) ? Graph(0) : random_.OneIn(16) ? "" : Triple();
    while (random_.OneIn(5)) text += Triple();
    if (depth > 0) text += Element(depth - 1);
    if (depth > 0 && random_.OneIn(4)) text += Element(0);
    if (random_.OneIn(6)) StrAppend(&text, "FILTER(", Condition(), ") ");
    return StrCat("{ ", text, "} ");
  }

  // Each group continues from a variable of the one around it, as most real queries do. Such
  // nestings can usually be joined, while those of Group often lie just outside the rules.
  std::string Chain(const std::string& subject, int depth) {
    const bool ends = depth == 0 && random_.OneIn(2);
    const std::string object = ends               ? Node()
                               : random_.OneIn(8) ? Variable()
                                                  : StrCat("?z", ++fresh_, " ");
    std::string text = StrCat(subject, Pick({":p ", ":q "}), object, ". ");
    if (depth > 0) {
      text += Pick({"FILTER EXISTS ", "FILTER NOT EXISTS ", "OPTIONAL ", "MINUS "});
      text += Chain(random_.OneIn(4) ? subject : object, depth - 1);
    }
    if (random_.OneIn(5)) text = StrCat("GRAPH ", Pick({"?g ", "?h "}), "{ ", text, "} ");
    return StrCat("{ ", text, "} ");
  }

  Random& random_;
  int fresh_ = 0;
};

// Returns the keyword of a pattern that the test counts, or nothing.
std::string_view KeywordOf(const Pattern& pattern) {
  if (pattern.kind == PatternKind::kGraph)
    return std::holds_alternative<sparql::Var>(pattern.graph) ? "GRAPH" : "";
  if (pattern.condition != nullptr && sparql::HasExists(*pattern.condition)) return "EXISTS";
  if (pattern.kind == PatternKind::kLeftJoin) return "OPTIONAL";
  return pattern.kind == PatternKind::kMinus ? "MINUS" : "";
}

bool HasNesting(const Pattern& root, std::string_view outer, std::string_view inner) {
  const auto is_inner = [inner](const Pattern& part) { return KeywordOf(part) == inner; };
  return AnyPattern(root, [&](const Pattern& part) {
    if (KeywordOf(part) != outer) return false;
    return outer == "GRAPH" ? AnyPattern(*part.children[0], is_inner)
                            : AnyPattern(*part.condition, is_inner);
  });
}

// Returns true if no operator of the plan can plan a pattern while it runs.
bool HasOnlyJoins(const std::string& plan) {
  const auto has = [&plan](std::string_view word) { return plan.find(word) != std::string::npos; };
  return !has("graph loop") && !has("conditions") && !has("extend") && !has("empty");
}

class GraphJoinsTest : public testing::Test {
 protected:
  static constexpr int kQueriesPerDataset = 40;

  static uint64_t Datasets() {
    const char* const wanted = std::getenv("QUADRAFT_DIFFERENTIAL_CASES");
    return wanted != nullptr ? std::strtoull(wanted, nullptr, 10) : 200;
  }

  // Returns true if the answer is right and has several rows.
  static bool Judge(const sparql::Query& query, const Dataset& data,
                    const StatusOr<std::string>& json) {
    EXPECT_TRUE(json.ok()) << ToString(json.status());
    if (!json.ok()) return false;
    sparql::JsonResults results = sparql::ReadJsonResults(*json).value();
    const Answer answer{{}, std::move(results.variables), std::move(results.rows), {}};
    const Judgement judged = JudgeAnswer(query, data, answer, /*steps_max=*/300'000);
    EXPECT_NE(judged.verdict, Judgement::kWrong) << judged.why;
    return judged.verdict == Judgement::kRight && answer.rows.size() > 1;
  }

  // The generator can make products that are too large for the oracle.
  static std::string AffordableQuery(NestingGenerator& generator, const Dataset& data) {
    while (true) {
      std::string text = generator.Query();
      if (Evaluate(sparql::ParseQuery(text, {}).value(), data, /*steps_max=*/20'000).ok())
        return text;
    }
  }

  sparql::QueryLimits SomeLimits(Random& random) {
    sparql::QueryLimits limits = random.OneIn(10) ? disk_.SpillAtOnce() : sparql::QueryLimits();
    if (random.OneIn(3))
      limits.fast_paths.*kFastPathSwitches[random.Below(kFastPathSwitches.size())] = false;
    limits.fast_paths.eager = !random.OneIn(4);
    if (random.OneIn(3)) limits.helpers = std::make_shared<NoHelperThreads>(3);
    return limits;
  }

  sparql::SpillDisk disk_;
};

TEST_F(GraphJoinsTest, LocalAnswersAreThoseOfTheOracle) {
  std::map<std::pair<std::string_view, std::string_view>, uint64_t> joined;
  for (const std::string_view outer : {"GRAPH", "EXISTS"}) {
    for (const std::string_view inner : {"GRAPH", "EXISTS", "OPTIONAL", "MINUS"})
      joined[{outer, inner}] = 0;
  }
  for (uint64_t seed = 1; seed <= Datasets() && !HasFailure(); ++seed) {
    Random random(seed, "graph joins");
    NestingGenerator generator(&random);
    std::vector<rdf::Quad> quads = generator.Quads();
    VersionedStore store(/*block_rows=*/3);
    // The store folds its rows into blocks after the third version.
    while (store.version() < 3) store.Apply({.inserts = quads});
    StoreView view = store.ViewAt(store.version(), /*sharded=*/random.OneIn(2));
    if (random.OneIn(4)) {
      std::erase_if(quads, [](const rdf::Quad& quad) { return quad.graph.value == "urn:q:n0"; });
      view = store::Restrict(
          view, auth::GraphRights({auth::Grant::Parse("allow read dataset").value(),
                                   auth::Grant::Parse("deny read graph urn:q:n0").value()}));
    }
    const Dataset data(quads);
    for (int i = 0; i < kQueriesPerDataset; ++i) {
      const sparql::QueryLimits limits = SomeLimits(random);
      const std::string text = AffordableQuery(generator, data), plan = PlanOf(text, view, limits);
      SCOPED_TRACE(StrCat("seed ", seed, "\n", text, "\n", plan));
      const sparql::Query query = sparql::ParseQuery(text, {}).value();
      if (!Judge(query, data, AnswerOf(text, view, limits, sparql::ResultFormat::kJson)) ||
          !HasOnlyJoins(plan))
        continue;
      for (auto& [form, count] : joined)
        count += HasNesting(*query.pattern, form.first, form.second) ? 1 : 0;
    }
  }
  for (const auto& [form, count] : joined) {
    std::puts(StrCat(count, " plans joined ", form.second, " inside ", form.first).c_str());
    EXPECT_GT(count, Datasets() / 5) << form.second << " inside " << form.first;
  }
}

TEST_F(GraphJoinsTest, RemoteAnswersAreThoseOfTheOracle) {
  const uint64_t datasets = Datasets() / 4;
  uint64_t with_rows = 0;
  for (uint64_t seed = 1; seed <= datasets && !HasFailure(); ++seed) {
    Random random(seed, "remote graph joins");
    NestingGenerator generator(&random);
    const Dataset data(generator.Quads());
    const auto shards = std::make_shared<sparql::MemoryShards>(
        data.Quads(), sparql::ShardLayout{.local = random.Below(3), .seed = seed});
    for (int i = 0; i < kQueriesPerDataset; ++i) {
      sparql::GatherOptions options = shards->Options(SomeLimits(random));
      options.pushes = random.OneIn(2);
      const std::string text = AffordableQuery(generator, data);
      SCOPED_TRACE(StrCat("seed ", seed, options.pushes ? ", pushed\n" : ", gathered\n", text));
      const sparql::Query query = sparql::ParseQuery(text, {}).value();
      with_rows += Judge(query, data, shards->Answer(sparql::CloneQuery(query), options)) ? 1 : 0;
    }
  }
  EXPECT_GT(with_rows, datasets * kQueriesPerDataset / 4);
}

TEST_F(GraphJoinsTest, QueryEndsWithItsFirstFailedRead) {
  Random random(1, "failing graph joins");
  NestingGenerator generator(&random);
  const Dataset data(generator.Quads());
  VersionedStore store(/*block_rows=*/3);
  while (store.version() < 3) store.Apply({.inserts = data.Quads()});
  const auto reads = std::make_shared<sparql::FailingView::Reads>();
  const auto view = std::make_shared<sparql::FailingView>(
      store.ViewAt(store.version(), /*sharded=*/false), reads);
  for (uint64_t i = 0; i < Datasets(); ++i) {
    const std::string text = AffordableQuery(generator, data);
    const sparql::QueryLimits limits = SomeLimits(random);
    *reads = {};
    ASSERT_EQ(AnswerOf(text, view, limits).status(), OkStatus()) << text;
    for (uint64_t at = 1, all = reads->count; at <= all; at += 1 + at / 4) {
      *reads = {.fail_at = at};
      ASSERT_TRUE(absl::IsDataLoss(AnswerOf(text, view, limits).status())) << at << "\n" << text;
      ASSERT_EQ(reads->count, at) << "the query read on after a failure\n" << text;
    }
  }
}

}  // namespace
}  // namespace quadraft::sim::oracle
