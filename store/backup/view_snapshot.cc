#include "store/backup/view_snapshot.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>
#include <vector>

#include "store/state/snapshot_chunk.h"
#include "store/state/snapshot_chunk_builder.h"
#include "store/state/term_queue.h"

namespace quadraft::store {
namespace {

constexpr size_t kTableChunkBytes = 1u << 20;
// The terms of these columns are looked up together. Predicates are too few for that to pay.
constexpr std::array<size_t, 3> kQueuedColumns = {0, 2, 3};

class ViewReader : public replica::SnapshotReader {
 public:
  ViewReader(std::shared_ptr<const ReadView> view, SnapshotEncoder encoder)
      : view_(std::move(view)),
        encoder_(std::move(encoder)),
        scan_(view_->Scan({.permutation = Permutation::kSpog})),
        quads_(TermsOf(*view_)) {}

  LogIndex index() const override { return LogIndex(encoder_.at().value()); }
  RaftTerm term() const override { return RaftTerm{1}; }
  raft::AppliedConfiguration configuration() const override { return {}; }

  StatusOr<std::string> NextChunk(size_t bytes_target) override {
    if (scan_ == nullptr) return encoder_.NextTailChunk();
    if (!previous_) {
      QR_ASSIGN_OR_RETURN(quads_expected_,
                          view_->EstimateRows({.permutation = Permutation::kSpog}));
    }
    QR_RETURN_IF_ERROR(ReadQuads(bytes_target));
    if (quads_.quads() > 0) return encoder_.EncodeQuadsOf(&quads_);
    scan_ = nullptr;
    return encoder_.NextTailChunk();
  }

  double share_read() const override {
    return static_cast<double>(encoder_.quads()) /
           static_cast<double>(std::max({quads_expected_, encoder_.quads(), uint64_t{1}}));
  }

 private:
  Status ReadQuads(size_t bytes_target) {
    while (quads_.bytes() < bytes_target || quads_.quads() == 0) {
      if (row_ == rows_) {
        row_ = 0;
        QR_ASSIGN_OR_RETURN(rows_, scan_->Next(&batch_));
        if (rows_ == 0) break;
        for (size_t row = 0; row < rows_; ++row) {
          for (const size_t column : kQueuedColumns) {
            if (IsNewAt(row, column)) queue_.Push(batch_.columns[column][row]);
          }
        }
      }
      QR_RETURN_IF_ERROR(AddRow(row_++));
    }
    return OkStatus();
  }

  bool IsNewAt(size_t row, size_t column) const {
    return row == 0 || batch_.columns[column][row] != batch_.columns[column][row - 1];
  }

  Status AddRow(size_t row) {
    const std::array<TermId, 4> ids = {batch_.columns[0][row], batch_.columns[1][row],
                                       batch_.columns[2][row], batch_.columns[3][row]};
    // The scan is sorted, so the copies of a quad follow each other.
    const bool copy = std::exchange(previous_, ids) == ids;
    for (const size_t column : kQueuedColumns) {
      if (!IsNewAt(row, column)) continue;
      QR_ASSIGN_OR_RETURN(const std::string_view term, queue_.Pop());
      if (!copy) quads_.AddTerm(ids[column], term);
    }
    return copy ? SkipCopy(ids) : quads_.Add({.ids = ids});
  }

  Status SkipCopy(const std::array<TermId, 4>& ids) {
    rdf::Quad quad;
    rdf::Term* const terms[] = {&quad.subject, &quad.predicate, &quad.object, &quad.graph};
    for (size_t column = 0; column < ids.size(); ++column) {
      QR_ASSIGN_OR_RETURN(*terms[column], view_->Lookup(ids[column]));
    }
    encoder_.SkipCopy(quad);
    return OkStatus();
  }

  const std::shared_ptr<const ReadView> view_;
  SnapshotEncoder encoder_;
  std::unique_ptr<QuadScan> scan_;  // Null: all quads were read.
  ColumnBatch batch_;
  size_t row_ = 0, rows_ = 0;  // The next row of the batch, and how many it has.
  TermQueue queue_{TermsOf(*view_)};
  ChunkBuilder quads_;
  uint64_t quads_expected_ = 0;
  std::optional<std::array<TermId, 4>> previous_;  // The last row that was read.
};

}  // namespace

SnapshotEncoder::SnapshotEncoder(Timestamp at, txn::SessionTable sessions, txn::RecordTable records,
                                 std::optional<ContentSum> expected)
    : SnapshotEncoder(at, SideTables(std::move(sessions), std::move(records)), expected) {}

SnapshotEncoder::SnapshotEncoder(Timestamp at, SideTables tables,
                                 std::optional<ContentSum> expected)
    : at_(at), tables_(std::move(tables)), expected_(expected) {}

std::string SnapshotEncoder::EncodeQuads(std::vector<rdf::Quad> quads) {
  for (const rdf::Quad& quad : quads) encoded_.digest.Add(rdf::QuadFingerprint(quad));
  encoded_.quads += quads.size();
  return EncodeSnapshotChunk({next_number_++, std::move(quads)});
}

std::string SnapshotEncoder::EncodeQuadsOf(ChunkBuilder* quads) {
  encoded_.digest.Add(quads->Digest());
  encoded_.quads += quads->quads();
  return EncodeQuadChunk({.number = next_number_++, .writes = quads->Take().writes});
}

void SnapshotEncoder::SkipCopy(const rdf::Quad& quad) {
  if (expected_) expected_->Subtract({.digest = rdf::QuadFingerprint(quad), .quads = 1});
}

StatusOr<std::string> SnapshotEncoder::NextTailChunk() {
  if (tail_.empty()) QR_RETURN_IF_ERROR(EncodeTail());
  if (tail_sent_ == tail_.size()) return std::string();
  return std::move(tail_[tail_sent_++]);
}

Status SnapshotEncoder::EncodeTail() {
  if (expected_ && (expected_->quads != encoded_.quads || expected_->digest != encoded_.digest)) {
    return DataLoss(encoded_.quads, " quads with digest ", encoded_.digest.ToHex(),
                    " were read at timestamp ", at_, ", and the shards have ", expected_->quads,
                    " with ", expected_->digest.ToHex(), "; check the nodes with `quadraft fsck`");
  }
  QR_RETURN_IF_ERROR(tables_.RewindTo(at_));
  const GraphMeta meta{.applied_index = LogIndex(at_.value()),
                       .applied_term = RaftTerm{1},
                       .quad_count = encoded_.quads,
                       .digest = encoded_.digest};
  tail_ = EncodeSnapshotTail(tables_, meta, &next_number_);
  return OkStatus();
}

std::unique_ptr<replica::SnapshotReader> ReadViewAsSnapshot(std::shared_ptr<const ReadView> view,
                                                            SnapshotEncoder encoder) {
  return std::make_unique<ViewReader>(std::move(view), std::move(encoder));
}

std::unique_ptr<replica::SnapshotReader> ReadViewAsSnapshot(std::shared_ptr<const ReadView> view,
                                                            const txn::RecordTable& records) {
  return ReadViewAsSnapshot(std::move(view), Timestamp{1}, txn::SessionTable(), records);
}

std::unique_ptr<replica::SnapshotReader> ReadViewAsSnapshot(std::shared_ptr<const ReadView> view,
                                                            Timestamp at,
                                                            const txn::SessionTable& sessions,
                                                            const txn::RecordTable& records) {
  return ReadViewAsSnapshot(std::move(view), SnapshotEncoder(at, sessions, records));
}

std::vector<std::string> EncodeTableChunks(const txn::SessionTable& sessions,
                                           const txn::RecordTable& records, uint64_t* next_number) {
  return EncodeTableChunks(SideTables(sessions, records), next_number);
}

std::vector<std::string> EncodeTableChunks(const SideTables& tables, uint64_t* next_number) {
  std::vector<std::string> chunks;
  for (const SideTable* const table : tables.all()) {
    if (!table->traits().in_backups) continue;
    TableCursor cursor = table->Rows();
    while (true) {
      SnapshotTableRows rows = NextTableRows(cursor, kTableChunkBytes);
      if (rows.encoded.empty()) break;
      chunks.push_back(EncodeSnapshotChunk({(*next_number)++, std::move(rows)}));
    }
  }
  return chunks;
}

std::vector<std::string> EncodeSnapshotTail(const SideTables& tables, GraphMeta meta,
                                            uint64_t* next_number) {
  std::vector<std::string> chunks = EncodeTableChunks(tables, next_number);
  meta.keyed = {};
  for (const SideTable* const table : tables.all()) {
    if (table->traits().in_backups) table->Summarize(&meta);
  }
  chunks.push_back(EncodeSnapshotChunk({(*next_number)++, SnapshotEndOf(meta)}));
  return chunks;
}

StatusOr<std::vector<std::string>> EncodeShardTables(const SideTables& tables, Timestamp at) {
  SideTables sent = tables.Emptied();
  for (SideTable* const table : sent.all()) {
    if (!table->traits().in_backups || table->traits().owner != TableOwner::kBuckets) continue;
    table->TakeCopy(tables);
    QR_RETURN_IF_ERROR(table->RewindTo(at));
    QR_RETURN_IF_ERROR(table->DropClocks());
  }
  uint64_t number = 0;
  return EncodeTableChunks(sent, &number);
}

}  // namespace quadraft::store
