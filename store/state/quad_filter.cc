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
    uint64_t family = 0;
    if (asked.graph && rdf::IsGraphFamily(*asked.graph))
      family = filter.families_.try_emplace(asked.graph->value, filter.families_.size() + 1)
                   .first->second;
    for (size_t i = 0; i < terms.size() && !has_unknown_term; ++i) {
      const std::optional<rdf::Term>& term = *terms[i];
      if (!term || (i == kGraphColumn && family != 0)) continue;
      QR_ASSIGN_OR_RETURN(const std::optional<TermId> id, dictionary.Find(*term));
      has_unknown_term = !id;
      pattern.named[i] = true;
      pattern.ids[i] = id.value_or(TermId()).value();
    }
    if (has_unknown_term) continue;
    const bool internal = asked.graph && rdf::IsInternalGraph(*asked.graph);
    (internal ? filter.wants_internal_ : filter.wants_users_) = true;
    filter.Add(pattern, family, &known);
  }
  filter.ChooseRanges(known, any_order);
  return filter;
}

void QuadFilter::Add(Pattern pattern, uint64_t family, std::vector<Pattern>* known) {
  const bool by_family = family != 0;
  auto shape = std::ranges::find_if(shapes_, [&](const Shape& one) {
    return one.named == pattern.named && one.by_family == by_family;
  });
  if (shape == shapes_.end()) shape = shapes_.insert(shape, {pattern.named, by_family, {}});
  if (by_family) pattern.ids[kGraphColumn] = family;
  if (shape->keys.insert(pattern.ids).second) known->push_back(pattern);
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

// Returns zero if no pattern names the graph's family.
StatusOr<uint64_t> QuadFilter::FamilyOf(TermId graph, const Dictionary& dictionary) {
  if (graph == last_graph_) return last_family_;
  QR_ASSIGN_OR_RETURN(const rdf::Term name, dictionary.Lookup(graph));
  const auto found = families_.find(std::string(rdf::FamilyOfInternalName(name.value)));
  last_graph_ = graph;
  return last_family_ = found == families_.end() ? 0 : found->second;
}

StatusOr<bool> QuadFilter::Matches(const IdQuad& quad, const Dictionary& dictionary) {
  const bool internal = IsInternalGraphId(quad[kGraphColumn]);
  for (const Shape& shape : shapes_) {
    if (internal ? !shape.named[kGraphColumn] && !shape.by_family : shape.by_family) continue;
    KeyIds key{};
    for (size_t i = 0; i < key.size(); ++i) key[i] = shape.named[i] ? quad[i].value() : 0;
    if (shape.by_family) {
      QR_ASSIGN_OR_RETURN(key[kGraphColumn], FamilyOf(quad[kGraphColumn], dictionary));
    }
    if (shape.keys.contains(key)) return true;
  }
  return false;
}

}  // namespace quadraft::store
