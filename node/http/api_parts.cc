#include "node/http/api_parts.h"

#include <algorithm>

#include "node/feature/feature.h"

namespace quadraft::node {

std::vector<ApiPart> ApiPartsWith(std::span<const Feature* const> further) {
  // Released answers list the paths in this order. A later feature needs only Feature::api.
  std::vector<ApiPart (*)()> makers = {
      CorePaths,     CorePieces, CoreSchemas,   HistoryApi,    TransactionApi, FeedApi,  SagaApi,
      LedgerApi,     KeysApi,    PrivacyApi,    ComplianceApi, OperationsApi,  IndexApi, MergeApi,
      ValidationApi, DatasetApi, BlazegraphApi, GraphDbApi,    VoidApi};
  for (const Feature* feature : ProductFeaturesAnd(further)) {
    if (feature->api != nullptr && std::ranges::count(makers, feature->api) == 0)
      makers.push_back(feature->api);
  }
  std::vector<ApiPart> parts(makers.size());
  std::ranges::transform(makers, parts.begin(), [](auto make) { return make(); });
  return parts;
}

const ApiTable& ProductApi() {
  static const auto& table = *new ApiTable(ApiPartsWith({}));
  return table;
}

namespace openapi {

std::span<const Parameter> Parameters() { return ProductApi().parameters; }
std::span<const RequestBody> RequestBodies() { return ProductApi().bodies; }
std::span<const Response> Responses() { return ProductApi().responses; }
std::span<const ResponseHeader> ResponseHeaders() { return ProductApi().headers; }
std::span<const Schema> Schemas() { return ProductApi().schemas; }
std::span<const Group> Groups() { return ProductApi().groups; }
std::span<const Placeholder> Placeholders() { return ProductApi().placeholders; }

}  // namespace openapi

}  // namespace quadraft::node
