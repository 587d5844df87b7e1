#include "sparql/w3c/evaluate.h"

#include <algorithm>
#include <iterator>

namespace quadraft::sparql::w3c {
namespace {

using Evaluator = Verdict (*)(const W3cSuite&, const W3cTest&, World&);

struct Row {
  std::string_view type;  // The test's, or what it begins with when it ends in '*'.
  Evaluator evaluate;
  bool twice;  // It knows a second way.
};
constexpr Row kRows[] = {
    {"QueryEvaluationTest", EvaluateQuery, true},
    {"CSVResultFormatTest", EvaluateQuery, true},
    {"UpdateEvaluationTest", EvaluateUpdateTest, true},
    {"PositiveSyntaxTest*", EvaluateSyntax, false},
    {"NegativeSyntaxTest*", EvaluateSyntax, false},
    {"PositiveUpdateSyntaxTest*", EvaluateSyntax, false},
    {"NegativeUpdateSyntaxTest*", EvaluateSyntax, false},
    {"ProtocolTest", EvaluateConnection, false},
    {"GraphStoreProtocolTest", EvaluateConnection, false},
    {"ServiceDescriptionTest", EvaluateDescription, false},
    {"PositiveEntailmentTest", EvaluateEntailment, true},
    {"NegativeEntailmentTest", EvaluateEntailment, true},
    {"TestNTriplesPositiveC14N", EvaluateCanonical, true},
    {"TestNQuadsPositiveC14N", EvaluateCanonical, true},
    {"TestNTriples*", EvaluateReader, true},
    {"TestNQuads*", EvaluateReader, true},
    {"TestTurtle*", EvaluateReader, true},
    {"TestTrig*", EvaluateReader, true},
    {"TestXML*", EvaluateReader, true},
};

bool Fits(std::string_view type, std::string_view row) {
  if (!row.ends_with('*')) return type == row;
  row.remove_suffix(1);
  return type.starts_with(row);
}

}  // namespace

Verdict VerdictOf(const StatusOr<std::string>& difference) {
  if (!difference.ok()) return Failed(ToString(difference.status()));
  return difference->empty() ? Passed() : Failed(*difference);
}

void ReplaceAll(std::string* text, std::string_view from, std::string_view to) {
  for (size_t at = text->find(from); at != std::string::npos; at = text->find(from, at + to.size())) text->replace(at, from.size(), to);
}

StatusOr<LiveNode*> World::Node() {
  if (cluster != nullptr) return cluster;
  if (node_ == nullptr) {
    QR_ASSIGN_OR_RETURN(node_, LiveNode::Start());
  }
  return node_.get();
}

Verdict Evaluate(const Suite& suite, const W3cSuite& manifest, const W3cTest& test, World& world) {
  constexpr std::string_view kOneWay = "there is one way only";
  if (world.again && (suite.method == Method::kService || suite.method == Method::kComments)) return NotRun(std::string(kOneWay));
  switch (suite.method) {
    case Method::kService:
      return EvaluateService(manifest, test, world);
    case Method::kComments:
      return EvaluateComment(manifest, test, world);
    case Method::kEntailment:
      return EvaluateRegime(manifest, test, world);
    case Method::kByType:
      break;
  }
  const auto* row = std::find_if(std::begin(kRows), std::end(kRows), [&](const Row& candidate) { return Fits(test.kind, candidate.type); });
  if (row == std::end(kRows)) return NotRun(StrCat("no evaluator for tests of the type ", test.kind));
  if (world.again && !row->twice) return NotRun(std::string(kOneWay));
  return row->evaluate(manifest, test, world);
}

}  // namespace quadraft::sparql::w3c
