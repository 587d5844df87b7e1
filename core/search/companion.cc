#include "core/search/companion.h"

#include <utility>

#include "core/search/posting_table.h"

namespace quadraft::search {
namespace {

Hash128 FingerprintOf(IndexDefinition definition, std::string_view version) {
  definition.name.clear();
  definition.mean_length = kDefaultMeanLength;
  definition.relations = false;
  return Fingerprint(StrCat(EncodeDefinition(definition), version));
}

}  // namespace

KeyRange KeyRange::Only(std::string_view key) {
  return {std::string(key), std::string(key) + '\0'};
}

KeyRange KeyRange::WithPrefix(std::string_view prefix) {
  std::string high(prefix);
  while (!high.empty() && high.back() == '\xff') high.pop_back();
  if (high.empty()) return {std::string(prefix), std::nullopt};
  high.back() = static_cast<char>(static_cast<uint8_t>(high.back()) + 1);
  return {std::string(prefix), std::move(high)};
}

Indexer::Indexer(IndexDefinition definition, size_t payload_bytes, std::string_view version)
    : definition_(std::move(definition)),
      payload_bytes_(payload_bytes),
      fingerprint_(FingerprintOf(definition_, version)) {}

StatusOr<std::unique_ptr<PostingTable>> Indexer::Regroup(
    const PostingTable& postings, absl::FunctionRef<Status()> interrupted) const {
  return std::make_unique<PostingTable>(postings);
}

}  // namespace quadraft::search
