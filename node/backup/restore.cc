#include "node/backup/restore.h"

#include <algorithm>
#include <utility>

#include "core/auth/account.h"
#include "node/backup/portable_records.h"
#include "node/backup/reshard.h"
#include "node/cluster/cluster_metadata.h"
#include "node/cluster/live_settings.h"
#include "store/backup/view_snapshot.h"
#include "store/state/snapshot_chunk.h"

namespace quadraft::node {
namespace {

bool NeedsAuthFlag(const txn::RecordTable& table) {
  const auto has_any = [&table](std::string_view prefix) {
    const auto first = table.records().lower_bound(prefix);
    return first != table.records().end() && first->first.starts_with(prefix);
  };
  return (has_any(auth::kUserRecords) || has_any(auth::kTokenRecords)) &&
         table.Find(StrCat(kSettingRecords, "auth")) == nullptr;
}

bool NeedsMasterKey(const txn::RecordTable& table) {
  const std::string* const setting = table.Find(StrCat(kSettingRecords, "encryption"));
  return setting != nullptr && *setting == EncodeSettingValue({"on"});
}

}  // namespace

StatusOr<std::unique_ptr<Restore>> Restore::Begin(Env& env, const RestoreOptions& options) {
  QR_RETURN_IF_ERROR(CheckFolderIsUnused(env.disk()));
  std::unique_ptr<Restore> restore(new Restore(env, options));
  QR_ASSIGN_OR_RETURN(restore->storage_,
                      Storage::Open(env, {.id = options.id,
                                          .shards = 1,
                                          .voters = {options.id},
                                          .kv = options.kv,
                                          .state = {.keyed_tables = options.keyed_tables}}));
  restore->storage_->state(kGroup).HoldVersionsFrom(std::nullopt);
  return restore;
}

Status Restore::Preview(const store::BackupRecord& record) {
  if (record.kind != store::BackupRecordKind::kChunk) return OkStatus();
  QR_ASSIGN_OR_RETURN(const auto quads, store::ParseQuadChunk(record.bytes));
  if (quads) return OkStatus();
  QR_ASSIGN_OR_RETURN(store::SnapshotChunk chunk, store::DecodeSnapshotChunk(record.bytes));
  const std::optional<store::SnapshotTableRows> rows = store::TableRowsOf(std::move(chunk));
  if (!rows || rows->table != store::kRecordTableId) return OkStatus();
  txn::RecordTable records;
  for (const std::string& row : rows->encoded) QR_RETURN_IF_ERROR(records.Restore(row));
  return UseFinalizedFormats(env_.disk(), records, &storage_->state(kGroup));
}

Status Restore::Add(const store::BackupRecord& record) {
  switch (record.kind) {
    case store::BackupRecordKind::kStream: {
      QR_ASSIGN_OR_RETURN(const store::BackupStream stream,
                          store::DecodeBackupStream(record.bytes));
      writer_ = nullptr;  // What a stream that broke off has brought stays for this one.
      nothing_new_ = whole_ && stream.index == state().applied_index();
      if (nothing_new_) return OkStatus();
      QR_ASSIGN_OR_RETURN(writer_,
                          storage_->state(kGroup).BeginSnapshot(stream.index, stream.term, {}));
      return OkStatus();
    }
    case store::BackupRecordKind::kChunk:
      return AddChunk(record.bytes);
    case store::BackupRecordKind::kBase:
      return OkStatus();
    case store::BackupRecordKind::kEntry: {
      QR_ASSIGN_OR_RETURN(const store::BackupEntry entry, store::DecodeBackupEntry(record.bytes));
      return AddEntry(entry);
    }
    case store::BackupRecordKind::kTime: {
      QR_ASSIGN_OR_RETURN(const store::BackupTime time, store::DecodeBackupTime(record.bytes));
      return AddTime(time);
    }
    case store::BackupRecordKind::kIncrement:
    case store::BackupRecordKind::kProgress:
    case store::BackupRecordKind::kFailure:
      break;  // store/backup/chain_reader.h turns increments into chunks.
  }
  return DataLoss("backup: unknown record");
}

Status Restore::AddChunk(std::string_view chunk) {
  if (nothing_new_) return OkStatus();
  if (writer_ == nullptr) return DataLoss("backup: a chunk without a stream");
  QR_ASSIGN_OR_RETURN(const store::ChunkOutline outline, store::OutlineOf(chunk));
  QR_RETURN_IF_ERROR(writer_->AddChunk(chunk));
  if (!outline.end) return OkStatus();
  QR_RETURN_IF_ERROR(writer_->Commit());
  writer_ = nullptr;
  whole_ = true;
  return OkStatus();
}

// Entries from before the state are there for the pieces of long proposals that end behind it.
Status Restore::AddEntry(const store::BackupEntry& entry) {
  if (!whole_) return DataLoss("backup: entries of the log before a whole state");
  if (last_entry_ != LogIndex{} && entry.index != last_entry_.Next()) {
    if (entry.index <= last_entry_) return OkStatus();  // Two archives overlap.
    pieces_.clear();  // A gap: good if the state has what is missing, else Apply says so.
  }
  last_entry_ = entry.index;
  const auto kind = static_cast<raft::EntryKind>(entry.kind);
  if (std::exchange(pieces_term_, entry.term) != entry.term) pieces_.clear();
  raft::Entry next{.term = entry.term, .index = entry.index, .kind = raft::EntryKind::kNoop};
  if (kind == raft::EntryKind::kPiece) {
    pieces_ += entry.payload;
  } else if (kind == raft::EntryKind::kLastPiece || kind == raft::EntryKind::kNormal) {
    next.kind = raft::EntryKind::kNormal;
    const std::string before =
        kind == raft::EntryKind::kLastPiece ? std::exchange(pieces_, "") : "";
    next.payload = std::make_shared<const std::string>(before + std::string(entry.payload));
  }
  waiting_.push_back(std::move(next));
  return OkStatus();
}

Status Restore::AddTime(const store::BackupTime& time) {
  if (reached_) return OkStatus();
  const bool interrupted = std::exchange(interrupted_, time.unix_ms == store::kArchiveInterrupted);
  if (interrupted_) return OkStatus();
  std::vector<raft::Entry> entries = std::exchange(waiting_, {});
  const LogIndex applied = state().applied_index();
  std::erase_if(entries, [applied](const raft::Entry& entry) { return entry.index <= applied; });
  if (time.unix_ms > options_.until_unix_ms) {
    reached_ = true;
    if (entries.empty() || (!interrupted && entries.front().index == applied.Next()))
      return OkStatus();
    return FailedPrecondition("the log was not being archived at that time, so it is not known ",
                              "which of the entries ", applied.Next(), " to ", entries.back().index,
                              " were committed by then; --to-index ", applied,
                              " restores what is certain");
  }
  for (const raft::Entry& entry : entries) {
    if (options_.stop_at_gap && entry.index != state().applied_index().Next()) {
      behind_gap_ = entry.index;
      reached_ = true;
      return OkStatus();
    }
    reached_ = entry.index > options_.until;
    if (reached_) break;
    QR_RETURN_IF_ERROR(Apply(entry));
  }
  last_time_ms_ = time.unix_ms;
  return OkStatus();
}

Status Restore::Apply(const raft::Entry& entry) {
  if (entry.index != state().applied_index().Next()) {
    return DataLoss("backup: entries ", state().applied_index().Next(), " to ",
                    entry.index.Previous(), " of the log are missing");
  }
  // An entry that failed then fails again, alike.
  return storage_->state(kGroup).Apply({&entry, 1}).status();
}

Status Restore::Write(std::string payload) {
  const raft::Entry entry{.term = std::max(state().applied_term(), RaftTerm{1}),
                          .index = state().applied_index().Next(),
                          .kind = raft::EntryKind::kNormal,
                          .payload = std::make_shared<const std::string>(std::move(payload))};
  QR_ASSIGN_OR_RETURN(const auto results, storage_->state(kGroup).Apply({&entry, 1}));
  return results.front().status();
}

Status Restore::SkipTo(LogIndex index) {
  return index <= state().applied_index() ? OkStatus() : ReplaceTables(state().tables(), index);
}

// The state takes in a snapshot that builds upon itself and changes no quad.
Status Restore::ReplaceTables(const store::SideTables& tables, LogIndex index) {
  store::GraphState& state = storage_->state(kGroup);
  index = std::max(index, state.applied_index().Next());
  QR_ASSIGN_OR_RETURN(const auto writer, state.BeginSnapshot(index, state.applied_term(), {}));
  uint64_t number = 0;
  store::SnapshotStart start;
  start.base.push_back({.from = 0, .version = state.applied_index()});
  QR_RETURN_IF_ERROR(writer->AddChunk(store::EncodeSnapshotChunk({number++, std::move(start)})));
  const store::GraphMeta meta{.applied_index = index,
                              .applied_term = state.applied_term(),
                              .quad_count = state.whole_content().quads,
                              .digest = state.whole_content().digest};
  for (const std::string& chunk : store::EncodeSnapshotTail(tables, meta, &number))
    QR_RETURN_IF_ERROR(writer->AddChunk(chunk));
  return writer->Commit();
}

Status Restore::MakeOwn(const std::string& cluster) {
  QR_RETURN_IF_ERROR(SkipTo(RestoredLogStart(state())));
  QR_RETURN_IF_ERROR(BelongToOne(options_.id, &storage_->state(kGroup)));
  // Older programs may have to read it.
  if (state().records().Find(kClusterRecord) == nullptr) return OkStatus();
  // The old cluster may have been about to grow, which the new one must not do by itself.
  std::vector<txn::RecordChange> changes = RemovalsOfUnportable(state().records(), options_.kinds);
  changes.push_back({std::string(kClusterRecord), cluster});
  const auto payload = std::make_shared<const std::string>(txn::EncodeRecordChanges(changes));
  return Apply({.term = state().applied_term(),
                .index = state().applied_index().Next(),
                .kind = raft::EntryKind::kNormal,
                .payload = payload});
}

StatusOr<Restored> Restore::Result() const {
  if (!whole_) return DataLoss("the backup has no whole state: it was not finished");
  QR_RETURN_IF_ERROR(CheckBackupFormats(state().records()));
  return Restored{.index = state().applied_index(),
                  .quads = state().whole_content().quads,
                  .digest = state().whole_content().digest,
                  .cluster = NewClusterId(env_),
                  .log_ended = !reached_,
                  .last_time_ms = last_time_ms_,
                  .behind_gap = behind_gap_,
                  .needs_auth_flag = NeedsAuthFlag(state().records()),
                  .needs_master_key = NeedsMasterKey(state().records())};
}

Task<StatusOr<Restored>> Restore::Finish() {
  QR_CO_ASSIGN_OR_RETURN(const Restored restored, Result());
  // An increment, the archived log or an erasure list may have raised the formats since Preview.
  QR_CO_RETURN_IF_ERROR(GuardBackupFormats(env_.disk(), state().records()));
  QR_CO_RETURN_IF_ERROR(MakeOwn(restored.cluster));
  QR_CO_RETURN_IF_ERROR(BeginLogBehind(kGroup, &storage_->state(kGroup), &storage_->log()));
  QR_CO_RETURN_IF_ERROR(
      co_await Callback<Status>([&](auto done) { storage_->log().Sync(std::move(done)); }));
  QR_CO_RETURN_IF_ERROR(WriteOwnIdentity(env_, options_.id, storage_->identity_file()));
  co_return restored;
}

}  // namespace quadraft::node
