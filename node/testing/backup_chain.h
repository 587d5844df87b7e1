// Restores a chain of increments that a test has received from GET /backup/ranges.
#ifndef QUADRAFT_NODE_TESTING_BACKUP_CHAIN_H_
#define QUADRAFT_NODE_TESTING_BACKUP_CHAIN_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/backup/restore.h"
#include "store/backup/chain_reader.h"
#include "store/backup/increment_maker.h"

namespace quadraft::node {

// The pieces of one increment that have arrived so far.
struct ReceivedIncrement {
  void Add(const store::IncrementMaker::Piece& piece) {
    records += *store::DecodeBackupPiece(piece.bytes, piece.number);
    stored_bytes += piece.bytes.size();
    progress = piece.progress;
  }

  std::string records;
  size_t stored_bytes = 0;
  store::IncrementProgress progress;
};

// The result points into `bytes`.
inline std::vector<store::BackupRecord> BackupRecordsOf(std::string_view bytes) {
  std::vector<store::BackupRecord> records;
  for (store::BackupRecord record; *store::GetBackupRecord(&bytes, &record);)
    records.push_back(record);
  return records;
}

struct ChainSnapshot {
  Timestamp at;
  std::vector<std::string> chunks;
};

// Reads `chain` as of the timestamp `at` in its last increment.
inline StatusOr<ChainSnapshot> ReadBackupChain(
    const std::vector<ReceivedIncrement>& chain, uint64_t at = UINT64_MAX,
    store::KeyedTableKinds keyed_tables = store::kProductTables) {
  store::MomentFinder finder({}, {store::MomentFinder::kNewest.unix_ms, LogIndex(at)});
  for (const auto& record : BackupRecordsOf(chain.back().records))
    QR_RETURN_IF_ERROR(finder.Add(record));
  QR_ASSIGN_OR_RETURN(const store::RestoredMoment moment, finder.Result());
  std::vector<std::vector<BucketRange>> copied;
  copied.reserve(chain.size());
  for (const ReceivedIncrement& link : chain) copied.push_back(link.progress.copied);
  store::ChainReader reader(moment, copied, &Fingerprint, keyed_tables);
  std::vector<std::string> chunks = {reader.FirstChunk()};
  for (size_t link = 0; link < chain.size(); ++link) {
    for (const auto& record : BackupRecordsOf(chain[link].records)) {
      QR_ASSIGN_OR_RETURN(chunks.emplace_back(), reader.Add(link, record));
    }
  }
  QR_ASSIGN_OR_RETURN(const std::vector<std::string> tables, reader.LastChunks());
  chunks.insert(chunks.end(), tables.begin(), tables.end());
  std::erase(chunks, std::string());
  return ChainSnapshot{moment.at, std::move(chunks)};
}

// Restores that snapshot onto the disk of `env`.
inline StatusOr<std::unique_ptr<Restore>> RestoreBackupChain(
    Env& env, const std::vector<ReceivedIncrement>& chain, uint64_t at = UINT64_MAX,
    store::KeyedTableKinds keyed_tables = store::kProductTables) {
  QR_ASSIGN_OR_RETURN(const ChainSnapshot read, ReadBackupChain(chain, at, keyed_tables));
  QR_ASSIGN_OR_RETURN(auto restore, Restore::Begin(env, {.kv = store::KvOptions::Small(),
                                                         .keyed_tables = keyed_tables}));
  const std::string head = store::EncodeBackupStream({LogIndex(read.at.value()), RaftTerm{1}});
  QR_RETURN_IF_ERROR(restore->Add({store::BackupRecordKind::kStream, head}));
  for (const std::string& chunk : read.chunks)
    QR_RETURN_IF_ERROR(restore->Add({store::BackupRecordKind::kChunk, chunk}));
  return restore;
}

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TESTING_BACKUP_CHAIN_H_
