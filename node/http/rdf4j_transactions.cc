#include "node/http/rdf4j_transactions.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "core/rdf/syntax.h"
#include "core/txn/write_set.h"
#include "net/http/percent.h"
#include "node/http/graph_store.h"
#include "node/http/rdf4j.h"
#include "node/update/update_dialect.h"
#include "node/update/update_evaluation.h"
#include "sparql/protocol/form.h"
#include "sparql/protocol/vendor_errors.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kSesameWildcard = "http://www.openrdf.org/schema/sesame#wildcard";
constexpr std::string_view kUrlEncodedForm = "application/x-www-form-urlencoded";
// These are in the order of Rdf4jAction.
constexpr std::string_view kActionNames[] = {"ADD",  "DELETE", "UPDATE",  "QUERY",  "GET",
                                             "SIZE", "PING",   "PREPARE", "COMMIT", "ROLLBACK"};
constexpr std::string_view kWeakerLevels[] = {"NONE", "READ_UNCOMMITTED", "READ_COMMITTED",
                                              "SNAPSHOT_READ", "SNAPSHOT"};

bool HasFormBody(const http::Request& request) {
  return sparql::MediaTypeOf(http::Find(request.headers, "content-type")) == kUrlEncodedForm;
}

// Removes the action, and the empty `query` or `update` that the Java client sends beside a body.
Status DropActionParameters(http::Request* request) {
  QR_ASSIGN_OR_RETURN(const sparql::FormFields fields, sparql::DecodeForm(request->query));
  request->query.clear();
  for (const auto& [name, value] : fields) {
    const bool text = name == "query" || name == "update";
    if (name == "action" || (text && (value.empty() || value == request->body))) continue;
    StrAppend(&request->query, request->query.empty() ? "" : "&", http::PercentEncode(name), "=",
              http::PercentEncode(value));
  }
  return OkStatus();
}

std::optional<rdf::Term> UnlessWildcard(const rdf::Term& term) {
  if (term.is_iri() && term.value == kSesameWildcard) return std::nullopt;
  return term;
}

// Sorts the statements of a removal into as few updates as possible.
class Removals {
 public:
  Status Add(const rdf::Quad& quad) {
    StatementPattern pattern{.subject = UnlessWildcard(quad.subject),
                             .predicate = UnlessWildcard(quad.predicate),
                             .object = UnlessWildcard(quad.object)};
    if (auto graph = UnlessWildcard(quad.graph); graph && !graph->is_default_graph()) {
      QR_RETURN_IF_ERROR(
          sparql::TranslateGraphName(sparql::Vendor::kRdf4j, sparql::GraphUse::kDelete, &*graph)
              .status());
      pattern.contexts.push_back(*std::move(graph));
    }
    const bool whole = pattern.subject && pattern.predicate && pattern.object;
    if (whole && !pattern.contexts.empty()) {
      quads_.deletes.push_back({quad.subject, quad.predicate, quad.object, pattern.contexts[0]});
    } else if (whole && !quad.subject.is_blank() && !sparql::HoldsBlankNode(quad.object)) {
      rdf::AppendNQuad(&triples_, {quad.subject, quad.predicate, quad.object, {}});
    } else {
      StrAppend(&patterns_, patterns_.empty() ? "" : " ; ", DeleteText(pattern, &blank_nodes_));
    }
    return OkStatus();
  }

  std::vector<proto::MutationRequest> Take() {
    std::vector<proto::MutationRequest> updates;
    if (!patterns_.empty()) {
      updates.emplace_back().set_update(std::move(patterns_));
      if (!blank_nodes_.empty())
        *updates.back().mutable_dialect() = EncodeDialect({.bindings = blank_nodes_});
    }
    if (!triples_.empty()) {
      // In this dialect, a triple without a graph is deleted from all graphs.
      updates.emplace_back().set_update(StrCat("DELETE DATA {\n", triples_, "}"));
      *updates.back().mutable_dialect() =
          EncodeDialect({.vendor = sparql::Vendor::kRdf4j, .bindings = {}});
    }
    if (!quads_.empty()) updates.emplace_back().set_write_set(txn::EncodeWriteSet(quads_));
    return updates;
  }

 private:
  txn::WriteSet quads_;
  std::string triples_, patterns_;
  sparql::Bindings blank_nodes_;
};

}  // namespace

std::string_view Rdf4jTransactionIn(std::string_view path) {
  constexpr std::string_view kBefore = "/repositories/", kBetween = "/transactions/";
  if (!path.starts_with(kBefore)) return {};
  path.remove_prefix(std::min(path.find('/', kBefore.size()), path.size()));
  return path.starts_with(kBetween) ? path.substr(kBetween.size()) : std::string_view();
}

StatusOr<bool> AsksForSerializable(const http::Request& request) {
  const std::string_view form = HasFormBody(request) ? request.body : std::string_view();
  QR_ASSIGN_OR_RETURN(const sparql::FormFields fields,
                      sparql::DecodeForm(StrCat(request.query, "&", form)));
  bool serializable = true;
  for (const auto& [name, value] : fields) {
    // Later clients also send the level as a setting, under the name of its Java class.
    if ((name != "isolation-level" && !name.ends_with("IsolationLevel")) || value.empty()) continue;
    const std::string_view level = std::string_view(value).substr(value.rfind('#') + 1);
    serializable = level == "SERIALIZABLE";
    if (!serializable && std::ranges::find(kWeakerLevels, level) == std::end(kWeakerLevels)) {
      return InvalidArgument("the isolation level is '", value,
                             "', expected SERIALIZABLE, SNAPSHOT, SNAPSHOT_READ, READ_COMMITTED, "
                             "READ_UNCOMMITTED or NONE");
    }
  }
  return serializable;
}

StatusOr<Rdf4jAction> Rdf4jActionOf(const http::Request& request) {
  if (request.method == "DELETE") return Rdf4jAction::kRollback;
  QR_ASSIGN_OR_RETURN(const sparql::FormFields fields, sparql::DecodeForm(request.query));
  for (const auto& [name, value] : fields) {
    for (size_t i = 0; name == "action" && i < std::size(kActionNames); ++i) {
      if (absl::EqualsIgnoreCase(value, Absl(kActionNames[i]))) return static_cast<Rdf4jAction>(i);
    }
  }
  return InvalidArgument(
      "the parameter action must be one of ADD, DELETE, UPDATE, QUERY, GET, SIZE, PING, PREPARE, "
      "COMMIT and ROLLBACK");
}

StatusOr<http::Request> RequestOfAction(Rdf4jAction action, http::Request request) {
  QR_RETURN_IF_ERROR(DropActionParameters(&request));
  const bool has_text = action == Rdf4jAction::kQuery || action == Rdf4jAction::kUpdate;
  request.path = StrCat("/repositories/", kRepository,
                        has_text                       ? ""
                        : action == Rdf4jAction::kSize ? "/size"
                                                       : "/statements");
  request.method = has_text || action == Rdf4jAction::kAdd ? "POST" : "GET";
  if (has_text && request.body.empty()) {
    // rdflib sends the text in the URL.
    std::erase_if(request.headers, [](const auto& one) { return one.first == "content-type"; });
    request.headers.emplace_back("content-type", kUrlEncodedForm);
    request.body = std::exchange(request.query, {});
  }
  return request;
}

StatusOr<std::vector<proto::MutationRequest>> RemovalsOf(http::Request request,
                                                         const std::string& blank_prefix) {
  UseRegisteredTypes(&request.headers);
  QR_ASSIGN_OR_RETURN(request, RequestOfAction(Rdf4jAction::kAdd, std::move(request)));
  QR_ASSIGN_OR_RETURN(Rdf4jWrite write, WriteFromRdf4j(std::move(request)));
  write.rules.keep_blank_labels = true;
  // The name rdf4j:nil must stay apart from a statement without a graph.
  write.rules.vendor = sparql::Vendor::kNone;
  QR_ASSIGN_OR_RETURN(const sparql::GraphStoreRequest decoded,
                      sparql::DecodeGraphStoreRequest(write.request, write.rules));
  const StatusOr<ParsedBody> parsed = ParseBody(decoded, blank_prefix, write.request.body);
  if (!parsed.ok()) return sparql::AsMalformedData(sparql::Vendor::kRdf4j, parsed.status());
  QR_ASSIGN_OR_RETURN(txn::WriteSet statements,
                      DecodeWithin(parsed->write_set, rdf::ReadLimits().memory_bytes_max));
  const bool has_contexts = !decoded.whole_dataset || !write.rules.contexts.empty();
  Removals removals;
  for (rdf::Quad& quad : statements.inserts) {
    if (has_contexts && quad.graph.is_default_graph())
      quad.graph = rdf::Term::Iri(sparql::kRdf4jNil);
    QR_RETURN_IF_ERROR(removals.Add(quad));
  }
  return removals.Take();
}

}  // namespace quadraft::node
