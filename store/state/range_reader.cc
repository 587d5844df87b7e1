#include "store/state/range_reader.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "store/runs/run_cursor.h"
#include "store/state/quad_sorter.h"
#include "store/state/quad_sums.h"
#include "store/state/snapshot_chunk.h"

namespace quadraft::store {
namespace {

// This is the cost of a seek, in the units of ReadBudget.
constexpr uint64_t kWorkOfSeek = 8;

}  // namespace

// Visits the quads of all spaces in the order of their ids, as if they lay in one space.
class RangeReader::Scan {
 public:
  // With `only_changes`, runs and blocks that end at or before `since` are not read. The scan has
  // the key ranges of `filter`, or all quads if that is null, but it does not match each quad.
  Scan(const VersionSource& source, bool only_changes, Timestamp since, Timestamp until,
       const QuadFilter* filter = nullptr)
      : source_(source),
        filter_(filter),
        since_(since.value()),
        until_(until.value()),
        may_skip_(only_changes && source.spaces.size() == 1 && since != Timestamp()),
        order_(filter == nullptr ? Permutation::kSpog : filter->order()),
        prefixes_(filter == nullptr ? std::vector<KeyPrefix>(1) : filter->prefixes()) {
    if (may_skip_ && source.cache != nullptr) cache_.emplace(source.cache);
  }

  // Returns false after the last quad.
  StatusOr<bool> Next() {
    while (true) {
      QR_ASSIGN_OR_RETURN(const bool found, NextOfRange());
      if (found || next_prefix_ == prefixes_.size()) return found;
      QR_RETURN_IF_ERROR(OpenRange(prefixes_[next_prefix_++]));
    }
  }

  // Begins anew with all quads in this order.
  void RestartIn(Permutation order) {
    order_ = order;
    prefixes_.assign(1, KeyPrefix());
    next_prefix_ = 0;
    cursors_.clear();
  }
  Permutation order() const { return order_; }

  // After RestartIn, this passes over the quads whose first id in that order is below `first`.
  Status SkipTo(TermId first) {
    const uint64_t target = first.value();
    for (Cursor& cursor : cursors_) {
      if (!cursor.has_quad || cursor.merge.ids()[0] >= target) continue;
      QR_RETURN_IF_ERROR(cursor.merge.SeekTo({&target, 1}));
      cursor.taken = true;
    }
    return OkStatus();
  }

  // Returns how many rows of other shards were passed over in shared runs since the last call.
  uint64_t TakeSkippedRows() {
    uint64_t rows = 0;
    for (Cursor& cursor : cursors_) rows += cursor.merge.TakeSkippedRows();
    return rows;
  }

  IdQuad quad() const { return QuadOf(key_, order_); }
  // The quad's toggles in (since, until], without pairs of equal ones.
  const Toggles& toggles() const { return toggles_; }
  StatusOr<bool> IsThereInTheEnd() {
    if (!skips_rows_) return odd_;
    const VersionSource::Space& space = source_.spaces.front();
    return IsThere(*space.runs, *space.snapshot, quad(), Timestamp(until_),
                   cache_ ? &*cache_ : nullptr);
  }

 private:
  struct Cursor {
    RunMerge merge;
    bool taken = true, has_quad = false;
  };

  // Internal quads lie in runs of their own, so a reader of one kind passes over the other.
  bool Wants(bool internal) const { return filter_ == nullptr || filter_->MayMatchKind(internal); }

  Status OpenRange(const KeyPrefix& prefix) {
    cursors_.clear();
    skips_rows_ = false;
    for (const VersionSource::Space& space : source_.spaces) {
      RunMerge& merge = cursors_.emplace_back().merge;
      for (const auto& run : space.runs->recent) {
        if (!Wants(IsInternal(*run))) continue;
        const bool skipped = may_skip_ && run->newest <= since_;
        skips_rows_ |= skipped;
        if (!skipped) merge.Add(RunCursor(*run, order_, prefix));
      }
      for (const auto& run : space.runs->stored) {
        if (!Wants(IsInternal(*run))) continue;
        skips_rows_ |= may_skip_;
        if (may_skip_ && run->newest.value() <= since_) continue;
        RunCursor cursor(*run, *space.snapshot, order_, prefix);
        if (may_skip_) cursor.SkipBlocksUpTo(Timestamp(since_));
        merge.AddPaced(std::move(cursor));
      }
      QR_RETURN_IF_ERROR(merge.SeekTo(prefix));
    }
    return OkStatus();
  }

  StatusOr<bool> NextOfRange() {
    const KeyIds* least = nullptr;
    for (Cursor& cursor : cursors_) {
      if (std::exchange(cursor.taken, false)) {
        QR_ASSIGN_OR_RETURN(cursor.has_quad, cursor.merge.Next());
      }
      if (cursor.has_quad && (least == nullptr || cursor.merge.ids() < *least))
        least = &cursor.merge.ids();
    }
    if (least == nullptr) return false;
    key_ = *least;
    JoinSpaces();
    KeepInterval();
    return true;
  }

  // When a space ends, all of its quads go, and those that stay come again in the next space.
  void JoinSpaces() {
    all_.clear();
    uint64_t first = 0;
    for (size_t i = 0; i < cursors_.size(); ++i) {
      Cursor& cursor = cursors_[i];
      const uint64_t last = source_.spaces[i].until.value();
      cursor.taken = cursor.has_quad && cursor.merge.ids() == key_;
      if (cursor.taken) {
        for (const uint64_t at : cursor.merge.toggles()) {
          if (at <= last) all_.push_back(std::max(at, first));
        }
      }
      first = last + 1;
      if (i + 1 < cursors_.size() && all_.size() % 2 == 1) all_.push_back(first);
    }
  }

  void KeepInterval() {
    toggles_.clear();
    odd_ = false;
    for (const uint64_t at : all_) {
      if (at > until_) break;
      odd_ = !odd_;
      if (at <= since_) continue;
      if (!toggles_.empty() && toggles_.back() == at) {
        toggles_.pop_back();
      } else {
        toggles_.push_back(at);
      }
    }
  }

  const VersionSource& source_;
  const QuadFilter* const filter_;
  const uint64_t since_, until_;
  const bool may_skip_;
  Permutation order_;
  std::vector<KeyPrefix> prefixes_;
  size_t next_prefix_ = 0;
  std::optional<BlockCache> cache_;
  // These two describe the range of the present prefix.
  std::vector<Cursor> cursors_;
  bool skips_rows_ = false;
  KeyIds key_{};
  Toggles all_, toggles_;
  // The runs that are read have an odd number of the quad's rows up to `until_`.
  bool odd_ = false;
};

StatusOr<ContentSum> SumAt(const VersionSource& source, Timestamp at) {
  RangeReader::Scan scan(source, /*only_changes=*/true, at, kEndOfTime);
  ContentSum added, removed;
  while (true) {
    QR_ASSIGN_OR_RETURN(const bool found, scan.Next());
    if (!found) break;
    if (scan.toggles().size() % 2 == 0) continue;
    QR_ASSIGN_OR_RETURN(const bool there, scan.IsThereInTheEnd());
    const IdQuad ids = scan.quad();
    QR_ASSIGN_OR_RETURN(const RangeSum quad, SumOfQuads(*source.dictionary, ids));
    ContentSum& changed = there ? added : removed;
    changed.digest.Add(quad.digest);
    ++changed.quads;
  }
  added.Subtract(removed);
  ContentSum sum = source.latest;
  sum.Subtract(added);
  return sum;
}

RangeReader::RangeReader(VersionSource source, const Request& request)
    : source_(std::move(source)),
      request_(request),
      through_(request.from),
      pass_from_(QuadSorter::KeyOf(request.from, 0)),
      chunk_(TermsOf(*source_.dictionary)) {
  QR_CHECK(request.buckets.Contains(request.from)) << request.from << " in " << request.buckets;
  QR_CHECK(request.nesting == nullptr || !request.wants_toggles());
}

RangeReader::~RangeReader() = default;

StatusOr<std::string> RangeReader::NextChunk(size_t bytes_target) {
  ReadBudget budget(source_.work_per_chunk);
  at_border_ = false;
  while (!done() && !at_border_ && !budget.spent() &&
         chunk_.bytes() < std::max<size_t>(bytes_target, 1)) {
    budget.Spend(1);
    if (!sorter_) QR_RETURN_IF_ERROR(BeginPass());
    if (sorter_->busy()) {
      QR_ASSIGN_OR_RETURN(const uint64_t work, sorter_->Work());
      budget.Spend(work);
    } else {
      QR_RETURN_IF_ERROR(scan_ != nullptr ? SortOne(&budget) : ReadSorted());
    }
  }
  const ChunkBuilder::Encoded encoded = chunk_.Take();
  QuadChunk chunk{.number = chunks_++, .through = through_, .writes = encoded.writes};
  if (request_.wants_toggles()) chunk.since = request_.since;
  chunk.toggles = encoded.toggles;
  return EncodeQuadChunk(chunk);
}

Status RangeReader::BeginPass() {
  const bool changes = request_.wants_toggles();
  if (request_.patterns && !filter_) {
    QR_ASSIGN_OR_RETURN(filter_,
                        QuadFilter::For(*request_.patterns, *source_.dictionary, !changes));
  }
  sorter_ = std::make_unique<QuadSorter>(*source_.dictionary, source_.sort, pass_from_,
                                         QuadSorter::KeyOf(request_.end(), 0));
  const Timestamp since = changes ? request_.since : request_.until;
  scan_ = std::make_unique<Scan>(source_, changes, since, request_.until,
                                 filter_ ? &*filter_ : nullptr);
  ordinal_ = 0;
  if (request_.nesting == nullptr) return OkStatus();
  QR_ASSIGN_OR_RETURN(const DatatypeFilter datatypes,
                      DatatypeFilter::Read(*source_.spaces.back().snapshot));
  nesting_ = std::make_unique<NestingFilter>(*request_.nesting, *source_.dictionary, datatypes);
  scan_->RestartIn(Permutation::kOspg);
  return OkStatus();
}

void RangeReader::EndScan() {
  if (nesting_ != nullptr && scan_->order() == Permutation::kOspg) {
    scan_->RestartIn(Permutation::kGspo);
    return;
  }
  scan_ = nullptr;
  sorter_->Finish();
}

StatusOr<bool> RangeReader::NestsQuadAtHand(ReadBudget* budget) {
  const IdQuad ids = scan_->quad();
  const TermId object = ids[2], graph = ids[3];
  const bool by_graph = scan_->order() == Permutation::kGspo;
  QR_ASSIGN_OR_RETURN(
      TermId first, by_graph ? nesting_->FirstGraphFrom(graph) : nesting_->FirstObjectFrom(object));
  if (first != (by_graph ? graph : object)) {
    budget->Spend(kWorkOfSeek);
    QR_RETURN_IF_ERROR(scan_->SkipTo(first));
    return false;
  }
  if (!by_graph) return true;
  // The scan by object may have found this quad already.
  QR_ASSIGN_OR_RETURN(first, nesting_->FirstObjectFrom(object));
  return first != object;
}

StatusOr<bool> RangeReader::WantsQuadAtHand(ReadBudget* budget) {
  bool wanted = !scan_->toggles().empty();
  if (!request_.wants_toggles()) {
    QR_ASSIGN_OR_RETURN(wanted, scan_->IsThereInTheEnd());
  }
  if (wanted && nesting_ != nullptr) {
    QR_ASSIGN_OR_RETURN(wanted, NestsQuadAtHand(budget));
  }
  if (!wanted || !filter_) return wanted;
  return filter_->Matches(scan_->quad(), *source_.dictionary);
}

Status RangeReader::SortOne(ReadBudget* budget) {
  QR_ASSIGN_OR_RETURN(const bool found, scan_->Next());
  if (!found) {
    EndScan();
    return OkStatus();
  }
  ++ordinal_;
  budget->Spend(scan_->TakeSkippedRows());
  QR_ASSIGN_OR_RETURN(const bool wanted, WantsQuadAtHand(budget));
  if (!wanted) return OkStatus();
  const Dictionary& terms = *source_.dictionary;
  const Partitioner& partitioner = source_.partitioner ? *source_.partitioner : terms.partitioner();
  QR_ASSIGN_OR_RETURN(const uint32_t bucket,
                      terms.BucketOfQuad(partitioner, scan_->quad(), &buckets_));
  if (!request_.buckets.Contains(bucket)) {
    return Aborted("the shard that begins at bucket ", request_.buckets.begin,
                   " has a quad of bucket ", bucket,
                   ", which `quadraft fsck` reports as misplaced");
  }
  const uint64_t key = QuadSorter::KeyOf(bucket, ordinal_);
  if (!sorter_->Takes(key)) return OkStatus();
  QR_ASSIGN_OR_RETURN(const bool there, scan_->IsThereInTheEnd());
  toggles_.clear();
  if (request_.wants_toggles()) PutToggles(&toggles_, request_.since, scan_->toggles());
  sorter_->Add(key, scan_->quad(), there, toggles_);
  return OkStatus();
}

bool RangeReader::AdvanceTo(uint32_t bucket) {
  const auto border = std::ranges::upper_bound(request_.borders, through_);
  at_border_ = border != request_.borders.end() && bucket >= *border;
  through_ = at_border_ ? *border : bucket;
  return !at_border_;
}

Status RangeReader::ReadSorted() {
  const std::optional<uint32_t> bucket = sorter_->NextPlace();
  if (!AdvanceTo(bucket.value_or(QuadSorter::PlaceOfKey(sorter_->end())))) return OkStatus();
  if (bucket) return sorter_->MoveNextTo(&chunk_);
  pass_from_ = sorter_->end();
  // A disk that has failed once is not used again, so that the next pass makes progress.
  if (sorter_->disk_failed()) source_.sort.disk = nullptr;
  sorter_.reset();
  return OkStatus();
}

}  // namespace quadraft::store
