#include "node/batched/changes.h"

#include <algorithm>
#include <utility>

#include "core/base/bytes.h"
#include "core/rdf/checked_term.h"
#include "core/rdf/portable_labels.h"
#include "core/rdf/syntax.h"
#include "sparql/algebra/graph_sets.h"
#include "sparql/federation/federation.h"
#include "sparql/parser/parser.h"

namespace quadraft::node::batched {
namespace {

constexpr size_t kBatchTextBytesMax = 4u << 20;

// The id of a bound variable only stands for its position. The labels of BNODE() have a random part
// already, so they stay as they are.
class RowSolution : public sparql::Solution {
 public:
  explicit RowSolution(const std::vector<std::optional<rdf::Term>>& terms) : terms_(terms) {}

  TermId IdOf(sparql::Var variable) const override {
    return terms_[variable.index] ? store::MakeTermId(store::IdTag::kIri, variable.index + 1)
                                  : store::kNoTerm;
  }
  StatusOr<rdf::Term> Lookup(TermId id) const override {
    return terms_[store::IdValueOf(id) - 1].value_or(rdf::Term());
  }
  StatusOr<bool> IsNewBlank(const rdf::Term&) const override { return false; }

 private:
  const std::vector<std::optional<rdf::Term>>& terms_;
};

std::string InGraph(const rdf::Term& graph, std::string_view triple) {
  if (graph.is_default_graph()) return StrCat(triple, " . ");
  std::string name;
  rdf::AppendNTerm(&name, graph);
  return StrCat("GRAPH ", name, " { ", triple, " } ");
}

StatusOr<sparql::UpdateOperation> ParseOperation(const std::string& text) {
  QR_ASSIGN_OR_RETURN(sparql::Update update, sparql::ParseUpdate(text, sparql::ParseOptions()));
  return std::move(update.operations.front());
}

StatusOr<sparql::UpdateOperation> ModificationOfTransfer(const sparql::UpdateOperation& transfer) {
  if (transfer.source == transfer.destination) return ParseOperation("INSERT {} WHERE {}");
  const std::string source = InGraph(transfer.source, "?s ?p ?o");
  const std::string old =
      transfer.kind == sparql::UpdateKind::kAdd ? "" : InGraph(transfer.destination, "?a ?b ?c");
  QR_ASSIGN_OR_RETURN(
      sparql::UpdateOperation modification,
      ParseOperation(StrCat("DELETE { ", old,
                            transfer.kind == sparql::UpdateKind::kMove ? source : "", "} INSERT { ",
                            InGraph(transfer.destination, "?s ?p ?o"), "} WHERE { { ", source, "} ",
                            old.empty() ? "" : StrCat("UNION { ", old, "} "), "}")));
  modification.source = transfer.source;
  modification.silent = transfer.silent;
  return modification;
}

}  // namespace

StatusOr<sparql::UpdateOperation> AsModification(sparql::UpdateOperation operation) {
  using enum sparql::UpdateKind;
  const sparql::UpdateKind kind = operation.kind;
  if (kind == kAdd || kind == kCopy || kind == kMove) return ModificationOfTransfer(operation);
  if (kind == kClear || kind == kDrop) {
    const bool is_default = operation.target == sparql::GraphTarget::kDefault;
    if (is_default || operation.target == sparql::GraphTarget::kOne) {
      const rdf::Term graph = is_default ? rdf::Term::DefaultGraph() : operation.destination;
      return ParseOperation(StrCat("DELETE WHERE { ", InGraph(graph, "?s ?p ?o"), "}"));
    }
  }
  if (kind != kModify || sparql::HasService(*operation.where)) {
    return InvalidArgument(
        "nothing was done: only DELETE and INSERT with a WHERE part without SERVICE, ADD, COPY, "
        "MOVE, and CLEAR or DROP of one graph "
        "run in batches; send other operations as an ordinary update, and use `quadraft load` for "
        "data");
  }
  const auto is_in_every_graph = [](const sparql::QuadTemplate& quad) {
    const auto* const graph = std::get_if<rdf::Term>(&quad.graph);
    return graph != nullptr && sparql::IsEveryGraph(*graph);
  };
  if (std::ranges::any_of(operation.deletes, is_in_every_graph))
    return InvalidArgument(
        "nothing was done: in batches, a DELETE at this path must name its graphs with GRAPH");
  return operation;
}

ChangeBatcher::ChangeBatcher(sparql::UpdateOperation modification, std::string blank_prefix,
                             size_t quads_max)
    : operation_(std::move(modification)),
      quads_max_(quads_max),
      columns_(sparql::VariablesOf(operation_.deletes, operation_.inserts)),
      delete_templates_(&operation_.deletes, ""),
      insert_templates_(&operation_.inserts, std::move(blank_prefix)),
      bindings_(operation_.variables.size()) {}

sparql::Query ChangeBatcher::TakeQuery() {
  auto projection = std::make_unique<sparql::Pattern>();
  projection->kind = sparql::PatternKind::kProject;
  projection->variables = columns_;
  projection->children.push_back(std::move(operation_.where));
  return {.variables = operation_.variables,
          .pattern = std::move(projection),
          .projection = columns_,
          .entailment = operation_.entailment,
          .dataset = operation_.dataset};
}

void ChangeBatcher::Feed(std::string_view piece, bool is_last) {
  rows_ = StrCat(unread_, piece);
  unread_ = rows_;
  has_all_rows_ = is_last;
}

Status ChangeBatcher::AddRow(std::string_view row) {
  for (const sparql::Var column : columns_) {
    std::string_view encoded;
    if (!GetLengthPrefixed(&row, &encoded)) return Internal("a solution lacks a column");
    bindings_[column.index].reset();
    if (encoded.empty()) continue;
    QR_ASSIGN_OR_RETURN(rdf::Term term, rdf::DecodeTerm(encoded));
    rdf::RenameBlanks(&term, [](std::string_view label) { return rdf::StoredLabel(label); });
    bindings_[column.index] = std::move(term);
  }
  const auto add = [](OpenBatch& batch, rdf::Quad quad) {
    for (const rdf::Term* term : {&quad.subject, &quad.predicate, &quad.object, &quad.graph})
      batch.bytes += term->value.size() + term->datatype.size();
    batch.quads.push_back(std::move(quad));
    return OkStatus();
  };
  const RowSolution solution(bindings_);
  QR_RETURN_IF_ERROR(delete_templates_.Instantiate(
      solution, [&](rdf::Quad quad) { return add(deletes_, std::move(quad)); }));
  // A row does not say which of its terms are stored, so leaving such a quad out might lose data.
  return insert_templates_.Instantiate(solution, [&](rdf::Quad quad) {
    for (const rdf::Term* term : {&quad.subject, &quad.predicate, &quad.object, &quad.graph}) {
      if (term->is_default_graph() || rdf::IsCheckedTerm(*term)) continue;
      std::string shown;
      rdf::AppendNTerm(&shown, *term);
      return InvalidArgument("it would insert an ill-formed term, so correct or filter it: ",
                             shown);
    }
    return add(inserts_, std::move(quad));
  });
}

bool ChangeBatcher::IsFull(const OpenBatch& batch) const {
  return batch.quads.size() >= quads_max_ || batch.bytes >= kBatchTextBytesMax;
}

StatusOr<txn::WriteSet> ChangeBatcher::NextBatch() {
  std::string_view rest = unread_, row;
  while (!IsFull(deletes_) && !IsFull(inserts_) && GetLengthPrefixed(&rest, &row)) {
    unread_ = rest;
    QR_RETURN_IF_ERROR(AddRow(row));
  }
  const bool ends = has_all_rows_ && unread_.empty();
  txn::WriteSet batch;
  if (IsFull(deletes_) || (ends && !deletes_.quads.empty())) {
    batch.deletes = std::exchange(deletes_, {}).quads;
  } else if (IsFull(inserts_) || ends) {
    batch.inserts = std::exchange(inserts_, {}).quads;
  } else if (has_all_rows_) {
    return Internal("the solutions end within a row");
  }
  return batch;
}

}  // namespace quadraft::node::batched
