#include "store/conversion/conversion_terms.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "store/dictionary/packed_terms.h"
#include "store/dictionary/term_block.h"
#include "store/kv/layout.h"
#include "store/runs/orders.h"

namespace quadraft::store {
namespace {

// A step ends with the block that takes its terms above this size.
constexpr size_t kConvertedTermBytesMax = 8u << 20;

static_assert(kPackedTermsPerBlock % kTermsPerBlock == 0);

}  // namespace

StatusOr<uint64_t> TermConversion::NextSequenceIn(const KvStore& kv) {
  QR_ASSIGN_OR_RETURN(const Dictionary::Extent extent, Dictionary::ReadExtent(kv));
  return extent.next;
}

StatusOr<std::unique_ptr<TermConversion>> TermConversion::Begin(KvStore& kv,
                                                                const Dictionary::Options& options,
                                                                Sweeper& sweeper) {
  std::unique_ptr<TermConversion> terms(new TermConversion(kv));
  QR_ASSIGN_OR_RETURN(const Dictionary::Extent old, Dictionary::ReadExtent(kv));
  const Dictionary::Extent dense{.next = old.next, .blocks_from = 0, .layout = Layout::kDense};
  terms->old_.reset(new Dictionary(kv, options, old));
  QR_RETURN_IF_ERROR(terms->old_->LoadPartitioner());
  terms->dense_.reset(new Dictionary(kv, options, dense));
  terms->end_ = old.next;
  if (old.next == Dictionary::Extent().next) {
    // After a crash such a store may be opened as a dense one, whose terms a marker would remove.
    terms->written_end_ = old.next;
  } else {
    KvBatch batch;
    batch.Put(OldSpaceKey(kDictionaryGroup, kDenseDictionarySpace), {});
    QR_RETURN_IF_ERROR(kv.Write(&batch, /*sync=*/false));
  }
  RunStore::Hooks hooks{
      .on_old_run = [&sweeper](SpaceId space, RunId run) { sweeper.AddRun(space, run); },
      .on_change = [] {}};
  QR_ASSIGN_OR_RETURN(terms->index_, RunStore::Open(kv, kDictionaryGroup, kDenseDictionarySpace,
                                                    {.shape = kDenseIndexShape}, std::move(hooks)));
  return terms;
}

StatusOr<bool> TermConversion::Step(size_t items) {
  if (written_end_ == end_) return CheckIndex(items);
  QR_RETURN_IF_ERROR(WriteTerms(items));
  return false;
}

Status TermConversion::WriteTerms(size_t terms_max) {
  KvBatch batch;
  std::vector<Row> rows;
  std::vector<std::string> terms;
  const uint64_t step_end = std::min<uint64_t>(end_, written_end_ + terms_max);
  for (size_t bytes = 0; written_end_ < step_end && bytes < kConvertedTermBytesMax;) {
    const uint64_t first = written_end_;
    written_end_ = std::min(end_, first + kPackedTermsPerBlock);
    QR_RETURN_IF_ERROR(ReadOldTerms(first, written_end_, &terms));
    for (size_t slot = 0; slot < terms.size(); ++slot) {
      if (terms[slot].empty()) continue;
      bytes += terms[slot].size();
      rows.push_back(DenseIndexRow(dense_->options_.fingerprint(terms[slot]), first + slot));
    }
    const std::vector<std::string_view> views(terms.begin(), terms.end());
    batch.Put(PackedTermsKey(first / kPackedTermsPerBlock), EncodePackedTerms(views));
  }
  QR_RETURN_IF_ERROR(kv_.Write(&batch, /*sync=*/false));
  return rows.empty() ? OkStatus() : WriteIndexRun(std::move(rows));
}

// Sets *terms to those of the sequence numbers in [first, end), with empty ones for unused numbers.
Status TermConversion::ReadOldTerms(uint64_t first, uint64_t end,
                                    std::vector<std::string>* terms) const {
  terms->clear();
  uint64_t sequence = first;
  // The oldest terms have a key each. The numbers between the last of them and the first block have
  // none. Any other missing term shows when the quads are checked.
  for (; sequence < std::min(end, old_->blocks_from_); ++sequence)
    QR_RETURN_IF_ERROR(kv_.Get(TermKey(sequence), &terms->emplace_back()).status());
  for (; sequence < end; sequence += kTermsPerBlock) {
    TermBlock block;
    QR_RETURN_IF_ERROR(old_->ReadBlock(sequence / kTermsPerBlock, &block));
    // A flush that was cut short may have left more.
    const uint64_t count = std::min(kTermsPerBlock, end - sequence);
    if (block.terms.size() < count)
      return DataLoss("dictionary: block ", sequence / kTermsPerBlock, " has too few terms");
    for (size_t slot = 0; slot < count; ++slot) terms->emplace_back(block.terms[slot]);
  }
  return OkStatus();
}

Status TermConversion::WriteIndexRun(std::vector<Row> rows) {
  std::sort(rows.begin(), rows.end(),
            [](const Row& a, const Row& b) { return IdsBelow(a.ids, b.ids); });
  for (const Row& row : rows) written_.AddRow(row);
  RunWriter writer = index_->NewRun(rows.size());
  QR_RETURN_IF_ERROR(writer.Begin());
  QR_RETURN_IF_ERROR(writer.AddAll(rows));
  QR_RETURN_IF_ERROR(writer.EndPermutation());
  KvBatch nothing;
  return index_->Add(&writer, &nothing);
}

StatusOr<bool> TermConversion::CheckIndex(size_t rows_max) {
  const auto check = [this](const KeyIds& ids, std::span<const uint64_t> toggles) {
    for (const uint64_t at : toggles) read_back_.AddRow({ids, at});
    return OkStatus();
  };
  QR_ASSIGN_OR_RETURN(const bool ended, pass_.Next(kv_, index_->runs(), rows_max, check));
  if (!ended || read_back_ == written_) return ended;
  return DataLoss("dictionary: ", written_.count, " rows of its index were written, and ",
                  read_back_.count, " others were read back");
}

void TermConversion::PutSwitch(KvBatch* batch) const {
  batch->Put(NextTermKey(), EncodeDenseExtent(end_));
  batch->Delete(OldSpaceKey(kDictionaryGroup, kDenseDictionarySpace));
  batch->Put(OldSpaceKey(kDictionaryGroup, kDictionarySpace), {});
}

}  // namespace quadraft::store
