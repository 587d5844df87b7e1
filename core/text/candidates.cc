#include "core/text/candidates.h"

#include <utility>

#include "core/base/mutant.h"

namespace quadraft::text {
namespace {

using Candidates = std::vector<Candidate>;

// Presents the list of a term as candidates, without copying it.
struct WeightedList {
  const TermList& list;
  double weight;

  size_t size() const { return list.ids.size(); }
  Candidate operator[](size_t i) const {
    return {list.ids[i], list.shares.empty() ? weight : weight * list.shares[i]};
  }
};

Candidate Both(const Candidate& left, const Candidate& right) {
  return {left.id, left.sum + right.sum, left.certain && right.certain};
}

template <typename List>
Candidates Union(const Candidates& left, const List& right) {
  Candidates all;
  all.reserve(left.size() + right.size());
  size_t at = 0;
  for (size_t i = 0; i < right.size(); ++i) {
    const Candidate next = right[i];
    while (at < left.size() && left[at].id < next.id) all.push_back(left[at++]);
    all.push_back(at < left.size() && left[at].id == next.id ? Both(left[at++], next) : next);
  }
  all.insert(all.end(), left.begin() + static_cast<ptrdiff_t>(at), left.end());
  return all;
}

// Applies a clause that adds no new candidates.
template <typename List>
void Narrow(Occur occur, const List& right, Candidates* left) {
  size_t kept = 0, at = 0;
  for (Candidate candidate : *left) {
    while (at < right.size() && right[at].id < candidate.id) ++at;
    if (at == right.size() || right[at].id != candidate.id) {
      if (occur == Occur::kMust) continue;
    } else if (occur != Occur::kMustNot) {
      candidate = Both(candidate, right[at]);
    } else if (right[at].certain) {
      continue;
    } else {
      candidate.certain = false;
    }
    (*left)[kept++] = candidate;
  }
  left->resize(kept);
}

class ListEvaluator {
 public:
  ListEvaluator(std::span<const TermList> lists, const Weights& weights, search::Corpus& corpus)
      : lists_(lists), weights_(weights), corpus_(corpus) {}

  // `held_bytes` is the memory of the lists and of the groups around the clause.
  StatusOr<Candidates> Evaluate(const Clause& clause, size_t held_bytes) {
    Candidates found;
    if (clause.matcher) {
      QR_RETURN_IF_ERROR(Apply(clause, /*unites=*/true, held_bytes, &found));
      return found;
    }
    for (const Clause& inner : clause.clauses) {
      const Clause& first = clause.clauses[0];
      const bool unites =
          inner.occur != Occur::kMustNot && (&inner == &first || first.occur == Occur::kShould);
      if (!unites && found.empty()) break;
      QR_RETURN_IF_ERROR(Apply(inner, unites, held_bytes, &found));
    }
    if (clause.slop && !QR_MUTANT("phrase-not-checked")) {
      for (Candidate& candidate : found) candidate.certain = false;
    }
    return found;
  }

 private:
  Status Apply(const Clause& clause, bool unites, size_t held_bytes, Candidates* found) {
    held_bytes += found->capacity() * sizeof(Candidate);
    const auto combine = [&](const auto& list) {
      const size_t bytes = (found->size() + list.size()) * sizeof(Candidate);
      QR_RETURN_IF_ERROR(corpus_.CountWork(bytes));
      if (unites) {
        QR_RETURN_IF_ERROR(corpus_.Hold(held_bytes + bytes));
        *found = Union(*found, list);
      } else {
        Narrow(clause.occur, list, found);
      }
      return OkStatus();
    };
    if (clause.matcher) return combine(WeightedList{lists_[*clause.matcher], weights_.Of(clause)});
    QR_ASSIGN_OR_RETURN(const Candidates inner, Evaluate(clause, held_bytes));
    held_bytes += inner.capacity() * sizeof(Candidate);
    return combine(inner);
  }

  const std::span<const TermList> lists_;
  const Weights& weights_;
  search::Corpus& corpus_;
};

}  // namespace

StatusOr<std::vector<Candidate>> FindCandidates(const Query& query, std::span<const TermList> lists,
                                                const Weights& weights, search::Corpus& corpus) {
  size_t held_bytes = 0;
  for (const TermList& list : lists) held_bytes += list.bytes();
  return ListEvaluator(lists, weights, corpus).Evaluate(query.root, held_bytes);
}

}  // namespace quadraft::text
