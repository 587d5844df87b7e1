// The sort key of a quad is its place, followed by its ordinal in the scan. A record has the key of
// its first quad, and exists only in memory and in the sorter's file:
//
//   record := subject:term quad+
//   quad   := there (1) predicate:term object:term graph:term toggles (with their length)
//   term   := id (varint, rotated so that the tag is last) encoding (with its length)
//
// An encoding is empty if the term is cheap to look up in any order, or the record has just had it.
#include "store/state/snapshot_part_reader.h"

#include <algorithm>
#include <bit>
#include <span>

#include "core/base/bytes.h"
#include "core/base/check.h"
#include "core/base/mutant.h"
#include "store/read/term_id.h"
#include "store/state/snapshot_chunk.h"

namespace quadraft::store {
namespace {

constexpr int kOrdinalBits = 44;
constexpr int kIdTagBits = 64 - kIdValueBits;
constexpr size_t kRecordBytesTarget = 4096;

// What the steps cost, in the units of ReadBudget.
constexpr uint64_t kWorkOfSubject = 8, kWorkOfQuad = 8, kWorkOfPointRead = 32;
constexpr uint64_t kBytesPerWork = 32;
constexpr uint64_t kWorkOfMakingRoom = 64u << 10;

// A long first pass counts for this much of the whole. That is less than its share of the time,
// because the size of a stream is extrapolated from its share and the bytes that were sent.
constexpr double kShareOfSorting = 0.05;

uint64_t SortKey(Place place, uint64_t ordinal) {
  return uint64_t{place} << kOrdinalBits | ordinal;
}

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

// The sorter's checksums have vouched for these bytes.
std::string_view TakeBytes(std::string_view* record) {
  std::string_view bytes;
  const bool whole = GetLengthPrefixed(record, &bytes);
  QR_CHECK(whole);
  return bytes;
}

TermId TakeId(std::string_view* record) {
  uint64_t rotated = 0;
  const bool whole = GetVarint(record, &rotated);
  QR_CHECK(whole);
  return TermId(std::rotr(rotated, kIdTagBits));
}

}  // namespace

PartReader::PartReader(const SnapshotSource& source, const Part& part)
    : source_(source),
      part_(part),
      sorts_(part.ordered && source.dense),
      through_(part.base.from),
      sort_options_(source.sort),
      pass_from_(SortKey(part.base.from, 0)) {}

Status PartReader::Read(size_t bytes_target, ReadBudget* budget, ChunkBuilder* chunk) {
  while (!done_ && !budget->spent() && chunk->bytes() < bytes_target) {
    if (!merge_ && !sorter_) QR_RETURN_IF_ERROR(BeginScan());
    if (!sorts_) {
      QR_RETURN_IF_ERROR(ReadInRowOrder(budget, chunk));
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
  if (sorts_) sorter_.emplace(sort_options_, pass_from_, SortKey(part_.end, 0));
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

// A record is closed before the sorter makes room, because the window may then end at its key.
Status PartReader::SortOne(ReadBudget* budget) {
  if (sorter_->full()) {
    sorter_->MakeRoom();
    budget->Spend(
        std::min<uint64_t>(kWorkOfMakingRoom, sort_options_.memory_bytes / kBytesPerWork));
    return OkStatus();
  }
  if (queue_.due()) return RecordQueued(budget);
  QR_ASSIGN_OR_RETURN(const bool found, NextQuad(budget));
  if (!found) {
    queue_.Flush();
    if (queue_.due()) return OkStatus();
    CloseRecord();
    merge_.reset();
    survey_.ended = true;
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
  const uint64_t key = SortKey(place_, ordinal_);
  const bool taken = sorter_->Takes(key);
  if (!survey_.ended) {
    ++survey_.candidates;
    survey_.examined += taken ? 1 : 0;
  }
  if (!taken) return OkStatus();
  QR_ASSIGN_OR_RETURN(const News news, NewsAt(place_, budget));
  if (news == News::kNone) return OkStatus();
  // Without a disk, bare ids need far fewer passes, which pays for reading the terms at random.
  queue_.Push({QuadAtHand(), key, news == News::kThere, std::string(TogglesAtHand())},
              /*with_terms=*/sorter_->may_spill());
  return OkStatus();
}

Status PartReader::RecordQueued(ReadBudget* budget) {
  QR_ASSIGN_OR_RETURN(const QueuedQuad* const quad, queue_.Pop());
  // The window may have narrowed since the quad was scanned.
  if (!sorter_->Takes(quad->key)) {
    if (!survey_.ended) --survey_.examined;
    return OkStatus();
  }
  if (quad->ids[0] != recorded_[0] || record_.size() >= kRecordBytesTarget) CloseRecord();
  const size_t before = record_.size();
  const auto append_term = [&](size_t i) {
    PutVarint(&record_, std::rotl(quad->ids[i].value(), kIdTagBits));
    PutLengthPrefixed(&record_, quad->ids[i] != recorded_[i] && sorter_->may_spill()
                                    ? queue_.term(i)
                                    : std::string_view());
  };
  if (record_.empty()) {
    record_key_ = quad->key;
    recorded_ = {};
    append_term(0);
  }
  record_.push_back(quad->there ? 1 : 0);
  for (size_t i = 1; i < quad->ids.size(); ++i) append_term(i);
  PutLengthPrefixed(&record_, quad->toggles);
  recorded_ = quad->ids;
  budget->Spend(kWorkOfQuad + (record_.size() - before) / kBytesPerWork);
  if (sorter_->full()) CloseRecord();
  return OkStatus();
}

void PartReader::CloseRecord() {
  if (record_.empty()) return;
  sorter_->Add(record_key_, record_);
  if (!survey_.ended) survey_.bytes += record_.size();
  record_.clear();
}

// A chunk may end within a record, so each quad brings its subject along.
Status PartReader::ReadSorted(ReadBudget* budget, ChunkBuilder* chunk) {
  budget->Spend(1);
  if (unread_.bytes.empty()) {
    const std::optional<SnapshotSorter::Record> record = sorter_->Next();
    if (!record) {
      EndPass();
      return OkStatus();
    }
    unread_ = *record;
    unread_subject_ = TakeId(&unread_.bytes);
    unread_subject_term_ = TakeBytes(&unread_.bytes);
    bytes_returned_ += record->bytes.size() - unread_.bytes.size();
    through_ = std::max(through_, static_cast<Place>(record->key >> kOrdinalBits));
  }
  std::string_view& rest = unread_.bytes;
  const size_t before = rest.size();
  ChunkBuilder::Change change{.ids = {unread_subject_},
                              .there = rest.front() != 0,
                              .rank = unread_.key & ((uint64_t{1} << kOrdinalBits) - 1)};
  rest.remove_prefix(1);
  if (!unread_subject_term_.empty()) chunk->AddTerm(unread_subject_, unread_subject_term_);
  for (size_t i = 1; i < change.ids.size(); ++i) {
    change.ids[i] = TakeId(&rest);
    if (const std::string_view term = TakeBytes(&rest); !term.empty())
      chunk->AddTerm(change.ids[i], term);
  }
  change.toggles = TakeBytes(&rest);
  bytes_returned_ += before - rest.size();
  return chunk->Add(change);
}

// A disk that has failed once is not used again, so that the next pass makes progress.
void PartReader::EndPass() {
  pass_from_ = sorter_->end();
  done_ = pass_from_ >= SortKey(part_.end, 0);
  if (sorter_->disk_failed()) sort_options_.disk = nullptr;
  sorter_.reset();
}

// Sorted records count by their bytes, so that the share moves when a few quads hold most of them.
double PartReader::share_read() const {
  if (done_) return 1;
  const double scanned = std::min(1.0, Ratio(survey_.rows_read, survey_.rows));
  // The rows before a part's first place are not counted anywhere.
  if (!sorts_) return part_.base.from == 0 ? scanned : 0;
  const double returned = std::min(
      1.0, Ratio(bytes_returned_, survey_.bytes) * Ratio(survey_.examined, survey_.candidates));
  if (!survey_.was_long) return returned;
  return kShareOfSorting * scanned + (1 - kShareOfSorting) * returned;
}

}  // namespace quadraft::store
