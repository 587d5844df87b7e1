#include "sim/sites/site_backups.h"

#include <optional>
#include <utility>
#include <vector>

#include "node/backup/restore_batches.h"
#include "node/testing/backup_chain.h"
#include "sim/cluster/folders.h"
#include "store/backup/record.h"

namespace quadraft::sim::sites {
namespace {

StatusOr<node::RestoreBatches> BatchesOf(std::string_view backup) {
  node::RestoreBatches batches(std::vector<uint32_t>{0});
  for (store::BackupRecord record; !backup.empty();) {
    QR_ASSIGN_OR_RETURN(const bool whole, store::GetBackupRecord(&backup, &record));
    if (!whole) return DataLoss("the backup ends within a record");
    if (record.kind == store::BackupRecordKind::kChunk)
      QR_RETURN_IF_ERROR(batches.Add(record.bytes));
  }
  batches.EndStream();
  return batches;
}

std::optional<node::RestoreBatches::Tables> TablesOf(std::string_view backup) {
  const StatusOr<node::RestoreBatches> batches = BatchesOf(backup);
  return batches.ok() ? batches->tables() : std::nullopt;
}

// Turns a full backup of a cluster with timestamps into the records of a plain one.
StatusOr<std::string> StreamOfRanges(std::string_view body) {
  store::IncrementMaker maker({});
  QR_RETURN_IF_ERROR(maker.Feed(body));
  if (!maker.complete()) return DataLoss("the backup has broken off");
  std::vector<node::ReceivedIncrement> chain(1);
  while (const auto piece = maker.Take()) chain.front().Add(*piece);
  QR_ASSIGN_OR_RETURN(const node::ChainSnapshot snapshot, node::ReadBackupChain(chain));
  const std::string head = store::EncodeBackupStream({LogIndex(snapshot.at.value()), RaftTerm{1}});
  std::string stream;
  store::PutBackupRecord(&stream, {store::BackupRecordKind::kStream, head});
  for (const std::string& chunk : snapshot.chunks)
    store::PutBackupRecord(&stream, {store::BackupRecordKind::kChunk, chunk});
  return stream;
}

Status RestoreCluster(SiteWorld& sites, Site site, const SiteBackup& backup) {
  QR_ASSIGN_OR_RETURN(node::RestoreBatches batches, BatchesOf(backup.bytes));
  const auto tables = batches.tables().value_or(node::RestoreBatches::Tables());
  std::vector<std::pair<std::string_view, std::string>> steps = {{"begin", ""}};
  for (auto& batch : batches.TakeReady()) steps.emplace_back("quads", std::move(batch.writes));
  steps.emplace_back("verify", "");
  for (const std::string& sessions : tables.sessions) steps.emplace_back("sessions", sessions);
  steps.emplace_back("finish", tables.records);
  QR_RETURN_IF_ERROR(sites.Found(site, backup.moment));
  for (auto& [step, body] : steps) {
    // The site may merge as soon as the last step is done.
    if (step == "finish") sites.Begin(site);
    http::Request request{.method = "POST", .path = "/restore", .body = std::move(body)};
    request.query = StrCat("step=", step, "&index=", tables.end.index,
                           "&quads=", tables.end.quad_count, "&digest=", tables.end.digest.ToHex());
    QR_RETURN_IF_ERROR(sites.Insist(site, request).status());
  }
  return OkStatus();
}

}  // namespace

StatusOr<SiteBackup> BackUp(SiteWorld& sites, Site site) {
  const NodeId first = sites.NodesOf(site).front();
  QR_RETURN_IF_ERROR(
      sites.Await("a node stays down", [&] { return sites.node(first) != nullptr; }));
  const bool by_ranges = sites.node(first)->shards().stamped();
  SiteBackup backup{.moment = {sites.life(site)}};
  const auto is_whole = [&](const http::Response& response) {
    backup.bytes = by_ranges ? StreamOfRanges(response.body).value_or("") : response.body;
    const auto tables = TablesOf(backup.bytes);
    if (tables) backup.moment.timestamp = tables->end.index.value();
    return tables.has_value();
  };
  http::Request request{"GET", "/backup"};
  if (by_ranges) request = {"GET", "/backup/ranges", store::IncrementMaker({}).Query()};
  QR_RETURN_IF_ERROR(sites.Insist(site, request, is_whole).status());
  return backup;
}

Status Restore(SiteWorld& sites, Site site, const SiteBackup& backup, uint32_t shards) {
  if (sites.NodesOf(site).size() > 1) return RestoreCluster(sites, site, backup);
  QR_ASSIGN_OR_RETURN(SimDisk::Image image,
                      RestoredFolder(backup.bytes, SiteWorld::kLoneNodeId, shards,
                                     sites.world().random("sim/sites/folders").Next()));
  return sites.StartFrom(site, {std::move(image), backup.moment}, Descent::kRestored);
}

Status Recover(SiteWorld& sites, Site site, const SiteFolder& survivor) {
  QR_ASSIGN_OR_RETURN(Recovered recovered,
                      RecoveredFolder(survivor.image, SiteWorld::kLoneNodeId,
                                      sites.world().random("sim/sites/folders").Next()));
  return sites.StartFrom(site, {std::move(recovered.image), survivor.moment}, Descent::kStopped);
}

}  // namespace quadraft::sim::sites
