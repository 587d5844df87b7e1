#include "sparql/entailment/stored_aliases.h"

#include <utility>

#include "absl/container/flat_hash_set.h"
#include "core/base/mutant.h"

namespace quadraft::sparql {
namespace {

// This includes the entries in the hash tables.
constexpr size_t kBytesPerGroupedTerm = 64;
constexpr size_t kWorkPerSpelling = 16;

}  // namespace

StatusOr<std::vector<TermId>> StoredAliases::Connected(TermId term) {
  QR_ASSIGN_OR_RETURN(const TermId same_as, terms_.FromOntology(terms_.ontology().names().same_as));
  std::vector<TermId> members = {term};
  absl::flat_hash_set<TermId> seen;
  const auto add = [&](const IdTriple& link) {
    for (const TermId end : {link[0], link[2]}) {
      if (end == term || !IsNodeId(end) || !seen.insert(end).second) continue;
      members.push_back(end);
      QR_RETURN_IF_ERROR(charge_.Add(kBytesPerGroupedTerm));
    }
    return OkStatus();
  };
  // NOLINTNEXTLINE(modernize-loop-convert): the loop appends to `members`.
  for (size_t i = 0; i < members.size(); ++i) {
    QR_RETURN_IF_ERROR(stored_->ForEach(graphs_, {members[i], same_as, store::kNoTerm}, add));
    QR_RETURN_IF_ERROR(stored_->ForEach(graphs_, {store::kNoTerm, same_as, members[i]}, add));
    if (QR_MUTANT("same-as-one-step")) break;
  }
  return members;
}

StatusOr<const StoredAliases::Group*> StoredAliases::GroupOf(TermId term) {
  if (!merges_ || !IsNodeId(term)) return &apart_;
  if (const auto known = groups_.find(term); known != groups_.end()) return known->second;
  QR_ASSIGN_OR_RETURN(const bool may_have_alias, terms_.MayHaveAlias(term));
  if (!may_have_alias) return &alone_;
  QR_RETURN_IF_ERROR(charge_.Add(kBytesPerGroupedTerm));
  QR_ASSIGN_OR_RETURN(const std::vector<TermId> members, Connected(term));
  const Group* group = members.size() == 1 ? &alone_ : nullptr;
  for (size_t i = 0; group == nullptr && i < members.size(); ++i) {
    QR_ASSIGN_OR_RETURN(const TermId own, terms_.ToOntology(members[i]));
    if (own != store::kNoTerm) group = &apart_;
  }
  if (group == nullptr) group = &merged_.emplace_back(members, /*is_settled=*/true);
  for (const TermId member : members) groups_.try_emplace(member, group);
  return group;
}

StatusOr<bool> StoredAliases::IsSettled(TermId representative) {
  QR_ASSIGN_OR_RETURN(const Group* const group, GroupOf(representative));
  return group->is_settled;
}

StatusOr<IdTriple> StoredAliases::Represent(IdTriple pattern) {
  for (size_t i = 0; merges_ && i < pattern.size(); ++i) {
    QR_ASSIGN_OR_RETURN(const Group* const group, GroupOf(pattern[i]));
    if (!group->members.empty()) pattern[i] = group->members.front();
  }
  return pattern;
}

Status StoredAliases::Spell(IdTriple pattern, const IdTriple& fixed, size_t position,
                            StoredTriples::Use use) {
  if (!merges_ || position == pattern.size()) return use(pattern);
  const Group* group = &alone_;
  if (fixed[position] != store::kNoTerm) {
    pattern[position] = fixed[position];
  } else {
    QR_ASSIGN_OR_RETURN(group, GroupOf(pattern[position]));
  }
  if (group->members.empty()) return Spell(pattern, fixed, position + 1, use);
  for (const TermId member : group->members) {
    pattern[position] = member;
    QR_RETURN_IF_ERROR(stored_->context()->CountWork(kWorkPerSpelling));
    QR_RETURN_IF_ERROR(Spell(pattern, fixed, position + 1, use));
  }
  return OkStatus();
}

}  // namespace quadraft::sparql
