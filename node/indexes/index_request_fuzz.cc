// What must hold for any bytes given as the definition of an index: nothing crashes, and an
// accepted definition fits into a record and reads back the same from its JSON and its encoding.
#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

#include "core/base/check.h"
#include "core/txn/records.h"
#include "node/indexes/index_request.h"

namespace quadraft::node {
namespace {

void CheckIndexRequest(std::string_view text) {
  CheckIndexName(text).IgnoreError();
  const StatusOr<IndexRequest> request = ParseIndexRequest("labels", text);
  if (!request.ok()) return;
  const search::IndexDefinition& definition = request->definition;
  const StatusOr<IndexRequest> back =
      ParseIndexRequest("labels", IndexDefinitionJson(definition).dump());
  QR_CHECK(back.ok() && back->definition == definition) << "the JSON reads back differently";
  QR_CHECK(request->IsFulfilledBy(definition));
  const std::string encoded = search::EncodeDefinition(definition);
  QR_CHECK(encoded.size() + 4 * search::kIndexNameBytesMax < txn::kRecordBytesMax);
  const StatusOr<search::IndexDefinition> decoded = search::DecodeDefinition(encoded);
  QR_CHECK(decoded.ok() && *decoded == definition) << "the encoding reads back differently";
}

}  // namespace
}  // namespace quadraft::node

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  quadraft::node::CheckIndexRequest({reinterpret_cast<const char*>(data), size});
  return 0;
}
