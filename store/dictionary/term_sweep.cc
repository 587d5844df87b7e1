#include "store/dictionary/term_sweep.h"

#include <algorithm>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/sim_points.h"
#include "store/dictionary/packed_terms.h"
#include "store/kv/keys.h"

namespace quadraft::store {
namespace {

// A slice ends at the first of these limits. The last two bound the work on the loop.
constexpr size_t kSweptBlocksPerSlice = 2048;
constexpr size_t kSweptTermBytesPerSlice = 4u << 20;
constexpr size_t kRewrittenBlocksPerSlice = 256;

StatusOr<uint64_t> NumberOfPackedBlock(std::string_view key) {
  if (key.size() != PackedTermsKey(0).size())
    return DataLoss("dictionary: malformed key of a block");
  return LoadBigEndian64(key.data() + 1);
}

}  // namespace

TermSweep::TermSweep(DictionaryWriter& writer)
    : writer_(writer),
      dictionary_(*writer.dictionary_),
      end_(writer.next_sequence()),
      marks_(std::make_shared<TermMarks>(end_)) {
  QR_CHECK(writer_.marks_ == nullptr && dictionary_.layout() == Layout::kDense);
  writer_.marks_ = marks_.get();
}

TermSweep::~TermSweep() {
  // Views keep the marks, and writers no longer set them.
  marks_->MarkFrom(swept_);
  writer_.marks_ = nullptr;
  dictionary_.SetUsedTerms(nullptr);
}

void TermSweep::HideUnmarked() { dictionary_.SetUsedTerms(marks_); }

bool TermSweep::IsAllMarked(uint64_t number) const {
  for (uint64_t slot = 0; slot < kPackedTermsPerBlock; ++slot) {
    if (!marks_->Has(number * kPackedTermsPerBlock + slot)) return false;
  }
  return true;
}

TermSweep::Rewrite TermSweep::RewriteOf(uint64_t number, TermBlock* block, bool open) const {
  Rewrite rewrite{.number = number};
  bool empty = true;
  uint64_t sequence = number * kPackedTermsPerBlock;
  for (std::string_view& term : block->terms) {
    if (!term.empty() && !marks_->Has(sequence)) {
      rewrite.unused.push_back({sequence, dictionary_.options_.fingerprint(term)});
      term = {};
    }
    empty &= term.empty();
    ++sequence;
  }
  if (open || !empty) rewrite.bytes = EncodePackedTerms(block->terms);
  return rewrite;
}

// The blocks before the one with end() are complete, so nothing else writes them.
Status TermSweep::PrepareSlice() {
  const uint64_t last = dictionary_.BlockOf(end_);
  const std::string last_key = PackedTermsKey(last);
  size_t blocks_left = SIM_MAYBE("short-term-sweep") ? 1 : kSweptBlocksPerSlice;
  size_t bytes = 0;
  slice_.clear();
  TermBlock block;
  const auto it = dictionary_.kv_->NewIterator(/*fill_cache=*/false);
  for (it->Seek(PackedTermsKey(slice_end_)); it->Valid() && it->key() < last_key; it->Next()) {
    QR_ASSIGN_OR_RETURN(const uint64_t number, NumberOfPackedBlock(it->key()));
    if (blocks_left-- == 0 || bytes >= kSweptTermBytesPerSlice ||
        slice_.size() == kRewrittenBlocksPerSlice) {
      slice_end_ = number;
      return OkStatus();
    }
    if (IsAllMarked(number)) continue;
    QR_RETURN_IF_ERROR(dictionary_.DecodeTerms(number, it->value(), &block));
    bytes += block.bytes.size();
    Rewrite rewrite = RewriteOf(number, &block, /*open=*/false);
    if (!rewrite.unused.empty() || !rewrite.bytes) slice_.push_back(std::move(rewrite));
  }
  slice_end_ = last;
  return it->status();
}

Status TermSweep::WriteSlice() {
  const uint64_t slice_end = slice_end_ * kPackedTermsPerBlock;
  if (swept_ == slice_end) return WriteLastBlock();
  QR_RETURN_IF_ERROR(RepeatRevived());
  KvBatch batch;
  QR_RETURN_IF_ERROR(Commit(&batch));
  swept_ = slice_end;
  return OkStatus();
}

// A writer may have used a term since the worker found it unmarked.
Status TermSweep::RepeatRevived() {
  const auto revived = [this](const UnusedTerm& term) { return marks_->Has(term.sequence); };
  TermBlock block;
  for (Rewrite& rewrite : slice_) {
    if (std::ranges::none_of(rewrite.unused, revived)) continue;
    SIM_SOMETIMES(true, "term-revived-during-sweep");
    QR_RETURN_IF_ERROR(dictionary_.ReadBlock(rewrite.number, &block));
    rewrite = RewriteOf(rewrite.number, &block, /*open=*/false);
  }
  return OkStatus();
}

// Flushes write this block too, so it waits for a moment between two of them. It also removes the
// terms that a flush had written behind the end of the dictionary when the process ended.
Status TermSweep::WriteLastBlock() {
  QR_ASSIGN_OR_RETURN(const bool flushed, writer_.FlushSlice(end_));
  if (!flushed) return OkStatus();
  const uint64_t number = slice_end_, stored = writer_.stored_;
  const uint64_t blocks = stored == 1 ? 0 : dictionary_.BlockOf(stored - 1) + 1;
  const bool open = number == dictionary_.BlockOf(stored);
  TermBlock block;
  if (number < blocks) {
    QR_RETURN_IF_ERROR(dictionary_.ReadBlock(number, &block));
    if (open) block.terms.resize(dictionary_.SlotOf(stored));
    slice_.push_back(RewriteOf(number, &block, open));
  }
  KvBatch batch;
  const auto it = dictionary_.kv_->NewIterator(/*fill_cache=*/false);
  for (it->Seek(PackedTermsKey(blocks)); it->Valid() && it->key().starts_with(kPackedTermsKind);
       it->Next()) {
    batch.Delete(it->key());
  }
  QR_RETURN_IF_ERROR(it->status());
  QR_RETURN_IF_ERROR(Commit(&batch));
  if (open && number < blocks) writer_.tail_.assign(block.terms.begin(), block.terms.end());
  swept_ = end_;
  done_ = true;
  return OkStatus();
}

Status TermSweep::Commit(KvBatch* batch) {
  const std::vector<Rewrite> slice = std::exchange(slice_, {});
  std::vector<Row> rows;
  for (const Rewrite& rewrite : slice) {
    if (rewrite.bytes) {
      batch->Put(PackedTermsKey(rewrite.number), *rewrite.bytes);
    } else {
      batch->Delete(PackedTermsKey(rewrite.number));
    }
    for (const UnusedTerm& term : rewrite.unused)
      rows.push_back(DenseIndexRow(term.fingerprint, term.sequence));
  }
  if (rows.empty()) return batch->count() == 0 ? OkStatus() : writer_.kv_->Write(batch, false);

  // The caches go first, because an error below may come after the batch was written.
  ++writer_.removals_;
  for (const Rewrite& rewrite : slice) {
    dictionary_.cache().Erase(dictionary_.blocks_owner_, rewrite.number);
    dictionary_.cache().Erase(dictionary_.blocks_owner_, KeyOfComparable(rewrite.number));
    dictionary_.ForgetSummaries(rewrite.number);
    for (const UnusedTerm& term : rewrite.unused) dictionary_.cache_.EraseByTerm(term.fingerprint);
  }
  std::sort(rows.begin(), rows.end());
  RunWriter run = writer_.runs_->NewRun(rows.size());
  QR_RETURN_IF_ERROR(run.Begin());
  QR_RETURN_IF_ERROR(run.AddAll(rows));
  QR_RETURN_IF_ERROR(run.EndPermutation());
  writer_.failed_.Update(writer_.runs_->Add(&run, batch));
  SIM_SOMETIMES(true, "terms-forgotten");
  forgotten_ += rows.size();
  return writer_.failed_;
}

}  // namespace quadraft::store
