// The paths of transactions over several requests, and their description.
#include "node/http/api_parts.h"
#include "node/http/dataset_routing.h"
#include "node/http/rdf4j.h"
#include "node/http/rdf4j_transactions.h"
#include "node/http/transaction_handler.h"
#include "node/http/transaction_requests.h"

namespace quadraft::node {
namespace {

using auth::kReadOrWrite, auth::kSee;

HttpAnswer ListTransactions(const Call& call) { return call.Get<TransactionHandler>().List(call); }

HttpAnswer BeginWith(const Call& call, InteractiveOptions options, std::optional<Freshness> past) {
  http::Request& request = call.request;
  QR_CO_ASSIGN_OR_RETURN(const InteractiveId id,
                         co_await call.Get<OpenTransactions>().Begin(
                             options, past, request.by, request.client, call.Deadline()));
  const uint64_t timeout_s = call.Get<FeatureContext>().settings.Number("transaction-timeout");
  http::Response response =
      JsonResponse({{"transaction", id.Text()},
                    {"idle_timeout_ms", OpenTransactions::kIdleMax / milliseconds(1)},
                    {"timeout_ms", timeout_s * 1000}},
                   201);
  // RDF4J's clients need an absolute URL.
  request.path = PathInDataset(request);
  const std::string url = sparql::RequestUrl(request);
  response.headers.emplace_back("location",
                                StrCat(url.empty() ? request.path : url, "/", id.Text()));
  co_return response;
}

HttpAnswer BeginTransaction(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(const BeginParameters asked, DecodeBeginParameters(call.request));
  std::optional<Freshness> past;
  if (asked.at) past = Freshness{.at = asked.at->timestamp, .at_time = asked.at->time};
  const InteractiveOptions options{.read_only = asked.read_only};
  co_return co_await BeginWith(call, options, past);
}

HttpAnswer BeginRdf4jTransaction(const Call& call) {
  QR_CO_RETURN_IF_ERROR(CheckRepository(call.request.path));
  InteractiveOptions options;
  QR_CO_ASSIGN_OR_RETURN(options.serializable, AsksForSerializable(call.request));
  co_return co_await BeginWith(call, options, std::nullopt);
}

// clang-format off
constexpr Path kTransactionPaths[] = {
    Spec("/transactions", kSee, kReadOrWrite,
         "Lists and begins transactions over several requests.",
         {OnGet(ListTransactions, "Lists the caller's open transactions on all nodes, or "
                                  "everybody's for an operator.").Returns("OpenTransactions"),
          OnPost(BeginTransaction, "Begins a transaction.").With("read-only at.transaction")
              .Returns("TransactionBegun 400 410 412").Audited(kAuditShowsNoQuads)}),
    Spec("/transactions/ID", kSee, "Rolls a transaction back.",
         {OnDelete().Returns("Done 400 404 410")}).StreamedBy<&TransactionHandler::Route>(),
    Spec("/transactions/ID/commit", kReadOrWrite, "Commits a transaction.",
         {OnPost().With("timeout @session").Returns("UpdateResult @written")
              .Audited(kAuditShowsNoQuads)}).StreamedBy<&TransactionHandler::Route>(),
    Spec("/repositories/ID/transactions", kReadOrWrite,
         "Begins a transaction for RDF4J and GraphDB clients.",
         {OnPost(BeginRdf4jTransaction).With("isolation-level")
              .Returns("TransactionBegun 400 404 412")}),
    Spec("/repositories/ID/transactions/TRANSACTION", kReadOrWrite,
         "Reads, writes, commits and rolls back in a transaction of RDF4J's protocol.",
         {OnPut("Does what `action` says in the transaction.").With("action @pattern baseURI")
              .Returns("ActionDone 406 @written"),
          OnPost("Does the same as PUT.").With("action @pattern baseURI")
              .Returns("ActionDone 406 @written"),
          OnDelete("Rolls the transaction back, and succeeds even if it is not open.")
              .Returns("Done 404")}).StreamedBy<&TransactionHandler::Rdf4jTransaction>(),
};

constexpr openapi::Parameter kTransactionParameters[] = {
    {"Quadraft-Transaction", "header", "string",
     "Runs the request inside this transaction, as `POST /transactions` returned it."},
    {"read-only", "query", "boolean", "Makes the transaction refuse writes, and record no reads."},
    {"at.transaction", "query", "string",
     "The timestamp or the time (RFC 3339) of the data that a read-only transaction sees."},
    {"isolation-level", "query", "string",
     "One of RDF4J's isolation levels. Below `SERIALIZABLE`, queries cannot make the commit fail."},
    {"action", "query",
     "'ADD'|'DELETE'|'UPDATE'|'QUERY'|'GET'|'SIZE'|'PING'|'PREPARE'|'COMMIT'|'ROLLBACK'",
     "What the request does. The body has the statements, the update or the query.", true},
};

constexpr openapi::Response kTransactionResponses[] = {
    {"TransactionBegun", 201, "The transaction is open.", "application/json=NewTransaction",
     "Location"},
    {"OpenTransactions", 200, "The body lists the open transactions.",
     "application/json=OpenTransactions"},
    {"WritePending", 204, "The write is part of its transaction, and waits for the commit.", "",
     "Quadraft-Outcome"},
    {"ActionDone", 200, "The body is the answer to the action, if that has one.", "*/*",
     "Quadraft-Outcome Quadraft-Inserted Quadraft-Timestamp Content-Encoding"},
};

constexpr openapi::Schema kTransactionSchemas[] = {
    {"NewTransaction", "The id of a transaction, and how long it may be idle and stay open.",
     "transaction:string idle_timeout_ms:integer timeout_ms:integer"},
    {"OpenTransactions",
     "`open` counts the transactions, of which each node lists its oldest thousand. `unreachable` "
     "has the nodes that did not answer.",
     "open:integer transactions:OpenTransaction[] unreachable:integer[]"},
    {"OpenTransaction", "An open transaction. Its `name` is its id without the secret part.",
     "name:string node:integer user?:string client:string state:'idle'|'busy'|'committing' "
     "read_only:boolean snapshot?:integer age_ms:integer idle_ms:integer requests:integer"},
};

constexpr openapi::Placeholder kTransactionPlaceholders[] = {
    {"transactions", "The id of the transaction. A rollback also accepts its name."},
};
// clang-format on

}  // namespace

ApiPart TransactionApi() {
  return {.paths = kTransactionPaths,
          .parameters = kTransactionParameters,
          .responses = kTransactionResponses,
          .schemas = kTransactionSchemas,
          .placeholders = kTransactionPlaceholders,
          .scope = DatasetScope::kOne,
          .manual = "transactions.md",
          .rules = &kUndecoded};
}

}  // namespace quadraft::node
