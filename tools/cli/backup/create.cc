#include "tools/cli/backup/create.h"

#include <algorithm>
#include <cstdio>
#include <iostream>
#include <nlohmann/json.hpp>
#include <utility>

#include "core/http/content_coding.h"
#include "net/http/client.h"
#include "net/http/percent.h"
#include "store/backup/piece_maker.h"
#include "tools/cli/common/cluster_client.h"
#include "tools/cli/common/login.h"

namespace quadraft::cli {
namespace {

constexpr Duration kLook = milliseconds(2), kRetryPause = seconds(1),
                   kProgressInterval = milliseconds(500);
constexpr int kTriesInVainMax = 10;      // In a row, without a further piece.
constexpr size_t kPiecesWaitingMax = 2;  // For the store: the node has to wait, too.

// Where a backup that was begun goes on, or a new one begins.
struct Plan {
  uint64_t number = 1;
  uint64_t next_piece = 0;
  uint64_t first_piece = 0;  // Of those that count.
  uint64_t upon = 0;
  bool resumes = false;  // Its note at the beginning is stored already.
  std::string cluster;
  std::string base;  // EncodeSnapshotBase; empty: nothing is there.
};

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
    co_return plan;
  }
  if (last != nullptr) plan.number = last->number + 1;
  const Backup* const whole = catalog.LastWhole();
  if (full || whole == nullptr || whole->end->cluster.empty() || whole->end->shards > 1)
    co_return plan;
  plan.upon = whole->number;
  plan.cluster = whole->end->cluster;
  plan.base = store::EncodeSnapshotBase({{.from = 0, .version = LogIndex(whole->end->index)}});
  co_return plan;
}

Status CheckOwner(const Catalog& catalog, const std::string& cluster) {
  for (const auto& [number, backup] : catalog.backups) {
    const std::string& owner = backup.end ? backup.end->cluster : backup.begun_cluster;
    if (owner.empty() || cluster.empty() || owner == cluster) continue;
    return FailedPrecondition("backup ", number, " there is of the cluster ", owner,
                              ", and this one is ", cluster,
                              ": give each cluster a folder of its own");
  }
  return OkStatus();
}

// Passes `bytes` of a response body to `maker`, with their compression undone.
Status Feed(std::string_view bytes, http::ContentDecoder& decoder, store::PieceMaker& maker) {
  while (true) {
    QR_ASSIGN_OR_RETURN(const std::string_view plain, decoder.Next(&bytes));
    if (plain.empty()) return OkStatus();
    QR_RETURN_IF_ERROR(maker.Feed(plain));
  }
}

Status UnknownCodingError(std::string_view source, std::string_view name) {
  return Unimplemented(source, " sends the backup with the Content-Encoding \"", name,
                       "\", and this program reads only ", http::kContentCodings,
                       ": ask a node directly, not through a proxy");
}

class Creation {
 public:
  Creation(Env& env, BackupStore& store, Plan plan, bool shows_progress)
      : env_(env), store_(store), plan_(std::move(plan)), shows_progress_(shows_progress) {}

  Task<Status> Run(std::vector<std::string> sources) {
    Status last = Unavailable("no node was asked");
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
        QR_CO_RETURN_IF_ERROR(co_await GoOnBehindWhatIsStored());
      }
      std::cerr << "quadraft: " << Message(last) << "; trying again\n";
      co_await Sleep(env_.executor(), kRetryPause);
    }
    if (!resumable_) co_return Annotate(last, "no node sends a whole backup; its log may say why");
    co_return Annotate(
        last,
        StrCat("no node sends more; ", plan_.next_piece,
               " pieces are stored, and the next `quadraft backup create` goes on with them"));
  }

 private:
  // One stream, as far as it comes.
  Task<Status> ReceiveOne(std::string source) {
    store::PieceMaker maker(plan_.next_piece);
    stream_counts_ = false;
    Status broken;
    int status = 0;
    std::string refusal;
    std::unique_ptr<http::ContentDecoder> decoder;
    std::optional<StatusOr<http::Response>> done;
    // The client's destructor calls back, so it is declared after what the callbacks use.
    http::HttpClient client(env_, source, ClientOptionsWithLogin(source));
    http::SendOptions options{.timeout = kNoDeadline};
    options.on_head = [&](const http::Response& head) {
      status = head.status;
      const std::string_view name = http::Find(head.headers, "content-encoding");
      if (const auto coding = http::ContentCodingByName(name)) {
        decoder = std::make_unique<http::ContentDecoder>(*coding, http::ContentLimits());
      } else if (status == 200) {
        broken = UnknownCodingError(source, name);
      }
    };
    options.on_body = [&](std::string_view bytes) {
      if (status != 200) {
        refusal += bytes;
      } else if (broken.ok()) {
        broken = Feed(bytes, *decoder, maker);
      }
    };
    http::Request request{.method = "GET", .path = "/backup"};
    request.headers = {{"accept-encoding", "zstd"}};
    request.query =
        StrCat("cluster=", http::PercentEncode(plan_.cluster), "&base=", HexEncode(plan_.base));
    client.Send(std::move(request), std::move(options),
                [&](StatusOr<http::Response> response) { done = std::move(response); });
    bool paused = false;
    while (true) {
      const bool ended = done.has_value();  // Before the last look at the pieces.
      while (auto piece = maker.Take()) {
        if (!std::exchange(paused, true)) client.PauseReading(true);
        QR_CO_RETURN_IF_ERROR(co_await Store(*std::move(piece), maker));
      }
      if (std::exchange(paused, false)) client.PauseReading(false);
      if (ended || !broken.ok()) break;
      ShowProgress(maker);
      co_await Sleep(env_.executor(), kLook);
    }
    QR_CO_RETURN_IF_ERROR(broken);
    if (!done->ok()) co_return done->status();
    if (status != 200) {
      http::Response said = **std::move(done);
      said.body = refusal;
      co_return ErrorOf(said);
    }
    if (!maker.end()) co_return Unavailable("the stream of ", source, " ended early");
    co_return co_await Finish(maker);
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

  // Only the note at the beginning is ever replaced, and only by the command that has just won the
  // next piece. So two commands, or a listing that is too short, cannot damage what is stored.
  Task<Status> Store(store::PieceMaker::Piece piece, const store::PieceMaker& maker) {
    const bool whole = maker.builds_upon() == store::NoBase() || !maker.builds_upon();
    const bool anew = whole && !std::exchange(stream_counts_, true);
    resumable_ = maker.builds_upon().has_value();
    if (anew && !resumable_ && plan_.upon != 0)
      std::cerr
          << "quadraft: the cluster is elastic, so this backup is full, as all its backups are\n";
    if (anew) {
      plan_.first_piece = piece.number;  // The node could not build upon what is here.
      plan_.upon = 0;
      plan_.base.clear();
    }
    const std::string note =
        EncodeBackupBegin(maker.stream()->cluster, plan_.upon, plan_.first_piece);
    const bool has_old_note = plan_.resumes;
    if (!has_old_note) {
      QR_CO_RETURN_IF_ERROR(co_await store_.PutNew(BeginName(plan_.number), note));
      plan_.resumes = true;
    }
    stored_bytes_ += piece.bytes.size();
    QR_CO_RETURN_IF_ERROR(
        co_await store_.PutNew(PieceName(plan_.number, piece.number), std::move(piece.bytes)));
    plan_.next_piece = piece.number + 1;
    if (has_old_note && anew) co_return co_await store_.Put(BeginName(plan_.number), note);
    co_return OkStatus();
  }

  Task<Status> Finish(const store::PieceMaker& maker) {
    const store::SnapshotEnd& end = *maker.end();
    const store::BackupStream& stream = *maker.stream();
    const BackupEnd note{.upon = plan_.upon,
                         .first_piece = plan_.first_piece,
                         .pieces = plan_.next_piece,
                         .index = end.index.value(),
                         .term = end.term.value(),
                         .shards = stream.shards,
                         .unix_ms = stream.unix_ms,
                         .quads = end.quad_count,
                         .digest = end.digest.ToHex(),
                         .cluster = stream.cluster,
                         .program = stream.program};
    QR_CO_RETURN_IF_ERROR(co_await store_.PutNew(EndName(plan_.number), EncodeBackupEnd(note)));
    if (shows_progress_) std::fputs("\r\x1b[K", stderr);
    for (uint64_t piece = 0; piece < plan_.first_piece; ++piece)
      QR_CO_RETURN_IF_ERROR(co_await store_.Remove(PieceName(plan_.number, piece)));
    co_return OkStatus();
  }

  void ShowProgress(const store::PieceMaker& maker) {
    const MonotonicTime now = env_.clock().Now();
    if (!shows_progress_ || now - shown_ < kProgressInterval) return;
    shown_ = now;
    std::fprintf(stderr, "\r\x1b[Kbackup %llu: %3.0f %%  %llu MB received, %llu MB stored",
                 static_cast<unsigned long long>(plan_.number), 100 * maker.share_done(),
                 static_cast<unsigned long long>(maker.bytes_fed() >> 20),
                 static_cast<unsigned long long>(stored_bytes_ >> 20));
  }

  Env& env_;
  BackupStore& store_;
  Plan plan_;
  const bool shows_progress_;
  size_t tried_ = 0;
  bool stream_counts_ = false;
  // The next stream can go on behind the stored pieces. That is so only with one classic shard.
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
  Status last = Unavailable("no endpoint");
  for (const std::string& endpoint : endpoints) {
    ClusterClient client(env, {endpoint});
    http::Request request{.method = "GET", .path = "/status"};
    const auto response = co_await client.Send(std::move(request), seconds(5));
    if (!response.ok()) {
      last = response.status();
      continue;
    }
    const nlohmann::json status =
        nlohmann::json::parse(response->body, nullptr, /*allow_exceptions=*/false);
    if (const Status failed = ErrorOf(*response); !failed.ok() || !status.is_object()) {
      last = failed.ok() ? DataLoss(endpoint, " is no node of QuadRaft") : failed;
      continue;
    }
    if (status.contains("witness")) continue;
    if (status.contains("cluster")) sources.cluster = status["cluster"].get<std::string>();
    ranked.emplace_back(status.contains("leader") && status["leader"] == status["node"] ? 1 : 0,
                        endpoint);
  }
  if (ranked.empty()) co_return last;
  std::stable_sort(ranked.begin(), ranked.end(),
                   [](const auto& a, const auto& b) { return a.first < b.first; });
  QR_CO_RETURN_IF_ERROR(CheckOwner(catalog, sources.cluster));
  sources.endpoints.reserve(ranked.size());
  for (auto& [rank, endpoint] : ranked) sources.endpoints.push_back(std::move(endpoint));
  co_return sources;
}

Task<StatusOr<uint64_t>> CreateBackup(Env& env, BackupStore& store,
                                      std::vector<std::string> endpoints, bool full,
                                      bool shows_progress) {
  QR_CO_ASSIGN_OR_RETURN(const std::shared_ptr<void> lock, store.Lock());
  QR_CO_ASSIGN_OR_RETURN(const Catalog catalog, co_await ReadCatalog(store));
  QR_CO_ASSIGN_OR_RETURN(Plan plan, co_await PlanOf(store, catalog, full));
  QR_CO_ASSIGN_OR_RETURN(BackupSources sources,
                         co_await SourcesOf(env, std::move(endpoints), catalog));
  const uint64_t number = plan.number;
  if (plan.resumes) {
    std::fprintf(
        stderr, "quadraft: %s\n",
        StrCat("backup ", number, " was not finished; going on with piece ", plan.next_piece)
            .c_str());
  }
  Creation creation(env, store, std::move(plan), shows_progress);
  QR_CO_RETURN_IF_ERROR(co_await creation.Run(sources.endpoints));
  co_await TellCluster(env, std::move(sources.endpoints));
  co_return number;
}

}  // namespace quadraft::cli
