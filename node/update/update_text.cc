#include "node/update/update_text.h"

#include <algorithm>

#include "core/txn/write_set.h"
#include "node/auth/rights_check.h"
#include "node/query/system_graph_name.h"
#include "node/update/data_writes.h"
#include "node/update/optimistic_commit.h"
#include "node/update/update_dialect.h"
#include "sparql/engine.h"
#include "sparql/federation/federation.h"
#include "sparql/own_limit.h"
#include "sparql/parser/parser.h"
#include "sparql/parser/plain_data.h"

namespace quadraft::node {
namespace {

std::vector<std::string> GraphsOfWriteSet(std::string_view write_set) {
  txn::WriteSet few = *txn::RepresentativeQuads(*txn::ParseWriteSet(write_set));
  sparql::Update one_of_each;
  for (std::vector<rdf::Quad>* quads : {&few.deletes, &few.inserts}) {
    sparql::UpdateOperation& operation = one_of_each.operations.emplace_back();
    operation.kind = quads == &few.inserts ? sparql::UpdateKind::kInsertData : sparql::UpdateKind::kDeleteData;
    operation.quads = std::move(*quads);
  }
  return GraphsIn(one_of_each);
}

}  // namespace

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

StatusOr<sparql::Update> ParseRequest(const proto::MutationRequest& request, const rdf::InterruptCheck::Function& check_interrupted) {
  sparql::ParseOptions options;
  options.check_interrupted = check_interrupted;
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
  std::optional<std::string> encoded = sparql::WriteSetOfPlainData(request.text, limits.check_interrupted);
  if (!encoded || encoded->find(kSystemGraph) != encoded->npos) return false;
  write_set = *std::move(encoded);
  if (wants_graphs) graphs = GraphsOfWriteSet(write_set);
  return true;
}

StatusOr<std::optional<txn::WriteSet>> UpdateText::Examine(sparql::Update* update) {
  QR_ASSIGN_OR_RETURN(needs_dialect, sparql::ApplyDialect(request.dialect, update));
  if (!IsDataOnly(*update)) return std::nullopt;
  sparql::QueryLimits evaluation;
  evaluation.now = now;
  auto effect = sparql::EvaluateUpdate(*update, view, blank_prefix, evaluation);
  if (!effect.ok() || !effect->reads.empty()) return std::nullopt;
  // Such an update goes on as text, and its evaluation refuses it.
  const auto is_refused = [](const rdf::Quad& quad) { return quad.graph.value == kSystemGraph; };
  if (std::ranges::any_of(effect->writes.inserts, is_refused)) return std::nullopt;
  return std::move(effect->writes);
}

Status UpdateText::Parse(bool in_parts) {
  sparql::ParseOptions options{.base = base, .dataset = request.dataset, .memory_bytes_max = limits.memory_bytes_max, .check_interrupted = limits.check_interrupted};
  options.strict = request.options.strict;
  options.prefixes = prefixes;
  options.implied = &implied;
  std::optional<DataWrites> parts;
  bool is_plain = true;
  const auto take = [&](sparql::Update part) -> Status {
    QR_ASSIGN_OR_RETURN(const auto writes, Examine(&part));
    is_plain = writes.has_value();
    if (!writes) return Cancelled("the text is not plain data");
    if (!parts) parts.emplace(request.text.size(), limits);
    return parts->Add(*writes);
  };
  if (in_parts) options.take_data = std::cref(take);
  auto parsed = sparql::ParseUpdate(request.text, options);
  Status read = parsed.status();
  if (read.ok() && parts) read = take(std::exchange(*parsed, {}));
  if (!is_plain || (absl::IsInvalidArgument(read) && base != url)) {
    if (is_plain) base = url;
    parts.reset();
    return Parse(in_parts && is_plain);
  }
  QR_RETURN_IF_ERROR(sparql::AsOwnLimit(read));
  QR_ASSIGN_OR_RETURN(const auto writes, Examine(&*parsed));
  if (writes) write_set = parts ? std::move(*parts).Encode() : txn::EncodeWriteSet(*writes);
  matches_only_default_graph = std::any_of(parsed->operations.begin(), parsed->operations.end(), sparql::MatchesOnlyDefaultGraph);
  if (std::ranges::none_of(parsed->operations, [](const auto& operation) { return operation.where != nullptr; })) defaults = 0;
  if (wants_graphs) graphs = parts ? GraphsOfWriteSet(write_set) : GraphsIn(*parsed);
  return OkStatus();
}

std::string UpdateText::TakeText() {
  std::string declarations;
  for (const auto& [prefix, iri] : implied) StrAppend(&declarations, "PREFIX ", prefix, ": <", iri, "> ");
  return std::move(request.text.insert(0, declarations));
}

void UpdateText::Read() {
  implied.clear();
  base.clear();
  if (!ReadPlainData()) status = Parse(/*in_parts=*/true);
}

}  // namespace quadraft::node
