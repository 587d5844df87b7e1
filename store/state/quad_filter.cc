#include "store/state/quad_filter.h"

#include <algorithm>
#include <optional>

#include "core/rdf/internal_graph.h"
#include "store/runs/run.h"

namespace quadraft::store {
namespace {

constexpr size_t kSubjectColumn = 0, kGraphColumn = 3;

}  // namespace

StatusOr<QuadFilter> QuadFilter::For(std::span<const txn::ReadPattern> patterns,
                                     const Dictionary& dictionary, bool any_order) {
  QuadFilter filter;
  std::vector<Pattern> known;
  for (const txn::ReadPattern& asked : patterns) {
    const std::array terms = {&asked.subject, &asked.predicate, &asked.object, &asked.graph};
    Pattern pattern;
    bool has_unknown_term = false;
    for (size_t i = 0; i < terms.size() && !has_unknown_term; ++i) {
      const std::optional<rdf::Term>& term = *terms[i];
      if (!term) continue;
      QR_ASSIGN_OR_RETURN(const std::optional<TermId> id, dictionary.Find(*term));
      has_unknown_term = !id;
      pattern.named[i] = true;
      pattern.ids[i] = id.value_or(TermId()).value();
    }
    if (has_unknown_term) continue;
    const bool internal = asked.graph && rdf::IsInternalGraph(*asked.graph);
    (internal ? filter.wants_internal_ : filter.wants_users_) = true;
    auto shape = std::ranges::find(filter.shapes_, pattern.named, &Shape::named);
    if (shape == filter.shapes_.end()) shape = filter.shapes_.insert(shape, {pattern.named, {}});
    if (shape->keys.insert(pattern.ids).second) known.push_back(pattern);
  }
  filter.ChooseRanges(known, any_order);
  return filter;
}

void QuadFilter::ChooseRanges(const std::vector<Pattern>& patterns, bool any_order) {
  if (patterns.size() == 1) {
    const Pattern& only = patterns.front();
    prefixes_.emplace_back();
    for (int i = 0; i < (any_order ? kPermutationCount : 1); ++i) {
      KeyPrefix prefix;
      for (const Position position : PermutationColumns(static_cast<Permutation>(i))) {
        if (!only.named[static_cast<size_t>(position)]) break;
        prefix.push_back(only.ids[static_cast<size_t>(position)]);
      }
      if (prefix.size() <= prefixes_.front().size()) continue;
      prefixes_.front() = prefix;
      order_ = static_cast<Permutation>(i);
    }
    return;
  }
  for (const Pattern& pattern : patterns) {
    if (!pattern.named[kSubjectColumn]) return prefixes_.assign(1, KeyPrefix());
    prefixes_.push_back({pattern.ids[kSubjectColumn]});
  }
  std::sort(prefixes_.begin(), prefixes_.end());
  prefixes_.erase(std::unique(prefixes_.begin(), prefixes_.end()), prefixes_.end());
}

bool QuadFilter::Matches(const IdQuad& quad) const {
  const bool internal = IsInternalGraphId(quad[kGraphColumn]);
  return std::ranges::any_of(shapes_, [&](const Shape& shape) {
    KeyIds key{};
    for (size_t i = 0; i < key.size(); ++i) key[i] = shape.named[i] ? quad[i].value() : 0;
    return (!internal || shape.named[kGraphColumn]) && shape.keys.contains(key);
  });
}

}  // namespace quadraft::store
