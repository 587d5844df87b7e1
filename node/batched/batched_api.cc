// The paths below /update/batched. An update starts at /sparql, with the parameter `in-batches`.
#include "node/api/call.h"
#include "node/batched/batched_updates.h"
#include "node/feature/owners.h"

namespace quadraft::node {
namespace {

std::string_view BatchedStateName(const batched::Progress& progress) {
  constexpr std::string_view kNames[] = {"evaluating", "committing", "done", "removing"};
  return progress.stopped() ? "stopped" : kNames[static_cast<size_t>(progress.phase)];
}

// The stored error speaks only of the step that has failed.
std::string BatchedErrorText(const batched::Progress& progress) {
  if (!progress.stopped() || !progress.has_committed()) return progress.error;
  return StrCat(progress.error, progress.error.ends_with('.') ? " " : ". ",
                "The update is half done: its earlier batches stay committed, even if it is "
                "dropped.");
}

Json BatchedJson(const batched::Head& head, bool shows_data) {
  const batched::Progress& progress = head.progress;
  Json json = {{"name", head.name},
               {"state", BatchedStateName(progress)},
               {"operations", progress.operations},
               {"operations_done", progress.operation}};
  if (!progress.owner.name.empty()) json["user"] = progress.owner.name;
  if (!shows_data) return json;
  json["staged"] = progress.staged_quads;
  json["deletions"] = progress.deletions;
  json["insertions"] = progress.insertions;
  if (progress.lost_batches > 0) json["lost_batches"] = progress.lost_batches;
  if (!progress.error.empty()) json["error"] = BatchedErrorText(progress);
  return json;
}

Json BatchedJsonFor(const Call& call, const batched::Head& head) {
  return BatchedJson(head, IsOwner(call.by(), head.progress.owner) || call.MayReadAll());
}

HttpAnswer ListBatchedUpdates(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(const std::vector<batched::Head> heads,
                         co_await call.Get<BatchedUpdates>().List(call.by()));
  Json page;
  page["updates"] =
      JsonLines(heads, [&call](const batched::Head& head) { return BatchedJsonFor(call, head); });
  co_return JsonResponse(page);
}

HttpAnswer ShowBatchedUpdate(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(const batched::Head head,
                         co_await call.Get<BatchedUpdates>().Find(call.by(), call.segment()));
  co_return JsonResponse(BatchedJsonFor(call, head));
}

HttpAnswer ResumeBatchedUpdate(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(const batched::Head head,
                         co_await call.Get<BatchedUpdates>().Resume(call.by(), call.segment()));
  co_return JsonResponse(BatchedJsonFor(call, head));
}

HttpAnswer RemoveBatchedUpdate(const Call& call) {
  co_return NoContent(co_await call.Get<BatchedUpdates>().Remove(call.by(), call.segment()));
}

// clang-format off
constexpr Path kBatchedPaths[] = {
    Spec("/update/batched", auth::kSee, "Lists the caller's batched updates. An operator sees all.",
         {OnGet(ListBatchedUpdates).Returns("BatchedUpdates 400 412")}),
    Spec("/update/batched/NAME", auth::kSee,
         "Manages a batched update for its owner or an operator.",
         {OnGet(ShowBatchedUpdate, "Shows its progress.").Returns("BatchedUpdate 400 404 412"),
          OnPost(ResumeBatchedUpdate, "Resumes it if it has stopped.")
              .Returns("BatchedUpdate 400 404 @commit").Audited(kAuditAsChange),
          OnDelete(RemoveBatchedUpdate, "Removes it, and discards its uncommitted changes.")
              .Returns("Done 400 404 @commit").Audited(kAuditAsChange)}),
};
// clang-format on

constexpr openapi::Response kBatchedResponses[] = {
    {"BatchedUpdates", 200, "The body lists the updates.", "application/json=BatchedUpdates"},
    {"BatchedStarted", 202, "The update runs in batches.", "application/json=BatchedUpdate",
     "Location Quadraft-Outcome"},
    {"BatchedUpdate", 200, "The body is the progress of the update.",
     "application/json=BatchedUpdate"},
};

constexpr openapi::Schema kBatchedSchemas[] = {
    {"BatchedUpdates", "The batched updates that the caller may see.", "updates:BatchedUpdate[]"},
    {"BatchedUpdate",
     "The progress of a batched update. `staged` counts the quads that await their commit, and "
     "`deletions` and `insertions` those that "
     "were committed, whether or not they changed anything. `lost_batches` counts the batches "
     "that the recovery of a shard has lost. Only its owner and operators who may "
     "read every graph see these and `error`.",
     "name:string state:'evaluating'|'committing'|'stopped'|'done'|'removing' operations:integer "
     "operations_done:integer user?:string "
     "staged?:integer deletions?:integer insertions?:integer lost_batches?:integer error?:string"},
};

constexpr openapi::Placeholder kBatchedPlaceholders[] = {
    {"batched", "The name that the parameter `in-batches` has given to the update."}};

ApiPart BatchedApi() {
  return {.paths = kBatchedPaths,
          .responses = kBatchedResponses,
          .schemas = kBatchedSchemas,
          .placeholders = kBatchedPlaceholders,
          .scope = DatasetScope::kOne,
          .manual = "develop/updating.md",
          .audit = kAuditShowsNoQuads};
}

}  // namespace

http::Response StartedInBatches(const batched::Head& head, std::string_view dataset_name) {
  http::Response response = JsonResponse(BatchedJson(head, /*shows_data=*/true), 202);
  response.headers.emplace_back("location", StrCat(dataset_name.empty() ? "" : "/", dataset_name,
                                                   "/update/batched/", head.name));
  return response;
}

constinit const Feature kBatchedUpdatesFeature = {
    .install = [](const FeatureContext& context) { context.services.Add<BatchedUpdates>(context); },
    .erase_from_restored = EraseFromRestoredBatches,
    .api = BatchedApi};

}  // namespace quadraft::node
