#include "tools/cli/backup/erasure_restore.h"

#include <algorithm>
#include <utility>

#include "core/replica/codec.h"
#include "tools/cli/backup/erasure_place.h"
#include "tools/cli/common/quantity.h"

namespace quadraft::cli {

Task<StatusOr<PlannedErasures>> PlanErasures(Env& env, BackupStore& store, bool keep_expired,
                                             privacy::ErasureList of_target) {
  QR_CO_ASSIGN_OR_RETURN(auto list, co_await ReadPlaceErasures(store));
  if (!list && !keep_expired && of_target.empty()) co_return PlannedErasures();
  privacy::ErasureList newest = std::move(list).value_or(privacy::ErasureList());
  UniteErasures(of_target, &newest);
  co_return PlannedErasures(
      {.newest = std::move(newest), .now = env.clock().WallNow(), .keep_expired = keep_expired});
}

Task<StatusOr<node::Restored>> ResultWithErasures(Env& env, node::Restore& restore,
                                                  const PlannedErasures& erasures) {
  if (!erasures) co_return restore.Result();
  co_return co_await node::ApplyErasures(env, restore, *erasures);
}

node::ChunkSink SinkOf(ClusterTarget& target) {
  return {.add = [&target](std::string_view chunk) { return target.AddChunk(chunk); },
          .flush = [&target] { return target.EndStream(); }};
}

Task<StatusOr<node::Restored>> StreamWithErasures(Env& scratch, node::RestoreOptions options,
                                                  const node::RestoreErasureOptions& erasures,
                                                  node::ChunkSource backup, ClusterTarget& target) {
  const auto is_limited = [](const privacy::Erasure& one) { return one.dataset.has_value(); };
  if (std::ranges::any_of(erasures.newest, is_limited)) {
    QR_CO_RETURN_IF_ERROR(co_await target.CheckFormats(replica::kWireVersionDatasetErasures,
                                                       "the restore of erasures in one dataset"));
  }
  node::StreamedErasures streamed(scratch, erasures);
  QR_CO_ASSIGN_OR_RETURN(const node::Restored restored, co_await streamed.Prepare(options, backup));
  node::RestoredContent content{
      .index = restored.index.value(), .quads = restored.quads, .digest = restored.digest.ToHex()};
  QR_CO_RETURN_IF_ERROR(co_await target.Begin(std::move(content)));
  node::ChunkSink cluster = SinkOf(target);
  QR_CO_RETURN_IF_ERROR(co_await streamed.Send(std::move(backup), std::move(cluster)));
  QR_CO_RETURN_IF_ERROR((co_await target.Finish()).status());
  co_return restored;
}

std::string ErasuresAppliedText(const node::ErasuresApplied& applied) {
  std::string text;
  if (applied.erasures != 0 || applied.earlier_in_copies != 0) {
    StrAppend(&text, "The erasure list has ", Quantity(applied.erasures, "erasure"),
              " after that moment");
    if (applied.earlier_in_copies != 0) {
      StrAppend(&text, ", and ", applied.earlier_in_copies,
                " before it in a dataset of the new name");
    }
    StrAppend(&text, ", so the restore has left out ", Quantity(applied.erased_quads, "quad"),
              ".\n");
  }
  if (applied.cancelled_sagas != 0) {
    StrAppend(&text, "It has cancelled ", Quantity(applied.cancelled_sagas, "unfinished saga"),
              " that named an erased IRI; see `quadraft saga list --state stuck`.\n");
  }
  if (applied.expired_graphs != 0) {
    StrAppend(&text, "The restore has left out ", Quantity(applied.expired_graphs, "graph"),
              " that expired by this machine's clock; --keep-expired keeps such graphs.\n");
  }
  return text;
}

}  // namespace quadraft::cli
