#include "sim/checkers/increment_checker.h"

#include <functional>
#include <memory>
#include <utility>

#include "core/base/task.h"
#include "net/http/client.h"
#include "node/backup/increments.h"
#include "node/backup/restore.h"
#include "node/restore/moment_records.h"
#include "sim/checkers/shard_history.h"
#include "sim/world/scratch_env.h"
#include "store/backup/place_testing.h"

namespace quadraft::sim {
namespace {

constexpr NodeId kBackupClientId{2010};
constexpr Duration kIncrementTimeout = seconds(3), kBreakOffMax = milliseconds(60);
constexpr int kDrawnRestores = 4, kNotImplemented = 501;

Status ForEachRecord(std::string_view records,
                     const std::function<Status(const store::BackupRecord&)>& take) {
  while (!records.empty()) {
    store::BackupRecord record;
    QR_ASSIGN_OR_RETURN(const bool whole, store::GetBackupRecord(&records, &record));
    if (!whole) return DataLoss("the backup ends within a record");
    QR_RETURN_IF_ERROR(take(record));
  }
  return OkStatus();
}

Status CompareWithHistory(const store::ContentSum& found, const oracle::Dataset& expected) {
  Hash128 digest;
  for (const rdf::Quad& quad : expected.Quads()) digest.Add(rdf::QuadFingerprint(quad));
  if (found.quads == expected.size() && found.digest == digest) return OkStatus();
  return Internal("it has ", found.quads, " quads with digest ", found.digest.ToHex(),
                  ", and the history has ", expected.size(), " with ", digest.ToHex());
}

Status CheckRestore(const History& history, const IncrementChecker::Moment& moment) {
  ScratchEnv env(moment.at.value());
  QR_ASSIGN_OR_RETURN(const auto restore,
                      node::Restore::Begin(env, {.kv = store::KvOptions::Small()}));
  const std::string stream = store::EncodeBackupStream({LogIndex(moment.at.value()), RaftTerm{1}});
  QR_RETURN_IF_ERROR(restore->Add({store::BackupRecordKind::kStream, stream}));
  for (const std::string& chunk : moment.chunks) {
    if (!chunk.empty()) QR_RETURN_IF_ERROR(restore->Add({store::BackupRecordKind::kChunk, chunk}));
  }
  QR_ASSIGN_OR_RETURN(const node::Restored restored, restore->Result());
  return CompareWithHistory({restored.digest, restored.quads},
                            history.WholeDataAt(ShardHistory::LastVersionAt(moment.at)));
}

}  // namespace

class IncrementChecker::Client : public Program {
 public:
  Client(Env& env, IncrementChecker* owner)
      : env_(env), owner_(*owner), random_(env.random("sim/increments")) {
    tasks_.Spawn(Run());
  }

 private:
  Task<void> Run() {
    while (!owner_.done_ && owner_.violation_.ok()) {
      co_await Sleep(env_.executor(),
                     Duration(random_.Between(0, owner_.options_.pause_max.count())));
      const bool is_last = owner_.last_from_ && !open_.progress.can_resume();
      const std::vector<NodeId>& nodes = owner_.cluster_.ids();
      const std::string address =
          owner_.last_from_.value_or(owner_.cluster_.address(nodes[random_.Below(nodes.size())]));
      const size_t before = owner_.links_.size();
      const int status = co_await TakeIncrement(address);
      if (status == kNotImplemented && before == 0) co_await TakeClassicBackup(address);
      owner_.done_ = is_last && (owner_.links_.size() > before || status == kNotImplemented);
    }
    owner_.done_ = true;
  }

  // Returns the status of the response, or zero if none came.
  Task<int> Get(std::string address, std::string path, std::string query, std::string* body) {
    int status = 0;
    const bool breaks_off = !owner_.last_from_ && random_.OneIn(4);
    http::SendOptions options;
    options.timeout =
        breaks_off ? Duration(random_.Between(1, kBreakOffMax.count())) : kIncrementTimeout;
    // A shard whose live replicas lack the versions also asks each replica that stays down.
    if (owner_.last_from_) options.timeout = node::Increments::kShardTimeout;
    options.on_head = [&status](const http::Response& head) { status = head.status; };
    options.on_body = [body](std::string_view bytes) { *body += bytes; };
    http::Request request{.method = "GET", .path = std::move(path), .query = std::move(query)};
    if (!owner_.options_.authorization.empty())
      request.headers.emplace_back("authorization", owner_.options_.authorization);
    http::HttpClient client(env_, std::move(address), http::ClientOptions{});
    auto send = [&](auto done) {
      client.Send(std::move(request), std::move(options), std::move(done));
    };
    const auto response = co_await Callback<StatusOr<http::Response>>(std::move(send));
    if (!response.ok()) env_.Log(LogLevel::kInfo, Message(response.status()));
    if (status != 200) env_.Log(LogLevel::kInfo, *body);
    co_return status;
  }

  // Some increments are full, and some overlap the one before.
  store::IncrementMaker::Options NextOptions() {
    store::IncrementMaker::Options options{.stored = open_.progress, .piece_bytes = 1};
    const std::vector<Link>& links = owner_.links_;
    if (links.empty() || random_.OneIn(16)) return options;
    const Link& base = links[links.size() - (links.size() > 1 && random_.OneIn(8) ? 2 : 1)];
    options.cluster = base.progress.stream.cluster;
    options.since = base.until();
    return options;
  }

  // Another command reads the piece, after a change of the master key if it ends an increment.
  Task<StatusOr<std::string>> StoreAndRead(store::IncrementMaker::Piece piece) {
    const bool seals = owner_.cluster_.sealed();
    const std::string name = "000001/newest.piece";
    const auto master = [&] { return seals ? StrCat("master", rotations_) : ""; };
    if (writer_ == nullptr) writer_ = place_.Open(master());
    if (place_.objects.empty()) QR_CO_RETURN_IF_ERROR(co_await writer_->BeginFullBackup(1));
    QR_CO_RETURN_IF_ERROR(co_await writer_->Put(name, piece.bytes));
    if (seals && place_.objects[name].find(piece.bytes) != std::string::npos)
      co_return Internal("a sealed piece is stored in plain text");
    if (seals && piece.progress.complete()) {
      const std::string old = master();
      ++rotations_;
      writer_ = place_.Open(master(), old);
      QR_CO_RETURN_IF_ERROR((co_await writer_->Rekey()).status());
    }
    const auto reader = place_.Open(master());
    co_return co_await reader->Get(name);
  }

  Task<int> TakeIncrement(std::string address) {
    if (!open_.progress.can_resume()) open_ = Link();
    store::IncrementMaker maker(NextOptions());
    std::string body;
    const int status = co_await Get(std::move(address), "/backup/ranges", maker.Query(), &body);
    if (status == 404) open_ = Link();
    if (status != 200) co_return status;
    const Status fed = maker.Feed(body);
    if (absl::IsDataLoss(fed) || absl::IsAborted(fed)) owner_.violation_ = fed;
    while (const std::optional<store::IncrementMaker::Piece> piece = maker.Take()) {
      const StatusOr<std::string> stored = co_await StoreAndRead(*piece);
      owner_.violation_.Update(stored.status());
      open_.records += store::DecodeBackupPiece(stored.value_or(""), piece->number).value_or("");
      open_.progress = piece->progress;
    }
    if (open_.progress.complete()) owner_.links_.push_back(std::exchange(open_, {}));
    if (absl::IsNotFound(fed)) open_ = Link();
    co_return status;
  }

  Task<void> TakeClassicBackup(std::string address) {
    std::string body;
    const int status = co_await Get(std::move(address), "/backup", "", &body);
    store::PieceMaker maker(0);
    if (status != 200 || !maker.Feed(body).ok()) co_return;
    const store::BackupStream stream = maker.stream().value_or(store::BackupStream());
    const std::optional<store::SnapshotEnd>& end = maker.end();
    if (!end || stream.cluster.empty()) co_return;
    const store::IncrementHead head{.quads = end->quad_count, .digest = end->digest};
    owner_.links_.push_back({std::move(body), {.stream = stream, .head = head}});
  }

  Env& env_;
  IncrementChecker& owner_;
  Random& random_;
  // The increment that is not complete yet.
  Link open_;
  store::PlaceBed place_;
  std::unique_ptr<store::SealedPlace> writer_;
  int rotations_ = 0;
  TaskScope tasks_;
};

IncrementChecker::IncrementChecker(World* world, const Cluster* cluster, Options options)
    : world_(*world),
      cluster_(*cluster),
      options_(options),
      process_(world->AddProcess(kBackupClientId, "backups", [this](Env& env) {
        return std::make_unique<Client>(env, this);
      })) {}

IncrementChecker::~IncrementChecker() { process_.Crash(CrashKind::kKill); }

Status IncrementChecker::CheckHeads(const History& history) const {
  oracle::Dataset data = history.WholeDataAt(history.commit());
  LogIndex version = history.commit();
  for (auto link = links_.rbegin(); link != links_.rend(); ++link) {
    for (; version > ShardHistory::LastVersionAt(link->until()); version = history.Before(version))
      history.UndoWhole(version, &data);
    const store::IncrementHead& head = link->progress.head;
    const Status same = CompareWithHistory({head.digest, head.quads}, data);
    if (!same.ok()) return Annotate(same, StrCat("the increment up to ", link->until()));
  }
  return OkStatus();
}

StatusOr<IncrementChecker::Moment> IncrementChecker::ReadChain(size_t last, Timestamp at) const {
  store::BackupTime previous, wanted = store::MomentFinder::kNewest;
  if (last > 0) previous.index = links_[last - 1].progress.stream.index;
  wanted.index = LogIndex(at.value());
  store::MomentFinder finder(previous, wanted);
  QR_RETURN_IF_ERROR(ForEachRecord(
      links_[last].records, [&](const store::BackupRecord& record) { return finder.Add(record); }));
  QR_ASSIGN_OR_RETURN(store::RestoredMoment moment, finder.Result());
  std::vector<std::vector<BucketRange>> copied;
  for (size_t link = 0; link <= last; ++link) {
    copied.push_back(links_[link].progress.copied);
    const auto note = [&](const store::BackupRecord& record) -> Status {
      QR_ASSIGN_OR_RETURN(const auto partitioner, store::PartitionerOfHead(record));
      if (partitioner) moment.link_partitioners[link] = *partitioner;
      return OkStatus();
    };
    QR_RETURN_IF_ERROR(ForEachRecord(links_[link].records, note));
  }
  store::ChainReader reader(moment, copied, options_.fingerprint);
  node::MomentRecords records(at);
  reader.Use(&records);
  Moment read{at, {reader.FirstChunk()}};
  for (size_t link = 0; link <= last; ++link) {
    const auto add = [&](const store::BackupRecord& record) -> Status {
      if (record.kind == store::BackupRecordKind::kStream) read.chunks.emplace_back();
      QR_ASSIGN_OR_RETURN(std::string chunk, reader.Add(link, record));
      if (!chunk.empty()) read.chunks.push_back(std::move(chunk));
      return OkStatus();
    };
    QR_RETURN_IF_ERROR(ForEachRecord(links_[link].records, add));
  }
  QR_ASSIGN_OR_RETURN(const std::vector<std::string> tables, reader.LastChunks());
  read.chunks.insert(read.chunks.end(), tables.begin(), tables.end());
  read.has_exact_records = records.exact();
  return read;
}

StatusOr<IncrementChecker::Moment> IncrementChecker::ReadMoment(Random& random, bool newest) const {
  // A backup in the older format is restored only as the beginning of a chain.
  const size_t first = !links_.empty() && !links_.front().progress.complete() ? 1 : 0;
  if (first == links_.size()) return NotFound("there is no increment");
  const size_t last = newest ? links_.size() - 1 : first + random.Below(links_.size() - first);
  Timestamp at = links_[last].until();
  if (!newest && last > 0 && !links_[last].progress.has_gap)
    at = Timestamp(at.value() - random.Below(at.value() - links_[last - 1].until().value() + 1));
  StatusOr<Moment> moment = ReadChain(last, at);
  if (!moment.ok()) return Internal("the chain as of ", at, ": ", Message(moment.status()));
  return moment;
}

Status IncrementChecker::Check(const History& history) const {
  Status status = violation_.ok() ? CheckHeads(history) : violation_;
  Random random(world_.seed(), "sim/restored-moments");
  for (int i = 0; status.ok() && i <= kDrawnRestores; ++i) {
    const StatusOr<Moment> moment = ReadMoment(random, /*newest=*/i == 0);
    if (absl::IsNotFound(moment.status())) break;
    status = moment.ok() ? Annotate(CheckRestore(history, *moment),
                                    StrCat("the restore as of ", moment->at))
                         : moment.status();
  }
  return status.ok() ? status : Internal("increments: ", Message(status));
}

}  // namespace quadraft::sim
