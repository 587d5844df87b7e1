#include "core/vector/ranking.h"

#include <algorithm>
#include <cmath>
#include <functional>

#include "core/vector/code.h"
#include "core/vector/vector.h"

namespace quadraft::vectors {

void KthMerit::Add(double merit, uint32_t quads) {
  if (merit <= value()) return;
  heap_.push_back({merit, quads});
  std::ranges::push_heap(heap_, std::greater(), &Entry::merit);
  quads_ += quads;
  while (quads_ - heap_.front().quads >= k_) {
    quads_ -= heap_.front().quads;
    std::ranges::pop_heap(heap_, std::greater(), &Entry::merit);
    heap_.pop_back();
  }
}

size_t Ranking::bytes() const {
  // A counted literal may also have a place in the set, in two heaps and among the hits.
  constexpr size_t kCountedBytes = 64;
  return (unchecked_.capacity() + checked_.capacity()) * sizeof(Candidate) +
         counted_.size() * kCountedBytes;
}

// Visits the candidates in growing batches, each in the order of its ids and without duplicates.
// The visitor raises `kth`, and the candidates that fall below it are dropped without a visit.
Status Ranking::DrainBestFirst(std::vector<Candidate>* candidates, const KthMerit& kth,
                               BatchVisitor visit) const {
  std::vector<TermId> ids;
  for (size_t count = std::min<uint64_t>(limit_, candidates->size());; count += count / 2 + 1) {
    std::erase_if(*candidates, [&](const Candidate& one) { return one.best < kth.value(); });
    if (candidates->empty()) return OkStatus();
    QR_RETURN_IF_ERROR(corpus_->CountWork(candidates->size() * sizeof(Candidate)));
    const size_t rest = candidates->size() - std::min(count, candidates->size());
    std::span<Candidate> batch = std::span(*candidates).subspan(rest);
    std::ranges::nth_element(*candidates, candidates->end() - std::ssize(batch), {},
                             &Candidate::best);
    std::ranges::sort(batch, {}, &Candidate::literal);
    batch = batch.first(batch.size() - std::ranges::unique(batch, {}, &Candidate::literal).size());
    ids.clear();
    for (const Candidate& one : batch) ids.push_back(one.literal);
    QR_RETURN_IF_ERROR(visit(batch, ids));
    candidates->resize(rest);
  }
}

Status Ranking::Check() {
  std::vector<uint32_t> counts;
  return DrainBestFirst(&unchecked_, worst_, [&](auto batch, auto ids) {
    QR_RETURN_IF_ERROR(corpus_->CountQuads(ids, &counts));
    for (size_t i = 0; i < batch.size(); ++i) {
      if (counts[i] == 0) ++misses_;
      if (counts[i] == 0 || !counted_.insert(ids[i]).second) continue;
      batch[i].quads = counts[i];
      checked_.push_back(batch[i]);
      worst_.Add(batch[i].worst, counts[i]);
    }
    return OkStatus();
  });
}

StatusOr<std::vector<search::Hit>> Ranking::Finish() {
  std::erase_if(checked_, [&](const Candidate& one) { return one.best < cutoff(); });
  std::vector<search::Hit> hits;
  KthMerit kth(limit_);
  QR_RETURN_IF_ERROR(DrainBestFirst(&checked_, kth, [&](auto batch, auto ids) {
    return ScoreLiterals(*corpus_, metric_, wanted_, ids, [&](size_t i, double score) {
      if (std::isnan(score)) return;
      hits.push_back({ids[i], score});
      kth.Add(MeritOf(metric_, score), batch[i].quads);
    });
  }));
  std::erase_if(hits, [&](const auto& hit) { return MeritOf(metric_, hit.score) < kth.value(); });
  return hits;
}

Status ScoreLiterals(search::Corpus& corpus, search::Metric metric, std::span<const float> wanted,
                     std::span<const TermId> literals,
                     absl::FunctionRef<void(size_t index, double score)> visit) {
  std::vector<float> components;
  return corpus.ReadLiterals(literals, [&](size_t index, const rdf::TermView& literal) {
    visit(index, ReadVector(literal, &components) ? Score(metric, wanted, components)
                                                  : std::numeric_limits<double>::quiet_NaN());
    return corpus.CountWork(literal.value.size() + sizeof(TermId));
  });
}

}  // namespace quadraft::vectors
