#include "store/backup/chain_reader.h"

#include <algorithm>
#include <array>
#include <span>

#include "core/base/bytes.h"
#include "core/txn/write_set_builder.h"
#include "store/backup/view_snapshot.h"

namespace quadraft::store {
namespace {

using QuadTerms = std::array<std::string_view, 4>;

// Returns rdf::QuadFingerprint of the quad.
Hash128 FingerprintOfEncoded(const QuadTerms& terms) {
  std::string bytes;
  for (const std::string_view term : terms) PutLengthPrefixed(&bytes, term);
  return Fingerprint(bytes);
}

// Calls `visit` with the terms of each quad, whether it is there at the end of the chunk's stream,
// and its toggles above `at`.
template <typename Visit>
Status VisitQuadsOf(const QuadChunk& chunk, Timestamp at, const Visit& visit) {
  QR_ASSIGN_OR_RETURN(const txn::WriteSetParts parts, txn::ParseWriteSet(chunk.writes));
  std::string_view encoded = chunk.toggles;
  Toggles toggles;
  for (const bool there : {false, true}) {
    for (const txn::WriteSetParts::Numbers& quad : there ? parts.inserts : parts.deletes) {
      if (chunk.since && !GetToggles(&encoded, *chunk.since, &toggles))
        return DataLoss("backup: a chunk has malformed timestamps");
      const auto later = std::upper_bound(toggles.begin(), toggles.end(), at.value());
      const QuadTerms terms = {parts.terms[quad[0]], parts.terms[quad[1]], parts.terms[quad[2]],
                               parts.terms[quad[3]]};
      visit(terms, there, std::span<const uint64_t>(later, toggles.end()));
    }
  }
  return encoded.empty() ? OkStatus() : DataLoss("backup: a chunk has too many timestamps");
}

StatusOr<Partitioner> ParsePartitionerOf(const IncrementHead& head) {
  StatusOr<Partitioner> partitioner = Partitioner::Parse(head.partitioner);
  if (partitioner.ok()) return partitioner;
  return DataLoss("backup: its partitioner is malformed: ", partitioner.status().message());
}

}  // namespace

StatusOr<std::optional<Partitioner>> PartitionerOfHead(const BackupRecord& record) {
  if (record.kind != BackupRecordKind::kIncrement) return std::optional<Partitioner>();
  QR_ASSIGN_OR_RETURN(const IncrementHead head, DecodeIncrementHead(record.bytes));
  QR_ASSIGN_OR_RETURN(Partitioner partitioner, ParsePartitionerOf(head));
  return std::optional(std::move(partitioner));
}

Timestamp MomentFinder::at() const {
  const bool by_index = wanted_.index != kNewest.index && !at_end_;
  return Timestamp((by_index ? wanted_.index : chosen_.index).value());
}

// The times come from several nodes, whose clocks differ, so their timestamps order them.
void MomentFinder::NoteTime(const BackupTime& time) {
  if (time.index < chosen_.index) return;
  if (time.unix_ms <= wanted_.unix_ms && time.index <= wanted_.index) {
    chosen_ = time;
    if (following_.index <= time.index) following_ = kNewest;
  } else if (time.index < following_.index) {
    following_ = time;
  }
}

Status MomentFinder::Add(const BackupRecord& record) {
  if (record.kind == BackupRecordKind::kStream) {
    QR_ASSIGN_OR_RETURN(const BackupStream stream, DecodeBackupStream(record.bytes));
    NoteTime({stream.unix_ms, stream.index});
    at_end_ = chosen_.index == stream.index;
  } else if (record.kind == BackupRecordKind::kIncrement) {
    QR_ASSIGN_OR_RETURN(head_, DecodeIncrementHead(record.bytes));
  } else if (record.kind == BackupRecordKind::kTime) {
    QR_ASSIGN_OR_RETURN(const BackupTime time, DecodeBackupTime(record.bytes));
    if (!at_end_) NoteTime(time);
  } else if (record.kind == BackupRecordKind::kChunk && !at_end_) {
    QR_ASSIGN_OR_RETURN(const std::optional<QuadChunk> quads, ParseQuadChunk(record.bytes));
    if (quads) return TakeBack(*quads);
  }
  return OkStatus();
}

Status MomentFinder::TakeBack(const QuadChunk& chunk) {
  const uint32_t through = chunk.through.value_or(kShardBucketCount);
  const bool advances = std::exchange(through_, through) != through;
  std::set<std::pair<uint64_t, uint64_t>> counted;
  uint64_t first_later = UINT64_MAX;
  bool has_quads = false;
  const auto count = [&](const QuadTerms& terms, bool there, std::span<const uint64_t> later) {
    has_quads = true;
    if (!later.empty()) first_later = std::min(first_later, later.front());
    if (later.size() % 2 == 0) return;
    const Hash128 print = FingerprintOfEncoded(terms);
    counted.emplace(print.high, print.low);
    if (counted_.contains({print.high, print.low})) return;
    ContentSum& changed = there ? added_ : removed_;
    changed.digest.Add(print);
    ++changed.quads;
  };
  QR_RETURN_IF_ERROR(VisitQuadsOf(chunk, at(), count));
  if (advances) counted_.clear();
  counted_.merge(counted);
  if (!chunk.since && (has_quads || advances))
    return FailedPrecondition("some buckets were copied whole, because their history was gone");
  const bool by_time = wanted_.index == kNewest.index;
  if (!by_time || first_later == UINT64_MAX || first_later > following_.index.value() ||
      chosen_.unix_ms >= wanted_.unix_ms - kUncertainAfterMs)
    return OkStatus();
  return FailedPrecondition("`backup schedule` archived nothing at that time, so it is not known ",
                            "which of the updates above index ", chosen_.index,
                            " were committed by then; --to-index ", chosen_.index,
                            " restores what is certain");
}

StatusOr<RestoredMoment> MomentFinder::Result() const {
  if (!head_) return DataLoss("backup: an increment has no head");
  ContentSum content{head_->digest, head_->quads}, later = added_;
  later.Subtract(removed_);
  content.Subtract(later);
  QR_ASSIGN_OR_RETURN(const Partitioner partitioner, ParsePartitionerOf(*head_));
  const bool is_rough = chosen_.index.value() < at().value() && following_.index != kNewest.index &&
                        following_.unix_ms - kUncertainAfterMs > chosen_.unix_ms;
  return RestoredMoment{.at = at(),
                        .unix_ms = chosen_.unix_ms,
                        .content = content,
                        .partitioner = partitioner,
                        .before_unix_ms = is_rough ? following_.unix_ms : 0};
}

ChainReader::ChainReader(const RestoredMoment& moment,
                         const std::vector<std::vector<BucketRange>>& copied,
                         FingerprintOf fingerprint, KeyedTableKinds keyed_tables)
    : moment_(moment), tables_(keyed_tables) {
  for (size_t link = 0; link < copied.size(); ++link) {
    if (copied[link].empty()) continue;
    const auto own = moment.link_partitioners.find(link);
    const Partitioner& partitioner =
        own == moment.link_partitioners.end() ? moment.partitioner : own->second;
    if (copies_.empty() || copies_.back().partitioner != partitioner)
      copies_.push_back({partitioner.WithFingerprint(fingerprint)});
    const auto first = copies_.back().by_link.begin();
    for (const BucketRange& range : copied[link])
      std::fill(first + range.begin, first + range.end, link);
    last_copying_ = link;
  }
}

std::string ChainReader::FirstChunk() {
  return EncodeSnapshotChunk({next_number_++, SnapshotStart{NoBase()}});
}

StatusOr<std::string> ChainReader::Add(size_t link, const BackupRecord& record) {
  if (record.kind == BackupRecordKind::kStream) {
    QR_ASSIGN_OR_RETURN(const BackupStream stream, DecodeBackupStream(record.bytes));
    passes_moment_ = stream.index.value() > moment_.at.value();
    keeps_metadata_ = passes_moment_ && !moment_.takes_later_metadata;
    tables_ = keeps_metadata_ ? tables_.OwnedBy(TableOwner::kGroup) : tables_.Emptied();
    later_ = tables_.Emptied();
  }
  if (record.kind != BackupRecordKind::kChunk) return std::string();
  QR_ASSIGN_OR_RETURN(const std::optional<QuadChunk> quads, ParseQuadChunk(record.bytes));
  if (quads) return AddQuads(link, *quads);
  QR_RETURN_IF_ERROR(AddTable(record.bytes));
  return std::string();
}

// Every quad is set to what it was at the moment, so links may overlap.
StatusOr<std::string> ChainReader::AddQuads(size_t link, const QuadChunk& chunk) {
  QuadChunk plain{.number = next_number_++, .through = 0, .writes = chunk.writes};
  const bool may_be_replaced = link < last_copying_;
  if (!passes_moment_ && !may_be_replaced) return EncodeQuadChunk(plain);
  txn::WriteSetBuilder builder;
  const auto add = [&](const QuadTerms& terms, bool there, std::span<const uint64_t> later) {
    const auto replaces = [&](const Copies& copies) {
      return copies.by_link[copies.partitioner.BucketOfEncoded(terms[0], terms[1])] > link;
    };
    if (may_be_replaced && std::ranges::any_of(copies_, replaces)) return;
    txn::WriteSetBuilder::Numbers numbers;
    for (size_t i = 0; i < terms.size(); ++i) numbers[i] = builder.AddEncodedTerm(terms[i]);
    if (there == (later.size() % 2 == 0)) {
      builder.Insert(numbers);
      if (keeps_metadata_ && chooser_ != nullptr) chooser_->NoteQuad(terms);
    } else {
      builder.Delete(numbers);
    }
  };
  QR_RETURN_IF_ERROR(VisitQuadsOf(chunk, moment_.at, add));
  const std::string writes = builder.Encode();
  plain.writes = writes;
  return EncodeQuadChunk(plain);
}

Status ChainReader::AddTable(std::string_view chunk) {
  QR_ASSIGN_OR_RETURN(SnapshotChunk decoded, DecodeSnapshotChunk(chunk));
  const std::optional<SnapshotTableRows> rows = TableRowsOf(std::move(decoded));
  if (!rows) return OkStatus();
  QR_ASSIGN_OR_RETURN(SideTable * table, tables_.Find(rows->table));
  const SideTable::Traits traits = table->traits();
  if (!traits.in_backups) return OkStatus();
  if (keeps_metadata_ && traits.owner == TableOwner::kGroup) {
    QR_ASSIGN_OR_RETURN(table, later_.Find(rows->table));
  }
  for (const std::string& row : rows->encoded) QR_RETURN_IF_ERROR(table->RestoreFromBackup(row));
  return OkStatus();
}

StatusOr<std::vector<std::string>> ChainReader::LastChunks() {
  QR_RETURN_IF_ERROR(tables_.RewindTo(moment_.at));
  if (keeps_metadata_ && chooser_ != nullptr) {
    const std::vector<txn::RecordChange> changes =
        chooser_->Choose(tables_.records(), later_.records());
    if (!changes.empty()) QR_RETURN_IF_ERROR(tables_.records().Apply(changes));
  }
  const GraphMeta meta{.applied_index = LogIndex(moment_.at.value()),
                       .applied_term = RaftTerm{1},
                       .quad_count = moment_.content.quads,
                       .digest = moment_.content.digest};
  return EncodeSnapshotTail(tables_, meta, &next_number_);
}

}  // namespace quadraft::store
