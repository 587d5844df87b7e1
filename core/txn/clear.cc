#include "core/txn/clear.h"

#include "core/base/bytes.h"

namespace quadraft::txn {
namespace {

constexpr char kFormat = 3;  // 1: a write set, 2: a session's command.
// This bit of the target's byte says that a list of spared graphs follows the graph.
constexpr uint8_t kHasSpared = 0x40;
constexpr uint8_t kInOneDataset = 0x20;

Status DecodeSpared(std::string_view* encoded, std::vector<rdf::Term>* spared) {
  uint64_t count = 0;
  if (!GetVarint(encoded, &count) || count == 0) return DataLoss("clear: malformed");
  for (std::string_view term; count > 0; --count) {
    if (!GetLengthPrefixed(encoded, &term)) return DataLoss("clear: malformed");
    QR_ASSIGN_OR_RETURN(spared->emplace_back(), rdf::DecodeTerm(term));
  }
  return OkStatus();
}

}  // namespace

std::string EncodeClear(const GraphClear& clear, std::string_view writes) {
  std::string out(1, kFormat);
  const int flags = (clear.spared.empty() ? 0 : kHasSpared) | (clear.in_one_dataset ? kInOneDataset : 0);
  out.push_back(static_cast<char>(static_cast<uint8_t>(clear.target) | flags));
  PutLengthPrefixed(&out, rdf::EncodeTerm(clear.graph));
  if (!clear.spared.empty()) PutVarint(&out, clear.spared.size());
  for (const rdf::Term& graph : clear.spared) PutLengthPrefixed(&out, rdf::EncodeTerm(graph));
  out += writes;
  return out;
}

bool IsClear(std::string_view encoded) { return encoded.starts_with(kFormat); }

StatusOr<GraphClear> DecodeClear(std::string_view encoded, std::string_view* writes) {
  std::string_view term;
  if (!IsClear(encoded) || encoded.size() < 2) return DataLoss("clear: unknown format");
  const bool has_spared = (encoded[1] & kHasSpared) != 0;
  const bool in_one_dataset = (encoded[1] & kInOneDataset) != 0;
  const auto target = static_cast<uint8_t>(encoded[1] & ~(kHasSpared | kInOneDataset));
  encoded.remove_prefix(2);
  if (target < 1 || target > static_cast<uint8_t>(GraphClear::Target::kAll) || !GetLengthPrefixed(&encoded, &term)) {
    return DataLoss("clear: malformed");
  }
  GraphClear clear{.target = static_cast<GraphClear::Target>(target)};
  clear.in_one_dataset = in_one_dataset;
  if (in_one_dataset && clear.target == GraphClear::Target::kGraph) return DataLoss("clear: malformed");
  QR_ASSIGN_OR_RETURN(clear.graph, rdf::DecodeTerm(term));
  if (has_spared) QR_RETURN_IF_ERROR(DecodeSpared(&encoded, &clear.spared));
  *writes = encoded;
  return clear;
}

}  // namespace quadraft::txn
