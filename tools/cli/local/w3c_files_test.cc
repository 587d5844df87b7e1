// Runs each query evaluation test of the W3C through `quadraft query --data`. The suites for
// entailment regimes and for SERVICE need what that command does not offer.
#include <gtest/gtest.h>

#include <cstdio>
#include <cstdlib>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_replace.h"
#include "core/rdf/file_iri.h"
#include "core/rdf/isomorphism.h"
#include "sparql/parser/parser.h"
#include "sparql/testing/w3c.h"
#include "sparql/testing/w3c_data.h"

namespace quadraft::sparql {
namespace {

// The manifests are read as if they lay here, while the command names a file by its path.
constexpr const char* kPublishedRoot = "https://w3c.github.io/rdf-tests/";

std::string LocalRoot() {
  const char* const shared = std::getenv("QUADRAFT_SHARED");
  return StrCat(shared == nullptr ? "" : shared, "/data/rdf-tests/");
}

std::string QuotedPathOf(const rdf::Term& file) {
  return StrCat(" '", absl::StrReplaceAll(file.value, {{kPublishedRoot, LocalRoot()}}), "'");
}

StatusOr<std::string> OutputOf(const std::string& arguments) {
  FILE* const pipe = popen(StrCat("tools/quadraft query --strict", arguments).c_str(), "r");
  if (pipe == nullptr) return Internal("popen has failed");
  std::string output;
  for (int c = std::fgetc(pipe); c != EOF; c = std::fgetc(pipe)) output += static_cast<char>(c);
  if (pclose(pipe) != 0) return Internal("the command has failed:", arguments);
  return absl::StrReplaceAll(output, {{rdf::FileIri(LocalRoot()), kPublishedRoot}});
}

std::string FileArguments(const W3cSuite& suite, const W3cTest& test, const Dataset& dataset) {
  std::string arguments;
  for (const rdf::Term& file : suite.Objects(test.action, "data"))
    arguments += " --data" + QuotedPathOf(file);
  std::set<rdf::Term> named(dataset.default_graphs.begin(), dataset.default_graphs.end());
  named.insert(dataset.named_graphs.begin(), dataset.named_graphs.end());
  for (const rdf::Term& file : suite.Objects(test.action, "graphData")) named.insert(file);
  for (const rdf::Term& file : named) arguments += " --named" + QuotedPathOf(file);
  return arguments.empty() ? " --data /dev/null --data-syntax nt" : arguments;
}

// Returns an empty string if the command gives the expected answer.
StatusOr<std::string> DifferenceOfCommand(const W3cSuite& suite, const W3cTest& test) {
  const rdf::Term file = suite.Object(test.action, "query").value_or(rdf::Term());
  QR_ASSIGN_OR_RETURN(const std::string text, suite.Load(file));
  QR_ASSIGN_OR_RETURN(const Query query,
                      ParseQuery(text, {.base = file.value, .version = VersionOf(file)}));
  const std::string arguments =
      FileArguments(suite, test, query.dataset) + " -f" + QuotedPathOf(file);
  if (query.form == QueryForm::kConstruct || query.form == QueryForm::kDescribe) {
    QR_ASSIGN_OR_RETURN(const std::string answer, OutputOf(arguments + " -o nt"));
    QR_ASSIGN_OR_RETURN(const auto expected, suite.LoadQuads(test.result, rdf::Term()));
    QR_ASSIGN_OR_RETURN(const auto actual, ParseRdf(answer, "answer.nt", "", rdf::Term(), "a"));
    return rdf::Isomorphic(expected, actual) ? std::string() : answer;
  }
  const bool csv = test.result.value.ends_with(".csv"), tsv = test.result.value.ends_with(".tsv");
  const std::string_view format = csv ? "csv" : (tsv ? "tsv" : "json");
  QR_ASSIGN_OR_RETURN(const std::string answer, OutputOf(StrCat(arguments, " -o ", format)));
  QR_ASSIGN_OR_RETURN(const ResultSet expected, LoadExpectedRows(suite, test));
  const auto read = csv ? ReadCsvRows : (tsv ? ReadTsvRows : ReadResultJson);
  QR_ASSIGN_OR_RETURN(const ResultSet actual, read(answer));
  return IsLax(test) ? LaxDifference(expected, actual)
                     : Difference(expected, actual, ExpectsOrder(query, test, expected));
}

TEST(W3cFilesTest, QueriesOverFilesGiveTheExpectedAnswers) {
  std::vector<std::string> folders(std::begin(kW3cQuerySuites), std::end(kW3cQuerySuites));
  folders.insert(folders.end(), {"sparql11/csv-tsv-res", "sparql12/codepoint-escapes",
                                 "sparql12/eval-triple-terms", "sparql12/expression",
                                 "sparql12/grouping", "sparql12/lang-basedir", "sparql12/rdf11"});
  size_t count = 0;
  for (const std::string& folder : folders) {
    std::string why_not;
    const auto suite = W3cSuite::Open(folder, &why_not);
    if (!suite) GTEST_SKIP() << why_not;
    for (const W3cTest& test : suite->tests()) {
      if (test.kind != "QueryEvaluationTest" && test.kind != "CSVResultFormatTest") continue;
      ++count;
      const StatusOr<std::string> difference = DifferenceOfCommand(*suite, test);
      EXPECT_EQ(difference.value_or(ToString(difference.status())), "")
          << folder << "/" << test.name;
    }
  }
  std::printf("%zu tests were run.\n", count);
  EXPECT_GE(count, 550u);
}

}  // namespace
}  // namespace quadraft::sparql
