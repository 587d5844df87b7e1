#include "core/auth/grants.h"

#include <algorithm>
#include <array>
#include <utility>

namespace quadraft::auth {
namespace {

constexpr std::array<std::pair<Action, std::string_view>, 4> kActions = {
    {{kRead, "read"}, {kInsert, "insert"}, {kDelete, "delete"}, {kManage, "manage"}}};
constexpr std::array<std::pair<Grant::Scope, std::string_view>, 4> kScopes = {
    {{Grant::Scope::kDataset, "dataset"},
     {Grant::Scope::kDefaultGraph, "default"},
     {Grant::Scope::kGraph, "graph"},
     {Grant::Scope::kPrefix, "prefix"}}};

std::string_view TakeWord(std::string_view* text) {
  const size_t end = std::min(text->find(' '), text->size());
  const std::string_view word = text->substr(0, end);
  text->remove_prefix(std::min(end + 1, text->size()));
  return word;
}

bool HasIri(Grant::Scope scope) {
  return scope == Grant::Scope::kGraph || scope == Grant::Scope::kPrefix;
}

StatusOr<uint8_t> ParseActions(std::string_view names) {
  uint8_t actions = 0;
  while (!names.empty()) {
    const size_t end = std::min(names.find(','), names.size());
    const std::string_view name = names.substr(0, end);
    const auto* const found = std::find_if(kActions.begin(), kActions.end(),
                                           [&](const auto& row) { return row.second == name; });
    if (found == kActions.end())
      return InvalidArgument("'", name, "' is not a right on data: read, insert, delete or manage");
    actions |= found->first;
    names.remove_prefix(std::min(end + 1, names.size()));
  }
  if (actions == 0)
    return InvalidArgument("a grant names at least one of read, insert, delete and manage");
  return actions;
}

bool Covers(const Grant& grant, std::string_view graph) {
  switch (grant.scope) {
    case Grant::Scope::kDataset:
      return true;
    case Grant::Scope::kDefaultGraph:
      return graph == GraphRights::kDefaultGraph;
    case Grant::Scope::kGraph:
      return graph == grant.iri;
    case Grant::Scope::kPrefix:
      return graph != GraphRights::kDefaultGraph && graph.starts_with(grant.iri);
  }
  return false;
}

// Whoever manages may do the rest, too. Who is denied to manage may still read.
bool Speaks(const Grant& grant, Action action) {
  return (grant.actions & (grant.deny ? action : action | kManage)) != 0;
}

}  // namespace

std::string_view NameOf(Action action) {
  for (const auto& [known, name] : kActions) {
    if (known == action) return name;
  }
  return "";
}

StatusOr<Grant> Grant::Parse(std::string_view text) {
  Grant grant;
  const std::string_view verdict = TakeWord(&text);
  if (verdict != "allow" && verdict != "deny")
    return InvalidArgument("a grant begins with allow or deny, not with '", verdict, "'");
  grant.deny = verdict == "deny";
  QR_ASSIGN_OR_RETURN(grant.actions, ParseActions(TakeWord(&text)));
  const std::string_view scope = TakeWord(&text);
  const auto* const found = std::find_if(kScopes.begin(), kScopes.end(),
                                         [&](const auto& row) { return row.second == scope; });
  if (found == kScopes.end())
    return InvalidArgument("a grant is on dataset, default, graph IRI or prefix IRI, not on '",
                           scope, "'");
  grant.scope = found->first;
  if (HasIri(grant.scope) == text.empty())
    return InvalidArgument(text.empty() ? "the IRI is missing after " : "nothing may follow ",
                           scope);
  grant.iri = text;
  return grant;
}

std::string Grant::Text() const {
  std::string text = deny ? "deny " : "allow ";
  std::string_view comma;
  for (const auto& [action, name] : kActions) {
    if ((actions & action) == 0) continue;
    StrAppend(&text, comma, name);
    comma = ",";
  }
  for (const auto& [known, name] : kScopes) {
    if (known == scope) StrAppend(&text, " ", name);
  }
  return HasIri(scope) ? StrCat(text, " ", iri) : text;
}

GraphRights::Verdict GraphRights::Judge(Action action, std::string_view graph) const {
  Verdict verdict;
  for (const Grant& grant : grants_) {
    if (!Speaks(grant, action) || !Covers(grant, graph)) continue;
    if (grant.deny) return {false, &grant};
    if (!verdict.allowed) verdict = {true, &grant};
  }
  return verdict;
}

bool GraphRights::Everywhere(Action action) const {
  bool all = false;
  for (const Grant& grant : grants_) {
    if (!Speaks(grant, action)) continue;
    if (grant.deny) return false;
    all |= grant.scope == Grant::Scope::kDataset;
  }
  return all;
}

bool GraphRights::Anywhere(Action action) const {
  bool some = false;
  for (const Grant& grant : grants_) {
    if (!Speaks(grant, action)) continue;
    if (grant.deny && grant.scope == Grant::Scope::kDataset) return false;
    some |= !grant.deny;
  }
  return some;
}

bool GraphRights::ReadsWhereverItWrites() const {
  const auto blind = [this](std::string_view graph) {
    return !Judge(kRead, graph).allowed &&
           (Judge(kInsert, graph).allowed || Judge(kDelete, graph).allowed);
  };
  // The grants divide the graphs into classes, and one graph of each class is tried. No IRI has a
  // space, so a prefix with a space stands for the graphs that no narrower grant covers.
  if (blind(kDefaultGraph) || blind(" ")) return false;
  return std::none_of(grants_.begin(), grants_.end(), [&blind](const Grant& grant) {
    return HasIri(grant.scope) &&
           blind(grant.scope == Grant::Scope::kPrefix ? grant.iri + " " : grant.iri);
  });
}

}  // namespace quadraft::auth
