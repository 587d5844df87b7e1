#include "node/privacy/privacy.h"

#include <utility>

#include "absl/cleanup/cleanup.h"
#include "node/base/json_text.h"
#include "node/cluster/compaction.h"
#include "node/privacy/erasure_copies.h"
#include "node/shard/shards.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kErasureListFeature = "the erasure list";

}  // namespace

Privacy::Privacy(const FeatureContext& context) : store_(context) {
  context.compaction.ObserveErasures({.begins = [this] { return OnCompactionBegins(); },
                                      .succeeded = [this] { return OnCompactionSucceeded(); }});
}

Status Privacy::CheckMayRun() const {
  if (running_ < kRunningMax) return OkStatus();
  return ResourceExhausted("nothing was done: this node runs ", kRunningMax,
                           " erasures and exports of subjects; retry later");
}

Task<StatusOr<EraseOutcome>> Privacy::Erase(EraseRequest request) {
  QR_CO_RETURN_IF_ERROR(CheckMayRun());
  ++running_;
  const absl::Cleanup leave = [this] { --running_; };
  const bool dry_run = request.dry_run;
  StatusOr<EraseOutcome> outcome = co_await eraser_.Erase(std::move(request));
  if (outcome.ok() && !dry_run) ++erased_;
  co_return outcome;
}

Task<StatusOr<privacy::Selected>> Privacy::Select(std::string iri, std::function<bool()> given_up,
                                                  Timestamp* at, privacy::DatasetLimit limit) {
  QR_CO_RETURN_IF_ERROR(CheckMayRun());
  ++running_;
  const absl::Cleanup leave = [this] { --running_; };
  co_return co_await eraser_.Select(std::move(iri), std::move(given_up), at, std::move(limit));
}

Task<StatusOr<StoredErasures>> Privacy::ReadErasures() {
  QR_CO_RETURN_IF_ERROR(co_await store_.Freshen(kErasureListFeature));
  if (!store_.used()) co_return StoredErasures();
  co_return co_await store_.ReadErasuresNow();
}

Task<StatusOr<std::optional<privacy::ErasureList>>> Privacy::ListForPlace(
    std::optional<uint64_t> known) {
  const std::optional<privacy::ErasureList> none;
  if (known && !store_.context().system.is_witness()) {
    if (!store_.used()) co_return none;
    QR_CO_ASSIGN_OR_RETURN(const auto next, co_await store_.ReadNow(PatternOfErasure(*known + 1)));
    // A place without entries may not have the empty list yet.
    if (next.empty() && *known != 0) co_return none;
  }
  QR_CO_ASSIGN_OR_RETURN(StoredErasures stored, co_await ReadErasures());
  if (!store_.used()) co_return none;
  co_return std::optional(std::move(stored.list));
}

Task<Status> Privacy::NotePlace(PlaceReport report) {
  QR_CO_RETURN_IF_ERROR(co_await store_.Freshen(kErasureListFeature));
  if (report.cluster.empty()) report.cluster = store_.cluster_id();
  RecordEdit note = [&](std::optional<std::string>* value) -> Status {
    QR_ASSIGN_OR_RETURN(const std::vector<PlaceReport> places, PlaceReportsIn(store_.records()));
    if (!*value && places.size() >= kPlacesMax) {
      return AlreadyExists("the cluster knows ", kPlacesMax,
                           " backup places; remove one with `quadraft erase forget`");
    }
    *value = EncodePlaceReport(report);
    return OkStatus();
  };
  co_return co_await ChangeRecord(store_.context(), PlaceRecordName(report.name), std::move(note));
}

Task<Status> Privacy::ForgetPlace(std::string name) {
  QR_CO_RETURN_IF_ERROR(co_await store_.Freshen(kErasureListFeature));
  if (store_.records().Find(PlaceRecordName(name)) == nullptr)
    co_return NotFound(
        "the cluster knows no such backup place; `quadraft erase status` lists them");
  co_return co_await SetRecord(store_.context(), PlaceRecordName(name), std::nullopt);
}

// A witness has no records, so a compaction that it coordinates leaves the erasures unfinished.
Task<Status> Privacy::OnCompactionBegins() {
  compacting_.clear();
  if (!store_.used()) co_return OkStatus();
  QR_CO_RETURN_IF_ERROR(co_await store_.Freshen(kErasureListFeature));
  compacting_in_ = store_.Epoch();
  QR_CO_RETURN_IF_ERROR(co_await undone_.Repeat());
  compacting_copies_ = ErasureCopiesIn(store_.records());
  QR_CO_ASSIGN_OR_RETURN(const StoredErasures stored, co_await ReadErasures());
  for (const privacy::Erasure& erasure : stored.list) {
    if (!stored.clean.contains(erasure.number)) compacting_.push_back(erasure.number);
  }
  co_return OkStatus();
}

Task<Status> Privacy::OnCompactionSucceeded() {
  if (compacting_.empty()) co_return OkStatus();
  OptimisticCommit commit;
  QR_CO_ASSIGN_OR_RETURN(commit.snapshot, co_await store_.quads().Now());
  if (compacting_in_ != store_.Epoch())
    co_return Aborted("a recovery in the meantime may have undone erasures; compact again");
  for (const uint64_t number : compacting_)
    commit.internal_writes.inserts.push_back(CleanQuad(number, commit.snapshot));
  Status noted = co_await RemoveErasureCopies(store_, compacting_copies_);
  if (noted.ok()) noted = (co_await store_.Commit(std::move(commit))).status();
  co_return Annotate(noted, "all nodes are done, but the erasure list does not say so");
}

void Privacy::AddGauges(std::vector<Gauge>* out) const {
  out->push_back(GaugeOf("quadraft_erasures_total", "IRIs that this node has erased for clients.",
                         static_cast<double>(erased_)));
  out->push_back(GaugeOf("quadraft_graphs_expired_total",
                         "Graphs that this node has dropped at the end of their time to live.",
                         static_cast<double>(expiry_.expired())));
  out->push_back(
      GaugeOf("quadraft_graphs_overdue",
              "Expired graphs that this node, as the leader, has failed to drop or erase.",
              static_cast<double>(expiry_.overdue())));
}

void Privacy::AddStatus(JsonObject* status) const {
  if (!store_.used()) return;
  AddMembers(status, {{"privacy", {{"overdue_graphs", expiry_.overdue()}}}});
}

}  // namespace quadraft::node
