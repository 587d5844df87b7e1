#include "store/state/snapshot_reader.h"

#include <algorithm>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "store/runs/run_cursor.h"
#include "store/state/graph_state.h"
#include "store/state/snapshot_chunk.h"

namespace quadraft::store {
namespace {

// A chunk is sent after so many rows, if only to say how far it is: the loop has other work.
constexpr size_t kRowsPerChunk = 64u << 10;
constexpr size_t kToggleBytes = 3;  // The usual size of an encoded timestamp.

class Reader : public replica::SnapshotReader {
 public:
  Reader(SnapshotSource source, std::optional<BaseParts> base)
      : source_(std::move(source)),
        for_older_(!base),
        parts_(base ? *std::move(base) : NoBase()),
        session_numbers_(source_.sessions.Numbers()),
        next_transaction_(source_.transactions.begin()),
        next_record_(source_.records.records().begin()) {}

  LogIndex index() const override { return source_.meta.applied_index; }
  RaftTerm term() const override { return source_.meta.applied_term; }
  raft::AppliedConfiguration configuration() const override { return source_.meta.configuration; }

  StatusOr<std::string> NextChunk(size_t bytes_target) override {
    StatusOr<std::string> chunk = Next(bytes_target);
    if (chunk.ok()) source_.stats->snapshot_bytes_read += chunk->size();
    return chunk;
  }

  // A stream that was resumed reads other runs for each part, and their rows in it are not counted anywhere.
  double share_read() const override {
    if (parts_.size() > 1 || part_rows_ == 0) return 0;
    return static_cast<double>(rows_read_) / static_cast<double>(part_rows_);
  }

 private:
  StatusOr<std::string> Next(size_t bytes_target) {
    if (ended_) return std::string();
    if (!for_older_ && next_number_ == 0) return Encode(SnapshotStart{parts_, source_.timestamped});
    while (part_ < parts_.size()) {
      QR_ASSIGN_OR_RETURN(SnapshotVersions versions, NextChanges(bytes_target));
      if (source_.timestamped) return Encode(std::move(versions));
      SnapshotChanges& some = versions.changes;
      if (!for_older_) return Encode(std::move(some));
      if (!some.writes.inserts.empty()) return Encode(std::move(some.writes.inserts));
    }
    if (next_session_ < session_numbers_.size()) return Encode(NextSessions(bytes_target));
    if (next_transaction_ != source_.transactions.end()) return Encode(NextTransactions(bytes_target));
    if (next_record_ != source_.records.records().end()) return Encode(NextRecords(bytes_target));
    ended_ = true;
    const GraphMeta& meta = source_.meta;
    return Encode(SnapshotEnd{meta.applied_index, meta.applied_term, meta.quad_count, meta.digest,
                              source_.sessions.summary(), meta.transactions, source_.records.summary()});
  }
  std::string Encode(decltype(SnapshotChunk::content) content) {
    return EncodeSnapshotChunk({next_number_++, std::move(content)});
  }

  // Only a timestamped snapshot gets more than the changes.
  StatusOr<SnapshotVersions> NextChanges(size_t bytes_target) {
    SnapshotVersions versions{.since = Timestamp(Since())};
    SnapshotChanges& some = versions.changes;
    terms_.clear();
    size_t bytes = 0;
    for (size_t rows = 0; part_ < parts_.size() && bytes < bytes_target && rows < kRowsPerChunk;) {
      if (!merge_) QR_RETURN_IF_ERROR(BeginPart());
      QR_ASSIGN_OR_RETURN(const bool found, merge_->Next());
      if (!found || PlaceOf(merge_->ids()[0]) >= EndOfPart()) {
        merge_.reset();
        place_ = EndOfPart();
        ++part_;
        if (source_.timestamped) break;  // A chunk has one `since`.
        continue;
      }
      place_ = PlaceOf(merge_->ids()[0]);
      rows += merge_->toggles().size();
      rows_read_ += merge_->toggles().size();
      const IdQuad ids = QuadOf(merge_->ids(), Permutation::kSpog);
      QR_ASSIGN_OR_RETURN(const News news, NewsOf(ids));
      if (news == News::kNone) continue;
      QR_ASSIGN_OR_RETURN(rdf::Quad quad, Quad(ids, &bytes));
      (news == News::kThere ? some.writes.inserts : some.writes.deletes).push_back(std::move(quad));
      if (!source_.timestamped) continue;
      const Toggles& all = merge_->toggles();
      auto& list = news == News::kThere ? versions.of_inserts : versions.of_deletes;
      list.emplace_back(std::upper_bound(all.begin(), all.end(), Since()), all.end());
      bytes += 1 + kToggleBytes * list.back().size();
    }
    some.through = place_;
    return versions;
  }

  // The receiver has the rows of the present part up to this timestamp, or needs only their sum.
  uint64_t Since() const { return source_.timestamped ? source_.since[part_].value() : parts_[part_].version.value(); }

  Place EndOfPart() const { return part_ + 1 < parts_.size() ? parts_[part_ + 1].from : kPlaceEnd; }

  // Of what has changed since then, runs of before say nothing.
  Status BeginPart() {
    const BasePart& part = parts_[part_];
    merge_.emplace();
    part_rows_ = 0;
    for (const auto& run : source_.runs->recent) {
      merge_->Add(RunCursor(*run, Permutation::kSpog, {}));
      part_rows_ += run->size();
    }
    for (const auto& run : source_.runs->stored) {
      if (part.version != LogIndex() && run->newest.value() <= Since()) continue;
      merge_->Add(RunCursor(*run, *source_.snapshot, Permutation::kSpog, {}));
      part_rows_ += run->rows;
    }
    const uint64_t first[] = {uint64_t{part.from} << kPlaceShift};
    return merge_->SeekTo(first);
  }

  enum class News { kNone, kThere, kGone };
  StatusOr<News> NewsOf(const IdQuad& ids) const {
    const BasePart& part = parts_[part_];
    const std::vector<uint64_t>& toggles = merge_->toggles();
    if (part.version != LogIndex()) {
      if (toggles.back() <= Since()) return News::kNone;
      QR_ASSIGN_OR_RETURN(const bool there, IsThere(*source_.runs, *source_.snapshot, ids, Timestamp(UINT64_MAX)));
      if (there) return News::kThere;
      return QR_MUTANT("snapshot-forgets-removals") ? News::kNone : News::kGone;
    }
    if (toggles.size() % 2 == 1 || QR_MUTANT("snapshot-keeps-deleted")) return News::kThere;
    if (source_.timestamped) return toggles.back() > Since() ? News::kGone : News::kNone;
    const bool may_have = part.begun != LogIndex() && place_ == part.from;
    return may_have && toggles.back() > part.begun.value() ? News::kGone : News::kNone;
  }

  SnapshotSessions NextSessions(size_t bytes_target) {
    SnapshotSessions some;
    size_t bytes = 0;
    for (; next_session_ < session_numbers_.size() && (bytes < bytes_target || bytes == 0); ++next_session_) {
      some.encoded.push_back(source_.sessions.Encode(session_numbers_[next_session_]));
      bytes += some.encoded.back().size();
    }
    return some;
  }

  SnapshotTransactions NextTransactions(size_t bytes_target) {
    SnapshotTransactions some;
    for (size_t bytes = 0; next_transaction_ != source_.transactions.end() && (bytes < bytes_target || bytes == 0); ++next_transaction_) {
      some.encoded.push_back(txn::TransactionTable::Encode(next_transaction_->first, *next_transaction_->second));
      bytes += some.encoded.back().size();
    }
    return some;
  }

  SnapshotRecords NextRecords(size_t bytes_target) {
    SnapshotRecords some;
    const auto end = source_.records.records().end();
    for (size_t bytes = 0; next_record_ != end && (bytes < bytes_target || bytes == 0); ++next_record_) {
      some.encoded.push_back(txn::RecordTable::Encode(*next_record_));
      bytes += some.encoded.back().size();
    }
    return some;
  }

  StatusOr<rdf::Quad> Quad(const IdQuad& ids, size_t* bytes) {
    rdf::Quad quad;
    rdf::Term* const terms[] = {&quad.subject, &quad.predicate, &quad.object, &quad.graph};
    for (size_t i = 0; i < 4; ++i) {
      const auto [it, fresh] = terms_.try_emplace(ids[i]);
      if (fresh) {
        QR_ASSIGN_OR_RETURN(it->second, source_.dictionary->Lookup(ids[i]));
        *bytes += it->second.value.size() + it->second.datatype.size() + it->second.language.size();
      }
      if (i < 3 || !QR_MUTANT("snapshot-loses-graphs")) *terms[i] = it->second;
      *bytes += 2;  // Its number in the chunk's table, about.
    }
    return quad;
  }

  const SnapshotSource source_;
  const bool for_older_;
  const BaseParts parts_;
  size_t part_ = 0;                // The one that is being read,
  std::optional<RunMerge> merge_;  // by this, once begun.
  Place place_ = 0;                // All before it has been read.
  uint64_t part_rows_ = 0;         // Of the runs that merge_ reads.
  uint64_t rows_read_ = 0;
  const std::vector<LogIndex> session_numbers_;
  size_t next_session_ = 0;
  txn::TransactionTable::Records::const_iterator next_transaction_;
  txn::RecordTable::Records::const_iterator next_record_;
  absl::flat_hash_map<TermId, rdf::Term> terms_;  // Of the chunk at hand.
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

}  // namespace

// Places come of a hash: the first ones are as good as any.
StatusOr<bool> MostHasChanged(const SnapshotSource& source, LogIndex since) {
  constexpr int kSampleQuads = 4096;
  RunMerge merge;
  for (const auto& run : source.runs->recent) merge.Add(RunCursor(*run, Permutation::kSpog, {}));
  for (const auto& run : source.runs->stored) merge.Add(RunCursor(*run, *source.snapshot, Permutation::kSpog, {}));
  QR_RETURN_IF_ERROR(merge.SeekTo({}));
  uint64_t there = 0, changed = 0;
  for (int i = 0; i < kSampleQuads; ++i) {
    QR_ASSIGN_OR_RETURN(const bool found, merge.Next());
    if (!found) break;
    there += merge.toggles().size() % 2;
    changed += merge.toggles().back() > since.value();
  }
  return 3 * changed > 2 * there;  // A change costs half as much again: both ends look for the quad.
}

std::unique_ptr<replica::SnapshotReader> ReadSnapshot(SnapshotSource source, std::optional<BaseParts> base) {
  if (QR_MUTANT("session-outcome-not-in-snapshot")) source.sessions = txn::SessionTable();
  if (QR_MUTANT("move-drops-locks")) LeaveOutPrepared(&source);
  return std::make_unique<Reader>(std::move(source), std::move(base));
}

}  // namespace quadraft::store
