// How one test is evaluated, by its type. Each evaluator takes a test and says passed, failed (why), or not run (why not).
//
//   World world;
//   Verdict verdict = Evaluate(suite, manifest, test, world);
#ifndef QUADRAFT_SPARQL_W3C_EVALUATE_H_
#define QUADRAFT_SPARQL_W3C_EVALUATE_H_

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "sparql/engine.h"
#include "sparql/parser/parser.h"
#include "sparql/result_set_reader.h"
#include "sparql/testing/w3c.h"
#include "sparql/w3c/live_node.h"
#include "sparql/w3c/suites.h"

namespace quadraft::sparql::w3c {

struct Verdict {
  enum class Kind { kPassed, kFailed, kNotRun } kind = Kind::kPassed;
  std::string why;  // Empty when passed.
};
inline Verdict Passed() { return {}; }
inline Verdict Failed(std::string why) { return {Verdict::Kind::kFailed, std::move(why)}; }
inline Verdict NotRun(std::string why) { return {Verdict::Kind::kNotRun, std::move(why)}; }
// Failed with the status's text; "" as the value is a pass.
Verdict VerdictOf(const StatusOr<std::string>& difference);

// What tests share.
struct World {
  // The second way of a test: data from a store with a past (stored_data.h), documents byte by byte and written anew.
  bool again = false;
  // One real node, started when it is first needed.
  StatusOr<LiveNode*> Node();
  // If this is set, Node returns it and starts no node.
  LiveNode* cluster = nullptr;
  // Of one suite: what earlier tests of it learned.
  std::map<std::string, std::string> learned;

 private:
  std::unique_ptr<LiveNode> node_;
};

// Not run: the test has no evaluator, or `world.again` and there is no second way for it.
Verdict Evaluate(const Suite& suite, const W3cSuite& manifest, const W3cTest& test, World& world);

// query_tests.cc
Verdict EvaluateQuery(const W3cSuite& manifest, const W3cTest& test, World& world);
Verdict EvaluateUpdateTest(const W3cSuite& manifest, const W3cTest& test, World& world);
Verdict EvaluateSyntax(const W3cSuite& manifest, const W3cTest& test, World& world);
Verdict EvaluateRegime(const W3cSuite& manifest, const W3cTest& test, World& world);
Verdict EvaluateService(const W3cSuite& manifest, const W3cTest& test, World& world);
// rdf_tests.cc
Verdict EvaluateReader(const W3cSuite& manifest, const W3cTest& test, World& world);
Verdict EvaluateCanonical(const W3cSuite& manifest, const W3cTest& test, World& world);
Verdict EvaluateEntailment(const W3cSuite& manifest, const W3cTest& test, World& world);
// http_tests.cc
Verdict EvaluateConnection(const W3cSuite& manifest, const W3cTest& test, World& world);
Verdict EvaluateDescription(const W3cSuite& manifest, const W3cTest& test, World& world);
// http_comments.cc
Verdict EvaluateComment(const W3cSuite& manifest, const W3cTest& test, World& world);

// The regimes of ours that a test is for, each once; none: it needs another one.
std::vector<Entailment> RegimesOf(const W3cSuite& manifest, const W3cTest& test);

// The format that the expected answer is in, where the suite is about it; JSON tells everything apart.
ResultFormat FormatFor(const W3cTest& test);
StatusOr<ResultSet> ReadAnswer(ResultFormat format, const std::string& answer);

// Shared by the evaluators of HTTP tests.
void ReplaceAll(std::string* text, std::string_view from, std::string_view to);
// "" when the response holds the same graph as `expected`, which is in the syntax of
// `content_type`.
std::string GraphDifference(const http::Response& response, std::string_view content_type, const std::string& expected);

}  // namespace quadraft::sparql::w3c

#endif  // QUADRAFT_SPARQL_W3C_EVALUATE_H_
