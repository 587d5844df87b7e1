// A record has the key of its first quad, and exists only in memory and in the sorter's file:
//
//   record := subject:term quad+
//   quad   := flags (1) predicate:term object:term graph:term toggles (with their length)
//   term   := id (varint, rotated so that the tag is last) encoding (with its length)
//
// An encoding is empty if the term is looked up later, or the quad before has the same one.
#include "store/state/quad_sorter.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/check.h"
#include "core/base/sim_points.h"
#include "store/dictionary/packed_terms.h"
#include "store/read/term_id.h"

namespace quadraft::store {
namespace {

constexpr size_t kSubjectAt = 0, kPredicateAt = 1, kObjectAt = 2, kGraphAt = 3;
// Predicates are few, so a chunk looks each one up by itself.
constexpr std::array<size_t, 3> kSortedPositions = {kSubjectAt, kObjectAt, kGraphAt};

constexpr char kIsThere = 1, kIsRequested = 2;
constexpr int kIdTagBits = 64 - kIdValueBits;
constexpr size_t kRecordBytesTarget = 4096;
constexpr uint64_t kNearTermsMax = 8 * kPackedTermsPerBlock;
constexpr size_t kScannedQuadsMax = 512;
// Records of this size have several hundred far objects, which are looked up together.
constexpr size_t kReadAheadBytes = 16u << 10;

// These are the costs of the steps, in the units of ReadBudget.
constexpr uint64_t kWorkOfQuad = 8, kBytesPerWork = 32, kWorkOfMakingRoom = 64u << 10;

// The sorter's checksums have vouched for the bytes that these two read.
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

QuadSorter::QuadSorter(const Dictionary& dictionary, const SnapshotSortOptions& options,
                       uint64_t from, uint64_t to)
    : memory_bytes_(options.memory_bytes),
      records_(options, from, to),
      terms_(TermsOf(dictionary)) {
  if (options.sorts_far_terms) far_.emplace(dictionary, options);
}

// An object is near if it lies within a few blocks of the last one with the same predicate.
bool QuadSorter::IsNear(const IdQuad& ids) {
  const uint64_t own = SequenceOf(ids[kObjectAt]);
  const uint64_t last =
      std::exchange(last_objects_[ids[kPredicateAt].value() % kPredicateSlots], own);
  return std::max(own, last) - std::min(own, last) <= kNearTermsMax && !SIM_MAYBE("far-objects");
}

// Without a disk, bare ids need far fewer passes, which pays for reading all terms at random.
void QuadSorter::Add(uint64_t key, const IdQuad& ids, bool there, std::string_view toggles) {
  Scanned& quad = scanned_.emplace_back(
      Scanned{.key = key, .ids = ids, .there = there, .toggle_bytes = toggles.size()});
  scanned_toggles_ += toggles;
  if (!records_.may_spill()) return;
  for (const size_t at : kSortedPositions) {
    quad.carried[at] = HasSequence(ids[at]) && (at != kObjectAt || IsNear(ids));
    quad.queued[at] = quad.carried[at] && std::exchange(last_queued_[at], ids[at]) != ids[at];
    if (quad.queued[at]) terms_.Push(ids[at]);
  }
}

void QuadSorter::Finish() { phase_ = Phase::kRecordingLast; }

bool QuadSorter::busy() const {
  if (far_ && far_->busy()) return true;
  if (phase_ != Phase::kAdding) return phase_ == Phase::kRecordingLast;
  return records_.full() || scanned_.size() == kScannedQuadsMax;
}

StatusOr<uint64_t> QuadSorter::Work() {
  const uint64_t of_room = std::min<uint64_t>(kWorkOfMakingRoom, memory_bytes_ / kBytesPerWork);
  if (far_ && far_->busy()) {
    QR_ASSIGN_OR_RETURN(const size_t terms, far_->Work());
    return terms > 0 ? terms * kWorkOfQuad : of_room;
  }
  if (records_.full()) {
    records_.MakeRoom();
    return of_room;
  }
  if (!scanned_.empty()) return RecordScanned();
  CloseRecord();
  records_.Finish();
  if (far_) far_->Finish();
  phase_ = Phase::kSorted;
  return uint64_t{0};
}

StatusOr<uint64_t> QuadSorter::RecordScanned() {
  const Scanned& quad = scanned_[next_scanned_++];
  for (const size_t at : kSortedPositions) {
    if (!quad.queued[at]) continue;
    QR_ASSIGN_OR_RETURN(last_terms_[at], terms_.Pop());
  }
  const uint64_t bytes_before = totals_.bytes_added + record_.size();
  if (Takes(quad.key)) {
    Record(quad, std::string_view(scanned_toggles_).substr(next_toggle_, quad.toggle_bytes));
  } else {
    ++totals_.quads_dropped;
  }
  next_toggle_ += quad.toggle_bytes;
  if (next_scanned_ == scanned_.size()) {
    scanned_.clear();
    scanned_toggles_.clear();
    next_scanned_ = next_toggle_ = 0;
  }
  return kWorkOfQuad + (totals_.bytes_added + record_.size() - bytes_before) / kBytesPerWork;
}

// A record is closed before the sorter makes room, because the window may then end at its key.
void QuadSorter::Record(const Scanned& quad, std::string_view toggles) {
  if (quad.ids[kSubjectAt] != last_recorded_[kSubjectAt] ||
      PlaceOfKey(quad.key) != PlaceOfKey(record_key_) || record_.size() >= kRecordBytesTarget)
    CloseRecord();
  const auto append_term = [&](size_t at) {
    const bool carries =
        quad.carried[at] && quad.ids[at] != last_recorded_[at] && records_.may_spill();
    PutVarint(&record_, std::rotl(quad.ids[at].value(), kIdTagBits));
    PutLengthPrefixed(&record_, carries ? std::string_view(last_terms_[at]) : std::string_view());
  };
  if (record_.empty()) {
    record_key_ = quad.key;
    last_recorded_ = {};
    append_term(kSubjectAt);
  }
  const TermId object = quad.ids[kObjectAt];
  const bool requested = far_ && !quad.carried[kObjectAt] && HasSequence(object) &&
                         records_.may_spill() && far_->Request(quad.key, object);
  record_.push_back(
      static_cast<char>((quad.there ? kIsThere : 0) | (requested ? kIsRequested : 0)));
  for (size_t at = 1; at < quad.ids.size(); ++at) append_term(at);
  PutLengthPrefixed(&record_, toggles);
  last_recorded_ = quad.ids;
  if (records_.full()) CloseRecord();
}

void QuadSorter::CloseRecord() {
  if (record_.empty()) return;
  records_.Add(record_key_, record_);
  totals_.bytes_added += record_.size();
  record_.clear();
}

void QuadSorter::ReadAhead() {
  read_ahead_.clear();
  sorted_.clear();
  next_sorted_ = 0;
  while (read_ahead_.size() < kReadAheadBytes) {
    const std::optional<SnapshotSorter::Record> record = records_.Next();
    if (!record) break;
    PutFixed<uint64_t>(&read_ahead_, record->key);
    PutLengthPrefixed(&read_ahead_, record->bytes);
  }
  std::string_view rest = read_ahead_;
  for (uint64_t key = 0; GetFixed(&rest, &key);) ParseRecord(key, TakeBytes(&rest));
}

void QuadSorter::ParseRecord(uint64_t key, std::string_view record) {
  size_t unread = record.size();
  Sorted quad{.record_key = key};
  IdQuad before{};
  quad.ids[kSubjectAt] = TakeId(&record);
  quad.terms[kSubjectAt] = TakeBytes(&record);
  while (!record.empty()) {
    quad.there = (record.front() & kIsThere) != 0;
    quad.requested = (record.front() & kIsRequested) != 0;
    record.remove_prefix(1);
    for (size_t at = 1; at < quad.ids.size(); ++at) {
      quad.ids[at] = TakeId(&record);
      quad.terms[at] = TakeBytes(&record);
    }
    quad.toggles = TakeBytes(&record);
    quad.bytes = std::exchange(unread, record.size()) - record.size();
    for (const size_t at : kSortedPositions) {
      quad.queued[at] = quad.terms[at].empty() && quad.ids[at] != before[at] &&
                        HasSequence(quad.ids[at]) && !(at == kObjectAt && quad.requested);
      if (quad.queued[at]) terms_.Push(quad.ids[at]);
    }
    before = quad.ids;
    sorted_.push_back(quad);
  }
}

std::optional<uint32_t> QuadSorter::NextPlace() {
  if (next_sorted_ == sorted_.size()) ReadAhead();
  if (sorted_.empty()) return std::nullopt;
  return PlaceOfKey(sorted_[next_sorted_].record_key);
}

// The chunk looks up any term that it is not given, as when it begins within a record.
Status QuadSorter::MoveNextTo(ChunkBuilder* chunk) {
  const Sorted& quad = sorted_[next_sorted_++];
  for (const size_t at : kSortedPositions) {
    std::string_view term = quad.terms[at];
    if (quad.queued[at]) {
      QR_ASSIGN_OR_RETURN(term, terms_.Pop());
    } else if (at == kObjectAt && quad.requested && far_) {
      term = far_->Take(quad.record_key, quad.ids[at]);
    }
    if (!term.empty()) chunk->AddTerm(quad.ids[at], term);
  }
  totals_.bytes_returned += quad.bytes;
  return chunk->Add({.ids = quad.ids,
                     .there = quad.there,
                     .rank = quad.record_key - KeyOf(PlaceOfKey(quad.record_key), 0),
                     .toggles = quad.toggles});
}

}  // namespace quadraft::store
