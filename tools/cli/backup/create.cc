#include "tools/cli/backup/create.h"

#include <algorithm>
#include <cstdio>
#include <iostream>
#include <nlohmann/json.hpp>
#include <utility>

#include "net/http/percent.h"
#include "store/backup/increment_maker.h"
#include "store/backup/piece_maker.h"
#include "tools/cli/backup/stream_reader.h"
#include "tools/cli/common/cluster_client.h"
#include "tools/cli/common/json_output.h"
#include "tools/cli/common/time_left.h"
#include "tools/cli/data/disk_forecast.h"

namespace quadraft::cli {
namespace {

constexpr Duration kRetryPause = seconds(1), kProgressInterval = milliseconds(500);
constexpr int kTriesInVainMax = 10;  // In a row, without a further piece.
// A backup begins anew at most so often because the versions of its timestamp are gone.
constexpr int kRestartsMax = 3;

// Where a backup that was begun goes on, or a new one begins.
struct Plan {
  uint64_t number = 1;
  uint64_t next_piece = 0;
  uint64_t first_piece = 0;  // Of those that count.
  uint64_t upon = 0;
  bool resumes = false;  // Its note at the beginning is stored already.
  std::string cluster;
  std::string base;  // EncodeSnapshotBase; empty: nothing is there.
  // For a stamped cluster: the timestamp of `upon` if that is known, and what is stored so far.
  Timestamp since;
  std::optional<store::IncrementProgress> stored;
};

// Older programs wrote backups of several shards whose index is not their timestamp.
Timestamp TimestampOf(const Catalog& catalog, uint64_t number) {
  const auto found = catalog.backups.find(number);
  if (found == catalog.backups.end()) return {};
  const BackupEnd end = found->second.end.value_or(BackupEnd());
  return Timestamp(end.by_ranges || end.shards == 1 ? end.index : 0);
}

Task<StatusOr<Plan>> PlanOf(BackupStore& store, const Catalog& catalog, bool full) {
  const Backup* const last = catalog.Last();
  Plan plan;
  if (last != nullptr && last->IsBrokenOff()) {
    plan.number = last->number;
    plan.resumes = true;
    plan.next_piece = last->pieces.back() + 1;
    QR_CO_ASSIGN_OR_RETURN(const std::string bytes,
                           co_await store.Get(PieceName(last->number, last->pieces.back())));
    QR_CO_ASSIGN_OR_RETURN(const std::string records,
                           store::DecodeBackupPiece(bytes, last->pieces.back()));
    QR_CO_ASSIGN_OR_RETURN(const auto base, store::BaseOfPiece(records));
    plan.cluster = last->begun_cluster;
    plan.upon = last->begun_upon;
    plan.first_piece = last->begun_first_piece;
    plan.base = base.value_or("");
    plan.since = TimestampOf(catalog, plan.upon);
    QR_CO_ASSIGN_OR_RETURN(plan.stored, store::ProgressOfPiece(records));
    co_return plan;
  }
  if (last != nullptr) plan.number = last->number + 1;
  const Backup* const whole = catalog.LastWhole();
  if (full || whole == nullptr || whole->end->cluster.empty()) co_return plan;
  plan.since = TimestampOf(catalog, whole->number);
  if (plan.since == Timestamp() && whole->end->shards > 1) co_return plan;
  plan.upon = whole->number;
  plan.cluster = whole->end->cluster;
  plan.base = store::EncodeSnapshotBase({{.from = 0, .version = LogIndex(whole->end->index)}});
  co_return plan;
}

Status CheckOwner(const Catalog& catalog, const std::string& cluster) {
  for (const auto& [number, backup] : catalog.backups) {
    const std::string& owner = backup.end ? backup.end->cluster : backup.begun_cluster;
    if (owner.empty() || cluster.empty() || owner == cluster) continue;
    return FailedPrecondition("backup ", number, " there belongs to the cluster ", owner,
                              ", and this one is ", cluster,
                              ": give each cluster a folder of its own");
  }
  return OkStatus();
}

class Creation {
 public:
  Creation(Env& env, BackupStore& store, Plan plan, bool shows_progress)
      : env_(env), store_(store), plan_(std::move(plan)), shows_progress_(shows_progress) {}

  void OnBegun(FirstBackupHook hook) { on_begun_ = std::move(hook); }

  Task<Status> Run(std::vector<std::string> sources) {
    Status last = Unavailable("no node was asked");
    std::string said;
    for (int in_vain = 0; in_vain < kTriesInVainMax; ++in_vain) {
      const uint64_t before = plan_.next_piece;
      last = co_await ReceiveOne(sources[tried_++ % sources.size()]);
      if (last.ok()) co_return OkStatus();
      if (absl::IsAlreadyExists(last)) {
        co_return FailedPrecondition(
            "another command takes a backup there at this moment, or the store does not list all "
            "that it has; nothing was overwritten (",
            Message(last), ")");
      }
      if (!absl::IsUnavailable(last) && !absl::IsDeadlineExceeded(last)) co_return last;
      if (plan_.next_piece != before) {
        // The pieces of a stream that must begin anew are no progress.
        if (resumable_) in_vain = -1;
        if (!by_ranges_) QR_CO_RETURN_IF_ERROR(co_await GoOnBehindWhatIsStored());
      }
      // The lines after the first advise the caller to try again, which this command does itself.
      const std::string message = Message(last), cause = message.substr(0, message.find('\n'));
      if (std::exchange(said, cause) != cause)
        std::cerr << "quadraft: " << cause << "; trying again\n";
      co_await Sleep(env_.executor(), kRetryPause);
    }
    co_return GiveUp(last);
  }

 private:
  Status GiveUp(const Status& cause) const {
    std::string outcome = "no node sends a whole backup";
    if (resumable_ && plan_.next_piece > 0) {
      outcome =
          StrCat("no node sends more; ", plan_.next_piece,
                 " pieces are stored, and the next `quadraft backup create` goes on with them");
    } else if (!resumable_) {
      outcome += "; its log may say why";
    }
    Status error = Annotate(cause, outcome);
    // The payloads tell that a node has answered, which decides the advice that follows.
    cause.ForEachPayload([&error](auto type, const auto& value) { error.SetPayload(type, value); });
    return error;
  }

  // One stream, as far as it comes.
  Task<Status> ReceiveOne(std::string source) {
    if (by_ranges_) {
      const Status received = co_await ReceiveRanges(source);
      // The cluster is classic with one shard, is not finalized, or has misplaced quads.
      if (!absl::IsUnimplemented(received) && !absl::IsAborted(received)) co_return received;
      if (absl::IsAborted(received))
        std::cerr << "quadraft: " << Message(received) << "; so this backup is full\n";
      by_ranges_ = false;
    }
    store::PieceMaker maker(plan_.next_piece);
    stream_counts_ = false;
    const auto has_pieces = [&] {
      ShowProgress(maker.share_done(), maker.bytes_fed());
      return maker.has_pieces();
    };
    const StreamConsumer consumer{.feed = [&](std::string_view bytes) { return maker.Feed(bytes); },
                                  .has_pieces = has_pieces,
                                  .store = [&] { return StoreState(maker); }};
    std::string query =
        StrCat("cluster=", http::PercentEncode(plan_.cluster), "&base=", HexEncode(plan_.base));
    QR_CO_RETURN_IF_ERROR(
        co_await ReadBackupStream(env_, source, "/backup", std::move(query), consumer));
    if (!maker.end() || !maker.stream())
      co_return Unavailable("the stream of ", source, " ended early");
    BackupEnd note = NoteOf(*maker.stream());
    note.quads = maker.end()->quad_count;
    note.digest = maker.end()->digest.ToHex();
    co_return co_await Finish(std::move(note));
  }

  Task<Status> ReceiveRanges(std::string source) {
    if (!plan_.stored || !plan_.stored->complete()) {
      store::IncrementMaker maker({.cluster = http::PercentEncode(plan_.cluster),
                                   .since = plan_.since,
                                   .next_piece = plan_.next_piece,
                                   .stored = plan_.stored});
      const auto has_pieces = [&] {
        const uint32_t through = maker.progress() ? maker.progress()->through : 0;
        ShowProgress(static_cast<double>(through) / kShardBucketCount, maker.bytes_fed());
        return maker.has_pieces();
      };
      const StreamConsumer consumer{
          .feed = [&](std::string_view bytes) { return maker.Feed(bytes); },
          .has_pieces = has_pieces,
          .store = [&] { return StoreRanges(maker); }};
      const Status read =
          co_await ReadBackupStream(env_, source, "/backup/ranges", maker.Query(), consumer);
      if (absl::IsNotFound(read)) co_return BeginAnew(read);
      QR_CO_RETURN_IF_ERROR(read);
    }
    const store::IncrementProgress progress = plan_.stored.value_or(store::IncrementProgress());
    if (!progress.complete()) co_return Unavailable("the stream of ", source, " ended early");
    plan_.first_piece = progress.first_piece;
    if (progress.is_full()) plan_.upon = 0;
    BackupEnd note = NoteOf(progress.stream);
    note.quads = progress.head.quads;
    note.digest = progress.head.digest.ToHex();
    note.by_ranges = true;
    note.since = progress.head.since.value();
    note.has_gap = progress.has_gap && note.since != 0;
    co_return co_await Finish(std::move(note));
  }

  Status BeginAnew(const Status& why) {
    plan_.stored.reset();
    if (++restarts_ <= kRestartsMax)
      return Unavailable("the backup must start over (", Message(why), ")");
    return FailedPrecondition(
        "the nodes drop old versions before a backup has read them, as they do when a disk is "
        "nearly full or during an erasure (",
        Message(why), ")");
  }

  Task<Status> GoOnBehindWhatIsStored() {
    QR_CO_ASSIGN_OR_RETURN(const Catalog catalog, co_await ReadCatalog(store_));
    QR_CO_ASSIGN_OR_RETURN(Plan plan, co_await PlanOf(store_, catalog, /*full=*/false));
    if (plan.number != plan_.number || !plan.resumes) {
      co_return FailedPrecondition("backup ", plan_.number,
                                   " is no longer the one to go on with: another command takes a "
                                   "backup there, or the store does not list all that it has");
    }
    plan_ = std::move(plan);
    co_return OkStatus();
  }

  Task<Status> StoreState(store::PieceMaker& maker) {
    while (std::optional<store::PieceMaker::Piece> piece = maker.Take()) {
      const bool whole = maker.builds_upon() == store::NoBase() || !maker.builds_upon();
      const bool anew = whole && !std::exchange(stream_counts_, true);
      resumable_ = maker.builds_upon().has_value();
      if (anew) {
        plan_.first_piece = piece->number;  // The node could not build upon what is here.
        plan_.upon = 0;
        plan_.base.clear();
        QR_CO_RETURN_IF_ERROR(co_await store_.BeginFullBackup(plan_.number));
      }
      std::string cluster = maker.stream().value_or(store::BackupStream()).cluster;
      QR_CO_RETURN_IF_ERROR(
          co_await Store(piece->number, std::move(piece->bytes), std::move(cluster), anew));
    }
    co_return OkStatus();
  }

  Task<Status> StoreRanges(store::IncrementMaker& maker) {
    while (std::optional<store::IncrementMaker::Piece> piece = maker.Take()) {
      const store::IncrementProgress progress = piece->progress;
      plan_.first_piece = progress.first_piece;
      const bool anew = piece->number == progress.first_piece;
      if (anew && progress.is_full())
        QR_CO_RETURN_IF_ERROR(co_await store_.BeginFullBackup(plan_.number));
      QR_CO_RETURN_IF_ERROR(
          co_await Store(piece->number, std::move(piece->bytes), progress.stream.cluster, anew));
      resumable_ = progress.through > 0;
      plan_.stored = progress;
    }
    co_return OkStatus();
  }

  // Only the note at the beginning is ever replaced, and only by the command that has just won the
  // next piece. So two commands, or a listing that is too short, cannot damage what is stored.
  Task<Status> Store(uint64_t piece, std::string bytes, std::string cluster, bool anew) {
    const std::string note = EncodeBackupBegin(cluster, plan_.upon, plan_.first_piece);
    const bool has_old_note = plan_.resumes;
    if (!has_old_note) {
      QR_CO_RETURN_IF_ERROR(co_await store_.PutNew(BeginName(plan_.number), note));
      plan_.resumes = true;
      if (on_begun_ != nullptr) co_await on_begun_();
    }
    stored_bytes_ += bytes.size();
    QR_CO_RETURN_IF_ERROR(co_await store_.PutNew(PieceName(plan_.number, piece), std::move(bytes)));
    plan_.next_piece = piece + 1;
    if (has_old_note && anew) co_return co_await store_.Put(BeginName(plan_.number), note);
    co_return OkStatus();
  }

  BackupEnd NoteOf(const store::BackupStream& stream) const {
    return {.upon = plan_.upon,
            .first_piece = plan_.first_piece,
            .pieces = plan_.next_piece,
            .index = stream.index.value(),
            .term = stream.term.value(),
            .shards = stream.shards,
            .unix_ms = stream.unix_ms,
            .cluster = stream.cluster,
            .program = stream.program};
  }

  Task<Status> Finish(BackupEnd note) {
    QR_CO_RETURN_IF_ERROR(co_await store_.PutNew(EndName(plan_.number), EncodeBackupEnd(note)));
    if (shows_progress_) std::fputs("\r\x1b[K", stderr);
    for (uint64_t piece = 0; piece < plan_.first_piece; ++piece)
      QR_CO_RETURN_IF_ERROR(co_await store_.Remove(PieceName(plan_.number, piece)));
    co_return OkStatus();
  }

  void ShowProgress(double share, uint64_t bytes_received) {
    const MonotonicTime now = env_.clock().Now();
    if (!shows_progress_ || now - shown_ < kProgressInterval) return;
    shown_ = now;
    const std::string left = timer_.Note(share, now);
    std::fprintf(stderr, "\r\x1b[Kbackup %llu: %3.0f %%  %llu MB received, %llu MB stored%s",
                 static_cast<unsigned long long>(plan_.number), 100 * share,
                 static_cast<unsigned long long>(bytes_received >> 20),
                 static_cast<unsigned long long>(stored_bytes_ >> 20), left.c_str());
  }

  Env& env_;
  BackupStore& store_;
  Plan plan_;
  const bool shows_progress_;
  ShareTimer timer_;
  FirstBackupHook on_begun_;
  size_t tried_ = 0;
  bool stream_counts_ = false;
  // No node has refused to send the backup by ranges.
  bool by_ranges_ = true;
  int restarts_ = 0;
  // The next stream can go on behind the stored pieces.
  bool resumable_ = true;
  uint64_t stored_bytes_ = 0;
  MonotonicTime shown_;
};

// Only this program knows that a backup is stored. It is whole even if the cluster never hears so.
Task<void> TellCluster(Env& env, std::vector<std::string> endpoints) {
  ClusterClient client(env, std::move(endpoints));
  http::Request request{.method = "POST", .path = "/backup/done"};
  const auto response = co_await client.Send(std::move(request), seconds(15));
  const Status told = response.ok() ? ErrorOf(*response) : response.status();
  if (!told.ok())
    std::cerr << "quadraft: the backup is whole, but the cluster has not noted it for its alerts: "
              << Message(told) << "\n";
}

}  // namespace

Task<StatusOr<BackupSources>> SourcesOf(Env& env, std::vector<std::string> endpoints,
                                        const Catalog& catalog) {
  BackupSources sources;
  std::vector<std::pair<int, std::string>> ranked;
  EndpointFailures failures;
  for (const std::string& endpoint : endpoints) {
    ClusterClient client(env, {endpoint});
    http::Request request{.method = "GET", .path = "/status"};
    const auto response = co_await client.Send(std::move(request), seconds(5));
    if (!response.ok()) {
      failures.Add(endpoint, response.status());
      continue;
    }
    const nlohmann::json status =
        nlohmann::json::parse(response->body, nullptr, /*allow_exceptions=*/false);
    if (const Status failed = ErrorOf(*response); !failed.ok() || !status.is_object()) {
      failures.Add(endpoint, failed.ok() ? DataLoss(endpoint, " is not a QuadRaft node") : failed);
      continue;
    }
    sources.encrypted |= status.contains("encryption") && status["encryption"] == "on";
    if (status.contains("witness")) continue;
    sources.quads = std::max(sources.quads, NumberAt(status, "quads"));
    if (status.contains("cluster")) sources.cluster = status["cluster"].get<std::string>();
    ranked.emplace_back(status.contains("leader") && status["leader"] == status["node"] ? 1 : 0,
                        endpoint);
  }
  if (ranked.empty()) co_return failures.Summary();
  std::stable_sort(ranked.begin(), ranked.end(),
                   [](const auto& a, const auto& b) { return a.first < b.first; });
  QR_CO_RETURN_IF_ERROR(CheckOwner(catalog, sources.cluster));
  sources.endpoints.reserve(ranked.size());
  for (auto& [rank, endpoint] : ranked) sources.endpoints.push_back(std::move(endpoint));
  co_return sources;
}

Status CheckProtection(const BackupStore& store, const BackupSources& sources) {
  if (!sources.encrypted || store.protection() != store::Protection::kPlain) return OkStatus();
  return FailedPrecondition(
      "the cluster is encrypted, and this backup would not be: seal it with --backup-key PROVIDER "
      "in an empty place, or allow a plain one with --plain");
}

Task<StatusOr<uint64_t>> CreateBackup(Env& env, BackupStore& store,
                                      std::vector<std::string> endpoints, bool full,
                                      bool shows_progress, FirstBackupHook on_first,
                                      std::string_view checked_folder) {
  QR_CO_ASSIGN_OR_RETURN(const std::shared_ptr<void> lock, store.Lock());
  QR_CO_ASSIGN_OR_RETURN(const Catalog catalog, co_await ReadCatalog(store));
  QR_CO_ASSIGN_OR_RETURN(Plan plan, co_await PlanOf(store, catalog, full));
  QR_CO_ASSIGN_OR_RETURN(BackupSources sources,
                         co_await SourcesOf(env, std::move(endpoints), catalog));
  QR_CO_RETURN_IF_ERROR(CheckProtection(store, sources));
  if (plan.upon == 0 && !plan.resumes)
    QR_CO_RETURN_IF_ERROR(
        CheckRoomAt("backup", std::string(checked_folder), sources.quads, kBackedUpQuadBytes));
  const uint64_t number = plan.number;
  if (plan.resumes) {
    std::fprintf(
        stderr, "quadraft: %s\n",
        StrCat("backup ", number, " was not finished; going on with piece ", plan.next_piece)
            .c_str());
  }
  Creation creation(env, store, std::move(plan), shows_progress);
  if (catalog.backups.empty()) creation.OnBegun(std::move(on_first));
  QR_CO_RETURN_IF_ERROR(co_await creation.Run(sources.endpoints));
  co_await TellCluster(env, std::move(sources.endpoints));
  co_return number;
}

}  // namespace quadraft::cli
