#include "node/http/transaction_requests.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "core/base/hash.h"
#include "node/base/json_text.h"
#include "node/http/rdf4j_transactions.h"
#include "node/shard/session_http.h"
#include "sparql/protocol/form.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kBelowTransactions = "/transactions/";

// `form` may be incomplete. `field` includes its equals sign.
bool FormHas(std::string_view form, std::string_view field) {
  return form.starts_with(field) || form.find(StrCat("&", field)) != std::string_view::npos;
}

TransactionStep StepOfAction(const http::Request& request) {
  switch (Rdf4jActionOf(request).value_or(Rdf4jAction::kGet)) {
    case Rdf4jAction::kAdd:
    case Rdf4jAction::kDelete:
    case Rdf4jAction::kUpdate:
      return TransactionStep::kWrite;
    case Rdf4jAction::kPing:
      return TransactionStep::kPing;
    case Rdf4jAction::kPrepare:
      return TransactionStep::kPrepare;
    case Rdf4jAction::kCommit:
      return TransactionStep::kCommit;
    case Rdf4jAction::kRollback:
      return TransactionStep::kRollback;
    default:
      return TransactionStep::kRead;
  }
}

Json TransactionRowJson(NodeId node, const proto::TransactionList::Row& row) {
  Json json = {{"name", row.name()}, {"node", node}};
  if (!row.user().empty()) json["user"] = row.user();
  json["client"] = row.client();
  json["state"] = row.state();
  json["read_only"] = row.read_only();
  if (row.has_snapshot()) json["snapshot"] = row.snapshot();
  json["age_ms"] = row.age_ms();
  json["idle_ms"] = row.idle_ms();
  json["requests"] = row.requests();
  return json;
}

}  // namespace

bool IsOfRdf4jTransaction(const http::Request& request) {
  return !Rdf4jTransactionIn(request.path).empty();
}

StatusOr<InteractiveId> TransactionIdOf(const http::Request& request) {
  if (IsOfRdf4jTransaction(request)) return ParseInteractiveId(Rdf4jTransactionIn(request.path));
  if (!request.path.starts_with(kBelowTransactions))
    return ParseInteractiveId(http::Find(request.headers, kTransactionHeader));
  const std::string_view rest = std::string_view(request.path).substr(kBelowTransactions.size());
  return ParseInteractiveId(rest.substr(0, rest.find('/')));
}

std::string PathWithoutSecret(std::string_view path) {
  const size_t found = path.find(kBelowTransactions);
  if (found == std::string_view::npos) return std::string(path);
  const size_t begin = found + kBelowTransactions.size();
  const size_t end = std::min(path.find('/', begin), path.size());
  const StatusOr<InteractiveId> id = ParseInteractiveId(path.substr(begin, end - begin));
  return id.ok() ? StrCat(path.substr(0, begin), id->Name(), path.substr(end)) : std::string(path);
}

std::string AuditedPathOf(const http::Request& request) {
  std::string path = PathWithoutSecret(request.path);
  const std::string_view header = http::Find(request.headers, kTransactionHeader);
  if (header.empty()) return path;
  if (const StatusOr<InteractiveId> id = ParseInteractiveId(header); id.ok())
    StrAppend(&path, ";transaction=", id->Name());
  return path;
}

TransactionStep StepOf(const http::Request& request) {
  if (IsOfRdf4jTransaction(request)) return StepOfAction(request);
  if (request.path.starts_with(kBelowTransactions))
    return request.method == "DELETE" ? TransactionStep::kRollback : TransactionStep::kCommit;
  if (request.method == "GET" || request.method == "HEAD" || request.path == "/ds/shacl" ||
      FormHas(request.query, "dry-run=true"))
    return TransactionStep::kRead;
  const std::string type = sparql::MediaTypeOf(http::Find(request.headers, "content-type"));
  const bool form = type == "application/x-www-form-urlencoded";
  const bool reads =
      type == "application/sparql-query" || FormHas(request.query, "query=") ||
      (form && (FormHas(request.body, "query=") || FormHas(request.body, "dry-run=true")));
  return reads ? TransactionStep::kRead : TransactionStep::kWrite;
}

StatusOr<BeginParameters> DecodeBeginParameters(const http::Request& request) {
  if (!request.body.empty())
    return InvalidArgument("POST /transactions takes no body; put its parameters into the URL");
  QR_ASSIGN_OR_RETURN(const sparql::FormFields fields, sparql::DecodeForm(request.query));
  BeginParameters parameters;
  for (const auto& [name, value] : fields) {
    if (name == "at") {
      QR_ASSIGN_OR_RETURN(parameters.at, sparql::DecodeMoment(name, value));
    } else if (name != "read-only") {
      return InvalidArgument("POST /transactions takes the parameters read-only and at, not ",
                             name);
    } else if (value == "true" || value == "false") {
      parameters.read_only = value == "true";
    } else {
      return InvalidArgument("read-only=", value, ": give true or false");
    }
  }
  return parameters;
}

uint64_t CommitParameters::SessionKey() const {
  if (!session) return 0;
  return Fingerprint64(StrCat(session->number(), " ", session->key(), " ", session->sequence())) |
         1;
}

StatusOr<CommitParameters> DecodeCommitParameters(const InteractiveId& id,
                                                  const http::Request& request) {
  CommitParameters parameters;
  QR_ASSIGN_OR_RETURN(parameters.session, DecodeSessionHeaders(request.headers));
  if (parameters.session)
    parameters.session->set_fingerprint(Fingerprint64(StrCat("commit ", id.Text())));
  if (IsOfRdf4jTransaction(request)) return parameters;
  QR_ASSIGN_OR_RETURN(const sparql::FormFields fields, sparql::DecodeForm(request.query));
  for (const auto& [name, value] : fields) {
    if (name != "timeout")
      return InvalidArgument("nothing was done: a commit takes the parameter timeout, not ", name);
    int64_t timeout_ms = 0;
    if (!absl::SimpleAtoi(value, &timeout_ms) || timeout_ms < 0 ||
        timeout_ms > sparql::kTimeoutMsMax) {
      return InvalidArgument("timeout=", value, ": give up to ", sparql::kTimeoutMsMax,
                             " milliseconds");
    }
    if (timeout_ms > 0) parameters.options.timeout_ms = timeout_ms;
  }
  return parameters;
}

std::string TransactionsJson(const std::vector<NodeId>& members,
                             const std::map<NodeId, proto::TransactionList>& lists) {
  Json::array_t rows, silent;
  uint64_t open = 0;
  for (const NodeId node : members) {
    if (!lists.contains(node)) silent.push_back(node);
  }
  for (const auto& [node, list] : lists) {
    open += list.open();
    for (const proto::TransactionList::Row& row : list.rows())
      rows.push_back(TransactionRowJson(node, row));
  }
  return JsonText({{"open", open}, {"transactions", rows}, {"unreachable", silent}});
}

}  // namespace quadraft::node
