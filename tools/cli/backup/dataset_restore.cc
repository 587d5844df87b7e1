#include "tools/cli/backup/dataset_restore.h"

#include <algorithm>
#include <cstdio>
#include <iostream>
#include <nlohmann/json.hpp>
#include <optional>
#include <string_view>
#include <utility>

#include "net/http/percent.h"
#include "node/indexes/index_request.h"
#include "node/restore/restore_erasures.h"
#include "store/state/snapshot_chunk.h"
#include "tools/cli/backup/dataset_extract.h"
#include "tools/cli/backup/erasure_place.h"
#include "tools/cli/backup/restore_world.h"
#include "tools/cli/common/datasets.h"
#include "tools/cli/common/dry_run.h"
#include "tools/cli/common/interrupt.h"
#include "tools/cli/common/json_request.h"
#include "tools/cli/common/login.h"
#include "tools/cli/data/load_batches.h"
#include "tools/cli/data/load_sender.h"

namespace quadraft::cli {
namespace {

constexpr size_t kDatasetBatchBytes = 4u << 20;
constexpr Duration kDatasetProgressInterval = milliseconds(500);

// This spares the user the wait for the backup. The creation itself decides a race.
Task<Status> CheckDatasetIsNew(Env& env, const DatasetRestoreOptions& options, Duration timeout) {
  ClusterClient client(env, options.endpoints);
  QR_CO_ASSIGN_OR_RETURN(const http::Response response,
                         co_await client.Send(DatasetRequest("GET", options.new_name), timeout));
  if (response.status == 404) co_return OkStatus();
  QR_CO_RETURN_IF_ERROR(ErrorOf(response));
  co_return AlreadyExists("nothing was done: the cluster has a dataset ", options.new_name,
                          " already; choose another name with --as");
}

Task<StatusOr<privacy::ErasureList>> ErasuresOfTarget(Env& env,
                                                      const DatasetRestoreOptions& options,
                                                      Duration timeout) {
  auto list = co_await FetchClusterErasures(env, options.endpoints, std::string(), timeout);
  if (absl::IsUnimplemented(list.status())) co_return privacy::ErasureList();
  QR_CO_RETURN_IF_ERROR(Annotate(list.status(), "the cluster's erasure list cannot be read"));
  co_return std::move(*list).value_or(privacy::ErasureList());
}

// An erasure during the restore has missed the quads that were sent after it.
Task<Status> CheckNoErasureSince(Env& env, const privacy::ErasureList& applied,
                                 const DatasetRestoreOptions& options, Duration timeout) {
  QR_CO_ASSIGN_OR_RETURN(const privacy::ErasureList now,
                         co_await ErasuresOfTarget(env, options, timeout));
  const auto concerns_others = [&options](const privacy::Erasure& erasure) {
    if (!erasure.dataset) return privacy::LimitOf(erasure).has_value();
    return erasure.dataset->name != options.name && erasure.dataset->name != options.new_name;
  };
  if (std::ranges::all_of(privacy::MissingErasures(applied, now), concerns_others))
    co_return OkStatus();
  co_return FailedPrecondition("the cluster has made an erasure during the restore");
}

// Fills the selected dataset, which is new.
class DatasetFiller {
 public:
  DatasetFiller(Env& env, const RestoreRequest& request, const DatasetRestoreOptions& options,
                const DatasetOutline& outline, RestoredDataset* result)
      : env_(env),
        options_(options),
        outline_(outline),
        result_(result),
        shows_progress_(request.shows_progress),
        timeout_(seconds(request.common.timeout_s)),
        load_{.common = request.common},
        advice_(StrCat("the dataset ", options.new_name,
                       " is incomplete: remove it with `quadraft dataset drop ", options.new_name,
                       " --yes`, and repeat the restore")),
        last_words_(StrCat(" quads; ", advice_, "\n")),
        client_(env, options.endpoints),
        sender_(env, load_, options.endpoints),
        quads_(outline.id) {}

  Task<Status> Run(const store::GraphState& state) {
    const InterruptNotice notice(
        shows_progress_ ? "\r\x1b[Krestore: stopped after " : "restore: stopped after ",
        &sender_.stored(), last_words_.c_str());
    Status status = co_await SendData(state);
    const Status finished = co_await sender_.Finish();
    status.Update(finished);
    if (shows_progress_) std::fputs("\r\x1b[K", stderr);
    if (!status.ok()) co_return Annotate(status, advice_);
    co_await SendDefinitions();
    status = co_await SendShapes();
    result_->quads = sender_.stored();
    result_->half_done_updates = quads_.half_done_updates();
    result_->renamed_graphs = quads_.has_renamed();
    co_return Annotate(status, StrCat("the dataset ", options_.new_name,
                                      " has its data, but storing its shapes has failed; repair "
                                      "any data that violates them, and store them yourself"));
  }

  // A rule is a promise to delete the graph, which holds for its copy too.
  Task<void> SendExpiryRules(const std::vector<node::ExpiryRule>& rules) {
    for (const node::ExpiryRule& rule : rules) {
      const Duration left = microseconds(rule.due.unix_us - env_.clock().WallNow().unix_us);
      std::string query =
          StrCat("graph=", http::PercentEncode(rule.graph),
                 "&after=", std::max<int64_t>(left / seconds(1), 0) + 1, "&erase=", rule.erase);
      const std::string what = StrCat("PUT /expiry?", query, " has failed");
      http::Request request = RequestTo("PUT", "/expiry", std::move(query));
      const auto answer = co_await FetchBody(client_, std::move(request), timeout_);
      if (!answer.ok()) result_->refused.push_back(Annotate(answer.status(), what));
      result_->expiry_rules += answer.ok() ? 1 : 0;
    }
  }

 private:
  // A wrong guess at the shards costs only speed, so failures are ignored.
  Task<LoadBatches> BatchesForShards() {
    const auto shards = co_await FetchBody(client_, RequestTo("GET", "/shards"), timeout_);
    const auto plan = co_await FetchBody(client_, RequestTo("GET", "/partitioner"), timeout_);
    const std::string listed = shards.value_or("");
    co_return LoadBatches(kDatasetBatchBytes, LoadSender::StoredBlankPrefix(),
                          FirstBucketsIn(listed),
                          Partitioner::Parse(plan.value_or("")).value_or(Partitioner()));
  }

  // All batches share one scope of blank nodes, so each label of the backup stays one node.
  Task<Status> SendData(const store::GraphState& state) {
    QR_CO_ASSIGN_OR_RETURN(node::StoredErasures erasures, node::ErasuresIn(state));
    quads_.OmitErasedGraphs(std::move(erasures.list), options_.new_name);
    LoadBatches batches = co_await BatchesForShards();
    node::ChunkTaker take = [&](std::string_view chunk) { return SendChunk(chunk, &batches); };
    QR_CO_RETURN_IF_ERROR(co_await node::SendPresentState(state, std::move(take)));
    co_return co_await SendBatches(batches.TakeAll());
  }

  Task<Status> SendChunk(std::string_view chunk, LoadBatches* batches) {
    QR_CO_ASSIGN_OR_RETURN(const auto parsed, store::ParseQuadChunk(chunk));
    if (!parsed) co_return OkStatus();
    QR_CO_ASSIGN_OR_RETURN(const txn::WriteSetBuilder own, quads_.Take(parsed->writes));
    batches->Add(own);
    // Requests must go on while the quads of other datasets are passed over.
    co_await Sleep(env_.executor(), Duration(0));
    if (shows_progress_ && env_.clock().Now() - shown_ >= kDatasetProgressInterval) {
      shown_ = env_.clock().Now();
      std::fputs(StrCat("\r\x1b[Krestore: ", sender_.stored().load(), " quads stored").c_str(),
                 stderr);
    }
    co_return co_await SendBatches(batches->TakeFull());
  }

  Task<Status> SendBatches(std::vector<LoadBatch> batches) {
    for (LoadBatch& batch : batches)
      QR_CO_RETURN_IF_ERROR(co_await SendQuads(std::move(batch.write_set), batch.quads));
    co_return OkStatus();
  }

  Task<Status> SendQuads(std::string write_set, uint64_t quads) {
    return sender_.SendWriteSet(std::move(write_set), quads, [](bool /*counted*/) {});
  }

  // The cluster may have no room for another index. That must not keep the data from coming back.
  Task<void> SendDefinitions() {
    for (const auto& [prefix, iri] : outline_.prefixes) {
      std::string path = StrCat("/repositories/ds/namespaces/", http::PercentEncode(prefix));
      if (co_await Define(std::move(path), "text/plain", iri)) ++result_->prefixes;
    }
    for (const search::IndexDefinition& index : outline_.indexes) {
      std::string path = StrCat("/indexes/", http::PercentEncode(index.name));
      std::string body = node::IndexDefinitionJson(index).dump(
          -1, ' ', /*ensure_ascii=*/false, nlohmann::json::error_handler_t::replace);
      if (co_await Define(std::move(path), "application/json", std::move(body))) ++result_->indexes;
    }
  }

  Task<bool> Define(std::string path, std::string_view type, std::string body) {
    const std::string what = StrCat("PUT ", path, " with ", body, " has failed");
    http::Request request = RequestTo("PUT", std::move(path));
    request.headers.emplace_back("content-type", type);
    request.body = std::move(body);
    const auto answer = co_await FetchBody(client_, std::move(request), timeout_);
    if (!answer.ok()) result_->refused.push_back(Annotate(answer.status(), what));
    co_return answer.ok();
  }

  Task<Status> SendShapes() {
    const txn::WriteSetBuilder& shapes = quads_.shapes();
    if (shapes.inserts().empty()) co_return OkStatus();
    sender_.KeepShapesAsSent();
    QR_CO_RETURN_IF_ERROR(co_await SendQuads(shapes.Encode(), shapes.inserts().size()));
    co_return co_await sender_.Finish();
  }

  Env& env_;
  const DatasetRestoreOptions& options_;
  const DatasetOutline& outline_;
  RestoredDataset* const result_;
  const bool shows_progress_;
  const Duration timeout_;
  const LoadOptions load_;
  const std::string advice_, last_words_;
  ClusterClient client_;
  LoadSender sender_;
  DatasetQuads quads_;
  MonotonicTime shown_;
};

Task<Status> CreateAndFillDataset(Env& env, const store::GraphState& state,
                                  const RestoreRequest& request,
                                  const DatasetRestoreOptions& options, RestoredDataset* result) {
  QR_CO_ASSIGN_OR_RETURN(const DatasetOutline outline,
                         OutlineOfDataset(state.records(), options.name));
  QR_CO_ASSIGN_OR_RETURN(const auto rules, node::ExpiryRulesIn(state, outline.id));
  ClusterClient client(env, options.endpoints);
  const auto created =
      co_await FetchBody(client, DatasetCreation(options.new_name, outline.entailment),
                         seconds(request.common.timeout_s));
  QR_CO_RETURN_IF_ERROR(Annotate(created.status(), "no quad was restored"));
  SelectDataset(options.new_name);
  DatasetFiller filler(env, request, options, outline, result);
  const Status filled = co_await filler.Run(state);
  // After a failure, parts may have been stored that were never acknowledged.
  if (filled.ok() && result->quads == 0 && rules.empty()) co_return filled;
  // The erasure list belongs to no dataset.
  SelectDataset("");
  const Status current = co_await CheckNoErasureSince(env, request.target_erasures, options,
                                                      seconds(request.common.timeout_s));
  if (current.ok()) {
    // The rules come last, because one that is due may begin an erasure at once. The data stays if
    // only its shapes have failed, and so needs them too.
    SelectDataset(options.new_name);
    if (filled.ok() || result->quads > 0) co_await filler.SendExpiryRules(rules);
    co_return filled;
  }
  co_return Annotate(
      current, StrCat(filled.ok() ? "" : Message(filled) + "; ", "the dataset ", options.new_name,
                      " may hold erased data: run `quadraft dataset drop ", options.new_name,
                      " --yes` and `quadraft compact --erase`, and repeat the restore"));
}

}  // namespace

StatusOr<RestoredDataset> RestoreDataset(const RestoreRequest& request,
                                         const DatasetRestoreOptions& options) {
  QR_RETURN_IF_ERROR(LoginHeaders().status());
  QR_ASSIGN_OR_RETURN(const auto asking, RestoreWorld::Open("", request));
  const Duration timeout = seconds(request.common.timeout_s);
  QR_RETURN_IF_ERROR(asking->Run(CheckDatasetIsNew(asking->plain(), options, timeout)));
  RestoreRequest erasing = request;
  QR_ASSIGN_OR_RETURN(erasing.target_erasures,
                      asking->Run(ErasuresOfTarget(asking->plain(), options, timeout)));
  erasing.copied = {.name = options.name, .new_name = options.new_name};
  RestoredDataset result;
  const RestoredStateUse fill = [&](Env& env, const store::GraphState& state) {
    return CreateAndFillDataset(env, state, erasing, options, &result);
  };
  QR_ASSIGN_OR_RETURN(result.backup, UseRestoredState(erasing, options.scratch, fill));
  return result;
}

}  // namespace quadraft::cli
