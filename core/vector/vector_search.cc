#include "core/vector/vector_search.h"

#include <cmath>
#include <limits>
#include <utility>

#include "core/vector/clustering.h"
#include "core/vector/code.h"
#include "core/vector/index_search.h"
#include "core/vector/ranking.h"

namespace quadraft::vectors {
namespace {

// A scan reads so many literals in one call.
constexpr size_t kScanBatchLiterals = 1024;

class VectorIndexer final : public search::Indexer {
 public:
  VectorIndexer(search::IndexDefinition definition, size_t payload_bytes)
      : Indexer(std::move(definition), payload_bytes, kPostingsVersion) {}

  void AddPostings(const rdf::TermView& literal, search::PostingSink add) const override {
    if (literal.datatype != kVectorDatatype) return;
    std::vector<float> components;
    components.reserve(definition().dimensions);
    if (!ReadVector(literal, &components) || components.size() != definition().dimensions) return;
    std::string payload;
    AppendPayload(components, &payload);
    add(kUngroupedKey, payload);
  }

  bool regroups() const override { return true; }
  StatusOr<std::unique_ptr<search::PostingTable>> Regroup(
      const search::PostingTable& postings,
      absl::FunctionRef<Status()> interrupted) const override {
    return GroupByCentroids(definition(), postings, interrupted);
  }
};

class VectorSearch final : public search::Search {
 public:
  VectorSearch(const search::Indexer* indexer, VectorRequest request, std::vector<float> wanted)
      : indexer_(indexer), request_(std::move(request)), wanted_(std::move(wanted)) {
    if (indexer_ != nullptr && indexer_->definition().dimensions != wanted_.size())
      indexer_ = nullptr;
    if (indexer_ == nullptr || indexer_->definition().metric != request_.metric ||
        request_.reports_errors) {
      request_.probes = 0;
    }
  }

  bool prefers_low_scores() const override { return request_.metric == search::Metric::kEuclidean; }

  StatusOr<std::vector<search::Hit>> Find(search::Corpus& corpus, std::span<const uint64_t>,
                                          std::optional<uint64_t> limit) override {
    if (limit == 0) limit = 1;
    if (std::isnan(Score(request_.metric, wanted_, wanted_))) return NoScores(corpus);
    // An exact search without a limit needs the text of every literal anyway.
    if (indexer_ == nullptr || (!limit && request_.probes == 0)) return Scan(corpus, limit);
    return SearchIndex(*indexer_, request_, wanted_, corpus, limit);
  }

 private:
  // A zero vector has no cosine with any literal.
  StatusOr<std::vector<search::Hit>> NoScores(search::Corpus& corpus) const {
    std::vector<search::Hit> hits;
    if (!request_.reports_errors) return hits;
    QR_ASSIGN_OR_RETURN(const std::vector<TermId> literals, corpus.AllLiterals());
    QR_RETURN_IF_ERROR(corpus.Hold(literals.size() * (sizeof(TermId) + sizeof(search::Hit))));
    hits.reserve(literals.size());
    for (const TermId id : literals) hits.push_back({id, std::numeric_limits<double>::quiet_NaN()});
    return hits;
  }

  // Each literal counts as one quad here. That may keep more hits than the limit needs.
  StatusOr<std::vector<search::Hit>> Scan(search::Corpus& corpus,
                                          std::optional<uint64_t> limit) const {
    QR_ASSIGN_OR_RETURN(const std::vector<TermId> literals, corpus.AllLiterals());
    std::vector<search::Hit> hits;
    KthMerit kth(limit.value_or(1));
    const auto is_beaten = [&](const search::Hit& hit) {
      return MeritOf(request_.metric, hit.score) < kth.value();
    };
    for (std::span<const TermId> rest = literals; !rest.empty();) {
      const std::span<const TermId> batch = rest.first(std::min(rest.size(), kScanBatchLiterals));
      rest = rest.subspan(batch.size());
      const auto add = [&](size_t i, double score) {
        const search::Hit hit{batch[i], score};
        if (std::isnan(score) ? !request_.reports_errors : is_beaten(hit)) return;
        hits.push_back(hit);
        if (limit && !std::isnan(score)) kth.Add(MeritOf(request_.metric, score), 1);
      };
      QR_RETURN_IF_ERROR(ScoreLiterals(corpus, request_.metric, wanted_, batch, add));
      // The heap of `kth` is at most as large as the hits.
      QR_RETURN_IF_ERROR(
          corpus.Hold(literals.size() * sizeof(TermId) + 2 * hits.size() * sizeof(search::Hit)));
    }
    std::erase_if(hits, is_beaten);
    return hits;
  }

  // This is null if the index cannot help.
  const search::Indexer* indexer_;
  VectorRequest request_;
  const std::vector<float> wanted_;
};

}  // namespace

std::unique_ptr<search::Indexer> NewVectorIndexer(search::IndexDefinition definition) {
  const size_t payload_bytes = PayloadBytes(definition.dimensions);
  return std::make_unique<VectorIndexer>(std::move(definition), payload_bytes);
}

StatusOr<std::unique_ptr<search::Search>> NewVectorSearch(const search::Indexer* indexer,
                                                          const VectorRequest& request) {
  std::vector<float> wanted;
  QR_RETURN_IF_ERROR(ParseVector(request.vector, &wanted));
  return std::make_unique<VectorSearch>(indexer, request, std::move(wanted));
}

}  // namespace quadraft::vectors
