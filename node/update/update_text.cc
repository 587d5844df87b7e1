#include "node/update/update_text.h"

#include <algorithm>

#include "core/txn/write_set.h"
#include "node/auth/rights_check.h"
#include "node/query/system_graph_name.h"
#include "node/update/optimistic_commit.h"
#include "node/update/update_dialect.h"
#include "sparql/engine.h"
#include "sparql/federation/federation.h"
#include "sparql/own_limit.h"
#include "sparql/parser/parser.h"
#include "sparql/parser/plain_data.h"

namespace quadraft::node {

bool IsData(const sparql::UpdateOperation& operation) {
  return operation.kind == sparql::UpdateKind::kInsertData || operation.kind == sparql::UpdateKind::kDeleteData;
}

bool IsDataOnly(const sparql::Update& update) {
  return std::all_of(update.operations.begin(), update.operations.end(), IsData);
}

bool AsksOthers(const sparql::Update& update) {
  return std::any_of(update.operations.begin(), update.operations.end(),
                     [](const sparql::UpdateOperation& operation) {
                       return operation.kind == sparql::UpdateKind::kLoad ||
                              (operation.where != nullptr && sparql::HasService(*operation.where));
                     });
}

StatusOr<sparql::Update> ParseRequest(const proto::MutationRequest& request) {
  sparql::ParseOptions options;
  // The node that received the text has applied its limit.
  options.memory_bytes_max = SIZE_MAX;
  options.base = request.base();
  options.dataset.set = request.has_using();
  for (const std::string& graph : request.using_graphs()) {
    options.dataset.default_graphs.push_back(rdf::Term::Iri(graph));
  }
  for (const std::string& graph : request.using_named_graphs()) {
    options.dataset.named_graphs.push_back(rdf::Term::Iri(graph));
  }
  QR_ASSIGN_OR_RETURN(sparql::Update update, sparql::ParseUpdate(request.update(), options));
  if (request.has_dialect()) {
    QR_ASSIGN_OR_RETURN(const sparql::Dialect dialect, DecodeDialect(request.dialect()));
    QR_RETURN_IF_ERROR(sparql::ApplyDialect(dialect, &update).status());
  }
  return update;
}

bool IsOutcome(const Status& status) {
  switch (status.code()) {
    case absl::StatusCode::kInvalidArgument:
    case absl::StatusCode::kOutOfRange:
    case absl::StatusCode::kNotFound:
    case absl::StatusCode::kAlreadyExists:
    case absl::StatusCode::kFailedPrecondition:
    case absl::StatusCode::kUnimplemented:
      return true;
    default:
      return status.ok() || IsChangedRead(status);
  }
}

bool UpdateText::ReadPlainData() {
  const sparql::Dialect& dialect = request.dialect;
  if (dialect.vendor != sparql::Vendor::kNone || !dialect.bindings.empty() ||
      dialect.window != sparql::ResultWindow() || request.dataset.set) {
    return false;
  }
  std::optional<std::string> encoded = sparql::WriteSetOfPlainData(request.text);
  if (!encoded || encoded->find(kSystemGraph) != encoded->npos) return false;
  write_set = *std::move(encoded);
  if (!wants_graphs) return true;
  txn::WriteSet few = *txn::RepresentativeQuads(*txn::ParseWriteSet(write_set));
  sparql::Update one_of_each;
  for (std::vector<rdf::Quad>* quads : {&few.deletes, &few.inserts}) {
    sparql::UpdateOperation& operation = one_of_each.operations.emplace_back();
    operation.kind = quads == &few.inserts ? sparql::UpdateKind::kInsertData : sparql::UpdateKind::kDeleteData;
    operation.quads = std::move(*quads);
  }
  graphs = GraphsIn(one_of_each);
  return true;
}

void UpdateText::Read() {
  if (ReadPlainData()) return;
  sparql::ParseOptions options;
  options.dataset = request.dataset;
  options.memory_bytes_max = memory_bytes_max;
  auto parsed = sparql::ParseUpdate(request.text, options);
  if (!parsed.ok() && !absl::IsResourceExhausted(parsed.status())) {
    options.base = base = url;
    parsed = sparql::ParseUpdate(request.text, options);
  }
  const StatusOr<bool> changed = parsed.ok() ? sparql::ApplyDialect(request.dialect, &*parsed) : sparql::AsOwnLimit(parsed.status());
  status = changed.status();
  if (!status.ok()) return;
  needs_dialect = *changed;
  matches_only_default_graph = std::any_of(parsed->operations.begin(), parsed->operations.end(), sparql::MatchesOnlyDefaultGraph);
  if (std::ranges::none_of(parsed->operations, [](const auto& operation) { return operation.where != nullptr; })) defaults = 0;
  if (wants_graphs) graphs = GraphsIn(*parsed);
  if (!IsDataOnly(*parsed)) return;
  sparql::QueryLimits limits;
  limits.now = now;
  const auto effect = sparql::EvaluateUpdate(*parsed, view, blank_prefix, limits);
  if (!effect.ok() || !effect->reads.empty()) return;
  // Such an update goes on as text, and its evaluation refuses it.
  const auto is_refused = [](const rdf::Quad& quad) { return quad.graph.value == kSystemGraph; };
  if (std::ranges::none_of(effect->writes.inserts, is_refused)) write_set = txn::EncodeWriteSet(effect->writes);
}

}  // namespace quadraft::node
