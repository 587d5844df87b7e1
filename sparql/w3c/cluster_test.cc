// The W3C's query and update tests over a cluster whose data is cut into shards: all that pass in
// the engine must pass there.
//
//   w3c_cluster_test [--shards N (7)] [--seed N (1)] [--endpoints HOST:PORT,...] [--suite PREFIX]
//       [--verbose]
//
// Without --endpoints the cluster is simulated, and its nodes crash and lose messages meanwhile.
#include <cstdio>
#include <cstdlib>
#include <map>
#include <string>

#include "core/base/strings.h"
#include "core/rdf/isomorphism.h"
#include "core/rdf/syntax.h"
#include "sparql/parser/parser.h"
#include "sparql/testing/memory_view.h"
#include "sparql/testing/w3c_data.h"
#include "sparql/w3c/clusters.h"
#include "sparql/w3c/evaluate.h"

namespace quadraft::sparql::w3c {
namespace {

std::string_view AcceptOf(ResultFormat format) {
  if (format == ResultFormat::kCsv) return "text/csv";
  return format == ResultFormat::kTsv ? "text/tab-separated-values"
                                      : "application/sparql-results+json";
}

// What the engine gets beside the text goes before it.
std::string WithBase(const rdf::Term& file, const std::string& text) {
  return StrCat("BASE <", file.value, ">\n", text);
}

StatusOr<std::string> BodyOf(StatusOr<http::Response> response) {
  if (!response.ok()) return response.status();
  if (response->status / 100 != 2) return Internal("HTTP ", response->status, ": ", response->body);
  return std::move(response->body);
}

StatusOr<std::string> RunQuery(const W3cSuite& manifest, const W3cTest& test, LiveNode& cluster) {
  const auto file = manifest.Object(test.action, "query");
  if (!file) return InvalidArgument("the manifest names no query");
  QR_ASSIGN_OR_RETURN(const std::string text, manifest.Load(*file));
  QR_ASSIGN_OR_RETURN(const Query query,
                      ParseQuery(text, {.base = file->value, .version = VersionOf(*file)}));
  QR_ASSIGN_OR_RETURN(const auto data, LoadQueryData(manifest, test, query.dataset));
  QR_RETURN_IF_ERROR(cluster.Clear());
  if (!data.empty()) QR_RETURN_IF_ERROR(cluster.Add(data));
  const bool graph = query.form == QueryForm::kConstruct || query.form == QueryForm::kDescribe;
  const ResultFormat format = FormatFor(test);
  QR_ASSIGN_OR_RETURN(
      const std::string answer,
      BodyOf(cluster.Call(
          {.method = "POST",
           .path = "/sparql",
           .headers = {{"content-type", "application/sparql-query"},
                       {"accept", graph ? "application/n-triples" : std::string(AcceptOf(format))}},
           .body = WithBase(*file, text)})));
  if (graph) {
    QR_ASSIGN_OR_RETURN(const auto expected,
                        manifest.LoadQuads(test.result, rdf::Term::DefaultGraph()));
    QR_ASSIGN_OR_RETURN(const auto actual,
                        ParseRdf(answer, "answer.nt", "", rdf::Term::DefaultGraph(), "a"));
    return rdf::Isomorphic(expected, actual) ? std::string() : StrCat("got:\n", answer);
  }
  QR_ASSIGN_OR_RETURN(const ResultSet expected, LoadExpectedRows(manifest, test));
  QR_ASSIGN_OR_RETURN(const ResultSet actual, ReadAnswer(format, answer));
  return IsLax(test) ? LaxDifference(expected, actual)
                     : Difference(expected, actual, ExpectsOrder(query, test, expected));
}

StatusOr<std::string> RunUpdate(const W3cSuite& manifest, const W3cTest& test, LiveNode& cluster) {
  QR_ASSIGN_OR_RETURN(const auto before, LoadUpdateData(manifest, test.action));
  QR_ASSIGN_OR_RETURN(const auto expected, LoadUpdateData(manifest, test.result));
  const auto file = manifest.Object(test.action, "request");
  if (!file) return InvalidArgument("the manifest names no request");
  QR_ASSIGN_OR_RETURN(const std::string text, manifest.Load(*file));
  QR_RETURN_IF_ERROR(cluster.Clear());
  if (!before.empty()) QR_RETURN_IF_ERROR(cluster.Add(before));
  QR_RETURN_IF_ERROR(
      BodyOf(cluster.Call({.method = "POST",
                           .path = "/sparql",
                           .headers = {{"content-type", "application/sparql-update"}},
                           .body = WithBase(*file, text)}))
          .status());
  QR_ASSIGN_OR_RETURN(const std::string after,
                      BodyOf(cluster.Call({.method = "GET",
                                           .path = "/store",
                                           .query = "all",
                                           .headers = {{"accept", "application/n-quads"}}})));
  QR_ASSIGN_OR_RETURN(const auto actual,
                      ParseRdf(after, "answer.nq", "", rdf::Term::DefaultGraph(), "a"));
  return rdf::Isomorphic(actual, MemoryView::Of(expected)->Quads()) ? std::string()
                                                                    : StrCat("got:\n", after);
}

bool IsQuery(const W3cTest& test) {
  return test.kind == "QueryEvaluationTest" || test.kind == "CSVResultFormatTest";
}

int Run(const std::map<std::string, std::string>& options) {
  const auto option = [&options](const std::string& name, const std::string& otherwise) {
    const auto found = options.find(name);
    return found == options.end() ? otherwise : found->second;
  };
  StatusOr<std::unique_ptr<LiveNode>> cluster = std::unique_ptr<LiveNode>();
  if (const std::string endpoints = option("--endpoints", ""); endpoints.empty()) {
    cluster = SimulatedCluster(std::strtoull(option("--seed", "1").c_str(), nullptr, 10),
                               static_cast<uint32_t>(std::atoi(option("--shards", "7").c_str())));
  } else {
    std::vector<std::string> addresses(1);
    for (const char c : endpoints)
      c == ',' ? void(addresses.emplace_back()) : addresses.back().push_back(c);
    cluster = ClusterAt(std::move(addresses));
  }
  if (!cluster.ok()) return std::fprintf(stderr, "%s\n", ToString(cluster.status()).c_str()), 2;
  World in_engine;
  int passed = 0, failed = 0, elsewhere = 0;
  for (const Suite& suite : Suites()) {
    if (!suite.manifest.starts_with(option("--suite", "")) || suite.method != Method::kByType)
      continue;
    std::string why_not;
    const auto manifest = W3cSuite::OpenManifest(std::string(suite.manifest), &why_not);
    if (!manifest) return std::printf("%s\n", why_not.c_str()), 0;
    for (const W3cTest& test : manifest->tests()) {
      if (!IsQuery(test) && test.kind != "UpdateEvaluationTest") continue;
      if (Evaluate(suite, *manifest, test, in_engine).kind != Verdict::Kind::kPassed) {
        ++elsewhere;
        continue;
      }
      const Verdict verdict = VerdictOf(IsQuery(test) ? RunQuery(*manifest, test, **cluster)
                                                      : RunUpdate(*manifest, test, **cluster));
      const bool good = verdict.kind == Verdict::Kind::kPassed;
      ++(good ? passed : failed);
      if (!good) {
        std::printf("%.*s/%s: %s\n", static_cast<int>(FolderOf(suite).size()),
                    FolderOf(suite).data(), test.name.c_str(), verdict.why.c_str());
      }
    }
  }
  std::printf("%d more do not pass in the engine either\n%d passed, %d failed\n", elsewhere, passed,
              failed);
  return failed == 0 ? 0 : 1;
}

}  // namespace
}  // namespace quadraft::sparql::w3c

int main(int argc, char** argv) {
  std::map<std::string, std::string> options;
  for (int i = 1; i + 1 < argc; i += 2) options[argv[i]] = argv[i + 1];
  for (const auto& [name, value] : options) {
    if (name != "--shards" && name != "--seed" && name != "--endpoints" && name != "--suite")
      return std::fprintf(stderr, "w3c: %s: unknown\n", name.c_str()), 2;
  }
  if (argc % 2 == 0)
    return std::fprintf(stderr, "w3c: %s: its value is missing\n", argv[argc - 1]), 2;
  return quadraft::sparql::w3c::Run(options);
}
