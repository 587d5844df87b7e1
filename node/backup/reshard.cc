#include "node/backup/reshard.h"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "core/replica/codec.h"
#include "core/replica/identity.h"
#include "node/backup/portable_records.h"
#include "node/cluster/cluster_metadata.h"
#include "node/shard/format_guard.h"
#include "node/shard/shards.h"
#include "node/shard/storage.h"
#include "node/txn/marks.h"
#include "store/backup/view_snapshot.h"
#include "store/seal/sealed_folder.h"
#include "store/state/snapshot_chunk.h"
#include "store/state/snapshot_chunk_builder.h"

namespace quadraft::node {
namespace {

// A shard takes in its quads in chunks of this size. The second limit is shared by all shards.
constexpr size_t kChunkBytesMax = 2u << 20, kOpenChunkBytesMax = 64u << 20;
// Reserved at once: those of the quads are below all that are given out later.
constexpr uint64_t kFirstTimestamps = 1 << 20;
constexpr RaftTerm kTerm{1};

// Takes in the quads of one shard.
class Part {
 public:
  Part(const store::ReadView& from, size_t chunk_bytes)
      : chunk_bytes_(chunk_bytes), quads_(store::TermsOf(from)) {}

  Status Open(store::GraphState& state, LogIndex index) {
    index_ = index;
    QR_ASSIGN_OR_RETURN(writer_, state.BeginSnapshot(index, kTerm, {}));
    return OkStatus();
  }
  Status Add(const std::array<TermId, 4>& ids) {
    QR_RETURN_IF_ERROR(quads_.Add({.ids = ids}));
    return quads_.bytes() < chunk_bytes_ ? OkStatus() : Flush();
  }
  Status Finish(const store::SideTables& whole, BucketRange buckets) {
    QR_RETURN_IF_ERROR(Flush());
    store::SideTables tables = whole.Emptied();
    for (store::SideTable* const table : tables.all()) table->TakeRestoredPart(whole, buckets);
    store::GraphMeta meta{
        .applied_index = index_, .applied_term = kTerm, .quad_count = count_, .digest = digest_};
    // A stamped state gives this timestamp to the quads of a snapshot without versions.
    meta.transactions.last = Timestamp{1};
    for (const std::string& chunk : store::EncodeSnapshotTail(tables, meta, &number_))
      QR_RETURN_IF_ERROR(writer_->AddChunk(chunk));
    return writer_->Commit();
  }

 private:
  Status Flush() {
    if (quads_.quads() == 0) return OkStatus();
    digest_.Add(quads_.Digest());
    count_ += quads_.quads();
    return writer_->AddChunk(
        store::EncodeQuadChunk({.number = number_++, .writes = quads_.Take().writes}));
  }

  size_t chunk_bytes_;
  store::ChunkBuilder quads_;
  std::unique_ptr<replica::SnapshotWriter> writer_;
  LogIndex index_;
  uint64_t number_ = 0, count_ = 0;
  Hash128 digest_;
};

// Gives each row of a batch in SPOG to the part that owns its subject.
Status Distribute(const store::ReadView& view, const store::ColumnBatch& batch, const ShardMap& map,
                  std::vector<Part>* parts) {
  const auto& columns = batch.columns;
  size_t part = 0;
  for (size_t row = 0; row < batch.rows(); ++row) {
    if (row == 0 || columns[0][row] != columns[0][row - 1]) {
      QR_ASSIGN_OR_RETURN(const rdf::Term subject, view.Lookup(columns[0][row]));
      part = map.Of(subject);
    }
    QR_RETURN_IF_ERROR(
        (*parts)[part].Add({columns[0][row], columns[1][row], columns[2][row], columns[3][row]}));
  }
  return OkStatus();
}

// New timestamps lie above `restored`, so that a client never sees `log_index` go back.
Status FoundMap(uint32_t shards, LogIndex restored, replica::StateMachine* meta) {
  const uint64_t reserved = std::max(kFirstTimestamps, restored.value());
  for (const std::string& command : {meta::EncodeFound(shards), meta::EncodeReserve(reserved)}) {
    const raft::Entry entry{.term = kTerm,
                            .index = meta->applied_index().Next(),
                            .payload = std::make_shared<const std::string>(command)};
    QR_RETURN_IF_ERROR(meta->Apply({&entry, 1}).status());
  }
  return OkStatus();
}

}  // namespace

Status CheckFolderIsUnused(Disk& disk) {
  if (!disk.Exists("log") && (!disk.Exists("state") || seal::IsNewSealedFolder(disk)))
    return OkStatus();
  return FailedPrecondition(
      "the folder already belongs to a node: name one that is empty or does not exist");
}

LogIndex RestoredLogStart(const store::GraphState& restored) {
  if (QR_MUTANT("restored-log-starts-below-sessions")) return LogIndex{1};
  const std::vector<LogIndex> numbers = restored.sessions().Numbers();
  return std::max(restored.applied_index(), numbers.empty() ? LogIndex{} : numbers.back());
}

Status BelongToOne(NodeId node, replica::StateMachine* machine) {
  const auto payload =
      std::make_shared<const std::string>(raft::EncodeConfiguration(raft::Configuration({node})));
  const raft::Entry alone{.term = std::max(machine->applied_term(), kTerm),
                          .index = machine->applied_index().Next(),
                          .kind = raft::EntryKind::kConfiguration,
                          .payload = payload};
  return machine->Apply({&alone, 1}).status();
}

Status BeginLogBehind(GroupId group, replica::StateMachine* machine, replica::LogStore* log) {
  const LogIndex index = machine->applied_index();
  const RaftTerm term = machine->applied_term();
  QR_RETURN_IF_ERROR(machine->MakeDurable(index));
  QR_RETURN_IF_ERROR(log->SaveHardState(group, {.term = term, .vote = {}, .commit = index}));
  return log->SaveSnapshotMark(group, index, term);
}

Status WriteOwnIdentity(Env& env, NodeId node, std::string_view path) {
  const uint64_t disk = env.random("restore/disk").Next() | 1;
  const replica::Identity identity{
      .disk = disk, .admitted = true, .founders = {{node, {.address = {}, .disk = disk}}}};
  return replica::WriteIdentity(env.disk(), std::string(path.substr(0, path.rfind('/'))),
                                std::string(path), identity);
}

Status CheckBackupFormats(const txn::RecordTable& records) {
  const uint32_t formats = RecordedFormats(records).value_or(0);
  if (formats <= replica::kWireVersion) return OkStatus();
  return FailedPrecondition("the backup's cluster was finalized with formats ", formats,
                            ", and this program knows only ", replica::kWireVersion,
                            "; run the command with a program that is as new as that cluster");
}

Status GuardBackupFormats(Disk& disk, const txn::RecordTable& records) {
  QR_RETURN_IF_ERROR(CheckBackupFormats(records));
  const uint32_t formats = RecordedFormats(records).value_or(0);
  if (formats <= kFormatsWithDenseLayout) return OkStatus();
  return Annotate(GuardFormats(disk, formats),
                  "the folder cannot be guarded against older programs");
}

Status UseFinalizedFormats(Disk& disk, const txn::RecordTable& records, store::GraphState* state) {
  QR_RETURN_IF_ERROR(GuardBackupFormats(disk, records));
  if (RecordedFormats(records).value_or(0) < kFormatsWithRunTables) return OkStatus();
  state->AllowDatatypeFilter();
  state->AllowRunTables();
  return OkStatus();
}

Task<Status> Reshard(Env& env, ReshardOptions options, const store::GraphState& from) {
  QR_CO_RETURN_IF_ERROR(CheckFolderIsUnused(env.disk()));
  auto opened = Storage::Open(env, {.id = options.id,
                                    .shards = options.shards,
                                    .voters = {options.id},
                                    .witness = false,
                                    .log = {},
                                    .kv = options.kv,
                                    .state = {.keyed_tables = from.tables().kinds()}});
  if (!opened.ok()) co_return opened.status();
  Storage& storage = **opened;
  QR_CO_RETURN_IF_ERROR(
      UseFinalizedFormats(env.disk(), from.records(), &storage.state(meta::MetaData::kFirstGroup)));
  const LogIndex start = RestoredLogStart(from);
  std::vector<uint32_t> begins;
  const std::shared_ptr<const store::ReadView> view = from.WholeView();
  const size_t chunk_bytes = std::min(kChunkBytesMax, kOpenChunkBytesMax / storage.shards().size());
  std::vector<Part> parts;
  for (const auto& shard : storage.shards()) {
    begins.push_back(shard.buckets.begin);
    parts.emplace_back(*view, chunk_bytes);
    QR_CO_RETURN_IF_ERROR(parts.back().Open(storage.state(shard.group), start));
  }
  const ShardMap map(std::move(begins), store::GraphState::Options().dictionary.fingerprint);
  const auto scan = view->Scan({.permutation = store::Permutation::kSpog});
  store::ColumnBatch batch;
  while (true) {
    QR_CO_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
    if (rows == 0) break;
    QR_CO_RETURN_IF_ERROR(Distribute(*view, batch, map, &parts));
    co_await Sleep(env.executor(), Duration(0));  // The store has work of its own to do in between.
  }
  store::SideTables tables = from.tables();
  txn::RecordTable& records = tables.records();
  std::vector<txn::RecordChange> changes = RemovalsOfUnportable(records, options.kinds);
  changes.push_back({std::string(kClusterRecord), options.cluster});
  // All quads get the first timestamp, but are the data of the backup's, and of no earlier one.
  changes.push_back({std::string(kRestoredAtRecord), StrCat(from.applied_index())});
  QR_CO_RETURN_IF_ERROR(records.Apply(changes));
  for (size_t i = 0; i < parts.size(); ++i)
    QR_CO_RETURN_IF_ERROR(parts[i].Finish(tables, storage.shards()[i].buckets));
  QR_CO_RETURN_IF_ERROR(
      FoundMap(options.shards, from.applied_index(), &storage.Machine(meta::MetaData::kMetaGroup)));
  for (const GroupId group : storage.groups()) {
    QR_CO_RETURN_IF_ERROR(BelongToOne(options.id, &storage.Machine(group)));
    QR_CO_RETURN_IF_ERROR(BeginLogBehind(group, &storage.Machine(group), &storage.log()));
  }
  QR_CO_RETURN_IF_ERROR(
      co_await Callback<Status>([&](auto done) { storage.log().Sync(std::move(done)); }));
  co_return WriteOwnIdentity(env, options.id, storage.identity_file());
}

}  // namespace quadraft::node
