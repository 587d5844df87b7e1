#include "core/privacy/selection.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/base/mutant.h"
#include "core/rdf/dataset_graph.h"

namespace quadraft::privacy {
namespace {

// One read has the patterns of at most this many terms.
constexpr size_t kTermsPerRead = 1024;

struct BlankLink {
  rdf::Term blank;
  std::vector<rdf::Term> sources;
  // If this is false, the link reaches the blank node but never makes it shared.
  bool may_share = true;

  bool HasSourceIn(const TermSet& terms) const {
    return std::ranges::any_of(sources, [&](const rdf::Term& one) { return terms.contains(one); });
  }
};

std::vector<BlankLink> LinksOf(const rdf::Quad& quad) {
  std::vector<BlankLink> links;
  if (!quad.object.is_blank() && !quad.object.is_triple()) return links;
  const bool reifies = quad.object.is_triple() && quad.predicate.value == rdf::kRdfReifies;
  std::vector<rdf::Term> sources = {quad.subject, rdf::OwnGraphName(quad.graph)};
  rdf::Term object = quad.object;
  while (object.is_triple()) {
    rdf::TripleParts parts = object.Parts();
    if (parts.subject.is_blank()) links.push_back({parts.subject, sources, !reifies});
    sources.push_back(std::move(parts.subject));
    object = std::move(parts.object);
  }
  if (object.is_blank()) links.push_back({object, sources, !reifies});
  if (reifies && quad.subject.is_blank()) {
    sources.front() = std::move(object);
    links.push_back({quad.subject, std::move(sources), false});
  }
  return links;
}

// Returns the roots and the members of `allowed` to which `links` lead from them.
TermSet ReachedWithin(const TermSet& roots, const TermSet& allowed,
                      const std::multimap<rdf::Term, const BlankLink*>& links) {
  TermSet reached = roots;
  std::vector<rdf::Term> open(roots.begin(), roots.end());
  while (!open.empty()) {
    const auto [first, end] = links.equal_range(open.back());
    open.pop_back();
    for (auto link = first; link != end; ++link) {
      const rdf::Term& blank = link->second->blank;
      if (allowed.contains(blank) && reached.insert(blank).second) open.push_back(blank);
    }
  }
  return reached;
}

}  // namespace

bool AnyNodeIn(const rdf::Term& term, NodePredicate matches) {
  if (!rdf::DatasetOfGraph(term).empty() && AnyNodeIn(rdf::OwnGraphName(term), matches))
    return true;
  if (term.is_iri() || term.is_blank()) return matches(term);
  if (term.is_literal()) return !term.datatype.empty() && matches(rdf::Term::Iri(term.datatype));
  if (!term.is_triple()) return false;
  const rdf::TripleParts parts = term.Parts();
  return matches(parts.subject) || matches(parts.predicate) || AnyNodeIn(parts.object, matches);
}

bool AnyNodeIn(const rdf::Quad& quad, NodePredicate matches) {
  return AnyNodeIn(quad.subject, matches) || AnyNodeIn(quad.predicate, matches) ||
         AnyNodeIn(quad.object, matches) || AnyNodeIn(quad.graph, matches);
}

bool NestsAny(const rdf::Quad& quad, const TermSet& terms) {
  // No index leads to the name that a graph has in a further dataset either.
  if (!rdf::DatasetOfGraph(quad.graph).empty() && terms.contains(rdf::OwnGraphName(quad.graph)))
    return true;
  if (!quad.object.is_triple() && !quad.object.is_literal()) return false;
  return AnyNodeIn(quad.object, [&terms](const rdf::Term& node) { return terms.contains(node); });
}

Selection::Selection(const TermSet& roots, size_t quads_max, std::optional<rdf::Term> dropped_graph)
    : roots_(roots),
      quads_max_(quads_max),
      dropped_graph_(std::move(dropped_graph)),
      reached_(roots),
      unread_(roots.begin(), roots.end()) {}

void Selection::AddPatternsOf(const rdf::Term& term,
                              std::vector<txn::ReadPattern>* patterns) const {
  patterns->emplace_back().subject = term;
  if (term.is_iri()) patterns->emplace_back().predicate = term;
  if (term.is_blank() || !QR_MUTANT("erase-misses-object")) patterns->emplace_back().object = term;
  if (term != dropped_graph_) patterns->emplace_back().graph = term;
}

std::vector<txn::ReadPattern> Selection::TakeUnreadPatterns() {
  std::vector<txn::ReadPattern> patterns;
  for (size_t taken = 0; taken < kTermsPerRead && !unread_.empty(); ++taken) {
    AddPatternsOf(unread_.back(), &patterns);
    unread_.pop_back();
  }
  return patterns;
}

std::vector<txn::ReadPattern> Selection::AllPatterns() const {
  std::vector<txn::ReadPattern> patterns;
  for (const rdf::Term& term : reached_) AddPatternsOf(term, &patterns);
  return patterns;
}

// A quad that comes again is examined again, because one of its sources may have been reached
// since.
Status Selection::Add(rdf::Quad quad) {
  if (quad.graph == dropped_graph_) return OkStatus();
  for (BlankLink& link : LinksOf(quad)) {
    if (link.HasSourceIn(reached_) && reached_.insert(link.blank).second)
      unread_.push_back(std::move(link.blank));
  }
  quads_.insert(std::move(quad));
  if (quads_.size() <= quads_max_) return OkStatus();
  return ResourceExhausted("more than ", quads_max_,
                           " quads name that IRI or the blank nodes that it reaches");
}

Selected Selection::Finish() const {
  std::vector<BlankLink> links;
  for (const rdf::Quad& quad : quads_) {
    for (BlankLink& link : LinksOf(quad)) links.push_back(std::move(link));
  }
  std::multimap<rdf::Term, const BlankLink*> by_source;
  std::vector<const BlankLink*> open;
  for (const BlankLink& link : links) {
    for (const rdf::Term& source : link.sources) by_source.emplace(source, &link);
    open.push_back(&link);
  }
  // A shared blank node is an outside source, so the links that begin at it are examined again.
  TermSet unshared = reached_;
  while (!open.empty()) {
    const BlankLink& link = *open.back();
    open.pop_back();
    if (!link.may_share || link.HasSourceIn(unshared) || roots_.contains(link.blank)) continue;
    if (unshared.erase(link.blank) == 0) continue;
    const auto [first, end] = by_source.equal_range(link.blank);
    for (auto next = first; next != end; ++next) open.push_back(next->second);
  }
  Selected selected;
  // The reifier of a triple about a shared blank node is no longer reached.
  selected.terms = ReachedWithin(roots_, unshared, by_source);
  const auto is_selected = [&](const rdf::Term& node) { return selected.terms.contains(node); };
  for (const rdf::Quad& quad : quads_) {
    if (AnyNodeIn(quad, is_selected)) selected.quads.push_back(quad);
  }
  return selected;
}

Task<Status> CompleteSelection(QuadSource& source, Selection* selection) {
  size_t searched = 0;
  while (true) {
    std::vector<txn::ReadPattern> patterns = selection->TakeUnreadPatterns();
    if (!patterns.empty()) {
      QR_CO_RETURN_IF_ERROR(co_await source.AddMatches(std::move(patterns), selection));
      continue;
    }
    if (searched == selection->reached().size()) co_return OkStatus();
    searched = selection->reached().size();
    QR_CO_RETURN_IF_ERROR(co_await source.AddNested(selection));
  }
}

}  // namespace quadraft::privacy
