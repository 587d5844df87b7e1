#include "sparql/search/matches.h"

#include <algorithm>
#include <span>
#include <string>
#include <utility>

#include "core/base/mutant.h"

namespace quadraft::sparql {
namespace {

// A short list is returned in its one total order. In a longer one, only the ties at the limit are
// broken, since that needs their texts.
constexpr size_t kTotallyOrderedMatchesMax = 256;

// Sorts matches with one score by their terms, as far as needed to get the first `wanted` right.
Status BreakTies(ExecContext* context, std::span<SearchMatch> tied, size_t wanted,
                 size_t level = 0) {
  constexpr std::array kPositions = {kQuadLiteral, kQuadSubject, kQuadPredicate, kQuadGraph};
  if (tied.size() < 2 || level == kPositions.size()) return OkStatus();
  const auto id_of = [at = kPositions[level]](const SearchMatch& match) { return match.quad[at]; };
  std::ranges::sort(tied, {}, id_of);
  std::vector<TermId> ids;
  for (const SearchMatch& match : tied) {
    if (ids.empty() || ids.back() != id_of(match)) ids.push_back(id_of(match));
  }
  if (ids.size() == 1) return BreakTies(context, tied, wanted, level + 1);
  if (QR_MUTANT("tie-by-id")) return OkStatus();

  MemoryCharge charge(context);
  std::vector<std::pair<rdf::Term, TermId>> terms;
  store::EncodedTerms encoded;
  while (terms.size() < ids.size()) {
    const auto rest = std::span(ids).subspan(terms.size());
    QR_RETURN_IF_ERROR(
        context->view().LookupAll(rest.first(std::min(rest.size(), kBatchRows)), &encoded));
    for (const std::string_view bytes : encoded.terms) {
      rdf::TermView term;
      QR_RETURN_IF_ERROR(rdf::DecodeTermView(bytes, &term));
      QR_RETURN_IF_ERROR(charge.Add(sizeof(terms[0]) + sizeof(SearchMatch) + bytes.size()));
      QR_RETURN_IF_ERROR(context->CountWork(bytes.size()));
      terms.emplace_back(term.ToTerm(), ids[terms.size()]);
    }
  }
  const auto needed = terms.begin() + static_cast<ptrdiff_t>(std::min(wanted, terms.size()));
  std::ranges::partial_sort(terms, needed, {}, [](const auto& one) {
    return std::tie(one.first.value, one.first.language, one.first.datatype, one.first.kind);
  });
  const std::vector<SearchMatch> by_id(tied.begin(), tied.end());
  size_t done = 0;
  for (const auto& [term, id] : terms) {
    const auto same = std::ranges::equal_range(by_id, id, {}, id_of);
    std::ranges::copy(same, tied.subspan(done).begin());
    if (done < wanted)
      QR_RETURN_IF_ERROR(
          BreakTies(context, tied.subspan(done, same.size()), wanted - done, level + 1));
    done += same.size();
  }
  return OkStatus();
}

// The matches are sorted by their scores. Returns how many of them stay.
StatusOr<size_t> CutSorted(ExecContext* context, std::span<SearchMatch> matches,
                           std::optional<uint64_t> limit) {
  const size_t kept = std::min<uint64_t>(limit.value_or(UINT64_MAX), matches.size());
  for (size_t begin = 0, end = 0; begin < kept; begin = end) {
    while (end < matches.size() && matches[end].score == matches[begin].score) ++end;
    end = std::max(end, begin + 1);
    if (end > kept || kept <= kTotallyOrderedMatchesMax)
      QR_RETURN_IF_ERROR(BreakTies(context, matches.subspan(begin, end - begin), kept - begin));
  }
  return kept;
}

}  // namespace

Status KeepBestMatches(ExecContext* context, const MatchOrder& order, size_t first,
                       std::vector<SearchMatch>* matches) {
  const std::span<SearchMatch> all = std::span(*matches).subspan(first);
  const auto graph_of = [&order](const SearchMatch& match) {
    return order.each_graph && order.limit ? match.quad[kQuadGraph] : kNoTerm;
  };
  const auto key_of = [&](const SearchMatch& match) {
    return std::pair(graph_of(match), order.prefers_low_scores ? match.score : -match.score);
  };
  if (!std::ranges::is_sorted(all, {}, key_of)) std::ranges::stable_sort(all, {}, key_of);
  size_t kept = 0;
  for (size_t begin = 0, end = 0; begin < all.size(); begin = end) {
    while (end < all.size() && graph_of(all[end]) == graph_of(all[begin])) ++end;
    QR_ASSIGN_OR_RETURN(const size_t best,
                        CutSorted(context, all.subspan(begin, end - begin), order.limit));
    for (size_t i = 0; i < best; ++i) all[kept++] = all[begin + i];
  }
  matches->resize(first + kept);
  return OkStatus();
}

}  // namespace quadraft::sparql
