// The paths of transactions over several requests, and their description.
#include "node/http/api_parts.h"
#include "node/http/transaction_handler.h"

namespace quadraft::node {
namespace {

using auth::kReadOrWrite, auth::kSee;

// clang-format off
constexpr Path kTransactionPaths[] = {
    Path("/transactions", kSee, kReadOrWrite,
         "Lists and begins transactions over several requests.",
         {OnGet("Lists the caller's open transactions on all nodes, or everybody's for an "
                "operator.").Returns("OpenTransactions"),
          OnPost("Begins a transaction.").With("read-only at.transaction")
              .Returns("TransactionBegun 400 410 412").Audited(kAuditShowsNoQuads)})
        .StreamedBy<&TransactionHandler::TransactionsPage>(),
    Path("/transactions/ID", kSee, "Rolls a transaction back.",
         {OnDelete().Returns("Done 400 404 410")})
        .StreamedBy<&TransactionHandler::TransactionPage>(),
    Path("/transactions/ID/commit", kReadOrWrite, "Commits a transaction.",
         {OnPost().With("timeout @session").Returns("UpdateResult @written")
              .Audited(kAuditShowsNoQuads)}).StreamedBy<&TransactionHandler::TransactionPage>(),
    Path("/repositories/ID/transactions", kReadOrWrite,
         "Begins a transaction for RDF4J and GraphDB clients.",
         {OnPost().With("isolation-level").Returns("TransactionBegun 400 404 412")})
        .StreamedBy<&TransactionHandler::Rdf4jBegin>(),
    Path("/repositories/ID/transactions/TRANSACTION", kReadOrWrite,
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
          .manual = "transactions.md"};
}

}  // namespace quadraft::node
