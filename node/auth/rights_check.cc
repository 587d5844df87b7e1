#include "node/auth/rights_check.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>
#include <variant>

#include "node/auth/readable_graphs.h"
#include "node/base/json.h"
#include "sparql/algebra/graph_sets.h"
#include "sparql/parser/parser.h"
#include "sparql/update/read_patterns.h"

namespace quadraft::node {
namespace {

// Relative names are not worth a refusal here.
constexpr std::string_view kBase = "http://localhost/";

// Of each right the graphs that it is needed in; nullopt: any.
class Needs {
 public:
  void Add(auth::Action action, const std::optional<rdf::Term>& graph) {
    std::optional<std::string> name;
    if (graph) name = GrantedNameOf(*graph);
    needs_.emplace(action, std::move(name));
  }
  void AddReads(sparql::ReadPatterns reads) {
    for (const txn::ReadPattern& pattern : reads.Take()) Add(auth::kRead, pattern.graph);
  }
  void AddTemplates(auth::Action action, const std::vector<sparql::QuadTemplate>& templates) {
    for (const sparql::QuadTemplate& quad : templates) {
      const rdf::Term* const graph = std::get_if<rdf::Term>(&quad.graph);
      Add(action,
          graph == nullptr || sparql::IsEveryGraph(*graph) ? std::nullopt : std::optional(*graph));
    }
  }
  void AddQuery(const sparql::Query& query);
  void AddOperation(const sparql::UpdateOperation& operation);

  std::vector<std::string> Graphs() const {
    std::set<std::string> names;
    for (const auto& [action, graph] : needs_) {
      if (!graph) return {};
      names.insert(*graph);
    }
    return {names.begin(), names.end()};
  }
  std::string Judged(const auth::GraphRights& rights) const;
  bool TargetsAreReadable(const auth::GraphRights& rights) const {
    return std::all_of(needs_.begin(), needs_.end(), [&rights](const auto& need) {
      const auto& [action, graph] = need;
      return action == auth::kRead || (graph && rights.Judge(auth::kRead, *graph).allowed);
    });
  }

 private:
  std::set<std::pair<auth::Action, std::optional<std::string>>> needs_;
};

void Needs::AddQuery(const sparql::Query& query) {
  sparql::ReadPatterns reads;
  if (query.pattern != nullptr) reads.AddWhere(*query.pattern, query.dataset);
  if (query.form == sparql::QueryForm::kDescribe) reads.AddAll();
  AddReads(std::move(reads));
}

void Needs::AddOperation(const sparql::UpdateOperation& operation) {
  using sparql::UpdateKind;
  const UpdateKind kind = operation.kind;
  for (const rdf::Quad& quad : operation.quads)
    Add(kind == UpdateKind::kInsertData ? auth::kInsert : auth::kDelete, quad.graph);
  AddTemplates(auth::kDelete, operation.deletes);
  AddTemplates(auth::kInsert, operation.inserts);
  if (operation.where != nullptr) {
    sparql::ReadPatterns reads;
    reads.AddWhere(*operation.where, operation.dataset);
    AddReads(std::move(reads));
  }
  const bool copies =
      kind == UpdateKind::kAdd || kind == UpdateKind::kMove || kind == UpdateKind::kCopy;
  if (copies) Add(auth::kRead, operation.source);
  if (kind == UpdateKind::kMove) Add(auth::kDelete, operation.source);
  if (copies || kind == UpdateKind::kLoad) Add(auth::kInsert, operation.destination);
  const bool clears = kind == UpdateKind::kClear || kind == UpdateKind::kDrop;
  if (kind == UpdateKind::kMove || kind == UpdateKind::kCopy)
    Add(auth::kDelete, operation.destination);
  if (clears && operation.target == sparql::GraphTarget::kDefault)
    Add(auth::kDelete, rdf::Term::DefaultGraph());
  if (clears && operation.target == sparql::GraphTarget::kOne)
    Add(auth::kDelete, operation.destination);
  if (clears && (operation.target == sparql::GraphTarget::kNamed ||
                 operation.target == sparql::GraphTarget::kAll))
    Add(auth::kDelete, std::nullopt);
}

std::string Needs::Judged(const auth::GraphRights& rights) const {
  std::string rows;
  for (const auto& [action, graph] : needs_) {
    JsonObject row;
    row.Add("right", NameOf(action));
    if (graph) {
      const auto verdict = rights.Judge(action, *graph);
      row.Add("graph", *graph);
      row.Add("allowed", verdict.allowed ? "yes" : "no");
      if (verdict.because == nullptr) {
        row.Add("because", "no grant gives it");
      } else {
        row.Add("because", StrCat(verdict.because->Text(), " (", verdict.because->origin, ")"));
      }
    } else {
      row.Add("allowed", rights.Everywhere(action) ? "yes"
                         : rights.Anywhere(action) ? "in some graphs"
                                                   : "no");
    }
    StrAppend(&rows, rows.empty() ? "" : ",\n ", row.Text());
  }
  return StrCat("[", rows, "]");
}

}  // namespace

StatusOr<std::string> CheckText(std::string_view text, const auth::Rights& rights) {
  sparql::ParseOptions options;
  options.base = kBase;
  options.memory_bytes_max = 0;
  options.implies_prefixes = false;
  Needs needs;
  const auto query = sparql::ParseQuery(text, options);
  if (query.ok()) {
    needs.AddQuery(*query);
    return needs.Judged(rights.graphs);
  }
  const auto update = sparql::ParseUpdate(text, options);
  if (!update.ok())
    return InvalidArgument("neither a query: ", query.status().message(),
                           "\nnor an update: ", update.status().message());
  for (const sparql::UpdateOperation& operation : update->operations) needs.AddOperation(operation);
  return needs.Judged(rights.graphs);
}

std::vector<std::string> GraphsIn(const sparql::Query& query) {
  Needs needs;
  needs.AddQuery(query);
  return needs.Graphs();
}

std::vector<std::string> GraphsIn(const sparql::Update& update) {
  Needs needs;
  for (const sparql::UpdateOperation& operation : update.operations) needs.AddOperation(operation);
  return needs.Graphs();
}

bool TargetsAreReadable(const sparql::Update& update, const auth::GraphRights& rights) {
  Needs needs;
  for (const sparql::UpdateOperation& operation : update.operations) {
    // The document of a LOAD may name graphs of its own.
    if (operation.kind == sparql::UpdateKind::kLoad && operation.destination.is_default_graph())
      return false;
    needs.AddOperation(operation);
  }
  return needs.TargetsAreReadable(rights);
}

}  // namespace quadraft::node
