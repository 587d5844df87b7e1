#include "sim/everything/restore.h"

#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>
#include <vector>

#include "core/rdf/syntax.h"
#include "node/backup/restore_batches.h"
#include "node/restore/streamed_erasures.h"
#include "sim/cluster/run_on_scratch.h"

namespace quadraft::sim::everything {
namespace {

// The points in the code cause elections and timeouts even without faults.
constexpr int kRestoredTriesMax = 20;

Task<Status> Ready(Status status) { co_return status; }

Task<Status> PassChunks(const std::vector<std::string>& chunks, node::ChunkSink sink) {
  for (const std::string& chunk : chunks) {
    Task<Status> step = chunk.empty() ? sink.flush() : sink.add(chunk);
    QR_CO_RETURN_IF_ERROR(co_await std::move(step));
  }
  co_return OkStatus();
}

}  // namespace

Status RestoredCluster::Fill(const IncrementChecker::Moment& moment,
                             privacy::ErasureList erasures) {
  if (!cluster_.WaitUntilSettled() || Ask("POST", "/upgrade").status != 200)
    return Internal("the new cluster does not start");
  // No graph may expire while the datasets are read.
  const node::RestoreErasureOptions options{
      .newest = std::move(erasures), .now = {INT64_MAX}, .keep_expired = true};
  ScratchEnv scratch(moment.at.value());
  node::StreamedErasures streamed(scratch, options);
  const node::ChunkSource backup = [&moment](node::ChunkSink sink) {
    return PassChunks(moment.chunks, std::move(sink));
  };
  QR_ASSIGN_OR_RETURN(
      const node::Restored restored,
      RunOnScratch(scratch, streamed.Prepare({.kv = store::KvOptions::Small()}, backup)));
  node::RestoreBatches batches(std::vector<uint32_t>{0});
  const auto add = [&batches](std::string_view chunk) { return Ready(batches.Add(chunk)); };
  const auto flush = [&batches] {
    batches.EndStream();
    return Ready(OkStatus());
  };
  QR_RETURN_IF_ERROR(RunOnScratch(scratch, streamed.Send(backup, {add, flush})));
  const std::optional<node::RestoreBatches::Tables> tables = batches.tables();
  if (!tables) return Internal("the backup has no tables");
  batches.EndStream();
  std::vector<std::pair<std::string, std::string>> steps = {{"begin", ""}};
  for (auto& batch : batches.TakeReady()) steps.emplace_back("quads", std::move(batch.writes));
  steps.emplace_back("verify", "");
  for (const std::string& sessions : tables->sessions) steps.emplace_back("sessions", sessions);
  steps.emplace_back("finish", tables->records);
  for (const auto& [step, body] : steps) {
    const http::Response done =
        Ask("POST",
            StrCat("/restore?step=", step, "&index=", restored.index, "&quads=", restored.quads,
                   "&digest=", restored.digest.ToHex()),
            body);
    if (done.status / 100 != 2) return Internal("the step ", step, " fails: ", done.body);
  }
  return OkStatus();
}

Status RestoredCluster::CheckDatasets() {
  for (const auto& [name, expected] : expected_) {
    std::string text;
    for (const rdf::Quad& quad : expected.Quads()) rdf::AppendNQuad(&text, quad);
    const http::Response found = Ask("GET", StrCat("/", name, "/store?all"));
    if (node::QuadLinesOf(found.body) != node::QuadLinesOf(text))
      return Internal("the dataset ", name, " has\n", found.body, "instead of\n", text);
    if (!expected.Has(rdf::Term::Iri(kShapesGraph))) continue;
    const http::Response refusal = Ask("POST", StrCat("/", name, "/update"),
                                       StrCat(kPrologue, "INSERT DATA { :new :value 0, 1 }"));
    if (refusal.status / 100 != 4)
      return Internal("the dataset ", name, " does not enforce its shapes: ", refusal.body);
  }
  return OkStatus();
}

Status RestoredCluster::CheckIsNew(const Keepsakes& kept) {
  if (!kept.cursor.empty()) {
    const http::Response page = Ask("GET", "/changes?since=" + kept.cursor);
    if (page.status != 410) return Internal("an old cursor gets ", page.status, " ", page.body);
  }
  for (const auto& [name, data] : expected_) {
    const auto sagas = nlohmann::json::parse(Ask("GET", StrCat("/", name, "/sagas")).body);
    if (!sagas["definitions"].empty() && sagas["paused"] != true)
      return Internal("the sagas of ", name, " go on");
  }
  if (kept.ledger_origin.empty()) return OkStatus();
  const http::Response checkpoint = Ask("GET", ledger_path_ + "/checkpoint");
  // The moment may lie before the ledger's creation.
  if (checkpoint.status != 200 && checkpoint.status != 404)
    return Internal("the ledger has no checkpoint: ", checkpoint.body);
  return checkpoint.body.starts_with(kept.ledger_origin + "\n")
             ? Internal("the ledger keeps its origin")
             : OkStatus();
}

http::Response RestoredCluster::Ask(const std::string& method, const std::string& target,
                                    const std::string& body) {
  http::Headers headers = {{"accept", "application/n-quads, */*;q=0.1"}};
  if (target.ends_with("/update"))
    headers.emplace_back("content-type", "application/sparql-update");
  for (int tries = 1;; ++tries) {
    http::Response response = bed_.Ask(method, target, body, headers);
    if (response.status < 503 || tries == kRestoredTriesMax) return response;
    cluster_.world().RunFor(milliseconds(200));
  }
}

Status RestoredCluster::CheckRestore(const IncrementChecker::Moment& moment, const Judge& judge,
                                     const MetadataLog& metadata, const Keepsakes& kept) {
  QR_RETURN_IF_ERROR(Fill(moment, judge.ErasureList()));
  const auto names = node::DatasetNamesIn(cluster_.node(bed_.node)->state().records());
  for (const auto& [id, name] : names) expected_.try_emplace(name);
  const auto is_restored = [&](const Metadata& one) {
    const auto is_named = [&one](const auto& named) {
      return one.datasets.contains(named.second) && one.datasets.at(named.second).id == named.first;
    };
    return one.above < moment.at && one.datasets.size() == names.size() &&
           std::ranges::all_of(names, is_named);
  };
  if (moment.has_exact_records &&
      !metadata.Any({judge.MetadataBefore(moment.at), metadata.newest()}, is_restored))
    return Internal("its ", names.size(), " datasets are not those of the moment");
  for (rdf::Quad quad : judge.StoredAt(moment.at).Quads()) {
    const std::string id(rdf::DatasetOfGraph(quad.graph));
    const auto name = names.find(id);
    if (name == names.end()) {
      // Only a dataset that may have been dropped by then can be missing.
      if (moment.has_exact_records ||
          !metadata.at(judge.MetadataAfter(moment.at)).HasDatasetWithId(id))
        continue;
      return Internal("the dataset with the id ", id, " is missing");
    }
    if (judge.IsErasedAfter(moment.at, quad, name->second)) continue;
    quad.graph = rdf::OwnGraphName(quad.graph);
    expected_[name->second].Insert(quad);
  }
  QR_RETURN_IF_ERROR(CheckDatasets());
  return CheckIsNew(kept);
}

}  // namespace quadraft::sim::everything
