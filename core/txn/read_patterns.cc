#include "core/txn/read_patterns.h"

#include <array>

#include "core/base/bytes.h"

namespace quadraft::txn {
namespace {

// Returns the subject, the predicate, the object and the graph.
template <typename Pattern>
auto PositionsOf(Pattern& pattern) {
  return std::array{&pattern.subject, &pattern.predicate, &pattern.object, &pattern.graph};
}

}  // namespace

void PutReadPattern(std::string* out, const ReadPattern& pattern) {
  const auto positions = PositionsOf(pattern);
  char constants = 0;
  for (size_t i = 0; i < positions.size(); ++i)
    constants = static_cast<char>(constants | (positions[i]->has_value() ? 1 << i : 0));
  out->push_back(constants);
  for (const auto* term : positions) {
    if (*term) PutLengthPrefixed(out, rdf::EncodeTerm(**term));
  }
}

Status GetReadPattern(std::string_view* in, ReadPattern* pattern) {
  if (in->empty() || (in->front() & ~15) != 0) return DataLoss("malformed read pattern");
  const char constants = in->front();
  in->remove_prefix(1);
  const auto positions = PositionsOf(*pattern);
  for (size_t i = 0; i < positions.size(); ++i) {
    if ((constants >> i & 1) == 0) continue;
    std::string_view term;
    if (!GetLengthPrefixed(in, &term)) return DataLoss("malformed read pattern");
    QR_ASSIGN_OR_RETURN(*positions[i], rdf::DecodeTerm(term));
  }
  return OkStatus();
}

std::string EncodeReadPatterns(std::span<const ReadPattern> patterns) {
  std::string bytes;
  for (const ReadPattern& pattern : patterns) PutReadPattern(&bytes, pattern);
  return bytes;
}

StatusOr<std::vector<ReadPattern>> DecodeReadPatterns(std::string_view bytes) {
  std::vector<ReadPattern> patterns;
  while (!bytes.empty()) QR_RETURN_IF_ERROR(GetReadPattern(&bytes, &patterns.emplace_back()));
  return patterns;
}

}  // namespace quadraft::txn
