#include "node/http/api_parts.h"

#include <vector>

namespace quadraft::node {
namespace {

// Returns the member's rows of all parts.
template <typename Row, std::span<const Row> ApiPart::* kMember>
std::span<const Row> RowsOfAllParts() {
  static const auto& all = *new std::vector<Row>([] {
    std::vector<Row> rows;
    for (const ApiPart& part :
         {CorePaths(), CorePieces(), CoreSchemas(), HistoryApi(), TransactionApi(), FeedApi(),
          SagaApi(), LedgerApi(), KeysApi(), PrivacyApi(), ComplianceApi(), OperationsApi(),
          IndexApi(), MergeApi(), ValidationApi(), DatasetApi()}) {
      rows.insert(rows.end(), (part.*kMember).begin(), (part.*kMember).end());
    }
    return rows;
  }());
  return all;
}

}  // namespace

std::span<const Path> Paths() { return RowsOfAllParts<Path, &ApiPart::paths>(); }

namespace openapi {

std::span<const Parameter> Parameters() {
  return RowsOfAllParts<Parameter, &ApiPart::parameters>();
}
std::span<const RequestBody> RequestBodies() {
  return RowsOfAllParts<RequestBody, &ApiPart::bodies>();
}
std::span<const Response> Responses() { return RowsOfAllParts<Response, &ApiPart::responses>(); }
std::span<const ResponseHeader> ResponseHeaders() {
  return RowsOfAllParts<ResponseHeader, &ApiPart::headers>();
}
std::span<const Schema> Schemas() { return RowsOfAllParts<Schema, &ApiPart::schemas>(); }
std::span<const Group> Groups() { return RowsOfAllParts<Group, &ApiPart::groups>(); }
std::span<const Placeholder> Placeholders() {
  return RowsOfAllParts<Placeholder, &ApiPart::placeholders>();
}

}  // namespace openapi
}  // namespace quadraft::node
