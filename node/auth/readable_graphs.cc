#include "node/auth/readable_graphs.h"

#include <set>

namespace quadraft::node {

std::string GrantedNameOf(const rdf::Term& graph) {
  return graph.is_blank() ? StrCat("_:", graph.value) : graph.value;
}

bool MayReadGraph(const auth::Rights* rights, const rdf::Term& graph) {
  return rights == nullptr || rights->graphs.Everywhere(auth::kRead) ||
         rights->graphs.Judge(auth::kRead, GrantedNameOf(graph)).allowed;
}

std::string ReadGrantsText(const auth::Rights* rights) {
  if (rights == nullptr || rights->graphs.Everywhere(auth::kRead)) return {};
  std::set<std::string> grants;
  for (auth::Grant grant : rights->graphs.grants()) {
    if ((grant.actions & (grant.deny ? auth::kRead : auth::kRead | auth::kManage)) == 0) continue;
    grant.actions = auth::kRead;
    // A grant that is extended still allows the same.
    grant.until = 0;
    grants.insert(grant.Text());
  }
  std::string text = "only\n";
  for (const std::string& grant : grants) StrAppend(&text, grant, "\n");
  return text;
}

}  // namespace quadraft::node
