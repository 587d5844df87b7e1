// Both kinds of record begin with the id (8). A request goes on with its key (8), and is sorted by
// the id's sequence number. The other kind goes on with the encoded term, and has that key.
#include "store/state/far_terms.h"

#include "core/base/bytes.h"
#include "core/base/sim_points.h"

namespace quadraft::store {
namespace {

// The records are small, so even this part of the memory takes ten milliseconds to sort.
constexpr size_t kMemoryPartOfEachSort = 4;
constexpr size_t kWaitingRequestsMax = 512;
// Reading a longer term at random costs little more than sorting it would.
constexpr size_t kSortedTermBytesMax = 1024;

SnapshotSortOptions OptionsOfEachSort(SnapshotSortOptions options) {
  options.memory_bytes /= kMemoryPartOfEachSort;
  return options;
}

}  // namespace

FarTerms::FarTerms(const Dictionary& dictionary, const SnapshotSortOptions& options)
    : requests_(std::in_place, OptionsOfEachSort(options), 0, UINT64_MAX),
      queue_(TermsOf(dictionary)),
      terms_(OptionsOfEachSort(options), 0, UINT64_MAX) {}

bool FarTerms::Request(uint64_t key, TermId id) {
  if (!requests_ || !requests_->may_spill()) return false;
  record_.clear();
  PutFixed<uint64_t>(&record_, id.value());
  PutFixed<uint64_t>(&record_, key);
  requests_->Add(SequenceOf(id), record_);
  return true;
}

void FarTerms::Finish() {
  requests_ended_ = true;
  if (requests_) requests_->Finish();
}

StatusOr<size_t> FarTerms::Work() {
  if (!requests_) return size_t{0};
  if (SnapshotSorter& filled = requests_ended_ ? terms_ : *requests_; filled.full()) {
    filled.MakeRoom();
    return size_t{0};
  }
  if (next_waiting_ == waiting_.size()) {
    waiting_.clear();
    next_waiting_ = 0;
    while (waiting_.size() < kWaitingRequestsMax) {
      const std::optional<SnapshotSorter::Record> request = requests_->Next();
      if (!request) break;
      const TermId id(LoadFixed<uint64_t>(request->bytes.data()));
      waiting_.emplace_back(LoadFixed<uint64_t>(request->bytes.data() + sizeof(uint64_t)), id);
      queue_.Push(id);
    }
  }
  if (waiting_.empty()) {
    requests_.reset();
    terms_.Finish();
    return size_t{0};
  }
  const size_t first = next_waiting_;
  while (next_waiting_ < waiting_.size() && !terms_.full()) {
    const auto [key, id] = waiting_[next_waiting_++];
    QR_ASSIGN_OR_RETURN(const std::string_view term, queue_.Pop());
    if (term.size() > kSortedTermBytesMax || !terms_.Takes(key)) continue;
    record_.clear();
    PutFixed<uint64_t>(&record_, id.value());
    record_ += term;
    terms_.Add(key, record_);
  }
  return next_waiting_ - first;
}

std::string_view FarTerms::Take(uint64_t key, TermId id) {
  if (!next_term_) next_term_ = terms_.Next();
  while (next_term_ && next_term_->key < key) next_term_ = terms_.Next();
  if (!next_term_ || LoadFixed<uint64_t>(next_term_->bytes.data()) != id.value()) return {};
  SIM_SOMETIMES(true, "far-term-sorted");
  const std::string_view term = next_term_->bytes.substr(sizeof(uint64_t));
  next_term_.reset();
  return term;
}

}  // namespace quadraft::store
