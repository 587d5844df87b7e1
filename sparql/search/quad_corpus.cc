#include "sparql/search/quad_corpus.h"

#include <algorithm>
#include <utility>

#include "sparql/functions/geo_budget.h"
#include "store/read/companion_request.h"

namespace quadraft::sparql {
namespace {

constexpr size_t kReadLiteralBytesMax = 1u << 20;
// After so many scans for single searches, one scan keeps all postings for those that follow.
constexpr int kFilteredScans = 2;
// A low limit of the query must not reveal how many hidden literals were proposed.
constexpr size_t kHiddenBudgetBytesMin = 256u << 20;

class ListCorpus final : public QuadCorpus {
 public:
  ListCorpus(ExecContext* context, std::vector<SearchedQuad> quads,
             std::optional<std::vector<TermId>> stored_with)
      : QuadCorpus(context, std::move(stored_with)), quads_(std::move(quads)) {
    std::erase_if(quads_,
                  [](const SearchedQuad& quad) { return !store::IsLiteralId(LiteralOf(quad)); });
    if (!std::ranges::is_sorted(quads_, {}, LiteralOf)) std::ranges::sort(quads_, {}, LiteralOf);
  }

  Status Join(std::span<const TermId> literals, QuadVisitor visit) override {
    auto next = quads_.begin();
    for (size_t i = 0; i < literals.size(); ++i) {
      if (next != quads_.end() && LiteralOf(*next) < literals[i])
        next = std::ranges::lower_bound(next, quads_.end(), literals[i], {}, LiteralOf);
      for (; next != quads_.end() && LiteralOf(*next) == literals[i]; ++next) visit(i, *next);
    }
    return CountWork(literals.size() * sizeof(SearchedQuad));
  }
  StatusOr<uint64_t> CountAll() override { return quads_.size(); }
  StatusOr<std::vector<TermId>> AllLiterals() override {
    std::vector<TermId> literals;
    for (const SearchedQuad& quad : quads_) {
      if (literals.empty() || literals.back() != LiteralOf(quad))
        literals.push_back(LiteralOf(quad));
    }
    return literals;
  }

 private:
  static TermId LiteralOf(const SearchedQuad& quad) { return quad[kQuadLiteral]; }

  std::optional<std::vector<TermId>> UnstoredLiterals() override {
    return predicates_ ? std::nullopt : std::optional(*AllLiterals());
  }

  std::vector<SearchedQuad> quads_;
};

}  // namespace

bool Admits(const SearchedGraphs<TermId>& graphs, TermId graph) {
  if (graphs.listed) return std::ranges::binary_search(*graphs.listed, graph);
  return !graphs.named_only || graph != store::kDefaultGraphId;
}

Status QuadCorpus::Charge(size_t* amount, size_t bytes) {
  if (hides_graphs_ && !hidden_charge_) {
    QueryLimits limits = context_->limits();
    limits.progress = nullptr;
    limits.memory_bytes_max = std::max(limits.memory_bytes_max, kHiddenBudgetBytesMin);
    hidden_budget_ = std::make_unique<ExecContext>(nullptr, limits);
    hidden_charge_.emplace(hidden_budget_.get());
  }
  MemoryCharge& charge = hidden_charge_ ? *hidden_charge_ : charge_;
  const Status status = charge.Set(held_bytes_ + scanned_bytes_ + hit_bytes_ - *amount + bytes);
  if (!status.ok()) return refusal_ = status;
  *amount = bytes;
  return OkStatus();
}

StatusOr<search::Companions> QuadCorpus::Collect(const search::Indexer& indexer,
                                                 search::PostingTest needed, bool* complete) {
  *complete = true;
  const auto keeps = [&](std::string_view key, std::string_view payload) {
    const bool kept = needed(key, payload);
    *complete = *complete && kept;
    return kept;
  };
  const auto progress = [this](size_t bytes) {
    QR_RETURN_IF_ERROR(context_->CheckInterrupted());
    return Charge(&scanned_bytes_, std::max(bytes, scanned_bytes_));
  };
  const store::CompanionRequest request{
      .indexer = indexer,
      .predicates = predicates_ ? std::span(*predicates_) : std::span<const TermId>(),
      .needed = keeps,
      .progress = progress,
      .hides_graphs = &hides_graphs_};
  QR_RETURN_IF_ERROR(Charge(&scanned_bytes_, 0));
  search::Companions companions;
  if (std::optional<std::vector<TermId>> literals = UnstoredLiterals()) {
    QR_RETURN_IF_ERROR(
        store::IndexLiterals(context_->view(), *std::move(literals), request, &companions));
  } else if (!predicates_ || !predicates_->empty()) {
    QR_RETURN_IF_ERROR(context_->view().CompanionsOf(request, &companions));
  }
  return companions;
}

StatusOr<search::Companions> QuadCorpus::CompanionsOf(const search::Indexer& indexer,
                                                      search::PostingTest needed) {
  if (complete_) return *complete_;
  bool complete = false;
  StatusOr<search::Companions> companions = ResourceExhausted("no scan has been tried");
  if (scans_++ == kFilteredScans)
    companions =
        Collect(indexer, [](std::string_view, std::string_view) { return true; }, &complete);
  if (absl::IsResourceExhausted(companions.status()))
    companions = Collect(indexer, needed, &complete);
  if (companions.ok() && complete) complete_ = *companions;
  return companions;
}

StatusOr<std::vector<search::Hit>> QuadCorpus::Run(search::Search& search,
                                                   std::span<const uint64_t> sums,
                                                   std::optional<uint64_t> limit) {
  GeoBudget budget(context_);
  StatusOr<std::vector<search::Hit>> hits = search.Find(*this, sums, limit);
  if (hits.ok() || hits.status() == refusal_) return hits;
  return budget.Explain(hits.status());
}

Status QuadCorpus::CountQuads(std::span<const TermId> literals, std::vector<uint32_t>* counts) {
  counts->assign(literals.size(), 0);
  return Join(literals, [counts](size_t index, const SearchedQuad&) { ++(*counts)[index]; });
}

Status QuadCorpus::ReadLiterals(std::span<const TermId> literals, LiteralVisitor visit) {
  store::EncodedTerms encoded;
  encoded.bytes_max = kReadLiteralBytesMax;
  for (size_t done = 0; done < literals.size();) {
    const size_t count = std::min(literals.size() - done, kBatchRows);
    QR_RETURN_IF_ERROR(context_->view().LookupAll(literals.subspan(done, count), &encoded));
    for (const std::string_view bytes : encoded.terms) {
      rdf::TermView literal;
      QR_RETURN_IF_ERROR(rdf::DecodeTermView(bytes, &literal));
      QR_RETURN_IF_ERROR(CountWork(bytes.size()));
      QR_RETURN_IF_ERROR(visit(done++, literal));
    }
  }
  return OkStatus();
}

std::unique_ptr<QuadCorpus> NewListCorpus(ExecContext* context, std::vector<SearchedQuad> quads,
                                          std::optional<std::vector<TermId>> stored_with) {
  return std::make_unique<ListCorpus>(context, std::move(quads), std::move(stored_with));
}

}  // namespace quadraft::sparql
