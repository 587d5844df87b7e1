// Queries and updates over shards on other nodes (sparql/gather), against the oracle. What the
// oracle does not know is compared with the engine over one view. The cases vary the local shards,
// the partitioner, the size of pages, failovers, spilling and hidden graphs.
#include <algorithm>
#include <cstdlib>
#include <iostream>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "absl/strings/str_split.h"
#include "core/env/random.h"
#include "core/shard/testing.h"
#include "gtest/gtest.h"
#include "sim/oracle/generator.h"
#include "sim/oracle/oracle.h"
#include "sim/oracle/star_generator.h"
#include "sparql/algebra/clone.h"
#include "sparql/gather/fragment_cache.h"
#include "sparql/parser/parser.h"
#include "sparql/planner/plan_memory.h"
#include "sparql/results/json_reader.h"
#include "sparql/testing/memory_shards.h"
#include "sparql/testing/memory_view.h"
#include "sparql/testing/spill_disk.h"

namespace quadraft::sim::oracle {
namespace {

constexpr uint64_t kCases = 400;
constexpr size_t kStepsMax = 300'000;
// A few generated cross products have gigabytes, and far more rows than the oracle has steps.
constexpr size_t kAnswerBytesMax = 256u << 20;
constexpr std::string_view kHidden = "urn:q:g1";

// The generator seldom or never makes these. Some have a way of their own through sparql/gather.
constexpr std::string_view kFixedQueries[] = {
    "SELECT * { ?s ?p ?o }",
    "SELECT ?g ?o ?x { GRAPH ?g { ?s <urn:q:p1> ?o } }",
    "SELECT * { VALUES ?g { <urn:q:g0> <urn:q:g1> <urn:q:g0> } GRAPH ?g { ?s ?p ?o } }",
    "SELECT * FROM <urn:q:g1> { <urn:q:s1> ?p ?o }",
    "SELECT (COUNT(*) AS ?n) { ?s ?p ?o }",
    "SELECT (COUNT(*) AS ?n) { ?s ?p ?s }",
    "SELECT (COUNT(*) AS ?n) { GRAPH <urn:q:g1> { ?s ?p ?o } }",
    "SELECT (COUNT(?g) AS ?n) { { ?s ?p ?o } UNION { GRAPH ?g { ?s ?p ?o } } }",
    "SELECT (COUNT(*) AS ?n) (COUNT(?s) + 1 AS ?m) { GRAPH ?g { ?s ?p ?o } } HAVING (COUNT(*) > 9)",
    "SELECT ?g { GRAPH ?g {} }",
    "ASK { GRAPH <urn:q:g1> {} }",
    "CONSTRUCT { ?s ?p ?o . ?c ?b ?a } { { ?s ?p ?o } UNION { GRAPH ?g { ?a ?b ?c } } }",
    "CONSTRUCT { ?s <urn:q:both> ?a, ?b } { ?s <urn:q:p0> ?a OPTIONAL { ?s <urn:q:p1> ?b } }",
    "SELECT (STRLEN(GROUP_CONCAT(?p; SEPARATOR='--')) AS ?n) (isIRI(SAMPLE(?p)) AS ?b) { ?s ?p 1 }",
    "SELECT (COUNT(*) AS ?n) { SELECT DISTINCT ?o { ?s ?p ?o } LIMIT 7 OFFSET 2 }",
    "SELECT (COUNT(DISTINCT ?u) AS ?n) { ?s ?p ?o BIND(STRUUID() AS ?u) }",
    "BASE <http://localhost/> SELECT ?i { ?s <urn:q:p0> ?o BIND(IRI('relative') AS ?i) }",
    "DESCRIBE <urn:q:s1> ?o { <urn:q:s2> ?p ?o }",
};

// In these templates, `@` stands for the next smaller part of the query and `#` for a digit.
constexpr std::string_view kQueryForms[] = {
    "SELECT * { @ }",
    "SELECT ?b { @ }",
    "SELECT DISTINCT ?b ?c { @ }",
    "SELECT (COUNT(*) AS ?n) { @ }",
    "SELECT ?c (COUNT(DISTINCT ?b) AS ?n) { @ } GROUP BY ?c",
    "SELECT * FROM :g0 FROM :g1 FROM NAMED :g0 { @ }",
};
// The sites of a distributed join sort, limit, group or leave out the texts of these.
constexpr std::string_view kReducingForms[] = {
    "ASK { @ }",
    "SELECT * { @ } LIMIT 3",
    "SELECT DISTINCT ?a ?b { @ } LIMIT 4",
    "SELECT * { @ } ORDER BY DESC(?c) ?b",
    "SELECT DISTINCT ?b ?c { @ } ORDER BY STRLEN(STR(?b)) ?c",
    "SELECT * { @ } ORDER BY ?b LIMIT 3 OFFSET #",
    "SELECT * { @ OPTIONAL { ?b ?r ?e } OPTIONAL { ?f :p# ?a } } ORDER BY ?b DESC(?a) LIMIT 4",
    "SELECT ?e ?b { { @ } ?b ?r ?e } ORDER BY DESC(?e) ?r LIMIT 2 OFFSET #",
    "SELECT ?q (COUNT(*) AS ?n) (COUNT(?b + 1) AS ?m) { @ } GROUP BY ?q",
    "SELECT (AVG(IF(isIRI(?a), 2, 5)) AS ?v) (MAX(STR(?r)) AS ?m) { {@} ?a ?r ?e . ?e :p# ?f }",
};
constexpr std::string_view kPlaces[] = {
    "@ ?b ?q ?c",
    "{ @ } ?b :p# ?x, ?y",
    "?x :p# ?a { @ }",
    "@ OPTIONAL { ?b :p# ?c }",
    "@ FILTER NOT EXISTS { ?b :p# ?c }",
    "?b :p# ?x OPTIONAL { @ }",
    "?b :p# ?c MINUS { @ }",
    "?b ?q ?c FILTER EXISTS { @ }",
    "?b :p# ?x FILTER NOT EXISTS { @ FILTER(!sameTerm(?c, ?x)) }",
    "?x :p# ?a FILTER EXISTS { @ FILTER NOT EXISTS { ?y :p# ?b } }",
    "?x :p# ?a FILTER NOT EXISTS { GRAPH ?g { @ ?b ?q ?y FILTER NOT EXISTS { ?y :p# ?z } } }",
    "GRAPH ?g { ?x ?q ?a FILTER EXISTS { @ } }",
    "GRAPH :g0 { @ FILTER NOT EXISTS { ?b ?q ?y FILTER(!sameTerm(?y, ?c)) } }",
    "GRAPH ?g { @ } ?b :p# ?x",
    "{ @ ?c :p# ?x } UNION { ?a :p# ?b }",
    "?a :p# ?b { SELECT ?b ?c { @ ?c :p# ?x } }",
    "{ SELECT ?b (COUNT(*) AS ?c) { @ } GROUP BY ?b } ?a ?q ?c",
    "{ SELECT ?b { @ } GROUP BY ?b HAVING (COUNT(*) > 1) } OPTIONAL { ?b :p# ?c }",
    "{ @ ?b :p# ?x BIND(IRI(STR(?x)) AS ?y) } ?y ?q ?z",
};
constexpr std::string_view kStars[] = {
    "?a :p# ?b ; :p# ?c .",
    "?a :p# ?b, ?c ; :p# ?d .",
    "?a ?p ?b ; :p# ?c, :s# .",
    ":s# :p#|:p2 ?b, ?c .",
    "?a :p# ?b, ?c FILTER(!sameTerm(?b, ?c) && isIRI(?b))",
    "?a :p# ?b, ?c, ?d FILTER(!sameTerm(?d, ?c))",
    "?a :p# ?b, ?c FILTER(sameTerm(?b, ?c) || BOUND(?x))",
    "?a :p# ?b, ?c FILTER NOT EXISTS { ?a :p2 ?c }",
    "VALUES (?a ?d) { (:s0 1) (:s1 2) (UNDEF 3) } ?a :p# ?b, ?c .",
    "{ ?a :p# ?d OPTIONAL { ?a :p2 ?c } } ?a :p# ?b .",
    "?a :p# ?b GRAPH ?h { ?a :p# ?c, ?d }",
};
constexpr std::string_view kClosures[] = {
    ":s# (:p0|:p1)+ ?b .",  "?b (:p#|:p2)* :s# .",         "?b :p#+ ?c .",
    ":s# (:p#/^:p#)+ ?c .", ":s# (:p#?/:p#*/^:p2?)+ ?b .", "?b (!(:p#|^:p#))+ :s# .",
};
// These run as repeated steps. The term :nowhere is in no quad, and :none names no graph.
constexpr std::string_view kRepeatedSteps[] = {
    ":s# (:p0|^:p1)* ?b .",
    "?b :p#+ :s# .",
    "VALUES ?b { :s# :s2 :nowhere 1 } ?b :p#* ?c .",
    "VALUES ?c { :s# :nowhere } ?b (:p0|:p1)* ?c .",
    "?a :p# ?b . ?b (:p0|:p1|:p2)+ ?b .",
    "?a :p# ?b . ?b (:p0|:p2)* :s# .",
    ":s# (:p0|:p1)+ :s# . ?b :p# ?c .",
    "GRAPH :g# { :s# (:p0|:p1)* ?b }",
    "{ GRAPH :none { :nowhere :p#* ?b } } UNION { :nowhere :p#* ?b }",
    "?a ?q ?b GRAPH :g# { ?b (^:p#|:p2)* ?c }",
};
constexpr std::string_view kEqualities[] = {
    "?a :p# ?b . ?x :p# ?c FILTER(?b = ?c)",
    ":s# ?q ?b . ?c :p# ?w FILTER(?c = ?b && isIRI(?w))",
    "?a :p# ?b OPTIONAL { ?x :p# ?c FILTER(?c = ?b) }",
    "?a :p# ?b FILTER NOT EXISTS { ?x :p# ?c FILTER(?b = ?c) }",
    "?a :p# ?b . ?x :p# ?c . ?w :p# ?d FILTER(sameTerm(?b, ?c) && ?c = ?d)",
};

class GatherCase {
 public:
  GatherCase(uint64_t seed, int quads_min) : random_(seed, "gather"), generator_({}, &random_) {
    const std::string text =
        StrCat(generator_.InsertData(quads_min + static_cast<int>(random_.Below(40))),
               " ; INSERT DATA { <urn:q:s1> <urn:q:p0> [ <urn:q:p1> [ <urn:q:p2> 1 ] ] . "
               "<urn:q:p0> <http://www.w3.org/2000/01/rdf-schema#subPropertyOf> <urn:q:p1> }");
    std::vector<rdf::Quad> quads = Apply(*sparql::ParseUpdate(text, {}), {}, "x")->Quads();
    const sparql::ShardLayout layout{
        .shards = 4,
        .local = random_.Below(4),
        .rows_per_answer = random_.OneIn(2) ? uint64_t{70} : sparql::ShardReader::kRowsPerAnswer,
        .fails_one_in = random_.OneIn(2) ? uint64_t{15} : 0,
        .seed = seed,
        .partitioner = ExamplePartitioner(seed % kPartitionerKinds),
        .nodes = seed % 4,
        .exchanges_ids = seed % 5 != 0,
        .estimates_values = seed % 3 == 0};
    shards_ = std::make_shared<sparql::MemoryShards>(quads, layout);
    options_ = shards_->Options(random_.OneIn(3) ? disk_.SpillAtOnce() : sparql::QueryLimits());
    shards_->LimitSites(options_.limits);
    options_.limits.fast_paths.eager = random_.OneIn(3);
    options_.cache = std::make_shared<sparql::FragmentCache>();
    options_.cache->SetBytesMax(1 << 20);
    options_.plan_memory = std::make_shared<sparql::PlanMemory>();
    if (random_.OneIn(3)) {
      options_.grants = {*auth::Grant::Parse("allow read dataset"),
                         *auth::Grant::Parse(StrCat("deny read graph ", kHidden))};
      std::erase_if(quads, [](const rdf::Quad& quad) { return quad.graph.value == kHidden; });
    }
    visible_ = sparql::MemoryView::Of(quads);
    data_ = Dataset(quads);
  }

  Generator& generator() { return generator_; }
  const sparql::MemoryShards& shards() const { return *shards_; }

  std::string StarQuery() { return StarGenerator(&random_).Query(); }

  // Returns a query in which a star with several objects, or a closure, has a random place.
  std::string QueryAround(std::span<const std::string_view> patterns,
                          std::span<const std::string_view> forms = kQueryForms) {
    const auto pick = [this](std::span<const std::string_view> all) {
      return all[random_.Below(all.size())];
    };
    std::string text(pick(forms));
    text.replace(text.find('@'), 1, pick(kPlaces));
    text.replace(text.find('@'), 1, pick(patterns));
    for (char& letter : text) {
      if (letter == '#') letter = static_cast<char>('0' + random_.Below(2));
    }
    return "PREFIX : <urn:q:> " + text;
  }

  // Makes a few rows enough to split a star and to follow a frontier.
  void ForceStrategies() { options_.limits.fast_paths.eager = true; }

  void ForceJoins(sparql::JoinStrategy strategy) { options_.joins = strategy; }

  bool PlanHas(const std::string& text, std::string_view line) {
    const auto plan = shards_->Answer(Parse(text), options_, sparql::ResultFormat::kJson,
                                      sparql::ExplainForm::kText);
    EXPECT_TRUE(plan.ok()) << ToString(plan.status()) << "\n" << text;
    return plan.ok() && plan->find(line) != std::string::npos;
  }

  // Judges the local, the gathered and the pushed answer. Returns the number of rows, or nullopt if
  // the oracle cannot judge the query.
  std::optional<size_t> JudgeQuery(const std::string& text) {
    const sparql::Query query = Parse(text);
    std::optional<size_t> rows;
    sparql::GatherOptions options = options_;
    for (const std::string_view way : {"local", "gathered", "pushed"}) {
      options.pushes = way == "pushed";
      const auto json = way == "local" ? LocalAnswer(query, sparql::ResultFormat::kJson)
                                       : shards_->Answer(sparql::CloneQuery(query), options);
      if (way == "local" && absl::IsOutOfRange(json.status())) return std::nullopt;
      const auto results = json.ok() ? sparql::ReadJsonResults(*json) : json.status();
      EXPECT_TRUE(results.ok()) << way << ": " << ToString(results.status()) << "\n" << text;
      if (!results.ok()) return std::nullopt;
      const Answer answer{results->boolean, results->variables, results->rows, {}};
      const Judgement judged = JudgeAnswer(query, data_, answer, kStepsMax);
      EXPECT_NE(judged.verdict, Judgement::kWrong) << way << ": " << judged.why << "\n" << text;
      if (judged.verdict != Judgement::kRight) return std::nullopt;
      rows = answer.rows.size();
    }
    return rows;
  }

  void CompareQuery(std::string_view text, sparql::Entailment entailment) {
    sparql::Query query = Parse(text);
    query.entailment = entailment;
    // sim/oracle/knowledge tests entailment over the merge of all graphs.
    if (entailment != sparql::Entailment::kSimple) query.dataset.union_default_graph = false;
    const bool table =
        query.form == sparql::QueryForm::kSelect || query.form == sparql::QueryForm::kAsk;
    const auto format = table ? sparql::ResultFormat::kTsv : sparql::ResultFormat::kNQuads;
    const auto gathered = shards_->Answer(sparql::CloneQuery(query), options_, format);
    ASSERT_TRUE(gathered.ok()) << ToString(gathered.status()) << "\n" << text;
    EXPECT_EQ(SortedLines(*gathered), SortedLines(LocalAnswer(query, format).value_or("error")))
        << text;
  }

  void JudgeUpdate(const std::string& text) {
    const auto update = sparql::ParseUpdate(text, {});
    ASSERT_TRUE(update.ok()) << text;
    const auto expected = Apply(*update, data_, "o", kStepsMax);
    if (absl::IsUnimplemented(expected.status())) return;
    sparql::UpdateEffect effect;
    const auto work = [&](const sparql::GatherRun& run) -> Status {
      QR_ASSIGN_OR_RETURN(effect, sparql::EvaluateUpdate(*update, run.view, "e", run.limits));
      return OkStatus();
    };
    sparql::Gatherer gatherer(options_);
    const Status status = shards_->Await(gatherer.Evaluate(work));
    ASSERT_EQ(status.code(), expected.status().code()) << ToString(status) << "\n" << text;
    if (!status.ok()) return;
    EXPECT_TRUE(SameData(Dataset(visible_->With(effect.writes)->Quads()), *expected)) << text;
  }

 private:
  StatusOr<std::string> LocalAnswer(const sparql::Query& query, sparql::ResultFormat format) const {
    QR_ASSIGN_OR_RETURN(const auto local,
                        sparql::StartQuery(sparql::CloneQuery(query), visible_, format, {}));
    std::string answer;
    while (!local->done()) {
      QR_ASSIGN_OR_RETURN(const std::string piece, local->NextPiece(1 << 16));
      answer += piece;
      if (answer.size() > kAnswerBytesMax) return absl::OutOfRangeError("the answer is too long");
    }
    return answer;
  }
  static std::vector<std::string> SortedLines(const std::string& text) {
    std::vector<std::string> lines = absl::StrSplit(text, '\n');
    std::sort(lines.begin(), lines.end());
    return lines;
  }
  sparql::Query Parse(std::string_view text) {
    sparql::Query query = *sparql::ParseQuery(text, {});
    query.dataset.union_default_graph = random_.OneIn(3);
    return query;
  }

  Random random_;
  Generator generator_;
  sparql::SpillDisk disk_;
  std::shared_ptr<sparql::MemoryShards> shards_;
  sparql::GatherOptions options_;
  std::shared_ptr<const sparql::MemoryView> visible_;
  Dataset data_;
};

TEST(GatherDifferentialTest, QueriesAndUpdates) {
  uint64_t rows = 0, rounds = 0, failovers = 0;
  for (uint64_t seed = 1; seed <= kCases && !HasFailure(); ++seed) {
    SCOPED_TRACE(StrCat("seed ", seed));
    GatherCase one(seed, 10);
    for (int i = 0; i < 6; ++i) {
      rows += one.JudgeQuery(one.generator().Query()).value_or(0);
      one.JudgeUpdate(one.generator().Update());
    }
    for (const std::string_view text : kFixedQueries) {
      one.CompareQuery(text, sparql::Entailment::kSimple);
    }
    one.CompareQuery("SELECT * { { ?s <urn:q:p1> ?o } UNION { GRAPH ?g { ?s a ?o } } }",
                     sparql::Entailment::kRdfs);
    one.JudgeUpdate(
        "DELETE WHERE { GRAPH ?g { ?s <urn:q:p0> ?o } } ; "
        "INSERT { ?g <urn:q:left> 1 } WHERE { GRAPH ?g {} }");
    rounds += one.shards().counts().rounds;
    failovers += one.shards().failovers();
  }
  EXPECT_GT(rows, 3 * kCases) << "the answers are too empty to show anything";
  EXPECT_GT(rounds, 10 * kCases);
  EXPECT_GT(failovers, kCases);
}

// A run that lacks remote quads ends with a failed read, in the middle of any expression.
TEST(GatherDifferentialTest, ExistsAndSubqueriesInEveryPlace) {
  constexpr uint64_t kDatasets = 60, kQueries = 10;
  uint64_t judged = 0, with_rows = 0;
  for (uint64_t seed = 1; seed <= kDatasets && !HasFailure(); ++seed) {
    SCOPED_TRACE(StrCat("seed ", seed));
    GatherCase one(seed, 20);
    for (uint64_t i = 0; i < kQueries; ++i) {
      const std::optional<size_t> rows = one.JudgeQuery(one.generator().NestedQuery());
      judged += rows.has_value();
      with_rows += rows > 1u;
    }
    one.JudgeUpdate(one.generator().NestedUpdate());
  }
  std::cout << judged << " queries were judged, " << with_rows << " of them with several rows\n";
  EXPECT_GT(judged, kDatasets * kQueries * 3 / 4);
  EXPECT_GT(with_rows, judged / 4) << "the answers are too empty to show anything";
}

// The plans must show that the strategy, whose line in a plan is `line`, has really run.
void JudgeStrategy(std::span<const std::string_view> patterns, std::string_view line,
                   std::span<const std::string_view> forms = kQueryForms) {
  constexpr uint64_t kDatasets = 60, kQueries = 20;
  uint64_t judged = 0, used = 0;
  for (uint64_t seed = 1; seed <= kDatasets && !testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE(StrCat("seed ", seed));
    GatherCase one(seed, 50);
    one.ForceStrategies();
    for (uint64_t i = 0; i < kQueries; ++i) {
      const std::string text = one.QueryAround(patterns, forms);
      const std::optional<size_t> rows = one.JudgeQuery(text);
      judged += rows.has_value();
      used += rows > 0u && one.PlanHas(text, line);
    }
  }
  std::cout << judged << " queries were judged, " << used << " of them with rows and a " << line
            << "\n";
  EXPECT_GT(judged, kDatasets * kQueries * 3 / 4);
  EXPECT_GT(used, judged / 5);
}

TEST(GatherDifferentialTest, SplitStarsInEveryPlace) { JudgeStrategy(kStars, "split star"); }

TEST(GatherDifferentialTest, FrontiersInEveryPlace) { JudgeStrategy(kClosures, "frontier"); }

TEST(GatherDifferentialTest, RepeatedStepsInEveryPlace) {
  JudgeStrategy(kRepeatedSteps, "closure");
}

TEST(GatherDifferentialTest, EqualitiesInEveryPlace) {
  JudgeStrategy(kEqualities, " of ?c (about");
}

TEST(GatherDifferentialTest, SlicesInEveryPlace) {
  constexpr std::string_view kLimits[] = {"ASK { @ }", "SELECT * { @ } LIMIT 3 OFFSET #",
                                          "SELECT DISTINCT ?b { @ } LIMIT 2",
                                          "SELECT ?a ?c { @ } OFFSET 2#"};
  JudgeStrategy(kStars, "first subjects", kLimits);
}

// QUADRAFT_ANSWERS_QUERIES=10000 makes the run long, as in sim/answers.
uint64_t WantedQueries() {
  const char* const asked = std::getenv("QUADRAFT_ANSWERS_QUERIES");
  return asked != nullptr ? std::strtoull(asked, nullptr, 10) : 2000;
}

TEST(GatherDifferentialTest, DistributedJoinsWithEachStrategy) {
  using enum sparql::JoinStrategy;
  uint64_t seed = 0;
  for (const sparql::JoinStrategy strategy : {kOwner, kHash, kBroadcast}) {
    uint64_t judged = 0, with_rows = 0, joins = 0, failures = 0;
    while (judged < WantedQueries() / 3 && !HasFailure()) {
      // The other seeds have fewer than two sites.
      if (++seed % 4 < 2) continue;
      SCOPED_TRACE(StrCat("seed ", seed));
      GatherCase one(seed, 40);
      one.ForceJoins(strategy);
      for (int i = 0; i < 10; ++i) {
        for (const std::string& text :
             {one.StarQuery(), one.StarQuery(), one.QueryAround(kStars),
              one.QueryAround(kStars, kReducingForms), one.QueryAround(kStars, kReducingForms),
              one.generator().Query(), one.generator().NestedQuery()}) {
          const std::optional<size_t> rows = one.JudgeQuery(text);
          judged += rows.has_value();
          with_rows += rows > 1u;
        }
      }
      joins += one.shards().counts().joins;
      failures += one.shards().counts().failed_joins;
      for (const std::string_view text : kFixedQueries)
        one.CompareQuery(text, sparql::Entailment::kSimple);
    }
    std::cout << sparql::kJoinStrategyNames[static_cast<size_t>(strategy)] << ": " << judged
              << " queries were judged, " << with_rows << " with several rows; " << joins
              << " ran as distributed joins, after " << failures << " failed attempts\n";
    EXPECT_GT(joins, judged / 4);
    EXPECT_GT(failures, 0u);
  }
}

TEST(GatherDifferentialTest, JoinsOfStars) {
  uint64_t judged = 0, with_rows = 0, units = 0, restarts = 0;
  const uint64_t wanted = WantedQueries();
  for (uint64_t seed = 1; seed <= wanted / 27 && !HasFailure(); ++seed) {
    SCOPED_TRACE(StrCat("seed ", seed));
    GatherCase one(seed, 30);
    for (int i = 0; i < 30; ++i) {
      const std::optional<size_t> rows = one.JudgeQuery(one.StarQuery());
      judged += rows.has_value();
      with_rows += rows > 1u;
    }
    units += one.shards().counts().units;
    restarts += one.shards().counts().restarts;
  }
  std::cout << judged << " queries were judged, " << with_rows << " of them with several rows; "
            << units << " units ran, with " << restarts << " restarts\n";
  EXPECT_GE(judged, wanted);
  EXPECT_GT(with_rows, judged / 4) << "the answers are too empty to show anything";
  EXPECT_GT(units, 3 * judged);
  EXPECT_GT(restarts, wanted / 100);
}

}  // namespace
}  // namespace quadraft::sim::oracle
