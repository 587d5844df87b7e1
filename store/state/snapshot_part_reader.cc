#include "store/state/snapshot_part_reader.h"

#include <algorithm>
#include <span>

#include "core/base/mutant.h"
#include "store/read/term_id.h"
#include "store/state/quad_sorter.h"
#include "store/state/snapshot_chunk.h"

namespace quadraft::store {
namespace {

// What the steps cost, in the units of ReadBudget.
constexpr uint64_t kWorkOfSubject = 8, kWorkOfPointRead = 32;

// A long first pass counts for this much of the whole. That is less than its share of the time,
// because the size of a stream is extrapolated from its share and the bytes that were sent.
constexpr double kShareOfSorting = 0.05;

double Ratio(uint64_t part, uint64_t whole) {
  return whole == 0 ? 0 : static_cast<double>(part) / static_cast<double>(whole);
}

// Only IRIs and blank nodes have a bucket. Other ids are the same in both layouts.
StatusOr<Place> PlaceOfSubject(const Dictionary& dictionary, TermId subject) {
  const IdTag tag = TagOf(subject);
  if (tag != IdTag::kIri && tag != IdTag::kBlank) return PlaceOf(subject.value());
  QR_ASSIGN_OR_RETURN(const uint32_t bucket, dictionary.BucketOf(subject));
  return static_cast<Place>(tag) << kBucketBits | bucket;
}

}  // namespace

PartReader::PartReader(const SnapshotSource& source, const Part& part)
    : source_(source),
      part_(part),
      sorts_(part.ordered && source.dense),
      through_(part.base.from),
      sort_options_(source.sort),
      pass_from_(QuadSorter::KeyOf(part.base.from, 0)) {}

PartReader::PartReader(PartReader&&) noexcept = default;
PartReader::~PartReader() = default;

Status PartReader::Read(size_t bytes_target, ReadBudget* budget, ChunkBuilder* chunk) {
  while (!done_ && !budget->spent() && chunk->bytes() < bytes_target) {
    if (!merge_ && !sorter_) QR_RETURN_IF_ERROR(BeginScan());
    if (!sorts_) {
      QR_RETURN_IF_ERROR(ReadInRowOrder(budget, chunk));
    } else if (sorter_->busy()) {
      QR_ASSIGN_OR_RETURN(const uint64_t work, sorter_->Work());
      budget->Spend(work);
    } else if (merge_) {
      QR_RETURN_IF_ERROR(SortOne(budget));
    } else {
      QR_RETURN_IF_ERROR(ReadSorted(budget, chunk));
    }
  }
  if (!survey_.ended) survey_.was_long = true;
  return OkStatus();
}

// Runs that end before the receiver's version say nothing about what has changed since.
Status PartReader::BeginScan() {
  RunMerge& merge = merge_.emplace().present();
  ordinal_ = 0;
  survey_.rows = 0;
  for (const auto& run : source_.runs->recent) {
    merge.Add(RunCursor(*run, Permutation::kSpog, {}));
    survey_.rows += run->size();
  }
  for (const auto& run : source_.runs->stored) {
    if (part_.base.version != LogIndex() && run->newest.value() <= part_.since) {
      merges_all_runs_ = false;
      continue;
    }
    merge.AddPaced(RunCursor(*run, *source_.snapshot, Permutation::kSpog, {}));
    survey_.rows += run->whole().rows;
  }
  for (const RetiredSpace& space : source_.retired) {
    if (space.until.value() < part_.since) continue;
    merge_->AddRetired(space, *source_.snapshot);
    for (const auto& run : space.runs->stored) survey_.rows += run->whole().rows;
  }
  if (sorts_)
    sorter_ = std::make_unique<QuadSorter>(*source_.dictionary, sort_options_, pass_from_,
                                           QuadSorter::KeyOf(part_.end, 0));
  const uint64_t first[] = {sorts_ ? 0 : uint64_t{part_.base.from} << kPlaceShift};
  return merge_->SeekTo(first);
}

StatusOr<bool> PartReader::NextQuad(ReadBudget* budget) {
  QR_ASSIGN_OR_RETURN(const bool found, merge_->Next());
  if (!found) return false;
  ++ordinal_;
  const uint64_t rows = merge_->toggles().size() + merge_->TakeSkippedRows();
  budget->Spend(rows);
  if (!survey_.ended) survey_.rows_read += rows;
  return true;
}

// This needs neither the quad's place nor another read.
bool PartReader::MayBeNews() const {
  const Toggles& toggles = merge_->toggles();
  if (part_.base.version != LogIndex()) return toggles.back() > part_.since;
  if (toggles.size() % 2 == 1 || QR_MUTANT("snapshot-keeps-deleted")) return true;
  if (source_.timestamped) return toggles.back() > part_.since;
  return part_.base.begun != LogIndex() && toggles.back() > part_.base.begun.value();
}

// MayBeNews must be true.
StatusOr<PartReader::News> PartReader::NewsAt(Place place, ReadBudget* budget) const {
  bool there = merge_->toggles().size() % 2 == 1;
  if (part_.base.version == LogIndex()) {
    if (there || QR_MUTANT("snapshot-keeps-deleted")) return News::kThere;
    // Without versions, the receiver can only have such a quad at the place where a stream ended.
    return source_.timestamped || place == part_.base.from ? News::kGone : News::kNone;
  }
  if (!merges_all_runs_) {
    budget->Spend(kWorkOfPointRead);
    const IdQuad ids = QuadOf(merge_->ids(), Permutation::kSpog);
    QR_ASSIGN_OR_RETURN(there,
                        IsThere(*source_.runs, *source_.snapshot, ids, Timestamp(UINT64_MAX)));
  }
  if (there) return News::kThere;
  return QR_MUTANT("snapshot-forgets-removals") ? News::kNone : News::kGone;
}

IdQuad PartReader::QuadAtHand() const {
  IdQuad ids = QuadOf(merge_->ids(), Permutation::kSpog);
  if (QR_MUTANT("snapshot-loses-graphs")) ids[3] = kDefaultGraphId;
  return ids;
}

std::string_view PartReader::TogglesAtHand() {
  toggles_.clear();
  if (!source_.timestamped) return {};
  const Toggles& all = merge_->toggles();
  const auto above = std::upper_bound(all.begin(), all.end(), part_.since);
  PutToggles(&toggles_, Timestamp(part_.since), std::span(above, all.end()));
  return toggles_;
}

Status PartReader::ReadInRowOrder(ReadBudget* budget, ChunkBuilder* chunk) {
  QR_ASSIGN_OR_RETURN(const bool found, NextQuad(budget));
  done_ = !found || PlaceOf(merge_->ids()[0]) >= part_.end;
  if (done_) return OkStatus();
  through_ = PlaceOf(merge_->ids()[0]);
  if (!MayBeNews()) return OkStatus();
  QR_ASSIGN_OR_RETURN(const News news, NewsAt(through_, budget));
  if (news == News::kNone) return OkStatus();
  return chunk->Add(
      {.ids = QuadAtHand(), .there = news == News::kThere, .toggles = TogglesAtHand()});
}

Status PartReader::SortOne(ReadBudget* budget) {
  QR_ASSIGN_OR_RETURN(const bool found, NextQuad(budget));
  if (!found) {
    merge_.reset();
    sorter_->Finish();
    return OkStatus();
  }
  if (!MayBeNews()) return OkStatus();
  const TermId subject(merge_->ids()[0]);
  if (subject != subject_) {
    QR_ASSIGN_OR_RETURN(place_, PlaceOfSubject(*source_.dictionary, subject));
    subject_ = subject;
    budget->Spend(kWorkOfSubject);
  }
  if (place_ < part_.base.from || place_ >= part_.end) return OkStatus();
  const uint64_t key = QuadSorter::KeyOf(place_, ordinal_);
  const bool taken = sorter_->Takes(key);
  if (!survey_.ended) {
    ++survey_.candidates;
    survey_.examined += taken ? 1 : 0;
  }
  if (!taken) return OkStatus();
  QR_ASSIGN_OR_RETURN(const News news, NewsAt(place_, budget));
  if (news == News::kNone) return OkStatus();
  sorter_->Add(key, QuadAtHand(), news == News::kThere, TogglesAtHand());
  return OkStatus();
}

void PartReader::EndSurvey() {
  survey_.ended = true;
  survey_.bytes = sorter_->totals().bytes_added;
  survey_.examined -= sorter_->totals().quads_dropped;
}

Status PartReader::ReadSorted(ReadBudget* budget, ChunkBuilder* chunk) {
  if (!survey_.ended) EndSurvey();
  budget->Spend(1);
  const std::optional<Place> place = sorter_->NextPlace();
  if (!place) {
    EndPass();
    return OkStatus();
  }
  through_ = std::max(through_, *place);
  return sorter_->MoveNextTo(chunk);
}

// A disk that has failed once is not used again, so that the next pass makes progress.
void PartReader::EndPass() {
  pass_from_ = sorter_->end();
  done_ = pass_from_ >= QuadSorter::KeyOf(part_.end, 0);
  bytes_returned_ += sorter_->totals().bytes_returned;
  if (sorter_->disk_failed()) sort_options_.disk = nullptr;
  sorter_.reset();
}

// Sorted records count by their bytes, so that the share moves when a few quads hold most of them.
double PartReader::share_read() const {
  if (done_) return 1;
  const double scanned = std::min(1.0, Ratio(survey_.rows_read, survey_.rows));
  // The rows before a part's first place are not counted anywhere.
  if (!sorts_) return part_.base.from == 0 ? scanned : 0;
  const uint64_t bytes = bytes_returned_ + (sorter_ ? sorter_->totals().bytes_returned : 0);
  const double returned =
      std::min(1.0, Ratio(bytes, survey_.bytes) * Ratio(survey_.examined, survey_.candidates));
  if (!survey_.was_long) return returned;
  return kShareOfSorting * scanned + (1 - kShareOfSorting) * returned;
}

}  // namespace quadraft::store
