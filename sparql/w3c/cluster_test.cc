// The W3C's query and update tests over a cluster whose data is cut into shards: all that pass in
// the engine must pass there.
//
//   w3c_cluster_test [--cluster NAME,... (crashing)] [--shards N (7)] [--seed N (1)]
//       [--endpoints HOST:PORT,...] [--suite PREFIX] [--dataset NAME]
//
// Without --endpoints the clusters are simulated, and kSetups has their names. Those without faults
// also run the suites of the SPARQL Protocol and the Graph Store Protocol.
// With --dataset, the tests run in that dataset of a simulated cluster while another one changes.
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <iterator>
#include <map>
#include <string>
#include <vector>

#include "core/base/strings.h"
#include "core/rdf/isomorphism.h"
#include "core/rdf/syntax.h"
#include "sparql/entailment/regimes.h"
#include "sparql/parser/parser.h"
#include "sparql/testing/memory_view.h"
#include "sparql/testing/w3c_data.h"
#include "sparql/w3c/clusters.h"
#include "sparql/w3c/dataset_client.h"
#include "sparql/w3c/evaluate.h"
#include "sparql/w3c/report.h"
#include "sparql/w3c/simulated_nodes.h"

namespace quadraft::sparql::w3c {
namespace {

using Layout = SimulatedNodes::Layout;

struct Setup {
  std::string_view name;
  Layout layout;
  bool faults;
  size_t partitioner = 0;
};
constexpr Setup kSetups[] = {
    {"crashing", Layout::kClassic, true},     {"gathering", Layout::kGathering, false},
    {"empty-node", Layout::kElastic, false},  {"moving", Layout::kElastic, true},
    {"prefix", Layout::kElastic, false, 1},   {"range", Layout::kElastic, false, 2},
    {"locality", Layout::kElastic, false, 3}, {"predicate", Layout::kElastic, false, 4},
    {"hybrid", Layout::kElastic, false, 5},   {"subjects", Layout::kElastic, false, 6},
};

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

// `regime` is empty, or the line that names an entailment regime.
StatusOr<std::string> RunQuery(const W3cSuite& manifest, const W3cTest& test, LiveNode& cluster,
                               const std::string& regime = {}) {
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
           .body = WithBase(*file, regime + text)})));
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
  QR_ASSIGN_OR_RETURN(std::string text, manifest.Load(*file));
  // The tests of LOAD SILENT name a document that does not exist, and need no public host for that.
  ReplaceAll(&text, "somescheme://www.example.com/", "somescheme://127.0.0.1/");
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

StatusOr<std::string> RunRegimes(const W3cSuite& manifest, const W3cTest& test, LiveNode& cluster) {
  const std::vector<Entailment> wanted = RegimesOf(manifest, test);
  if (wanted.empty()) return Unimplemented("the regime is not offered");
  for (const Regime& regime : kRegimes) {
    if (std::find(wanted.begin(), wanted.end(), regime.entailment) == wanted.end()) continue;
    const std::string line = StrCat("ENTAILMENT <", kRegimeNamespace, regime.name, ">\n");
    QR_ASSIGN_OR_RETURN(const std::string difference, RunQuery(manifest, test, cluster, line));
    if (!difference.empty()) return StrCat("under ", regime.name, ": ", difference);
  }
  return std::string();
}

constexpr std::string_view kQueries = "queries", kUpdates = "updates", kEntailments = "entailment",
                           kProtocols = "protocols";

// Returns one of the names above, or nothing for a test that no cluster runs.
std::string_view KindOf(const Suite& suite, const W3cTest& test) {
  if (suite.method == Method::kService) return {};
  if (suite.method == Method::kEntailment) return kEntailments;
  if (suite.method == Method::kComments || test.kind.ends_with("ProtocolTest")) return kProtocols;
  if (test.kind == "QueryEvaluationTest" || test.kind == "CSVResultFormatTest") return kQueries;
  return test.kind == "UpdateEvaluationTest" ? kUpdates : std::string_view();
}

Verdict RunTest(const Suite& suite, const W3cSuite& manifest, const W3cTest& test, World& world) {
  const std::string_view kind = KindOf(suite, test);
  if (kind == kQueries) return VerdictOf(RunQuery(manifest, test, *world.cluster));
  if (kind == kUpdates) return VerdictOf(RunUpdate(manifest, test, *world.cluster));
  if (kind == kEntailments) return VerdictOf(RunRegimes(manifest, test, *world.cluster));
  return Evaluate(suite, manifest, test, world);
}

// Returns whether all tests have passed, or NotFound if the suites are not on this machine.
StatusOr<bool> RunTests(const std::string& prefix, bool with_protocols, LiveNode& cluster) {
  const auto expected = ExpectedFailures::Read("sparql/w3c/expected_failures.txt");
  if (!expected.ok())
    return FailedPrecondition(Message(expected.status()), "; run this at the repository's root");
  std::map<std::string_view, int> kinds;
  int passed = 0, failed = 0, elsewhere = 0;
  for (const Suite& suite : Suites()) {
    if (!suite.manifest.starts_with(prefix) || !suite.manifest.starts_with("sparql/")) continue;
    std::string why_not;
    const auto manifest = W3cSuite::OpenManifest(std::string(suite.manifest), &why_not);
    if (!manifest) return NotFound(why_not);
    World world;
    world.cluster = &cluster;
    for (const W3cTest& test : manifest->tests()) {
      const std::string_view kind = KindOf(suite, test);
      if (kind.empty() || (kind == kProtocols && !with_protocols)) continue;
      const std::string id = StrCat(FolderOf(suite), "/", test.name);
      if (!expected->ReasonFor(id).empty()) {
        ++elsewhere;
        continue;
      }
      const Verdict verdict = RunTest(suite, *manifest, test, world);
      const bool good = verdict.kind == Verdict::Kind::kPassed;
      ++(good ? passed : failed);
      ++kinds[kind];
      if (!good) std::printf("%s: %s\n", id.c_str(), verdict.why.c_str());
    }
  }
  std::string listed;
  for (const auto& [kind, count] : kinds) StrAppend(&listed, kind, ": ", count, "; ");
  std::printf("%s%d more do not pass in the engine either\n%d passed, %d failed\n", listed.c_str(),
              elsewhere, passed, failed);
  return failed == 0;
}

StatusOr<bool> RunSimulated(const std::string& name, SimulatedNodes::Options options,
                            const std::string& prefix, const std::string& dataset) {
  const Setup* const setup = std::find_if(std::begin(kSetups), std::end(kSetups),
                                          [&name](const Setup& one) { return one.name == name; });
  if (setup == std::end(kSetups)) {
    return InvalidArgument("--cluster ", name,
                           ": expected crashing, gathering, empty-node, moving, prefix, range, "
                           "locality, predicate, hybrid or subjects");
  }
  options.layout = setup->layout;
  options.faults = setup->faults;
  options.partitioner = setup->partitioner;
  SimulatedNodes cluster(options);
  if (setup->name == "empty-node") cluster.SendTo(SimulatedNodes::kEmptyNode);
  std::printf("cluster %s:\n", name.c_str());
  std::unique_ptr<LiveNode> in_dataset;
  if (!dataset.empty()) {
    QR_ASSIGN_OR_RETURN(in_dataset, BesideAnotherDataset(cluster, dataset));
  }
  QR_ASSIGN_OR_RETURN(const bool passed,
                      in_dataset == nullptr
                          ? RunTests(prefix, !setup->faults, cluster)
                          : RunTests(prefix, /*with_protocols=*/false, *in_dataset));
  QR_ASSIGN_OR_RETURN(const std::string summary, cluster.Summary());
  std::printf("%s\n", summary.c_str());
  return passed;
}

std::vector<std::string> SplitAtCommas(const std::string& text) {
  std::vector<std::string> parts(1);
  for (const char c : text) c == ',' ? void(parts.emplace_back()) : parts.back().push_back(c);
  return parts;
}

StatusOr<bool> Run(const std::map<std::string, std::string>& options) {
  const auto option = [&options](const std::string& name, const std::string& otherwise) {
    const auto found = options.find(name);
    return found == options.end() ? otherwise : found->second;
  };
  const std::string prefix = option("--suite", "");
  if (const std::string endpoints = option("--endpoints", ""); !endpoints.empty()) {
    QR_ASSIGN_OR_RETURN(const auto cluster, ClusterAt(SplitAtCommas(endpoints)));
    return RunTests(prefix, /*with_protocols=*/false, *cluster);
  }
  const SimulatedNodes::Options simulated{
      .seed = std::strtoull(option("--seed", "1").c_str(), nullptr, 10),
      .shards = static_cast<uint32_t>(std::atoi(option("--shards", "7").c_str()))};
  bool all_passed = true;
  for (const std::string& name : SplitAtCommas(option("--cluster", "crashing"))) {
    QR_ASSIGN_OR_RETURN(const bool passed,
                        RunSimulated(name, simulated, prefix, option("--dataset", "")));
    all_passed = all_passed && passed;
  }
  return all_passed;
}

int ExitCodeOf(const StatusOr<bool>& passed) {
  if (passed.ok()) return *passed ? 0 : 1;
  // Without the suites the test is skipped.
  if (absl::IsNotFound(passed.status()))
    return std::printf("%s\n", Message(passed.status()).c_str()), 0;
  return std::fprintf(stderr, "w3c: %s\n", ToString(passed.status()).c_str()), 2;
}

}  // namespace
}  // namespace quadraft::sparql::w3c

int main(int argc, char** argv) {
  std::map<std::string, std::string> options;
  for (int i = 1; i + 1 < argc; i += 2) options[argv[i]] = argv[i + 1];
  for (const auto& [name, value] : options) {
    if (name != "--shards" && name != "--seed" && name != "--endpoints" && name != "--suite" &&
        name != "--cluster" && name != "--dataset")
      return std::fprintf(stderr, "w3c: %s: unknown\n", name.c_str()), 2;
  }
  if (argc % 2 == 0)
    return std::fprintf(stderr, "w3c: %s: its value is missing\n", argv[argc - 1]), 2;
  return quadraft::sparql::w3c::ExitCodeOf(quadraft::sparql::w3c::Run(options));
}
