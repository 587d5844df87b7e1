#include "core/vector/index_search.h"

#include <array>
#include <functional>
#include <limits>

#include "core/base/mutant.h"
#include "core/vector/code.h"
#include "core/vector/dot_products.h"
#include "core/vector/literal_set.h"
#include "core/vector/ranking.h"

namespace quadraft::vectors {
namespace {

// So many postings are compared in one call of DotProducts.
constexpr size_t kChunkPostings = 256;
// The ranking checks its candidates when it has so many, which raises its cutoff.
constexpr size_t kUncheckedMax = 2048;
// After so many candidates without a quad, it is cheaper to list the literals that have one.
constexpr size_t kMissesBeforeListing = 4096;

class IndexSearch {
 public:
  IndexSearch(search::Metric metric, std::span<const float> wanted, search::Corpus* corpus,
              std::optional<uint64_t> limit)
      : metric_(metric),
        wanted_(WideCodeOf(wanted)),
        corpus_(corpus),
        has_limit_(limit.has_value()),
        ranking_(corpus, metric, wanted, limit.value_or(std::numeric_limits<uint64_t>::max())) {}

  // From now on, the postings of literals without a quad are skipped unread.
  Status ListLiterals() {
    QR_ASSIGN_OR_RETURN(std::vector<TermId> literals, corpus_->AllLiterals());
    listed_.emplace(std::move(literals));
    return Hold();
  }

  Status ReadAll(const search::Companions& companions) {
    for (const auto& companion : companions)
      QR_RETURN_IF_ERROR(Read(*companion, search::KeyRange::WithPrefix(kUngroupedKey)));
    return Check();
  }

  // Reads the nearest `probes` lists of each companion, and doubles their number until the limit
  // is filled or no list is left.
  Status Probe(const search::Companions& companions, size_t probes) {
    std::vector<std::vector<NearList>> orders(companions.size());
    size_t longest = 0;
    for (size_t i = 0; i < companions.size(); ++i) {
      QR_ASSIGN_OR_RETURN(orders[i], NearestLists(*companions[i]));
      longest = std::max(longest, orders[i].size());
      QR_RETURN_IF_ERROR(Read(*companions[i], search::KeyRange::Only(kUngroupedKey)));
    }
    for (size_t begin = 0, end = probes;; begin = end, end *= 2) {
      for (size_t i = 0; i < companions.size(); ++i) {
        for (size_t rank = begin; rank < std::min(end, orders[i].size()); ++rank) {
          const std::string key = KeyOfList(orders[i][rank].number);
          QR_RETURN_IF_ERROR(Read(*companions[i], search::KeyRange::Only(key)));
        }
      }
      QR_RETURN_IF_ERROR(Check());
      if (!has_limit_ || ranking_.is_full() || end >= longest) return OkStatus();
      if (QR_MUTANT("probes-return-too-few")) return OkStatus();
    }
  }

  // With `reports_errors`, ListLiterals must have come before any posting was read. The literals
  // that no posting offered are then those without a score.
  StatusOr<std::vector<search::Hit>> Finish(bool reports_errors) {
    QR_ASSIGN_OR_RETURN(std::vector<search::Hit> hits, ranking_.Finish());
    if (!reports_errors || !listed_) return hits;
    for (const TermId literal : listed_->Rest())
      hits.push_back({literal, std::numeric_limits<double>::quiet_NaN()});
    QR_RETURN_IF_ERROR(corpus_->Hold(listed_->bytes() + hits.size() * sizeof(search::Hit)));
    return hits;
  }

 private:
  struct NearList {
    double merit;
    uint64_t number;
  };

  Status Hold() { return corpus_->Hold(ranking_.bytes() + (listed_ ? listed_->bytes() : 0)); }

  Status Check() {
    QR_RETURN_IF_ERROR(ranking_.Check());
    if (!listed_ && ranking_.misses() >= kMissesBeforeListing) return ListLiterals();
    return Hold();
  }

  // Calls `use` with the range of merits of each posting that `takes` accepts.
  template <typename Takes, typename Use>
  Status Estimate(const search::PostingList& list, size_t begin, Takes takes, Use use) {
    const size_t end = std::min(begin + kChunkPostings, list.ids.size());
    size_t count = 0;
    for (size_t i = begin; i < end; ++i) {
      if (!takes(i)) continue;
      ids_[count] = list.ids[i];
      codes_[count++] = CodeOf(list.payload(i));
    }
    DotProducts(wanted_.components, std::span(codes_).first(count), products_.data());
    for (size_t i = 0; i < count; ++i)
      use(ids_[i], EstimateMerit(metric_, wanted_.header, HeaderOfCode(codes_[i]), products_[i]));
    return corpus_->CountWork((end - begin) * sizeof(TermId) + count * list.payload_bytes);
  }

  StatusOr<std::vector<NearList>> NearestLists(const search::Companion& companion) {
    std::vector<NearList> lists;
    const auto add = [&](TermId id, MeritRange merit) {
      lists.push_back({merit.estimate, id.value()});
    };
    const auto all = [](size_t) { return true; };
    QR_RETURN_IF_ERROR(companion.Visit(
        search::KeyRange::Only(kCentroidsKey), [&](const search::PostingList& list) {
          for (size_t begin = 0; begin < list.ids.size(); begin += kChunkPostings)
            QR_RETURN_IF_ERROR(Estimate(list, begin, all, add));
          return OkStatus();
        }));
    std::ranges::stable_sort(lists, std::greater(), &NearList::merit);
    return lists;
  }

  Status Read(const search::Companion& companion, const search::KeyRange& range) {
    return companion.Visit(range, [&](const search::PostingList& list) {
      for (size_t begin = 0; begin < list.ids.size(); begin += kChunkPostings) {
        QR_RETURN_IF_ERROR(OfferChunk(list, begin));
        if (ranking_.unchecked() >= kUncheckedMax) QR_RETURN_IF_ERROR(Check());
      }
      return OkStatus();
    });
  }

  Status OfferChunk(const search::PostingList& list, size_t begin) {
    // A zero vector has no cosine, and only the ungrouped list can have one.
    const bool skips_zeros = metric_ == search::Metric::kCosine && list.key == kUngroupedKey;
    const auto takes = [&](size_t i) {
      if (skips_zeros && HeaderOfCode(CodeOf(list.payload(i))).norm == 0) return false;
      return !listed_ || listed_->Take(list.ids[i]);
    };
    const bool trusts_estimates = QR_MUTANT("error-bound-ignored");
    const double cutoff = ranking_.cutoff();
    return Estimate(list, begin, takes, [&](TermId literal, MeritRange merit) {
      if (trusts_estimates) merit.margin = 0;
      const double best = merit.estimate + merit.margin;
      if (best >= cutoff) ranking_.Offer(literal, best, merit.estimate - merit.margin);
    });
  }

  const search::Metric metric_;
  const WideCode wanted_;
  search::Corpus* const corpus_;
  const bool has_limit_;
  Ranking ranking_;
  std::optional<LiteralSet> listed_;
  // Estimate uses these three as buffers.
  std::array<TermId, kChunkPostings> ids_;
  std::array<const char*, kChunkPostings> codes_{};
  std::array<int32_t, kChunkPostings> products_{};
};

}  // namespace

StatusOr<std::vector<search::Hit>> SearchIndex(const search::Indexer& indexer,
                                               const VectorRequest& request,
                                               std::span<const float> wanted,
                                               search::Corpus& corpus,
                                               std::optional<uint64_t> limit) {
  QR_ASSIGN_OR_RETURN(
      const search::Companions companions,
      corpus.CompanionsOf(indexer, [](std::string_view, std::string_view) { return true; }));
  IndexSearch search(request.metric, wanted, &corpus, limit);
  if (request.reports_errors) QR_RETURN_IF_ERROR(search.ListLiterals());
  QR_RETURN_IF_ERROR(request.probes > 0 ? search.Probe(companions, request.probes)
                                        : search.ReadAll(companions));
  return search.Finish(request.reports_errors);
}

}  // namespace quadraft::vectors
