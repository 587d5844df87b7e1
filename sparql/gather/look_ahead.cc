#include "sparql/gather/look_ahead.h"

#include <algorithm>
#include <array>
#include <variant>

#include "sparql/algebra/path_steps.h"
#include "sparql/algebra/walk.h"
#include "sparql/gather/gathered_view.h"
#include "sparql/gather/id_patterns.h"

namespace quadraft::sparql {

void LookAhead::Add(const Pattern& pattern) {
  if (patterns_.size() == kPatternsMax || std::ranges::count(patterns_, &pattern) > 0) return;
  patterns_.push_back(&pattern);
  AddClosureSteps(pattern, &closure_steps_);
  // The walk ends at a SERVICE, whose triples concern another store.
  AnyPattern(pattern, [this](const Pattern& part) {
    for (const TriplePattern& triple : part.triples) AddTriple(triple);
    return part.kind == PatternKind::kService;
  });
}

void LookAhead::AddTriple(const TriplePattern& triple) {
  const auto add = [&](const rdf::Term* predicate, const VarOrTerm& object) {
    if (predicate != nullptr && probes_.size() < kProbesMax)
      probes_.push_back({.subject = triple.subject, .predicate = *predicate, .object = object});
  };
  if (triple.path == nullptr) return add(std::get_if<rdf::Term>(&triple.predicate), triple.object);
  for (const PathStep& step : FirstStepsOf(*triple.path)) {
    if (step.forward) add(step.predicate, Var());
  }
}

Status LookAhead::ResolveProbes(GatheredData* data, std::set<IdQuad>* lookups) {
  for (; resolved_ < probes_.size(); ++resolved_) {
    Probe& probe = probes_[resolved_];
    const std::array slots = {&probe.subject, &probe.predicate, &probe.object};
    for (size_t i = 0; i < slots.size(); ++i) {
      if (const rdf::Term* const term = std::get_if<rdf::Term>(slots[i])) {
        QR_ASSIGN_OR_RETURN(probe.ids[i], data->terms.Intern(*term, /*assumed=*/true));
      }
    }
    if (probe.ids[kSubjectAt] != kNoTerm) lookups->insert(probe.ids);
  }
  return OkStatus();
}

std::set<IdQuad> LookAhead::SiblingsOf(const std::vector<Miss>& misses) const {
  std::set<IdQuad> lookups;
  if (misses.size() > kLookupsMax) return lookups;
  for (const Miss& miss : misses) {
    const TermId subject = miss.pattern[kSubjectAt], predicate = miss.pattern[kPredicateAt];
    const auto is_constant = [&](const Probe& probe) { return probe.ids[kSubjectAt] == subject; };
    if (subject == kNoTerm || std::ranges::any_of(probes_, is_constant)) continue;
    for (const Probe& missed : probes_) {
      if (missed.ids[kPredicateAt] != predicate || missed.ids[kSubjectAt] != kNoTerm) continue;
      for (const Probe& next : probes_) {
        if (next.scanned || next.ids[kPredicateAt] == predicate || next.subject != missed.subject)
          continue;
        lookups.insert(
            IdQuad{subject, next.ids[kPredicateAt], next.ids[kObjectAt], miss.pattern[kGraphAt]});
      }
      if (lookups.size() > kLookupsMax) return {};
    }
  }
  return lookups;
}

Status LookAhead::Extend(GatheredData* data, std::vector<Miss>* misses) {
  if (probes_.empty() || data->budget.limits().estimate_only) return OkStatus();
  std::set<IdQuad> lookups;
  QR_RETURN_IF_ERROR(ResolveProbes(data, &lookups));
  for (const Miss& miss : *misses) {
    if (miss.operation != ShardOperation::kQuads || miss.pattern[kSubjectAt] != kNoTerm) continue;
    for (Probe& probe : probes_)
      probe.scanned = probe.scanned || probe.ids[kPredicateAt] == miss.pattern[kPredicateAt];
  }
  lookups.merge(SiblingsOf(*misses));
  // The run knows best what it needs of a subject's predicate.
  for (const Miss& miss : *misses) {
    const TermId subject = miss.pattern[kSubjectAt], predicate = miss.pattern[kPredicateAt];
    lookups.erase(lookups.lower_bound({subject, predicate}),
                  lookups.lower_bound({subject, predicate.Next()}));
  }
  for (const IdQuad& lookup : lookups) {
    QR_ASSIGN_OR_RETURN(const bool at_hand, IsAtHand(*data, lookup));
    if (!at_hand && data->coverage.RestsOf(lookup) == nullptr)
      misses->push_back({ShardOperation::kQuads, lookup, kQuadsPerLookupMax});
  }
  return OkStatus();
}

}  // namespace quadraft::sparql
