#include "sparql/entailment/class_merger.h"

#include <algorithm>
#include <map>
#include <utility>

namespace quadraft::sparql {
namespace {

bool IsBlankId(TermId id) { return store::TagOf(id) == store::IdTag::kBlank; }

}  // namespace

ClassMerger::ClassMerger(std::span<const IdTriple> triples,
                         absl::FunctionRef<TermId(std::string_view)> id_of,
                         absl::FunctionRef<bool(TermId)> is_word)
    : triples_(triples),
      type_(id_of("a")),
      sub_class_(id_of("rdfs:subClassOf")),
      equivalent_class_(id_of("owl:equivalentClass")),
      first_(id_of("rdf:first")),
      class_(id_of("owl:Class")),
      restriction_(id_of("owl:Restriction")),
      handled_(triples.size()) {
  for (const auto name : kPredicatesBetweenClasses) roles_[id_of(name)] = Role::kBetweenClasses;
  for (const auto name : kPredicatesToClasses) roles_[id_of(name)] = Role::kToClass;
  for (const auto* name : {"owl:someValuesFrom", "owl:allValuesFrom", "owl:onClass", "rdf:first"})
    roles_[id_of(name)] = Role::kHasClass;
  for (const auto* name : {"owl:intersectionOf", "owl:unionOf", "rdf:rest"})
    roles_[id_of(name)] = Role::kHasList;
  for (const auto* name :
       {"owl:onProperty", "owl:hasValue", "owl:minCardinality", "owl:minQualifiedCardinality"})
    roles_[id_of(name)] = Role::kHasTerm;

  std::vector<TermId> apart;
  for (size_t i = 0; i < triples_.size(); ++i) {
    const auto [subject, predicate, object] = triples_[i];
    const Role role = RoleOf(triples_[i]);
    const bool describes = role >= Role::kHasClass;
    nodes_.try_emplace(object);
    Node& node = nodes_[subject];
    if (describes) node.description.push_back(i);
    node.is_cell |= predicate == first_;
    const bool defines_name = describes && predicate != type_ && !IsBlankId(subject);
    if (role == Role::kOther || role == Role::kToClass || defines_name || is_word(subject))
      apart.push_back(subject);
    if (role == Role::kOther || role == Role::kHasTerm || is_word(object)) apart.push_back(object);
  }
  KeepApart(std::move(apart));
  MergeNamedClasses();

  for (size_t i = 0; i < triples_.size(); ++i) {
    const auto [subject, predicate, object] = triples_[i];
    if (!IsBlankId(subject) || RoleOf(triples_[i]) < Role::kHasClass) continue;
    Node &parent = nodes_.at(subject), &child = nodes_.at(object);
    if (IsBlankId(object) && !child.description.empty()) {
      child.parents.push_back(subject);
      ++parent.waiting_children;
    }
    if (i == parent.description.back() && parent.waiting_children == 0) ready_.push_back(subject);
  }
}

ClassMerger::Role ClassMerger::RoleOf(const IdTriple& triple) const {
  if (triple[1] == type_ && (triple[2] == class_ || triple[2] == restriction_))
    return Role::kHasTerm;
  const auto found = roles_.find(triple[1]);
  return found == roles_.end() ? Role::kOther : found->second;
}

// A list that stays apart may be a chain, a key or an enumeration, so its members do, too.
void ClassMerger::KeepApart(std::vector<TermId> terms) {
  while (!terms.empty()) {
    Node& node = nodes_.at(terms.back());
    terms.pop_back();
    if (std::exchange(node.stays_apart, true) || !node.is_cell) continue;
    for (const size_t position : node.description) terms.push_back(triples_[position][2]);
  }
}

// The declarations must be equal, because those of the representative stand for the copy's.
void ClassMerger::MergeNamedClasses() {
  std::map<TermId, std::vector<TermId>> neighbours;
  const auto may_merge = [this](TermId term) {
    return store::TagOf(term) == store::IdTag::kIri && !nodes_.at(term).stays_apart;
  };
  for (const auto& [one, predicate, other] : triples_) {
    if (predicate != equivalent_class_ || !may_merge(one) || !may_merge(other)) continue;
    if (SignatureOf(one) != SignatureOf(other)) continue;
    neighbours[one].push_back(other);
    neighbours[other].push_back(one);
  }
  for (auto& [representative, open] : neighbours) {
    if (nodes_.at(representative).representative != store::kNoTerm) continue;
    while (!open.empty()) {
      const TermId term = open.back();
      open.pop_back();
      Node& node = nodes_.at(term);
      if (term == representative || node.representative != store::kNoTerm) continue;
      node.representative = representative;
      copies_.push_back({term, representative});
      open.insert(open.end(), neighbours.at(term).begin(), neighbours.at(term).end());
    }
  }
}

TermId ClassMerger::RepresentativeOf(TermId term, bool is_list) const {
  const Node& node = nodes_.at(term);
  const bool is_copy = node.representative != store::kNoTerm && node.is_cell == is_list;
  return is_copy ? node.representative : term;
}

// Terms in the other positions stay apart, and so are their own representatives.
IdTriple ClassMerger::WithRepresentatives(const IdTriple& triple) const {
  return {RepresentativeOf(triple[0], /*is_list=*/false), triple[1],
          RepresentativeOf(triple[2], RoleOf(triple) == Role::kHasList)};
}

ClassMerger::Signature ClassMerger::SignatureOf(TermId term) const {
  Signature signature;
  for (const size_t position : nodes_.at(term).description) {
    const IdTriple triple = WithRepresentatives(triples_[position]);
    signature.push_back({triple[1], triple[2]});
  }
  std::ranges::sort(signature);
  return signature;
}

Status ClassMerger::Add(size_t position, Closure* closure) {
  if (handled_[position]) return OkStatus();
  handled_[position] = true;
  const IdTriple triple = WithRepresentatives(triples_[position]);
  if (triple != triples_[position] && RoleOf(triple) >= Role::kHasClass)
    substitutes_.push_back(triple);
  return closure->Add(triple);
}

Status ClassMerger::Describe(TermId term, Closure* closure) {
  for (const size_t position : nodes_.at(term).description)
    QR_RETURN_IF_ERROR(Add(position, closure));
  return OkStatus();
}

Status ClassMerger::Settle(const Group& group, Closure* closure) {
  const TermId representative = group.front();
  const bool are_cells = nodes_.at(representative).is_cell;
  // The rules treat both nodes alike, so one direction implies the other.
  const bool merges =
      group.size() > 1 && (are_cells || closure->Has({representative, sub_class_, group[1]}));
  for (const TermId term : group) {
    Node& node = nodes_.at(term);
    if (merges && term != representative) {
      node.representative = representative;
      if (!are_cells) copies_.push_back({term, representative});
      for (const size_t position : node.description) handled_[position] = true;
    }
    QR_RETURN_IF_ERROR(Describe(term, closure));
    for (const TermId parent : node.parents) {
      if (--nodes_.at(parent).waiting_children == 0) ready_.push_back(parent);
    }
  }
  return OkStatus();
}

Status ClassMerger::AddNextStage(Closure* closure) {
  // The declarations of properties and classes decide whether equal restrictions are equivalent.
  if (!std::exchange(has_begun_, true)) {
    for (size_t i = 0; i < triples_.size(); ++i) {
      if (std::ranges::none_of(triples_[i], IsBlankId)) QR_RETURN_IF_ERROR(Add(i, closure));
    }
  }
  for (const Group& group : std::exchange(groups_, {})) QR_RETURN_IF_ERROR(Settle(group, closure));
  std::map<Signature, size_t> numbers;
  for (const TermId term : std::exchange(ready_, {})) {
    const Node& node = nodes_.at(term);
    const size_t number =
        node.stays_apart ? groups_.size()
                         : numbers.try_emplace(SignatureOf(term), groups_.size()).first->second;
    Group& group = number == groups_.size() ? groups_.emplace_back() : groups_[number];
    group.push_back(term);
    if (group.size() <= (node.is_cell ? 1 : 2)) QR_RETURN_IF_ERROR(Describe(term, closure));
  }
  // The axioms about blank nodes remain, and the expressions that contain themselves.
  done_ = groups_.empty();
  for (size_t i = 0; done_ && i < triples_.size(); ++i) QR_RETURN_IF_ERROR(Add(i, closure));
  return OkStatus();
}

}  // namespace quadraft::sparql
