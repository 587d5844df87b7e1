#include "tools/cli/backup/restore.h"

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <functional>
#include <iostream>
#include <optional>
#include <utility>

#include "core/env/disk_room.h"
#include "core/env/replace_file.h"
#include "net/env/epoll_env.h"
#include "node/backup/reshard.h"
#include "tools/cli/backup/cluster_target.h"
#include "tools/cli/backup/erasure_restore.h"
#include "tools/cli/backup/place.h"
#include "tools/cli/backup/restore_plan.h"
#include "tools/cli/backup/restore_world.h"
#include "tools/cli/backup/target_folder.h"
#include "tools/cli/backup/timeline.h"
#include "tools/cli/common/login.h"
#include "tools/cli/common/time_left.h"
#include "tools/cli/common/world.h"
#include "tools/cli/data/disk_forecast.h"

namespace quadraft::cli {
namespace {

constexpr Duration kProgressInterval = milliseconds(500);
constexpr size_t kNameDigits = 8;  // Of the cluster's number, in its name.

class Restoration {
 public:
  Restoration(RestoreWorld& world, const RestoreRequest& request, const RestorePlan& plan)
      : env_(world.plain()), folder_env_(world.env()), request_(request), plan_(plan) {}

  Task<Status> Read() {
    if (const StatusOr<DiskSpace> space = SpaceOn(folder_env_.disk());
        space.ok() && request_.checks_disk) {
      const uint64_t quads = plan_.links.empty() ? plan_.end().quads : plan_.moment.content.quads;
      QR_CO_RETURN_IF_ERROR(
          HeedForecast("restore", ForecastDisk(quads, space->free_bytes, kStoredQuadBytes)));
    }
    QR_CO_ASSIGN_OR_RETURN(store_, OpenRestoreSource(env_, request_));
    QR_CO_ASSIGN_OR_RETURN(restore_, node::Restore::Begin(folder_env_, request_.into));
    QR_CO_RETURN_IF_ERROR(co_await Preview());
    Task<Status> read = plan_.links.empty() ? AddStatesAndLog() : AddLinks();
    QR_CO_RETURN_IF_ERROR(co_await std::move(read));
    if (request_.shows_progress) std::fputs("\r\x1b[K", stderr);
    co_return OkStatus();
  }
  // Reads everything, and then applies the place's erasure list.
  Task<StatusOr<node::Restored>> Assemble() {
    QR_CO_RETURN_IF_ERROR(co_await Read());
    co_return co_await ResultWithErasures(folder_env_, *restore_, plan_.erasures);
  }
  node::Restore& restore() { return *restore_; }

 private:
  // A snapshot ends with the cluster's records, and an increment begins with them. A missing or
  // damaged piece is reported when it is read in its turn.
  Task<Status> Preview() {
    const Backup& first = plan_.chain.front();
    const uint64_t piece = first.end->by_ranges ? first.end->first_piece : first.end->pieces - 1;
    const auto preview = [this](store::BackupRecord record) -> Task<Status> {
      previewed_ = restore_->Preview(record);
      co_return previewed_;
    };
    const auto never = [] { return false; };
    Task<Status> read = ReadPiece(*store_, PieceName(first.number, piece), piece, preview, never);
    (co_await std::move(read)).IgnoreError();
    co_return absl::IsDataLoss(previewed_) ? OkStatus() : NamingFullDisk(previewed_);
  }

  Status NamingFullDisk(const Status& written) const {
    if (written.ok() || RoomOn(folder_env_.disk()) != DiskRoom::kNone) return written;
    return ResourceExhausted(
        "the disk of the folder that receives the data is full; make room on it, or choose "
        "another folder, and run the command again");
  }

  Task<Status> AddStatesAndLog() {
    for (const Backup& backup : plan_.chain)
      pieces_total_ += backup.end->pieces - backup.end->first_piece;
    for (const Backup& backup : plan_.chain) {
      for (uint64_t piece = backup.end->first_piece; piece < backup.end->pieces; ++piece)
        QR_CO_RETURN_IF_ERROR(co_await AddPiece(PieceName(backup.number, piece), piece));
    }
    QR_CO_RETURN_IF_ERROR(Compare());
    co_return co_await AddLog();
  }

  // The snapshot's own end has the count and the digest that the restored state must come to.
  Task<Status> AddLinks() {
    for (const Link& link : plan_.links) pieces_total_ += link.pieces.size();
    const std::string stream = store::EncodeBackupStream(
        {.index = LogIndex(plan_.moment.at.value()), .term = RaftTerm{1}});
    QR_CO_RETURN_IF_ERROR(restore_->Add({store::BackupRecordKind::kStream, stream}));
    const std::string what = StrCat("backup ", plan_.number, " as of index ", plan_.moment.at);
    const auto add = [&](std::string_view chunk) {
      return AddRecord(what, {store::BackupRecordKind::kChunk, chunk});
    };
    const auto count = [this] {
      ++pieces_done_;
      ShowProgress();
    };
    const ChainSink sink{.add = add, .count_piece = count};
    co_return co_await ReadChain(*store_, plan_.links, plan_.moment, sink);
  }

  Task<Status> AddPiece(std::string name, uint64_t number) {
    const auto add = [this, &name](store::BackupRecord record) { return AddRecord(name, record); };
    const auto reached = [this] { return restore_->reached(); };
    Task<Status> read = ReadPiece(*store_, name, number, add, reached);
    QR_CO_RETURN_IF_ERROR(co_await std::move(read));
    ++pieces_done_;
    ShowProgress();
    co_return OkStatus();
  }

  Task<Status> AddRecord(std::string piece, store::BackupRecord record) {
    QR_CO_RETURN_IF_ERROR(NamingFullDisk(Annotate(restore_->Add(record), piece)));
    // The store has work of its own to do in between.
    co_await Sleep(env_.executor(), Duration(0));
    co_return OkStatus();
  }

  // What the note says, and what the pieces came to.
  Status Compare() const {
    const store::GraphState& state = restore_->state();
    const store::ContentSum content = state.whole_content();
    if (content.quads == plan_.end().quads && content.digest.ToHex() == plan_.end().digest)
      return OkStatus();
    return DataLoss("backup ", plan_.number, " holds ", content.quads, " quads with digest ",
                    content.digest.ToHex(), ", and its note says ", plan_.end().quads, " with ",
                    plan_.end().digest);
  }

  Task<Status> AddLog() {
    auto piece = plan_.log.upper_bound(plan_.end().index + 1);
    if (piece != plan_.log.begin()) --piece;
    for (; piece != plan_.log.end() && !restore_->reached(); ++piece) {
      const Status added = co_await AddPiece(LogPieceName(piece->first), piece->first);
      if (!added.ok()) {
        co_return Annotate(added, StrCat("backup ", plan_.number, " is whole, and --number ",
                                         plan_.number, " restores it without the archived log"));
      }
    }
    co_return CheckTargetIsReached();
  }

  Status CheckTargetIsReached() const {
    QR_ASSIGN_OR_RETURN(const node::Restored restored, restore_->Result());
    constexpr std::string_view kNext = "; without that flag the newest moment is restored";
    if (WantsIndex(request_) && restored.index < request_.into.until) {
      const std::string end =
          restored.index == LogIndex(plan_.end().index) &&
                  restored.last_time_ms < plan_.end().unix_ms
              ? StrCat("no log is archived after backup ", plan_.number, " of index ")
              : std::string("the archived log ends at index ");
      return FailedPrecondition(end, restored.index, ", and ", request_.into.until,
                                " was asked for with --to-index", kNext);
    }
    const int64_t known_ms = std::max(restored.last_time_ms, plan_.end().unix_ms);
    if (!WantsTime(request_) || !restored.log_ended || known_ms >= request_.into.until_unix_ms)
      return OkStatus();
    return FailedPrecondition(restored.last_time_ms < known_ms
                                  ? StrCat("no log is archived after backup ", plan_.number, " of ")
                                  : std::string("the archived log ends at "),
                              TimeText(known_ms), ", and ", TimeText(request_.into.until_unix_ms),
                              " was asked for with --to-time", kNext);
  }

  void ShowProgress() {
    const MonotonicTime now = env_.clock().Now();
    if (!request_.shows_progress || now - shown_ < kProgressInterval) return;
    shown_ = now;
    std::string line = StrCat("\r\x1b[Krestore: ", pieces_done_, " of ", pieces_total_, " pieces");
    // The state has no quads until the backup is whole. Pieces of the archived log follow it.
    if (pieces_done_ < pieces_total_) {
      line += TimeLeftNote(static_cast<double>(pieces_done_),
                           static_cast<double>(pieces_total_ - pieces_done_), now - begun_);
    } else {
      StrAppend(&line, ", ", restore_->state().quad_count(), " quads");
    }
    std::fputs(line.c_str(), stderr);
  }

  Env& env_;
  Env& folder_env_;
  const RestoreRequest& request_;
  const RestorePlan& plan_;
  std::unique_ptr<BackupStore> store_;
  std::unique_ptr<node::Restore> restore_;
  // The result of the last record that Preview has passed on.
  Status previewed_;
  uint64_t pieces_done_ = 0, pieces_total_ = 0;
  const MonotonicTime begun_ = env_.clock().Now();
  MonotonicTime shown_;
};

// With several shards or an erasure list, the undivided state is put together in `scratch` first.
StatusOr<node::Restored> ReadAndDivide(RestoreWorld& target, const RestoreRequest& request,
                                       const RestorePlan& plan, uint32_t shards,
                                       const std::string& scratch) {
  QR_ASSIGN_OR_RETURN(const auto world, RestoreWorld::Open(scratch, request));
  QR_RETURN_IF_ERROR(world->Protect(RestoreWorld::Use::kScratch));
  Restoration restoration(*world, request, plan);
  StatusOr<node::Restored> result = world->Run(restoration.Assemble());
  if (result.ok()) {
    const node::ReshardOptions options{
        .id = request.into.id, .shards = shards, .kv = request.into.kv, .cluster = result->cluster};
    const store::GraphState& state = restoration.restore().state();
    const Status divided =
        target.Run(shards > 1 ? node::Reshard(target.env(), options, state)
                              : node::CopyRestored(target.env(), request.into, state, &*result));
    if (!divided.ok()) result = divided;
  }
  target.Shutdown();
  world->Shutdown();
  return result;
}

StatusOr<node::Restored> ReadAndFinish(RestoreWorld& target, const RestoreRequest& request,
                                       const RestorePlan& plan) {
  Restoration restoration(target, request, plan);
  const Status read = target.Run(restoration.Read());
  StatusOr<node::Restored> result = read.ok() ? target.Run(restoration.restore().Finish()) : read;
  target.Shutdown();
  return result;
}

StatusOr<RestoreResult> FillFolder(RestoreWorld& target, const RestoreRequest& request,
                                   const RestorePlan& plan, const std::string& scratch) {
  QR_RETURN_IF_ERROR(
      target.Protect(request.is_trial ? RestoreWorld::Use::kScratch : RestoreWorld::Use::kNode));
  RestoreResult result = plan.Outline();
  result.shards = request.shards != 0 ? request.shards : static_cast<uint32_t>(plan.end().shards);
  QR_ASSIGN_OR_RETURN(result.restored,
                      result.shards > 1 || plan.erasures
                          ? ReadAndDivide(target, request, plan, result.shards, scratch)
                          : ReadAndFinish(target, request, plan));
  result.cluster_name = request.cluster_name.empty()
                            ? StrCat("restored-", result.restored.cluster.substr(0, kNameDigits))
                            : request.cluster_name;
  QR_RETURN_IF_ERROR(
      ReplaceFile(target.env().disk(), "", std::string(net::kClusterNameFile), result.cluster_name)
          .status());
  return result;
}

// Returns true if the archived log adds something to the backup, or must prove a target.
Task<StatusOr<bool>> NeedsLog(Env& env, const RestoreRequest& request, const RestorePlan& plan) {
  if (!plan.links.empty()) co_return false;
  if (WantsIndex(request) || WantsTime(request)) co_return true;
  if (plan.log.empty()) co_return false;
  QR_CO_ASSIGN_OR_RETURN(const auto store, OpenRestoreSource(env, request));
  const Catalog only_log{.log = plan.log};
  QR_CO_ASSIGN_OR_RETURN(const LogEnd end, co_await ReadLogEnd(*store, only_log));
  co_return end.index > plan.end().index;
}

Task<Status> SendRecord(const node::ChunkSink& sink, store::BackupRecord record) {
  if (record.kind == store::BackupRecordKind::kStream) co_return co_await sink.flush();
  if (record.kind == store::BackupRecordKind::kChunk) co_return co_await sink.add(record.bytes);
  co_return OkStatus();
}

// Reads the full backup and then the changes of each later one, and holds one piece at a time.
Task<Status> ReadChunks(BackupStore& store, const RestorePlan& plan, node::ChunkSink sink) {
  if (!plan.links.empty()) {
    const ChainSink of_links{.add = sink.add, .flush = sink.flush};
    co_return co_await ReadChain(store, plan.links, plan.moment, of_links);
  }
  const auto send = [&sink](store::BackupRecord record) { return SendRecord(sink, record); };
  for (const Backup& backup : plan.chain) {
    const BackupEnd note = backup.end.value_or(BackupEnd());
    for (uint64_t piece = note.first_piece; piece < note.pieces; ++piece) {
      Task<Status> read =
          ReadPiece(store, PieceName(backup.number, piece), piece, send, [] { return false; });
      QR_CO_RETURN_IF_ERROR(co_await std::move(read));
    }
  }
  co_return OkStatus();
}

node::RestoredContent ContentOf(const RestorePlan& plan) {
  if (plan.links.empty()) return {plan.end().index, plan.end().quads, plan.end().digest};
  return {plan.moment.at.value(), plan.moment.content.quads, plan.moment.content.digest.ToHex()};
}

// With an erasure list, the folder of `scratch` takes the quads that an erasure can concern.
Task<StatusOr<node::Restored>> StreamChain(Env& env, Env& scratch, const RestoreRequest& request,
                                           const RestorePlan& plan, ClusterTarget& target) {
  QR_CO_ASSIGN_OR_RETURN(const auto store, OpenRestoreSource(env, request));
  const node::ChunkSource backup = [&](node::ChunkSink sink) {
    return ReadChunks(*store, plan, std::move(sink));
  };
  if (plan.erasures)
    co_return co_await StreamWithErasures(scratch, request.into, *plan.erasures, backup, target);
  QR_CO_RETURN_IF_ERROR(co_await target.Begin(ContentOf(plan)));
  QR_CO_RETURN_IF_ERROR(co_await backup(SinkOf(target)));
  QR_CO_ASSIGN_OR_RETURN(const store::SnapshotEnd sent, co_await target.Finish());
  co_return node::Restored{.index = sent.index, .quads = sent.quad_count, .digest = sent.digest};
}

// Puts the backup and its log together in a temporary folder, and sends the resulting state.
Task<StatusOr<node::Restored>> SendAssembled(Restoration& restoration, ClusterTarget& target) {
  QR_CO_ASSIGN_OR_RETURN(const node::Restored restored, co_await restoration.Assemble());
  node::RestoredContent content{
      .index = restored.index.value(), .quads = restored.quads, .digest = restored.digest.ToHex()};
  QR_CO_RETURN_IF_ERROR(co_await target.Begin(std::move(content)));
  const node::ChunkSink sink = SinkOf(target);
  QR_CO_RETURN_IF_ERROR(co_await node::SendPresentState(restoration.restore().state(), sink.add));
  QR_CO_RETURN_IF_ERROR((co_await target.Finish()).status());
  co_return restored;
}

// `folder` is empty if no scratch folder is needed.
StatusOr<node::Restored> FillCluster(const RestoreRequest& request, const RestorePlan& plan,
                                     const std::vector<std::string>& endpoints,
                                     const std::string& folder, bool needs_log) {
  QR_ASSIGN_OR_RETURN(const auto world, RestoreWorld::Open(folder, request));
  if (!folder.empty()) QR_RETURN_IF_ERROR(world->Protect(RestoreWorld::Use::kScratch));
  Env& env = world->plain();
  Restoration restoration(*world, request, plan);
  ClusterTarget target(env, endpoints, seconds(request.common.timeout_s), request.shows_progress,
                       request.checks_disk);
  StatusOr<node::Restored> result =
      world->Run(needs_log ? SendAssembled(restoration, target)
                           : StreamChain(env, world->env(), request, plan, target));
  world->Shutdown();
  if (result.ok() || !target.has_begun()) return result;
  return Annotate(result.status(),
                  "the restore is unfinished, and the cluster serves no data until the same "
                  "command has succeeded");
}

StatusOr<RestoreResult> AssembleAndUse(const RestoreRequest& request, const std::string& folder,
                                       const RestoredStateUse& use) {
  QR_ASSIGN_OR_RETURN(const auto world, RestoreWorld::Open(folder, request));
  QR_ASSIGN_OR_RETURN(const RestorePlan plan, world->Run(PlanRestore(world->plain(), request)));
  QR_RETURN_IF_ERROR(world->Protect(RestoreWorld::Use::kScratch));
  Restoration restoration(*world, request, plan);
  const StatusOr<node::Restored> restored = world->Run(restoration.Assemble());
  const Status used = restored.ok() ? world->Run(use(world->plain(), restoration.restore().state()))
                                    : restored.status();
  world->Shutdown();
  QR_RETURN_IF_ERROR(used);
  RestoreResult result = plan.Outline();
  result.restored = *restored;
  return result;
}

}  // namespace

StatusOr<RestoreResult> UseRestoredState(const RestoreRequest& request, const std::string& scratch,
                                         const RestoredStateUse& use) {
  QR_ASSIGN_OR_RETURN(const std::string folder, MakeScratchFolder(scratch, "restore"));
  StatusOr<RestoreResult> result = AssembleAndUse(request, folder, use);
  std::error_code error;
  std::filesystem::remove_all(folder, error);
  return result;
}

StatusOr<std::string> MakeScratchFolder(const std::string& parent, std::string_view purpose) {
  std::error_code error;
  const std::filesystem::path below =
      parent.empty() ? std::filesystem::temp_directory_path(error) : std::filesystem::path(parent);
  std::string folder = (below / StrCat("quadraft-", purpose, "-XXXXXX")).string();
  if (mkdtemp(folder.data()) != nullptr) return folder;
  return InvalidArgument("no folder can be made in ", below.string(), ": --scratch names another");
}

StatusOr<RestoreResult> RestoreIntoCluster(const RestoreRequest& request,
                                           const std::vector<std::string>& endpoints,
                                           const std::string& scratch) {
  QR_RETURN_IF_ERROR(LoginHeaders().status());
  QR_ASSIGN_OR_RETURN(const auto reading, RestoreWorld::Open("", request));
  QR_ASSIGN_OR_RETURN(const RestorePlan plan, reading->Run(PlanRestore(reading->plain(), request)));
  QR_ASSIGN_OR_RETURN(const bool needs_log,
                      reading->Run(NeedsLog(reading->plain(), request, plan)));
  std::string folder;
  if (needs_log || plan.erasures) {
    QR_ASSIGN_OR_RETURN(folder, MakeScratchFolder(scratch, "restore"));
  }
  StatusOr<node::Restored> restored = FillCluster(request, plan, endpoints, folder, needs_log);
  std::error_code error;
  if (!folder.empty()) std::filesystem::remove_all(folder, error);
  QR_RETURN_IF_ERROR(restored.status());
  RestoreResult result = plan.Outline();
  result.restored = *std::move(restored);
  return result;
}

StatusOr<RestoreResult> RestoreBackup(const RestoreRequest& request) {
  const TargetFolder folder(request.data);
  QR_RETURN_IF_ERROR(folder.Check());
  QR_ASSIGN_OR_RETURN(const auto reading, RestoreWorld::Open("", request));
  QR_ASSIGN_OR_RETURN(const RestorePlan plan, reading->Run(PlanRestore(reading->plain(), request)));
  QR_ASSIGN_OR_RETURN(const auto target, RestoreWorld::Open(request.data, request));  // Locks it.
  QR_RETURN_IF_ERROR(folder.Begin());
  auto result = FillFolder(*target, request, plan, folder.scratch());
  Status ended = folder.End(result.ok());
  if (result.ok() && !ended.ok()) return ended;
  return result;
}

}  // namespace quadraft::cli
