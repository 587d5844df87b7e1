#include "store/read/visible_graphs.h"

#include <algorithm>
#include <utility>

namespace quadraft::store {
namespace {

using Scope = auth::Grant::Scope;

constexpr size_t kKnownMax = 1u << 16;  // Verdicts kept; at so many they are all forgotten.
// With more names than this, walking over the graphs is as good.
constexpr size_t kGrantedMax = 256;
constexpr std::string_view kBlankPrefix = "_:";

// What grants call a graph. No IRI begins like the name of a blank node.
std::string NameOf(const rdf::Term& graph) {
  return graph.is_blank() ? StrCat(kBlankPrefix, graph.value) : graph.value;
}

rdf::Term GraphNamed(std::string_view name) {
  if (name == auth::GraphRights::kDefaultGraph) return rdf::Term::DefaultGraph();
  if (name.starts_with(kBlankPrefix)) return rdf::Term::Blank(name.substr(kBlankPrefix.size()));
  return rdf::Term::Iri(name);
}

}  // namespace

VisibleGraphs::VisibleGraphs(std::shared_ptr<const ReadView> view, auth::GraphRights rights,
                             std::function<Status()> interrupted)
    : view_(std::move(view)), rights_(std::move(rights)), interrupted_(std::move(interrupted)) {}

Status VisibleGraphs::ListDataset(std::string_view dataset) {
  DatasetGraphs graphs;
  QR_ASSIGN_OR_RETURN(complete_, view_->ListGraphs(dataset, &graphs));
  if (!complete_) return OkStatus();
  found_ = std::move(graphs.own);
  hidden_ = graphs.others;
  return OkStatus();
}

StatusOr<bool> VisibleGraphs::Judge(TermId graph) {
  if (hidden_) {
    const bool listed = std::ranges::binary_search(found_, graph);
    recent_[graph.value() % recent_.size()] = {graph, listed};
    return listed;
  }
  if (known_.size() >= kKnownMax) known_.clear();
  const auto known = known_.find(graph);
  bool seen = known != known_.end() && known->second;
  if (known == known_.end()) {
    QR_ASSIGN_OR_RETURN(const rdf::Term name, view_->Lookup(graph));
    seen = rights_.Judge(auth::kRead, NameOf(name)).allowed;
    known_.emplace(graph, seen);
  }
  recent_[graph.value() % recent_.size()] = {graph, seen};
  return seen;
}

// The names of all graphs that grants allow to read; nullopt when they also allow others than they
// name, or name too many.
std::optional<std::vector<std::string>> VisibleGraphs::GrantedOneByOne() const {
  std::vector<std::string> names;
  for (const auth::Grant& grant : rights_.grants()) {
    if (!auth::GraphRights({grant}).Anywhere(auth::kRead)) continue;
    if (names.size() == kGrantedMax) return std::nullopt;
    if (grant.scope == Scope::kDefaultGraph) {
      names.emplace_back(auth::GraphRights::kDefaultGraph);
    } else if (grant.scope == Scope::kGraph) {
      names.push_back(grant.iri);
    } else {
      return std::nullopt;
    }
  }
  return names;
}

Status VisibleGraphs::Find(const std::vector<std::string>& names) {
  for (const std::string& name : names) {
    if (!rights_.Judge(auth::kRead, name).allowed) continue;
    const rdf::Term graph = GraphNamed(name);
    std::optional<TermId> id = kDefaultGraphId;
    if (!graph.is_default_graph()) {
      QR_ASSIGN_OR_RETURN(id, view_->Find(graph));
    }
    if (id) found_.push_back(*id);
  }
  std::sort(found_.begin(), found_.end());
  found_.erase(std::unique(found_.begin(), found_.end()), found_.end());
  return OkStatus();
}

Status VisibleGraphs::FindMore() {
  if (next_ == kNoTerm) {
    next_ = kDefaultGraphId;
    if (const auto names = GrantedOneByOne()) {
      complete_ = true;
      return Find(*names);
    }
  }
  // A scan never goes back, so each graph gets its own.
  const auto scan = view_->Scan({.permutation = Permutation::kGspo, .first_rows = 1});
  QR_RETURN_IF_ERROR(scan->SeekTo({next_}));
  ColumnBatch batch;
  QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
  complete_ = rows == 0;
  if (complete_) return OkStatus();
  const TermId graph = batch.columns[0][0];
  QR_ASSIGN_OR_RETURN(const bool seen, MayRead(graph));
  if (seen) found_.push_back(graph);
  next_ = graph.Next();
  return OkStatus();
}

}  // namespace quadraft::store
