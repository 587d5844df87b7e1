// The part of Dictionary that caches a summary of each literal (docs/adr/0032-value-indexes.md).
#include <array>
#include <memory>
#include <utility>
#include <vector>

#include "store/dictionary/dictionary.h"
#include "store/dictionary/packed_terms.h"

namespace quadraft::store {
namespace {

constexpr uint64_t kSummariesPerPage = 1024;
static_assert(kSummariesPerPage % kPackedTermsPerBlock == 0);
// One call remembers so many pages, which spares it most visits to the cache.
constexpr size_t kRememberedPages = 128;
// A call cannot be interrupted, so it computes no more summaries once it has read so many bytes.
constexpr size_t kSummarizedBytesMax = 8u << 20;

// A page has the summaries of consecutive sequence numbers. A slot is zero until a query asks for
// it. Threads that race for a slot write the same word.
struct SummaryPage {
  mutable std::array<std::atomic<uint64_t>, kSummariesPerPage> slots{};
};

// Holds the pages that one call uses.
class SummaryPages {
 public:
  SummaryPages(SharedCache* cache, uint64_t owner) : cache_(cache), owner_(owner) {}

  std::atomic<uint64_t>& At(uint64_t sequence) {
    const uint64_t number = sequence / kSummariesPerPage;
    auto& [known, page] = remembered_[number % kRememberedPages];
    if (page == nullptr || known != number) {
      known = number;
      page = FindOrAdd(number);
    }
    return page->slots[sequence % kSummariesPerPage];
  }

 private:
  std::shared_ptr<const SummaryPage> FindOrAdd(uint64_t number) {
    if (auto page = cache_->Find<SummaryPage>(owner_, number)) return page;
    auto page = std::make_shared<SummaryPage>();
    cache_->Put(owner_, number, page, sizeof(SummaryPage));
    return page;
  }

  SharedCache* const cache_;
  const uint64_t owner_;
  std::array<std::pair<uint64_t, std::shared_ptr<const SummaryPage>>, kRememberedPages> remembered_;
};

}  // namespace

Status Dictionary::SummarizeAll(std::span<const TermId> ids, LiteralSummarizer summarize,
                                std::vector<uint64_t>* out) const {
  out->assign(ids.size(), 0);
  SummaryPages pages(&cache(), summaries_owner_);
  const uint64_t stored_end = recent_.stored_end();
  std::shared_ptr<const TermBlock> block;
  uint64_t block_number = 0;
  size_t bytes_read = 0;
  for (size_t i = 0; i < ids.size(); ++i) {
    const uint64_t sequence = IdValueOf(ids[i]);
    // The ids that overlays and gathered views make up lie beyond the stored ones.
    if (TagOf(ids[i]) != IdTag::kLiteral || sequence < blocks_from_ || sequence >= stored_end)
      continue;
    std::atomic<uint64_t>& cached = pages.At(sequence);
    uint64_t& summary = (*out)[i];
    summary = cached.load(std::memory_order_relaxed);
    if (summary != 0 || bytes_read >= kSummarizedBytesMax) continue;
    const size_t slot = SlotOf(sequence);
    if (block == nullptr || block_number != BlockOf(sequence) || slot >= block->terms.size()) {
      QR_ASSIGN_OR_RETURN(CachedTerms terms, BlockWith(sequence, /*compact=*/false));
      block = std::move(terms.decoded);
      block_number = BlockOf(sequence);
      bytes_read += block->bytes.size();
    }
    const std::string_view bytes = block->terms[slot];
    if (bytes.empty() || TagOfEncoded(bytes) != IdTag::kLiteral)
      return DataLoss("dictionary: no term has the id ", ids[i]);
    summary = summarize(bytes);
    cached.store(summary, std::memory_order_relaxed);
  }
  return OkStatus();
}

void Dictionary::ForgetSummaries(uint64_t block) {
  cache().Erase(summaries_owner_, block * terms_per_block() / kSummariesPerPage);
}

}  // namespace quadraft::store
