#include "node/backup/backups.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "core/base/build_info.h"
#include "core/base/mutant.h"
#include "core/http/content_coding.h"
#include "core/rdf/chars.h"
#include "node/backup/backup_source.h"
#include "node/backup/increments.h"
#include "node/backup/portable_records.h"
#include "node/backup/whole_content.h"
#include "node/base/errors.h"
#include "node/base/service.h"
#include "node/cluster/cluster_metadata.h"
#include "node/txn/remote_shards.h"
#include "sparql/protocol/form.h"
#include "store/backup/record.h"

namespace quadraft::node {
namespace {

using store::BackupRecordKind;

constexpr size_t kEntriesBytes = 1u << 20;                 // Of entries that are sent together.
constexpr Duration kLogPollInterval = milliseconds(50);    // For new entries.
constexpr Duration kPiecesPollInterval = milliseconds(2);  // For the end of a long proposal.
constexpr int64_t kTimeEveryMs = 1000;  // A time goes with the entries at least so often.
// SendTimes closes a timestamp this often, unless that takes more than a tenth of the time.
constexpr Duration kCloseInterval = milliseconds(200);
// After this long without a closed timestamp, the client should ask another node.
constexpr Duration kCloseTimeout = seconds(2);
constexpr size_t kSmallChunkBytes = 16u << 10;
constexpr LogIndex kNeedsNoLog{UINT64_MAX};
constexpr std::string_view kMediaType = "application/vnd.quadraft.backup";

int64_t UnixMs(Env& env) { return env.clock().WallNow().unix_us / 1000; }

// False: the client has gone.
Task<bool> WaitForClient(http::ResponseWriter& writer) {
  if (writer.unsent_bytes() <= kStreamBufferBytes) co_return !writer.client_gone();
  const Status writable =
      co_await Callback<Status>([&](auto done) { writer.WhenWritable(std::move(done)); });
  co_return writable.ok();
}

std::string Record(BackupRecordKind kind, std::string_view bytes) {
  std::string out;
  store::PutBackupRecord(&out, {kind, bytes});
  return out;
}

Task<std::string> Compressed(Executor& executor, std::string records) {
  const auto bytes = std::make_shared<std::string>(std::move(records));
  Closure compress = [bytes] { *bytes = store::CompressBackupRecords(*bytes); };
  co_await RunOffloaded(executor, std::move(compress));
  co_return std::move(*bytes);
}

// Returns false if the client has gone.
Task<bool> WaitForTurn(Env& env, replica::Pacer& pacer, http::ResponseWriter& writer) {
  while (!writer.client_gone() && !pacer.MaySend(env.clock().Now()))
    co_await Sleep(env.executor(), pacer.next_check() - env.clock().Now());
  co_return co_await WaitForClient(writer);
}

// Reads one of the parameters of GET /backup/ranges.
Status DecodeRangeParameter(std::string_view name, std::string_view value, BackupRequest* request) {
  const uint64_t end = name == "bucket" ? kShardBucketCount : UINT64_MAX;
  uint64_t number = 0;
  const auto parsed = std::from_chars(value.data(), value.data() + value.size(), number);
  if (parsed.ec != std::errc() || parsed.ptr != value.data() + value.size() || number >= end)
    return InvalidArgument(name, ": \"", value, "\" is no number below ", end);
  if (name == "bucket") {
    request->bucket = static_cast<uint32_t>(number);
  } else {
    (name == "since" ? request->since : request->until) = Timestamp(number);
  }
  return OkStatus();
}

}  // namespace

// One of those that run; listed as long as it lives.
class Backups::Place {
 public:
  Place(std::list<const Sending*>* list, const Sending& sending)
      : sending_(sending), list_(list), at_(list->insert(list->end(), &sending_)) {}
  Place(const Place&) = delete;
  ~Place() { list_->erase(at_); }
  void Count(size_t bytes, double share = 0) {
    sending_.bytes += bytes;
    sending_.share = share;
  }
  void Need(LogIndex next) { sending_.next = next; }

 private:
  Sending sending_;
  std::list<const Sending*>* const list_;
  const std::list<const Sending*>::iterator at_;
};

StatusOr<BackupRequest> DecodeBackupRequest(std::string_view query) {
  QR_ASSIGN_OR_RETURN(const sparql::FormFields fields, sparql::DecodeForm(query));
  BackupRequest request;
  for (const auto& [name, value] : fields) {
    if (name == "cluster") {
      request.cluster = value;
    } else if (name == "base") {
      if (value.size() % 2 != 0 || !std::all_of(value.begin(), value.end(), rdf::IsHexDigit))
        return InvalidArgument("base: not hexadecimal");
      const auto digit = [](char c) { return (c & 0x0f) + (c > '9' ? 9 : 0); };
      for (size_t i = 0; i < value.size(); i += 2)
        request.base += static_cast<char>(digit(value[i]) << 4 | digit(value[i + 1]));
    } else if (name == "from") {
      uint64_t from = 0;
      const auto parsed = std::from_chars(value.data(), value.data() + value.size(), from);
      if (parsed.ec != std::errc() || parsed.ptr != value.data() + value.size() || from == 0)
        return InvalidArgument("from: \"", value, "\" is not a log index");
      request.from = LogIndex(from);
    } else if (name == "since" || name == "until" || name == "bucket") {
      QR_RETURN_IF_ERROR(DecodeRangeParameter(name, value, &request));
    } else {
      return InvalidArgument("unknown parameter ", name,
                             "; there are base, cluster, from, since, until and bucket");
    }
  }
  if (request.until == Timestamp() ? request.bucket != 0 : request.until <= request.since)
    return InvalidArgument(
        "to go on with an increment, give `bucket` and an `until` above `since`");
  return request;
}

std::optional<Timestamp> Backups::HeldFrom() const {
  return increments_ == nullptr ? std::nullopt : increments_->HeldFrom();
}

std::string Backups::ClusterId() const {
  const std::string* const id = shards_.system().state().records().Find(kClusterRecord);
  return id == nullptr ? std::string() : *id;
}

uint64_t Backups::Work() const {
  uint64_t work = requests_() + shards_.system().state().applied_index().value();
  if (!shards_.elastic()) return work;
  for (const Shards::Part& part : shards_.all()) {
    if (part.shard->is_local()) work += part.shard->state().applied_index().value();
  }
  return work;
}

// Everything that was acknowledged before it began is in a backup.
Task<StatusOr<Backups::Source>> Backups::Open(std::string base, std::string cluster) {
  const MonotonicTime deadline = env_.clock().Now() + kBarrierTimeout;
  store::GraphState& system = shards_.system().state();
  if (shards_.system().is_witness())
    co_return FailedPrecondition("this node is a witness, without data: back up another one");
  const bool stamped = shards_.stamped();
  ReadRequest read{.read_set = WholeDataset(), .deadline = deadline, .opens_all = true};
  QR_CO_ASSIGN_OR_RETURN(ReadSnapshot snapshot, co_await snapshots_.Take(std::move(read)));
  // A backup of a stamped cluster is the content of a view. Any other is a copy of the one state,
  // which can be incremental.
  if (stamped) co_return co_await OpenShards(std::move(snapshot), deadline);
  // Between two proposals: the rest of a long one would lack its beginning where the log is applied
  // behind the backup.
  while (system.open_pieces() != LogIndex{}) {
    if (env_.clock().Now() >= deadline)
      co_return Unavailable("a long update is being written: try again in a moment");
    co_await Sleep(env_.executor(), kPiecesPollInterval);
  }
  if (system.growth()) co_return Unavailable("the cluster has just become elastic: try again");
  const bool same = !cluster.empty() && cluster == ClusterId();
  QR_CO_ASSIGN_OR_RETURN(
      auto reader,
      system.OpenBackup(same && !base.empty() ? base : replica::StateMachine::kUnknownBase));
  co_return Source(BackupSource::Of(env_.executor(), std::move(reader)));
}

Task<StatusOr<Backups::Source>> Backups::OpenShards(ReadSnapshot snapshot, MonotonicTime deadline) {
  Shard& system = shards_.system();
  if (ranges_ != nullptr && replicas_.formats() >= kFormatsWithApplications) {
    if (!snapshot.dataset.exact)
      co_return Unavailable("the shards cannot be counted now: try again");
    QR_CO_ASSIGN_OR_RETURN(const store::ContentSum whole,
                           co_await WholeContentAt(*ranges_, snapshot.at));
    if (whole.quads != snapshot.dataset.quads) {
      co_return FailedPrecondition(
          "a backup of this older kind would lack the state of the cluster's sagas: take it with "
          "`quadraft backup create` of this release");
    }
  }
  // The snapshot has not waited for the system group of an elastic cluster, which is no shard.
  if (shards_.elastic()) QR_CO_RETURN_IF_ERROR(co_await system.Freshen(deadline));
  txn::RecordTable records = system.state().records();
  if (const auto removals = RemovalsOfUnportable(records, kinds_); !removals.empty())
    QR_CO_RETURN_IF_ERROR(records.Apply(removals));
  store::SideTables tables = system.state().tables().Emptied();
  if (remote_shards_ == nullptr) {
    tables = system.state().tables();
  } else if (!QR_MUTANT("backup-of-shards-without-sessions")) {
    QR_CO_ASSIGN_OR_RETURN(tables, co_await remote_shards_->Tables(snapshot.at));
  }
  tables.records() = std::move(records);
  co_return Source(BackupSource::Of(env_.executor(), snapshot, std::move(tables)));
}

Status Backups::CheckRoom() const {
  if (running() < kRunningMax) return OkStatus();
  return ResourceExhausted(running(), " backups run on this node, and at most ", kRunningMax,
                           " may");
}

Task<void> Backups::SendState(std::string base, std::string cluster, std::string accept,
                              http::ResponseWriter writer, std::string codings) {
  if (const Status room = CheckRoom(); !room.ok()) co_return RespondError(writer, room, accept);
  was_asked_ = true;
  Place place(&sending_, {.log = false, .since = env_.clock().Now()});
  store::BackupStream stream{
      .unix_ms = UnixMs(env_), .cluster = ClusterId(), .program = std::string(ThisBuild().version)};
  auto opened = co_await Open(std::move(base), std::move(cluster));
  if (!opened.ok()) {
    RespondError(writer, opened.status(), accept);
    co_return;
  }
  const Source source = *std::move(opened);
  stream.index = source->index();
  stream.term = source->term();
  stream.shards = static_cast<uint32_t>(shards_.size());
  const bool compresses = http::AcceptsCoding(codings, http::ContentCoding::kZstd);
  std::string head = Record(BackupRecordKind::kStream, store::EncodeBackupStream(stream));
  const Status sent = co_await SendChunks(std::move(head), source, compresses, place, writer);
  if (sent.ok()) writer.Finish().IgnoreError();
  if (!sent.ok() && !absl::IsCancelled(sent)) writer.Abort(sent.ToString());
}

Task<Status> Backups::SendChunks(std::string head, Source source, bool compresses, Place& place,
                                 http::ResponseWriter& writer) {
  http::Headers headers = {{"content-type", std::string(kMediaType)}};
  if (compresses) headers.emplace_back("content-encoding", "zstd");
  writer.StartStream(200, std::move(headers)).IgnoreError();
  if (!head.empty())
    writer.Write(compresses ? store::CompressBackupRecords(head) : head).IgnoreError();
  replica::Pacer pacer(throttle_);
  uint64_t work = Work();
  while (co_await WaitForTurn(env_, pacer, writer)) {
    const MonotonicTime begun = env_.clock().Now();
    const StatusOr<std::string> chunk = co_await source->NextChunk(pacer.Portion(chunk_bytes_));
    if (!chunk.ok()) {
      env_.Log(LogLevel::kError, StrCat("a backup was broken off: ", Message(chunk.status())));
      co_return chunk.status();
    }
    if (chunk->empty()) co_return OkStatus();
    place.Count(chunk->size(), source->share_read());
    pacer.Sent(chunk->size(), env_.clock().Now());
    std::string bytes = Record(BackupRecordKind::kChunk, *chunk);
    if (compresses) bytes = co_await Compressed(env_.executor(), std::move(bytes));
    writer.Write(std::move(bytes)).IgnoreError();
    // A small chunk was little work. Its time was mostly spent waiting for other nodes.
    if (shards_.stamped() && chunk->size() < kSmallChunkBytes) continue;
    const Duration pause = kPausesPerReading * (env_.clock().Now() - begun);
    if (std::exchange(work, Work()) != work)
      co_await Sleep(env_.executor(), std::min(pause, kPauseMax));
  }
  co_return Cancelled("the client has gone");
}

Status Backups::CheckHasIncrements() const {
  if (shards_.awaits_directory())
    return Unavailable("this node does not know yet where the shards lie");
  if (increments_ == nullptr || !shards_.stamped() || shards_.system().is_witness())
    return Unimplemented("a classic cluster with one shard is backed up through GET /backup");
  if (replicas_.formats() >= replica::kWireVersionElastic) return OkStatus();
  return Unimplemented(
      "a cluster with several shards has only full backups until `quadraft upgrade finalize`");
}

Task<void> Backups::SendRanges(BackupRequest request, std::string accept,
                               http::ResponseWriter writer, std::string codings) {
  Status allowed = CheckHasIncrements();
  allowed.Update(CheckRoom());
  if (!allowed.ok()) co_return RespondError(writer, allowed, accept);
  Place place(&sending_, {.log = false, .since = env_.clock().Now(), .next = kNeedsNoLog});
  // Only a node that has caught up knows the cluster's id for certain.
  const Status fresh = co_await shards_.system().Freshen(env_.clock().Now() + kBarrierTimeout);
  if (!fresh.ok()) co_return RespondError(writer, fresh, accept);
  const std::string cluster = ClusterId();
  if (request.cluster != cluster && request.until != Timestamp()) {
    // A cluster may lack an id until its finalization. Clients begin anew after NotFound.
    const Status refusal =
        request.cluster.empty()
            ? NotFound("the cluster got its id while this backup ran, so it must begin anew")
            : FailedPrecondition("that increment was begun on another cluster");
    co_return RespondError(writer, refusal, accept);
  }
  const Increments::Request asked{.since = request.cluster == cluster ? request.since : Timestamp(),
                                  .until = request.until,
                                  .bucket = request.bucket};
  const StatusOr<Increments::Stream> opened = co_await increments_->Open(asked);
  if (!opened.ok()) co_return RespondError(writer, opened.status(), accept);
  std::string head;
  if (opened->time && opened->head) {
    const store::BackupStream stream{.index = opened->time->index,
                                     .term = opened->chunks->term(),
                                     .unix_ms = opened->time->unix_ms,
                                     .shards = static_cast<uint32_t>(shards_.size()),
                                     .cluster = cluster,
                                     .program = std::string(ThisBuild().version)};
    head = Record(BackupRecordKind::kStream, store::EncodeBackupStream(stream)) +
           Record(BackupRecordKind::kIncrement, store::EncodeIncrementHead(*opened->head));
  }
  const bool compresses = http::AcceptsCoding(codings, http::ContentCoding::kZstd);
  const Status sent = co_await SendChunks(head, opened->chunks, compresses, place, writer);
  if (!sent.ok()) {
    // What the client does next depends on the reason, which a broken connection would not tell.
    const std::string why = Record(BackupRecordKind::kFailure, store::EncodeBackupFailure(sent));
    writer.Write(compresses ? store::CompressBackupRecords(why) : why).IgnoreError();
  }
  writer.Finish().IgnoreError();
}

Task<void> Backups::SendTimes(std::string accept, http::ResponseWriter writer) {
  Status allowed = CheckHasIncrements();
  allowed.Update(CheckRoom());
  if (!allowed.ok()) co_return RespondError(writer, allowed, accept);
  Place place(&sending_,
              {.log = true, .since = env_.clock().Now(), .next = kNeedsNoLog, .times = true});
  writer.StartStream(200, {{"content-type", std::string(kMediaType)}}).IgnoreError();
  while (co_await WaitForClient(writer)) {
    if (ends_log_streams_) co_return writer.Finish().IgnoreError();
    const MonotonicTime begun = env_.clock().Now();
    const auto time = co_await increments_->CloseTimestamp(begun + kCloseTimeout);
    if (!time.ok()) co_return writer.Abort(time.status().ToString());
    std::string bytes = Record(BackupRecordKind::kTime, store::EncodeBackupTime(*time));
    place.Count(bytes.size());
    writer.Write(std::move(bytes)).IgnoreError();
    const Duration pause = kPausesPerReading * (env_.clock().Now() - begun);
    co_await Sleep(env_.executor(), std::clamp(pause, kCloseInterval, kPauseMax));
  }
}

// An archive of a cluster that has grown from one shard still gets the entries before that.
Status Backups::CheckLog(LogIndex from) const {
  const std::optional<store::Growth> growth = shards_.system().state().growth();
  const raft::Log& log = replicas_.raft(shards_.system().group()).log();
  const bool before_growth =
      growth && !shards_.several() && from > log.snapshot_index() && from < growth->index;
  if ((growth && !before_growth) || shards_.awaits_directory()) {
    return Unimplemented(
        "the cluster is elastic, so its log is not archived; increments take its place");
  }
  if (shards_.several())
    return Unimplemented(
        "the log of a cluster with several shards is not archived; increments take its place");
  if (from > log.snapshot_index()) return OkStatus();
  return FailedPrecondition("the log of this node begins at ", log.snapshot_index().Next(),
                            ", and ", from, " was asked for: begin with a new backup");
}

bool Backups::MayCutLog(GroupId group, LogIndex point, Duration waited) const {
  if (group != shards_.system().group()) return true;
  if (!CheckLog(replicas_.raft(group).log().snapshot_index().Next()).ok()) return true;
  const auto needs = [point](const Sending* sending) { return sending->next <= point; };
  if (std::any_of(sending_.begin(), sending_.end(), needs)) return false;
  const bool has_backups = shards_.system().state().records().Find(kLastBackupRecord) != nullptr;
  return waited >= kArchiveRetention || !(was_asked_ || has_backups);
}

std::string Backups::NewEntries(LogIndex* next) const {
  const raft::Raft& raft = replicas_.raft(shards_.system().group());
  const store::GraphState& state = shards_.system().state();
  const std::optional<store::Growth> growth = state.growth();
  std::string bytes;
  for (; *next <= raft.commit() && bytes.size() < kEntriesBytes; *next = next->Next()) {
    const raft::Entry& entry = raft.log().at(*next);
    // The entry that makes the cluster elastic would take the quads out of a restored state. It is
    // a change of records, and only applying one shows whether it is that entry.
    const bool undecided = entry.index > state.applied_index() && entry.payload != nullptr &&
                           txn::IsRecordChanges(*entry.payload);
    if (undecided || (growth && entry.index >= growth->index)) break;
    store::BackupEntry out{
        .index = entry.index, .term = entry.term, .kind = static_cast<uint8_t>(entry.kind)};
    if (entry.payload != nullptr) out.payload = *entry.payload;
    bytes += Record(BackupRecordKind::kEntry, store::EncodeBackupEntry(out));
  }
  return bytes;
}

Task<void> Backups::SendLog(LogIndex from, std::string accept, http::ResponseWriter writer) {
  if (const Status there = CheckLog(from); !there.ok()) {
    RespondError(writer, there, accept);
    co_return;
  }
  was_asked_ = true;
  Place place(&sending_, {.log = true, .since = env_.clock().Now(), .next = from});
  writer.StartStream(200, {{"content-type", std::string(kMediaType)}}).IgnoreError();
  int64_t told_ms = 0;
  while (co_await WaitForClient(writer)) {
    const Status there = CheckLog(from);
    // The log of a cluster that has grown ends here, and the client's next request learns why.
    if (absl::IsUnimplemented(there)) co_return writer.Finish().IgnoreError();
    if (!there.ok()) co_return writer.Abort(there.ToString());
    std::string bytes = NewEntries(&from);
    place.Need(from);
    const int64_t now_ms = UnixMs(env_);
    if (!bytes.empty() || now_ms - told_ms >= kTimeEveryMs) {
      bytes += Record(BackupRecordKind::kTime, store::EncodeBackupTime({now_ms, from.Previous()}));
      told_ms = now_ms;
    }
    const bool waits = bytes.size() < kEntriesBytes;
    place.Count(bytes.size());
    if (!bytes.empty()) writer.Write(std::move(bytes)).IgnoreError();
    if (waits && ends_log_streams_) co_return writer.Finish().IgnoreError();
    if (waits) co_await Sleep(env_.executor(), kLogPollInterval);
  }
}

}  // namespace quadraft::node
