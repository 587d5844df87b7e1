#include "store/state/snapshot_reader.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "store/runs/run_cursor.h"
#include "store/state/graph_state.h"
#include "store/state/snapshot_chunk.h"
#include "store/state/snapshot_part_reader.h"

namespace quadraft::store {
namespace {

// MostHasChanged reads so many rows behind each of so many points. It counts rows because the points
// are spread by rows, and so favour quads that have several.
constexpr uint64_t kSamplePoints = 32, kRowsPerSamplePoint = 128;

class Reader : public replica::SnapshotReader {
 public:
  Reader(SnapshotSource source, std::optional<BaseParts> base, std::shared_ptr<WorkBudget> budget, WorkAccount account)
      : source_(std::move(source)),
        budget_(std::move(budget)),
        account_(account),
        for_older_(!base),
        parts_(base ? *std::move(base) : NoBase()),
        quads_(TermsOf(*source_.dictionary)),
        tables_(TableCursorsOf(source_)) {}

  LogIndex index() const override { return source_.meta.applied_index; }
  RaftTerm term() const override { return source_.meta.applied_term; }
  raft::AppliedConfiguration configuration() const override { return source_.meta.configuration; }

  StatusOr<std::string> NextChunk(size_t bytes_target) override {
    std::optional<WorkBudget::Slice> slice;
    if (budget_ != nullptr) slice.emplace(*budget_, account_);
    work_per_chunk_ = Portion(source_.work_per_chunk);
    StatusOr<std::string> chunk = Next(Portion(bytes_target));
    if (chunk.ok()) source_.stats->snapshot_bytes_read += chunk->size();
    return chunk;
  }

  // The earlier parts of a resumed stream hold only what has changed since the interruption.
  double share_read() const override {
    if (part_ == parts_.size()) return 1;
    return part_ + 1 == parts_.size() && reader_ ? reader_->share_read() : 0;
  }

  Duration Pause() override { return budget_ == nullptr ? Duration(0) : budget_->Pause(account_); }
  bool shortens_chunks() const override { return work_per_chunk_ < source_.work_per_chunk; }

 private:
  // A backup is read by a worker and keeps its chunks, so only those of a snapshot are shortened.
  uint64_t Portion(uint64_t wanted) const {
    return budget_ != nullptr && account_.kind == WorkKind::kSnapshot ? budget_->Portion(account_, wanted) : wanted;
  }

  StatusOr<std::string> Next(size_t bytes_target) {
    if (ended_) return std::string();
    if (!for_older_ && next_number_ == 0) return Encode(SnapshotStart{parts_, source_.timestamped});
    if (part_ < parts_.size()) {
      QR_ASSIGN_OR_RETURN(std::string chunk, NextQuads(std::max<size_t>(bytes_target, 1)));
      if (!chunk.empty()) return chunk;
    }
    for (; table_ < tables_.size(); ++table_) {
      SnapshotTableRows rows = NextTableRows(tables_[table_], bytes_target);
      if (!rows.encoded.empty()) return Encode(std::move(rows));
    }
    ended_ = true;
    return Encode(SnapshotEndOf(source_));
  }
  std::string Encode(decltype(SnapshotChunk::content) content) {
    return EncodeSnapshotChunk({next_number_++, std::move(content)});
  }

  // Returns an empty string if the quads have ended and there is nothing to say about that.
  StatusOr<std::string> NextQuads(size_t bytes_target) {
    QuadChunk chunk{.number = next_number_};
    if (source_.timestamped) chunk.since = source_.since[part_];
    ReadBudget budget(work_per_chunk_);
    while (part_ < parts_.size()) {
      if (!reader_) reader_ = std::make_unique<PartReader>(source_, PartAtHand());
      QR_RETURN_IF_ERROR(reader_->Read(bytes_target, &budget, &quads_));
      if (!for_older_) chunk.through = reader_->through();
      if (!reader_->done()) break;
      reader_.reset();
      ++part_;
      if (source_.timestamped) break;  // A chunk has one `since`.
    }
    if (for_older_ && quads_.quads() == 0 && part_ == parts_.size()) return std::string();
    const ChunkBuilder::Encoded encoded = quads_.Take();
    chunk.writes = encoded.writes;
    chunk.toggles = encoded.toggles;
    ++next_number_;
    return EncodeQuadChunk(chunk);
  }

  PartReader::Part PartAtHand() const {
    return {.base = parts_[part_],
            .end = part_ + 1 < parts_.size() ? parts_[part_ + 1].from : kPlaceEnd,
            .since = source_.timestamped ? source_.since[part_].value() : parts_[part_].version.value(),
            .ordered = !for_older_};
  }

  const SnapshotSource source_;
  const std::shared_ptr<WorkBudget> budget_;  // It may be null.
  const WorkAccount account_;
  uint64_t work_per_chunk_ = source_.work_per_chunk;
  const bool for_older_;
  const BaseParts parts_;
  size_t part_ = 0;                // The one that is being read,
  std::unique_ptr<PartReader> reader_;  // by this, once begun.
  ChunkBuilder quads_;
  std::vector<TableCursor> tables_;
  size_t table_ = 0;  // The one that is being read.
  uint64_t next_number_ = 0;
  bool ended_ = false;
};

// A planted bug. The summary is corrected too, so the receiver's check of the end passes.
void LeaveOutPrepared(SnapshotSource* source) {
  std::erase_if(source->transactions, [source](const auto& known) {
    if (known.second->fact.status != txn::TransactionStatus::kPrepared) return false;
    source->meta.transactions.digest.Subtract(known.second->print);
    --source->meta.transactions.count;
    return true;
  });
}

// Returns ascending keys of SPOG that are spread over the runs in proportion to their rows. The
// first rows would be no sample, because dense ids begin with the oldest subjects.
std::vector<KeyIds> SamplePoints(const RunSet& runs) {
  uint64_t rows = 0;
  for (const auto& run : runs.recent) rows += run->size();
  for (const auto& run : runs.stored) rows += run->rows;
  // Repeating the lowest key makes the sample go on where it is, so that it takes all of a few rows.
  if (rows <= kSamplePoints * kRowsPerSamplePoint) return std::vector<KeyIds>(kSamplePoints);
  const uint64_t stride = rows / kSamplePoints;
  std::vector<KeyIds> points;
  uint64_t row = stride / 2;
  for (const auto& run : runs.recent) {
    const Permutation held = run->Holds(Permutation::kSpog) ? Permutation::kSpog : Permutation::kGspo;
    const std::vector<Row>& sorted = run->rows[static_cast<size_t>(held)];
    for (; row < run->size(); row += stride) points.push_back(KeyOf(QuadOf(sorted[row].ids, held), Permutation::kSpog));
    row -= run->size();
  }
  for (const auto& run : runs.stored) {
    const auto& fences = run->whole().fences[static_cast<size_t>(Permutation::kSpog)];
    for (; row < run->rows; row += stride) points.push_back(fences[row * fences.size() / run->rows]);
    row -= run->rows;
  }
  std::sort(points.begin(), points.end());
  return points;
}

}  // namespace

StatusOr<bool> MostHasChanged(const SnapshotSource& source, LogIndex since) {
  RunMerge merge;
  for (const auto& run : source.runs->recent) merge.Add(RunCursor(*run, Permutation::kSpog, {}));
  for (const auto& run : source.runs->stored) merge.AddPaced(RunCursor(*run, *source.snapshot, Permutation::kSpog, {}));
  uint64_t there = 0, changed = 0;
  for (const KeyIds& point : SamplePoints(*source.runs)) {
    QR_RETURN_IF_ERROR(merge.SeekTo(point));
    for (uint64_t rows = 0; rows < kRowsPerSamplePoint; rows += merge.toggles().size()) {
      QR_ASSIGN_OR_RETURN(const bool found, merge.Next());
      if (!found) break;
      there += merge.toggles().size() % 2;
      changed += merge.toggles().back() > since.value();
    }
  }
  return 3 * changed > 2 * there;  // A change costs half as much again: both ends look for the quad.
}

std::unique_ptr<replica::SnapshotReader> ReadSnapshot(SnapshotSource source, std::optional<BaseParts> base) {
  return ReadSnapshot(std::move(source), std::move(base), nullptr, WorkAccount());
}

std::unique_ptr<replica::SnapshotReader> ReadSnapshot(SnapshotSource source, std::optional<BaseParts> base,
                                                      std::shared_ptr<WorkBudget> budget, WorkAccount account) {
  if (QR_MUTANT("session-outcome-not-in-snapshot")) source.sessions = txn::SessionTable();
  if (QR_MUTANT("move-drops-locks")) LeaveOutPrepared(&source);
  return std::make_unique<Reader>(std::move(source), std::move(base), std::move(budget), account);
}

}  // namespace quadraft::store
