#include "node/auth/readable_graphs.h"

#include <set>

#include "core/rdf/dataset_graph.h"

namespace quadraft::node {

std::string GrantedNameOf(const rdf::Term& graph) {
  return graph.is_blank() ? StrCat("_:", graph.value) : graph.value;
}

bool MayReadGraph(const auth::Rights* rights, const rdf::Term& graph) {
  if (rights == nullptr) return true;
  if (!rdf::DatasetOfGraph(graph).empty()) return rights->reads_all_datasets;
  return rights->graphs.Everywhere(auth::kRead) ||
         rights->graphs.Judge(auth::kRead, GrantedNameOf(graph)).allowed;
}

std::string_view DatasetIdIn(const auth::Rights* rights) {
  if (rights == nullptr) return {};
  const std::optional<std::string>& dataset = rights->graphs.dataset();
  return dataset ? std::string_view(*dataset) : std::string_view();
}

const rdf::Quad* ShownQuad(const auth::Rights* rights, const rdf::Quad& stored,
                           rdf::Quad* renamed) {
  const std::string_view dataset = DatasetIdIn(rights);
  if (rdf::DatasetOfGraph(stored.graph) != dataset) return nullptr;
  if (dataset.empty()) return MayReadGraph(rights, stored.graph) ? &stored : nullptr;
  *renamed = {stored.subject, stored.predicate, stored.object, rdf::OwnGraphName(stored.graph)};
  return MayReadGraph(rights, renamed->graph) ? renamed : nullptr;
}

std::vector<txn::ReadPattern> StoredPatterns(std::string_view dataset_id,
                                             std::vector<txn::ReadPattern> own) {
  if (dataset_id.empty()) return own;
  for (txn::ReadPattern& pattern : own) {
    if (pattern.graph) pattern.graph = rdf::StoredGraph(dataset_id, *pattern.graph);
  }
  return own;
}

std::string ReadGrantsText(const auth::Rights* rights) {
  const std::string_view dataset = DatasetIdIn(rights);
  if (rights == nullptr || rights->graphs.Everywhere(auth::kRead)) return std::string(dataset);
  std::set<std::string> grants;
  for (auth::Grant grant : rights->graphs.grants()) {
    if ((grant.actions & (grant.deny ? auth::kRead : auth::kRead | auth::kManage)) == 0) continue;
    grant.actions = auth::kRead;
    // A grant that is extended still allows the same.
    grant.until = 0;
    grants.insert(grant.Text());
  }
  std::string text = StrCat(dataset, "only\n");
  for (const std::string& grant : grants) StrAppend(&text, grant, "\n");
  return text;
}

}  // namespace quadraft::node
