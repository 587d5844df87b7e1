// Queries and updates: data, text and expected answer, evaluated by the engine over data in memory, queries once more with all that
// can going by way of the disk; SERVICE by a real node.
#include <algorithm>
#include <iterator>

#include "core/rdf/isomorphism.h"
#include "core/rdf/syntax.h"
#include "net/http/percent.h"
#include "sparql/engine.h"
#include "sparql/entailment/regimes.h"
#include "sparql/parser/parser.h"
#include "sparql/testing/memory_view.h"
#include "sparql/testing/spill_disk.h"
#include "sparql/testing/w3c_data.h"
#include "sparql/testing/whole_answer.h"
#include "sparql/w3c/evaluate.h"
#include "sparql/w3c/stored_data.h"

namespace quadraft::sparql::w3c {
namespace {

StatusOr<std::string> Answer(Query query, std::shared_ptr<const store::ReadView> view, ResultFormat format, QueryLimits limits) {
  limits.now = WallTime{1'700'000'000'000'000};
  limits.random_seed = 7;
  return WholeAnswer(StartQuery(std::move(query), std::move(view), format, limits), 1000);
}

StatusOr<std::shared_ptr<const store::ReadView>> ViewOf(std::vector<rdf::Quad> data, const World& world) {
  if (!world.again) return MemoryView::Of(std::move(data));
  QR_ASSIGN_OR_RETURN(const auto stored, StoredData::Of(data));
  return StoredData::View(stored);
}

StatusOr<std::string> RunQuery(const W3cSuite& manifest, const W3cTest& test, Entailment entailment, const World& world, const QueryLimits& limits = {}) {
  const auto file = manifest.Object(test.action, "query");
  if (!file) return InvalidArgument("the manifest names no query");
  QR_ASSIGN_OR_RETURN(const std::string text, manifest.Load(*file));
  QR_ASSIGN_OR_RETURN(Query query, ParseQuery(text, {.base = file->value, .version = VersionOf(*file), .entailment = entailment}));
  QR_ASSIGN_OR_RETURN(auto data, LoadQueryData(manifest, test, query.dataset));
  QR_ASSIGN_OR_RETURN(const auto view, ViewOf(std::move(data), world));
  if (query.form == QueryForm::kConstruct || query.form == QueryForm::kDescribe) {
    QR_ASSIGN_OR_RETURN(const std::string answer, Answer(std::move(query), view, ResultFormat::kNTriples, limits));
    QR_ASSIGN_OR_RETURN(const auto expected, manifest.LoadQuads(test.result, rdf::Term::DefaultGraph()));
    QR_ASSIGN_OR_RETURN(const auto actual, ParseRdf(answer, "answer.nt", "", rdf::Term::DefaultGraph(), "a"));
    return rdf::Isomorphic(expected, actual) ? std::string() : StrCat("got:\n", answer);
  }
  QR_ASSIGN_OR_RETURN(ResultSet expected, LoadExpectedRows(manifest, test));
  const bool ordered = ExpectsOrder(query, test, expected);
  const ResultFormat format = FormatFor(test);
  QR_ASSIGN_OR_RETURN(const std::string answer, Answer(std::move(query), view, format, limits));
  QR_ASSIGN_OR_RETURN(const ResultSet actual, ReadAnswer(format, answer));
  return IsLax(test) ? LaxDifference(expected, actual) : Difference(expected, actual, ordered);
}

// The quads after the update.
StatusOr<std::vector<rdf::Quad>> Updated(const std::vector<rdf::Quad>& before, const Update& update, const World& world) {
  if (!world.again) {
    const auto view = MemoryView::Of(before);
    QR_ASSIGN_OR_RETURN(const UpdateEffect effect, EvaluateUpdate(update, view, "u", {}));
    return view->With(effect.writes)->Quads();
  }
  QR_ASSIGN_OR_RETURN(const auto stored, StoredData::Of(before));
  QR_ASSIGN_OR_RETURN(const UpdateEffect effect, EvaluateUpdate(update, StoredData::View(stored), "u", {}));
  QR_RETURN_IF_ERROR(stored->Write(effect.writes));
  return stored->Quads();
}

StatusOr<std::string> RunUpdate(const W3cSuite& manifest, const W3cTest& test, const World& world) {
  QR_ASSIGN_OR_RETURN(const auto before, LoadUpdateData(manifest, test.action));
  QR_ASSIGN_OR_RETURN(const auto expected, LoadUpdateData(manifest, test.result));
  const auto file = manifest.Object(test.action, "request");
  if (!file) return InvalidArgument("the manifest names no request");
  QR_ASSIGN_OR_RETURN(const std::string text, manifest.Load(*file));
  QR_ASSIGN_OR_RETURN(const Update update, ParseUpdate(text, {.base = file->value, .version = VersionOf(*file)}));
  QR_ASSIGN_OR_RETURN(const auto after, Updated(before, update, world));
  if (rdf::Isomorphic(after, MemoryView::Of(expected)->Quads())) return std::string();
  std::string got = "got:\n";
  for (const rdf::Quad& quad : after) rdf::AppendNQuad(&got, quad);
  return got;
}

// Through HTTP: the default graph has the query's data, and each endpoint a graph of its own on the same node.
StatusOr<std::string> RunService(const W3cSuite& manifest, const W3cTest& test, LiveNode& node) {
  QR_RETURN_IF_ERROR(node.Clear());
  for (const rdf::Term& file : manifest.Objects(test.action, "data")) {
    QR_ASSIGN_OR_RETURN(const auto quads, manifest.LoadQuads(file, rdf::Term::DefaultGraph()));
    QR_RETURN_IF_ERROR(node.Add(quads));
  }
  for (const rdf::Term& service : manifest.Objects(test.action, "serviceData")) {
    const auto endpoint = manifest.Object(service, "endpoint");
    if (!endpoint) return InvalidArgument("serviceData without an endpoint");
    QR_ASSIGN_OR_RETURN(const rdf::Term graph, node.GraphOfEndpoint(endpoint->value));
    for (const rdf::Term& file : manifest.Objects(service, "data")) {
      QR_ASSIGN_OR_RETURN(const auto quads, manifest.LoadQuads(file, graph));
      QR_RETURN_IF_ERROR(node.Add(quads));
    }
  }
  const auto file = manifest.Object(test.action, "query");
  if (!file) return InvalidArgument("the manifest names no query");
  QR_ASSIGN_OR_RETURN(const std::string text, manifest.Load(*file));
  QR_ASSIGN_OR_RETURN(const ResultSet expected, LoadExpectedRows(manifest, test));
  QR_ASSIGN_OR_RETURN(const http::Response response,
                      node.Call({.method = "POST",
                                 .path = "/sparql",
                                 .headers = {{"content-type", "application/sparql-query"}, {"accept", "application/sparql-results+json"}},
                                 .body = text}));
  if (response.status != 200) return StrCat("HTTP ", response.status, ": ", response.body);
  QR_ASSIGN_OR_RETURN(const ResultSet actual, ReadResultJson(response.body));
  return Difference(expected, actual, false);
}

}  // namespace

ResultFormat FormatFor(const W3cTest& test) {
  if (test.result.value.ends_with(".csv")) return ResultFormat::kCsv;
  if (test.result.value.ends_with(".tsv")) return ResultFormat::kTsv;
  return ResultFormat::kJson;
}

StatusOr<ResultSet> ReadAnswer(ResultFormat format, const std::string& answer) {
  if (format == ResultFormat::kCsv) return ReadCsvRows(answer);
  if (format == ResultFormat::kTsv) return ReadTsvRows(answer);
  return ReadResultJson(answer);
}

Verdict EvaluateQuery(const W3cSuite& manifest, const W3cTest& test, World& world) {
  const Verdict in_memory = VerdictOf(RunQuery(manifest, test, Entailment::kSimple, world));
  if (in_memory.kind != Verdict::Kind::kPassed) return in_memory;
  SpillDisk disk;
  Verdict by_disk = VerdictOf(RunQuery(manifest, test, Entailment::kSimple, world, disk.SpillAtOnce()));
  if (by_disk.kind != Verdict::Kind::kPassed) by_disk.why = StrCat("by way of the disk: ", by_disk.why);
  return by_disk;
}

// A query under each regime of ours that the test is for: all have the same answer.
Verdict EvaluateRegime(const W3cSuite& manifest, const W3cTest& test, World& world) {
  const std::vector<Entailment> regimes = RegimesOf(manifest, test);
  if (regimes.empty()) return Failed("the regime is not offered");
  for (const Entailment regime : regimes) {
    Verdict verdict = VerdictOf(RunQuery(manifest, test, regime, world));
    if (verdict.kind == Verdict::Kind::kPassed) continue;
    const auto* const row = std::find_if(std::begin(kRegimes), std::end(kRegimes), [&](const Regime& r) { return r.entailment == regime; });
    verdict.why = StrCat("under ", row->name, ": ", verdict.why);
    return verdict;
  }
  return Passed();
}

Verdict EvaluateUpdateTest(const W3cSuite& manifest, const W3cTest& test, World& world) { return VerdictOf(RunUpdate(manifest, test, world)); }

Verdict EvaluateSyntax(const W3cSuite& manifest, const W3cTest& test, World&) {
  const auto text = manifest.Load(test.action);
  if (!text.ok()) return Failed(ToString(text.status()));
  const ParseOptions options{.base = test.action.value, .version = VersionOf(test.action), .strict = true};
  const bool update = test.kind.find("Update") != std::string::npos || test.action.value.ends_with(".ru");
  const Status status = update ? ParseUpdate(*text, options).status() : ParseQuery(*text, options).status();
  if (test.kind.starts_with("Positive")) return status.ok() ? Passed() : Failed(ToString(status));
  if (status.ok()) return Failed("accepted");
  return Message(status).starts_with("line ") ? Passed() : Failed(StrCat("an error without its place: ", ToString(status)));
}

Verdict EvaluateService(const W3cSuite& manifest, const W3cTest& test, World& world) {
  const auto node = world.Node();
  if (!node.ok()) return Failed(ToString(node.status()));
  return VerdictOf(RunService(manifest, test, **node));
}

}  // namespace quadraft::sparql::w3c
