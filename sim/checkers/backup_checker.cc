#include "sim/checkers/backup_checker.h"

#include <optional>
#include <string>
#include <vector>

#include "node/backup/restore.h"
#include "sim/world/scratch_env.h"
#include "store/backup/piece_maker.h"

namespace quadraft::sim {
namespace {

constexpr size_t kChunkBytes = 4096, kPieceBytes = 16384;  // Small, so that there are several.

// Feeds one stream to `maker`. If `breaks_off` is set and the quads take several chunks, the stream
// ends after the first of them, and the result is the base for the next one. Otherwise it is empty.
StatusOr<std::string> FeedStream(const store::GraphState& state, std::string_view base,
                                 bool breaks_off, store::PieceMaker* maker) {
  QR_ASSIGN_OR_RETURN(const auto reader, state.OpenBackup(base));
  std::string records;
  store::PutBackupRecord(
      &records, {store::BackupRecordKind::kStream,
                 store::EncodeBackupStream({.index = reader->index(), .term = reader->term()})});
  QR_RETURN_IF_ERROR(maker->Feed(records));
  while (true) {
    QR_ASSIGN_OR_RETURN(const std::string chunk, reader->NextChunk(kChunkBytes));
    if (chunk.empty()) return std::string();
    records.clear();
    store::PutBackupRecord(&records, {store::BackupRecordKind::kChunk, chunk});
    QR_RETURN_IF_ERROR(maker->Feed(records));
    QR_ASSIGN_OR_RETURN(const store::ChunkOutline outline, store::OutlineOf(chunk));
    const store::Place through = outline.through.value_or(0);
    if (!breaks_off || through == 0 || through == store::kPlaceEnd) continue;
    store::BaseParts received = store::NoBase();
    store::AdvanceBase(&received, through, reader->index());
    return store::EncodeSnapshotBase(received);
  }
}

// The backup is interrupted once, which loses quads unless they come in the order of their places.
StatusOr<std::vector<std::string>> BackUp(const store::GraphState& state) {
  store::PieceMaker maker(0, kPieceBytes);
  QR_ASSIGN_OR_RETURN(const std::string base, FeedStream(state, replica::StateMachine::kUnknownBase,
                                                         /*breaks_off=*/true, &maker));
  if (!base.empty())
    QR_RETURN_IF_ERROR(FeedStream(state, base, /*breaks_off=*/false, &maker).status());
  std::vector<std::string> pieces;
  while (auto piece = maker.Take()) pieces.push_back(std::move(piece->bytes));
  return pieces;
}

Status AddPiece(node::Restore& restore, const std::string& piece, uint64_t number) {
  QR_ASSIGN_OR_RETURN(const std::string records, store::DecodeBackupPiece(piece, number));
  std::string_view in = records;
  store::BackupRecord record;
  while (!in.empty()) {
    QR_ASSIGN_OR_RETURN(const bool whole, store::GetBackupRecord(&in, &record));
    if (!whole) return DataLoss("piece ", number, " ends within a record");
    QR_RETURN_IF_ERROR(restore.Add(record));
  }
  return OkStatus();
}

Status Compare(const store::GraphState& original, const store::GraphState& restored) {
  const bool same = original.quad_count() == restored.quad_count() &&
                    original.content_digest() == restored.content_digest() &&
                    original.internal_content() == restored.internal_content() &&
                    original.sessions().summary() == restored.sessions().summary() &&
                    original.records().summary() == restored.records().summary();
  if (same) return restored.CheckConsistency();
  return DataLoss("restored are ", restored.quad_count(), " quads with digest ",
                  restored.content_digest().ToHex(), " and ", restored.sessions().summary().count,
                  " sessions, of ", original.quad_count(), " with ",
                  original.content_digest().ToHex(), " and ", original.sessions().summary().count);
}

Status Try(const store::GraphState& state) {
  QR_ASSIGN_OR_RETURN(const std::vector<std::string> pieces, BackUp(state));
  ScratchEnv env(pieces.size());
  QR_ASSIGN_OR_RETURN(
      const auto restore,
      node::Restore::Begin(env, {.id = NodeId{1}, .kv = store::KvOptions::Small()}));
  for (size_t i = 0; i < pieces.size(); ++i) QR_RETURN_IF_ERROR(AddPiece(*restore, pieces[i], i));
  return Compare(state, restore->state());
}

}  // namespace

Status BackupChecker::AtEnd() {
  for (const NodeId id : cluster_->Intact()) {
    node::Node* const node = cluster_->node(id);
    if (node == nullptr || node->replicas().raft(node::kSystemGroup).IsWitness()) continue;
    const Status same = Try(node->state());
    return same.ok() ? same : Internal("backups: of node ", id, ": ", Message(same));
  }
  return OkStatus();
}

}  // namespace quadraft::sim
