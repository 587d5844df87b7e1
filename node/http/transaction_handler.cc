// The part of TransactionHandler that runs on the node that has received a request.
#include "node/http/transaction_handler.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/unavailable_here.h"
#include "node/api/responses.h"
#include "node/auth/owner_name.h"
#include "node/base/errors.h"
#include "node/cluster/draining.h"
#include "node/http/blazegraph.h"
#include "node/http/cors.h"
#include "node/http/dataset_routing.h"
#include "node/http/rdf4j.h"
#include "node/http/rdf4j_transactions.h"
#include "node/http/transaction_requests.h"

namespace quadraft::node {
namespace {

// Returns true for the paths whose requests can read or write in a transaction.
bool RunsInTransactions(std::string_view pattern) {
  if (pattern.starts_with("/repositories/ID"))
    return pattern.find("/namespaces") == std::string_view::npos &&
           pattern.find("/transactions") == std::string_view::npos;
  return pattern == "/sparql" || pattern == "/query" || pattern == "/update" || pattern == "/ds" ||
         pattern.starts_with("/ds/") || pattern.starts_with("/store") || IsBlazegraphPath(pattern);
}

// A client may send the header with all its requests. It is refused only where the client could
// take the request for a part of the transaction.
bool IgnoresTransactionHeader(const Path& path, std::string_view method) {
  for (const std::string_view refusing : {"/feeds", "/sagas", "/triggers"}) {
    if (path.pattern.starts_with(refusing)) return false;
  }
  return !IsOnData(RightFor(path, method)) || path.pattern.starts_with("/sessions") ||
         path.pattern.find("/transactions") != std::string_view::npos ||
         (path.pattern.starts_with("/repositories") && method == "GET");
}

}  // namespace

TransactionHandler::TransactionHandler(const FeatureContext& node)
    : node_(node),
      transactions_(node.services.Get<OpenTransactions>()),
      dispatcher_(node.services.Get<Dispatcher>()),
      sender_(node.env, node.rpc, *node.resources.signer),
      receiver_(
          {.env = node.env,
           .tasks = node.tasks,
           .rpc = node.rpc,
           .signer = *node.resources.signer,
           .system = node.system,
           .transactions = transactions_,
           .serve = [this](InteractiveId id, http::Request request, http::ResponseWriter writer) {
             if (id.home == NodeId())
               return ServeRelayedQuery(std::move(request), std::move(writer));
             node_.tasks.Spawn(ServeAtHome(std::move(id), std::move(request), std::move(writer)));
           }}) {}

void TransactionHandler::ServeRelayedQuery(http::Request request, http::ResponseWriter writer) {
  const Path* const path = dispatcher_.api.Find(request.path).path;
  Status serves = node_.shards.CheckServesData();
  if (path == nullptr || is_stopping_ || node_.draining.on() || node_.shards.has_left())
    serves = Unavailable("this node cannot serve it");
  if (!serves.ok()) return RespondError(writer, serves, AcceptOf(request));
  writer.notes().scope = std::make_shared<http::RequestScope>();
  dispatcher_.Serve(*path, std::move(request), std::move(writer));
}

HttpAnswer TransactionHandler::List(const Call& call) {
  if (node_.system.is_witness())
    co_return UnavailableHere("this node is a witness, which knows no users; ask another");
  std::optional<std::string> user;
  if (!call.Check(auth::kOperate).ok()) user = OwnerNameOf(call.by().get());
  std::vector<NodeId> others;
  // Before the upgrade is finalized, no node has transactions, and some may not know the question.
  if (node_.system.formats() >= kFormatsWithApplications) {
    const raft::NodeSet members = node_.replicas.raft(kSystemGroup).configuration().Members();
    others.assign(members.begin(), members.end());
    std::erase(others, node_.self);
  }
  std::map<NodeId, proto::TransactionList> lists = co_await sender_.List(others, user);
  lists[node_.self] = transactions_.List(user);
  co_return JsonTextResponse(TransactionsJson(others, lists));
}

bool TransactionHandler::Concerns(const http::Request& request) {
  // An empty header must not let the request run outside the transaction that the client meant.
  const auto is_header = [](const auto& header) { return header.first == kTransactionHeader; };
  return std::ranges::any_of(request.headers, is_header) || IsOfRdf4jTransaction(request);
}

void TransactionHandler::Watch(const http::Request& request, http::ResponseWriter& writer) {
  if (request.method == "OPTIONS" || StepOf(request) != TransactionStep::kWrite) return;
  StatusOr<InteractiveId> id = TransactionIdOf(request);
  if (!id.ok()) return;
  // Many clients send their credentials only after a 401. An answer that reaches no client may be
  // that of a node that stops.
  writer.OnDone([this, id = *std::move(id)](const http::AnswerNotes& notes) {
    // A witness that cannot judge a login sends its client to another node.
    if (notes.status == 503 && node_.system.is_witness()) return;
    if (notes.scope == nullptr && notes.whole && notes.status >= 400 && notes.status != 401)
      Doom(id, notes.reason);
  });
}

void TransactionHandler::NoteBrokenBody(const http::Request& request) {
  if (!Concerns(request) || StepOf(request) != TransactionStep::kWrite) return;
  if (const StatusOr<InteractiveId> id = TransactionIdOf(request); id.ok())
    Doom(*id, "its body was too large, or did not arrive completely");
}

void TransactionHandler::Doom(const InteractiveId& id, std::string_view reason) {
  if (id.home == node_.self) return transactions_.Doom(id, reason);
  sender_.Doom(id, reason);
}

void TransactionHandler::Serve(const Path& path, http::Request request,
                               http::ResponseWriter writer) {
  if (RunsInTransactions(path.pattern) && !IsCreationOrDrop(path, request.method))
    return Route(std::move(request), std::move(writer));
  // The mark tells Watch that a failure from here on is not one of the transaction's writes.
  writer.notes().scope = std::make_shared<http::RequestScope>();
  if (!IgnoresTransactionHeader(path, request.method)) {
    const Status refusal =
        InvalidArgument("nothing was done: ", request.method, " ", PathInDataset(request),
                        " cannot be part of a transaction; leave out Quadraft-Transaction");
    return RespondError(writer, refusal, AcceptOf(request));
  }
  dispatcher_.Serve(path, std::move(request), std::move(writer));
}

void TransactionHandler::Rdf4jTransaction(http::Request request, http::ResponseWriter writer) {
  Status known = CheckRepository(request.path);
  if (known.ok()) known = Rdf4jActionOf(request).status();
  if (!known.ok()) return RespondError(writer, known, AcceptOf(request));
  Route(std::move(request), std::move(writer));
}

void TransactionHandler::Route(http::Request request, http::ResponseWriter writer) {
  // The mark tells Watch that the transaction's home now judges a failure.
  writer.notes().scope = std::make_shared<http::RequestScope>();
  StatusOr<InteractiveId> id = TransactionIdOf(request);
  if (!id.ok()) {
    // A refused rollback would leave the connection of RDF4J's Java client unusable.
    if (IsOfRdf4jTransaction(request) && StepOf(request) == TransactionStep::kRollback)
      return SendResponse(writer, http::Response{.status = 204});
    return RespondError(writer, id.status(), AcceptOf(request));
  }
  if (id->home == node_.self)
    return node_.tasks.Spawn(ServeAtHome(*std::move(id), std::move(request), std::move(writer)));
  node_.tasks.Spawn(Relay(*std::move(id), std::move(request), std::move(writer)));
}

Task<void> TransactionHandler::Relay(InteractiveId id, http::Request request,
                                     http::ResponseWriter writer) {
  const TransactionStep step = StepOf(request);
  writer.notes().changes = step == TransactionStep::kCommit;
  http::Headers common = CommonHeaders(request, node_.settings.Now().cors_origins);
  const Status sent = co_await sender_.Forward(id, request, std::move(common), writer);
  if (sent.ok()) co_return;
  // The message of a timeout speaks of an unknown outcome, which a read does not have.
  const std::string why = StrCat("node ", id.home, ", which keeps transaction ", id.Name(),
                                 absl::IsDeadlineExceeded(sent)
                                     ? std::string(", has not answered")
                                     : StrCat(", has not served the request: ", sent.message()));
  if (step == TransactionStep::kCommit) {
    TransactionEnding lost{.why = Unavailable(why)};
    co_return co_await AnswerLateCommit(std::move(id), std::move(lost), std::move(request),
                                        std::move(writer));
  }
  if (step == TransactionStep::kRollback && IsOfRdf4jTransaction(request))
    co_return SendResponse(writer, http::Response{.status = 204});
  if (step != TransactionStep::kWrite) {
    const Status error = sparql::WithAdvice(
        Unavailable(why),
        "Send the request again in a moment. If that node has stopped, the transaction is lost.");
    co_return RespondError(writer, error, AcceptOf(request));
  }
  sender_.Doom(id, "the node that received it got no answer from the transaction's node");
  const Status error = sparql::WithAdvice(
      DeadlineExceeded(why),
      "The transaction may or may not have this write. Roll it back, and begin a new one.");
  RespondError(writer, error, AcceptOf(request));
}

}  // namespace quadraft::node
