// The paths of transactions over several requests, and their description.
#include "node/http/path_rows.h"

namespace quadraft::node {
namespace {

using auth::kWriteData, openapi::OnPost;

// clang-format off
constexpr Path kTransactionPaths[] = {
    {"/repositories/ID/transactions", "POST", kWriteData, kWriteData,
     Call<&OtherStoresHandler::Rdf4jRefuse>,
     "Refuses to open an RDF4J transaction, because a transaction is one update.", kPlain,
     {OnPost().Returns("501")}},
};
// clang-format on

}  // namespace

ApiPart TransactionApi() { return {.paths = kTransactionPaths}; }

}  // namespace quadraft::node
