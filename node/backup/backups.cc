#include "node/backup/backups.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "core/base/build_info.h"
#include "core/base/mutant.h"
#include "core/rdf/chars.h"
#include "node/base/errors.h"
#include "node/cluster/cluster_metadata.h"
#include "sparql/protocol/form.h"
#include "store/backup/record.h"
#include "store/state/view_snapshot.h"

namespace quadraft::node {
namespace {

using store::BackupRecordKind;

constexpr size_t kEntriesBytes = 1u << 20;                 // Of entries that are sent together.
constexpr Duration kLogPollInterval = milliseconds(50);    // For new entries.
constexpr Duration kPiecesPollInterval = milliseconds(2);  // For the end of a long proposal.
constexpr int64_t kTimeEveryMs = 1000;  // A time goes with the entries at least so often.
constexpr std::string_view kMediaType = "application/vnd.quadraft.backup";

int64_t UnixMs(Env& env) { return env.clock().WallNow().unix_us / 1000; }

// One of those that run; listed as long as it lives.
class Place {
 public:
  Place(std::list<const Backups::Sending*>* list, const Backups::Sending& sending)
      : sending_(sending), list_(list), at_(list->insert(list->end(), &sending_)) {}
  Place(const Place&) = delete;
  ~Place() { list_->erase(at_); }
  void Count(size_t bytes, double share = 0) {
    sending_.bytes += bytes;
    sending_.share = share;
  }

 private:
  Backups::Sending sending_;
  std::list<const Backups::Sending*>* const list_;
  const std::list<const Backups::Sending*>::iterator at_;
};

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

}  // namespace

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
        return InvalidArgument("from: \"", value, "\" is no index of the log");
      request.from = LogIndex(from);
    } else {
      return InvalidArgument("unknown parameter ", name, "; there are base, cluster and from");
    }
  }
  return request;
}

std::string Backups::ClusterId() const {
  const std::string* const id = shards_.system().state().records().Find(kClusterRecord);
  return id == nullptr ? std::string() : *id;
}

// Everything that was acknowledged before it began is in a backup.
Task<StatusOr<Backups::Reader>> Backups::Open(std::string base, std::string cluster) {
  const MonotonicTime deadline = env_.clock().Now() + kBarrierTimeout;
  store::GraphState& system = shards_.system().state();
  if (shards_.system().is_witness())
    co_return FailedPrecondition("this node is a witness, without data: back up another one");
  ReadRequest read{.read_set = WholeDataset(), .deadline = deadline};
  QR_CO_ASSIGN_OR_RETURN(const ReadSnapshot snapshot, co_await snapshots_.Take(std::move(read)));
  // A backup of several shards is the content of a view. A backup of one is a copy of its state,
  // which can be incremental.
  if (shards_.several()) {
    // The system shard keeps the sessions, and has now applied every commit up to the snapshot.
    txn::SessionTable sessions;
    if (!QR_MUTANT("backup-of-shards-without-sessions")) sessions = system.sessions();
    co_return Reader(
        store::ReadViewAsSnapshot(snapshot.dataset.view, snapshot.at, sessions, system.records()));
  }
  // Between two proposals: the rest of a long one would lack its beginning where the log is applied
  // behind the backup.
  while (system.open_pieces() != LogIndex{}) {
    if (env_.clock().Now() >= deadline)
      co_return Unavailable("a long update is being written: try again in a moment");
    co_await Sleep(env_.executor(), kPiecesPollInterval);
  }
  const bool same = !cluster.empty() && cluster == ClusterId();
  QR_CO_ASSIGN_OR_RETURN(
      auto reader,
      system.OpenBackup(same && !base.empty() ? base : replica::StateMachine::kUnknownBase));
  co_return Reader(std::move(reader));
}

Task<void> Backups::SendState(std::string base, std::string cluster, std::string accept,
                              http::ResponseWriter writer) {
  if (running() == kRunningMax) {
    RespondError(writer,
                 ResourceExhausted(running(), " backups run on this node, and at most ",
                                   kRunningMax, " may"),
                 accept);
    co_return;
  }
  Place place(&sending_, {.log = false, .since = env_.clock().Now()});
  const store::BackupStream head{.unix_ms = UnixMs(env_),
                                 .shards = static_cast<uint32_t>(shards_.size()),
                                 .cluster = ClusterId(),
                                 .program = std::string(ThisBuild().version)};
  auto opened = co_await Open(std::move(base), std::move(cluster));
  if (!opened.ok()) {
    RespondError(writer, opened.status(), accept);
    co_return;
  }
  const Reader reader = *std::move(opened);
  store::BackupStream stream = head;
  stream.index = reader->index();
  stream.term = reader->term();
  writer.StartStream(200, {{"content-type", std::string(kMediaType)}}).IgnoreError();
  writer.Write(Record(BackupRecordKind::kStream, store::EncodeBackupStream(stream))).IgnoreError();
  uint64_t work = Work();
  while (co_await WaitForClient(writer)) {
    const MonotonicTime begun = env_.clock().Now();
    const auto chunk = std::make_shared<StatusOr<std::string>>(std::string());
    Closure read = [reader, chunk, bytes = chunk_bytes_] { *chunk = reader->NextChunk(bytes); };
    co_await RunOffloaded(env_.executor(), std::move(read));
    if (!chunk->ok()) {
      env_.Log(LogLevel::kError, StrCat("a backup was broken off: ", Message(chunk->status())));
      writer.Abort(chunk->status().ToString());
      co_return;
    }
    if ((*chunk)->empty()) {
      writer.Finish().IgnoreError();
      co_return;
    }
    place.Count((*chunk)->size(), reader->share_read());
    writer.Write(Record(BackupRecordKind::kChunk, **chunk)).IgnoreError();
    const Duration pause = kPausesPerReading * (env_.clock().Now() - begun);
    if (std::exchange(work, Work()) != work)
      co_await Sleep(env_.executor(), std::min(pause, kPauseMax));
  }
}

Status Backups::CheckLog(LogIndex from) const {
  if (shards_.several())
    return Unimplemented(
        "the log of a cluster with several shards is not archived: only whole backups are there");
  const raft::Log& log = replicas_.raft(shards_.system().group()).log();
  if (from > log.snapshot_index()) return OkStatus();
  return FailedPrecondition("the log of this node begins at ", log.snapshot_index().Next(),
                            ", and ", from, " was asked for: begin with a new backup");
}

std::string Backups::NewEntries(LogIndex* next) const {
  const raft::Raft& raft = replicas_.raft(shards_.system().group());
  std::string bytes;
  for (; *next <= raft.commit() && bytes.size() < kEntriesBytes; *next = next->Next()) {
    const raft::Entry& entry = raft.log().at(*next);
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
  Place place(&sending_, {.log = true, .since = env_.clock().Now()});
  writer.StartStream(200, {{"content-type", std::string(kMediaType)}}).IgnoreError();
  int64_t told_ms = 0;
  while (co_await WaitForClient(writer)) {
    if (const Status there = CheckLog(from); !there.ok()) {
      writer.Abort(there.ToString());
      co_return;
    }
    std::string bytes = NewEntries(&from);
    const int64_t now_ms = UnixMs(env_);
    if (!bytes.empty() || now_ms - told_ms >= kTimeEveryMs) {
      bytes += Record(BackupRecordKind::kTime, store::EncodeBackupTime({now_ms, from.Previous()}));
      told_ms = now_ms;
    }
    const bool waits = bytes.size() < kEntriesBytes;
    place.Count(bytes.size());
    if (!bytes.empty()) writer.Write(std::move(bytes)).IgnoreError();
    if (waits) co_await Sleep(env_.executor(), kLogPollInterval);
  }
}

}  // namespace quadraft::node
