#include "sparql/entailment/unfolded_goal.h"

#include <algorithm>
#include <ranges>

#include "absl/container/flat_hash_set.h"
#include "core/base/mutant.h"
#include "sparql/entailment/property_automaton.h"

namespace quadraft::sparql {
namespace {

// With more sources in one direction, a test reads all triples of its node in that direction.
constexpr size_t kSourcesLookedUpMax = 3;
// One look-up of a node costs about as much as scanning so many rows.
constexpr uint64_t kRowsPerLookUp = 64;
// A failed test inside a cycle cannot be remembered, so tests are bounded in number too.
constexpr size_t kTestDepthMax = 64, kTestStepsMax = 1u << 16;
constexpr size_t kBytesPerVerdict = 40, kBytesPerReachedNode = 48;

void SortDistinctIds(std::vector<TermId>* ids) {
  std::ranges::sort(*ids);
  ids->erase(std::ranges::unique(*ids).begin(), ids->end());
}

// Appends an id unless it is the last one already, and charges the vector's growth.
Status AppendId(TermId id, std::vector<TermId>* ids, MemoryCharge* charge) {
  if (!ids->empty() && ids->back() == id) return OkStatus();
  const size_t before = ids->capacity();
  ids->push_back(id);
  return before == ids->capacity() ? OkStatus()
                                   : charge->Add((ids->capacity() - before) * sizeof(TermId));
}

// Returns the steps that have the state on one side, in groups that read the same triples.
auto StepsAt(const PropertyAutomaton& automaton, size_t side, uint32_t state) {
  using Step = PropertyAutomaton::Step;
  return std::ranges::equal_range(automaton.steps[side], state, {},
                                  [side](const Step& step) { return step.states[side]; }) |
         std::views::chunk_by(
             [](const Step& a, const Step& b) { return a.source.relation == b.source.relation; });
}

}  // namespace

Status UnfoldedGoal::ScanSource(const Source& source, TermId x, TermId y, UsePair use) {
  const RuleRelation& relation = source.relation;
  if (relation.other != store::kNoTerm) {
    QR_ASSIGN_OR_RETURN(y, terms_.FromOntology(relation.other));
  }
  QR_ASSIGN_OR_RETURN(const TermId predicate, terms_.FromOntology(relation.predicate));
  const size_t at_x = relation.inverted ? 2 : 0, at_y = 2 - at_x;
  IdTriple pattern = {store::kNoTerm, predicate, store::kNoTerm};
  pattern[at_x] = x;
  pattern[at_y] = y;
  if (pattern[0] != store::kNoTerm && !IsNodeId(pattern[0])) return OkStatus();
  uint64_t rows = 0;
  QR_RETURN_IF_ERROR(stored_->ForEach(graphs_, pattern, [&](const IdTriple& triple) {
    ++rows;
    const bool fits = IsNodeId(triple[at_x]) && (!relation.between_nodes || IsNodeId(triple[at_y]));
    return fits ? use(triple[at_x], triple[at_y]) : OkStatus();
  }));
  return stored_->CountForAxiom(terms_, source.axiom, rows);
}

Status UnfoldedGoal::ScanUnion(uint32_t number, TermId x, TermId y, UsePair use) {
  for (const Source& source : unfolding_->unions[number].sources)
    QR_RETURN_IF_ERROR(ScanSource(source, x, y, use));
  return OkStatus();
}

Status UnfoldedGoal::FollowChains(TermId start, bool backwards,
                                  absl::FunctionRef<Status(TermId end)> use) {
  MemoryCharge charge(stored_->context());
  const PropertyAutomaton& automaton = *unfolding_->automaton;
  const size_t side = backwards ? 1 : 0;
  absl::flat_hash_set<std::pair<uint32_t, TermId>> reached;
  std::vector<std::pair<uint32_t, TermId>> open;
  for (uint32_t state = 0; state < automaton.accepts.size(); ++state) {
    if (backwards ? automaton.accepts[state] : state == 0) open.emplace_back(state, start);
  }
  const auto reach = [&](uint32_t state, TermId end) -> Status {
    if (!reached.emplace(state, end).second) return OkStatus();
    if (IsNodeId(end) && !QR_MUTANT("chain-one-link")) open.emplace_back(state, end);
    QR_RETURN_IF_ERROR(charge.Add(kBytesPerReachedNode));
    return (backwards ? state == 0 : automaton.accepts[state]) ? use(end) : OkStatus();
  };
  while (!open.empty()) {
    const auto [state, node] = open.back();
    open.pop_back();
    for (const auto steps : StepsAt(automaton, side, state)) {
      QR_RETURN_IF_ERROR(stored_->context()->CountWork(kRowsPerLookUp));
      const auto take = [&](TermId x, TermId y) -> Status {
        for (const PropertyAutomaton::Step& step : steps)
          QR_RETURN_IF_ERROR(reach(step.states[1 - side], backwards ? x : y));
        return OkStatus();
      };
      QR_RETURN_IF_ERROR(backwards ? ScanSource(steps[0].source, store::kNoTerm, node, take)
                                   : ScanSource(steps[0].source, node, store::kNoTerm, take));
    }
  }
  return OkStatus();
}

Status UnfoldedGoal::ForEachPair(const IdTriple& pattern, StoredTriples::Use use) {
  const auto [subject, predicate, object] = pattern;
  if (subject != store::kNoTerm && !IsNodeId(subject)) return OkStatus();
  if (unfolding_->automaton == nullptr)
    return ScanUnion(0, subject, object,
                     [&](TermId x, TermId y) { return use({x, predicate, y}); });
  if (subject == store::kNoTerm && object != store::kNoTerm) {
    return FollowChains(object, /*backwards=*/true,
                        [&](TermId end) { return use({end, predicate, object}); });
  }
  MemoryCharge charge(stored_->context());
  std::vector<TermId> starts = {subject};
  if (subject == store::kNoTerm) {
    starts.clear();
    const auto add = [&](TermId x, TermId) { return AppendId(x, &starts, &charge); };
    for (const auto steps : StepsAt(*unfolding_->automaton, 0, 0))
      QR_RETURN_IF_ERROR(ScanSource(steps[0].source, store::kNoTerm, store::kNoTerm, add));
    SortDistinctIds(&starts);
  }
  for (const TermId start : starts) {
    QR_RETURN_IF_ERROR(FollowChains(start, /*backwards=*/false, [&](TermId end) {
      return object == store::kNoTerm || end == object ? use({start, predicate, end}) : OkStatus();
    }));
  }
  return OkStatus();
}

StatusOr<std::vector<TermId>> UnfoldedGoal::StoredMembers(uint32_t number) {
  MemoryCharge charge(stored_->context());
  std::vector<TermId> members;
  QR_RETURN_IF_ERROR(ScanUnion(number, store::kNoTerm, store::kNoTerm,
                               [&](TermId x, TermId) { return AppendId(x, &members, &charge); }));
  SortDistinctIds(&members);
  members.shrink_to_fit();
  return members;
}

StatusOr<uint64_t> UnfoldedGoal::EstimateRows(uint32_t number) {
  std::optional<uint64_t>& estimate = rows_[number].estimate;
  if (estimate) return *estimate;
  uint64_t rows = 0;
  for (const auto& [relation, axiom] : unfolding_->unions[number].sources) {
    IdTriple pattern{};
    QR_ASSIGN_OR_RETURN(pattern[1], terms_.FromOntology(relation.predicate));
    if (relation.other != store::kNoTerm) {
      QR_ASSIGN_OR_RETURN(pattern[relation.inverted ? 0 : 2], terms_.FromOntology(relation.other));
    }
    QR_ASSIGN_OR_RETURN(const uint64_t more, stored_->Estimate(graphs_, pattern));
    rows += more;
  }
  return estimate.emplace(rows);
}

// A member of an intersection is a member of either side by a shorter proof, so following one side
// of each finds all members even if the unions refer to each other.
Status UnfoldedGoal::AddCandidates(uint32_t number, std::vector<bool>* visited,
                                   std::vector<TermId>* out) {
  for (const Unfolding::Join& join : unfolding_->unions[number].joins) {
    uint32_t side = join.first;
    if (!join.follows) {
      QR_ASSIGN_OR_RETURN(const uint64_t first, EstimateRows(join.first));
      QR_ASSIGN_OR_RETURN(const uint64_t second, EstimateRows(join.second));
      if (second < first) side = join.second;
    }
    if ((*visited)[side]) continue;
    (*visited)[side] = true;
    QR_ASSIGN_OR_RETURN(const std::vector<TermId> members, StoredMembers(side));
    QR_RETURN_IF_ERROR(charge_.Add(members.size() * sizeof(TermId)));
    out->insert(out->end(), members.begin(), members.end());
    if (++depth_ > kTestDepthMax) gave_up_ = true;
    if (!gave_up_) QR_RETURN_IF_ERROR(AddCandidates(side, visited, out));
    --depth_;
  }
  return OkStatus();
}

StatusOr<bool> UnfoldedGoal::IsStoredMember(uint32_t number, TermId node) {
  const std::vector<Source>& sources = unfolding_->unions[number].sources;
  if (sources.empty()) return false;
  Rows& rows = rows_[number];
  // An update would lock all members. The estimate costs a look-up for each source.
  if (!rows.members && !stored_->remembers_reads() && ++rows.look_ups > 4 * sources.size()) {
    QR_ASSIGN_OR_RETURN(const uint64_t estimate, EstimateRows(number));
    if (rows.look_ups * kRowsPerLookUp > estimate) {
      QR_ASSIGN_OR_RETURN(rows.members, StoredMembers(number));
      QR_RETURN_IF_ERROR(charge_.Add(rows.members->size() * sizeof(TermId)));
    }
  }
  if (rows.members) return std::ranges::binary_search(*rows.members, node);

  // An error ends a scan at the first match.
  Status found = absl::AlreadyExistsError("");
  const auto relation_of = [](const Source& source) { return source.relation; };
  Status status;
  for (const bool inverted : {false, true}) {
    const auto has_direction = [&](const Source& one) { return one.relation.inverted == inverted; };
    if (std::cmp_less_equal(std::ranges::count_if(sources, has_direction), kSourcesLookedUpMax)) {
      for (const Source& source : sources) {
        if (status.ok() && has_direction(source))
          status = ScanSource(source, node, store::kNoTerm, [&](TermId, TermId) { return found; });
      }
      continue;
    }
    const auto test = [&](const IdTriple& triple) -> Status {
      const TermId other = triple[inverted ? 0 : 2];
      QR_ASSIGN_OR_RETURN(const TermId predicate, terms_.ToOntology(triple[1]));
      auto source = std::ranges::lower_bound(sources, RuleRelation{predicate}, {}, relation_of);
      for (; source != sources.end() && source->relation.predicate == predicate; ++source) {
        if (source->relation.other != store::kNoTerm) break;
        if (has_direction(*source) && (!source->relation.between_nodes || IsNodeId(other)))
          return found;
      }
      if (source == sources.end() || source->relation.predicate != predicate) return OkStatus();
      QR_ASSIGN_OR_RETURN(const TermId own, terms_.ToOntology(other));
      const RuleRelation exact{predicate, own, inverted};
      return own != store::kNoTerm && std::ranges::binary_search(sources, exact, {}, relation_of)
                 ? found
                 : OkStatus();
    };
    IdTriple neighbours{};
    neighbours[inverted ? 2 : 0] = node;
    if (status.ok()) status = stored_->ForEach(graphs_, neighbours, test);
  }
  if (status == found) return true;
  QR_RETURN_IF_ERROR(status);
  return false;
}

StatusOr<bool> UnfoldedGoal::IsMember(uint32_t number, TermId node) {
  if (!IsNodeId(node)) return false;
  QR_ASSIGN_OR_RETURN(const bool is_stored, IsStoredMember(number, node));
  if (is_stored || unfolding_->unions[number].joins.empty()) return is_stored;
  return IsJoined(number, node);
}

// No proof needs its own conclusion, so a test that meets itself fails there.
StatusOr<bool> UnfoldedGoal::IsJoined(uint32_t number, TermId node) {
  if (depth_ == 0) steps_ = 0;
  if (depth_ >= kTestDepthMax || ++steps_ > kTestStepsMax) gave_up_ = true;
  if (gave_up_) return false;
  const auto [known, is_new] = verdicts_.try_emplace({number, node}, Verdict::kOpen);
  if (!is_new) {
    if (known->second == Verdict::kOpen) ++cycles_;
    return known->second == Verdict::kMember;
  }
  const size_t cycles_before = cycles_;
  bool is_member = false;
  ++depth_;
  for (const Unfolding::Join& join : unfolding_->unions[number].joins) {
    if (is_member) break;
    QR_RETURN_IF_ERROR(stored_->context()->CountWork(kRowsPerLookUp));
    if (join.follows) {
      QR_RETURN_IF_ERROR(
          ScanUnion(join.first, node, store::kNoTerm, [&](TermId, TermId y) -> Status {
            if (is_member) return OkStatus();
            QR_ASSIGN_OR_RETURN(is_member, IsMember(join.second, y));
            return OkStatus();
          }));
      continue;
    }
    QR_ASSIGN_OR_RETURN(is_member, IsMember(join.first, node));
    if (is_member) {
      QR_ASSIGN_OR_RETURN(is_member, IsMember(join.second, node));
    }
  }
  --depth_;
  // A failure may be due to a test that is still open, and that may yet succeed.
  const bool is_final = is_member || depth_ == 0 || cycles_ == cycles_before ||
                        QR_MUTANT("failure-in-cycle-remembered");
  if (!is_final) {
    verdicts_.erase({number, node});
    return false;
  }
  verdicts_[{number, node}] = is_member ? Verdict::kMember : Verdict::kNoMember;
  QR_RETURN_IF_ERROR(charge_.Add(kBytesPerVerdict));
  return is_member;
}

StatusOr<bool> UnfoldedGoal::ForEachMember(const IdTriple& pattern, StoredTriples::Use use) {
  if (gave_up_) return false;
  if (pattern[0] != store::kNoTerm) {
    QR_ASSIGN_OR_RETURN(const bool is_member, IsMember(0, pattern[0]));
    if (is_member && !gave_up_) QR_RETURN_IF_ERROR(use(pattern));
    return !gave_up_;
  }
  MemoryCharge charge(stored_->context());
  QR_ASSIGN_OR_RETURN(std::vector<TermId> members, StoredMembers(0));
  QR_RETURN_IF_ERROR(charge.Set(members.size() * sizeof(TermId)));
  std::vector<bool> visited(unfolding_->unions.size());
  visited[0] = true;
  std::vector<TermId> candidates;
  QR_RETURN_IF_ERROR(AddCandidates(0, &visited, &candidates));
  SortDistinctIds(&candidates);
  const auto stored = static_cast<ptrdiff_t>(members.size());
  for (const TermId node : candidates) {
    if (std::binary_search(members.begin(), members.begin() + stored, node)) continue;
    QR_ASSIGN_OR_RETURN(const bool is_member, IsJoined(0, node));
    if (is_member) QR_RETURN_IF_ERROR(AppendId(node, &members, &charge));
  }
  if (gave_up_) return false;
  std::inplace_merge(members.begin(), members.begin() + stored, members.end());
  for (const TermId member : members) QR_RETURN_IF_ERROR(use({member, pattern[1], pattern[2]}));
  return true;
}

}  // namespace quadraft::sparql
