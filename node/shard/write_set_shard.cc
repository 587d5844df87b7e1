#include "node/shard/write_set_shard.h"

#include <utility>

#include "core/txn/write_set.h"

namespace quadraft::node {

std::optional<size_t> OnlyPositionOf(std::string_view write_set, const ShardMap& map) {
  const auto parts = txn::ParseWriteSet(write_set);
  if (!parts.ok()) return std::nullopt;
  std::optional<uint32_t> last_subject;
  std::optional<size_t> only;
  for (const auto* quads : {&parts->inserts, &parts->deletes}) {
    for (const txn::WriteSetParts::Numbers& quad : *quads) {
      if (std::exchange(last_subject, quad[0]) == quad[0]) continue;
      const auto subject = rdf::DecodeTerm(parts->terms[quad[0]]);
      if (!subject.ok()) return std::nullopt;
      const size_t position = map.Of(*subject);
      if (only && *only != position) return std::nullopt;
      only = position;
    }
  }
  return only;
}

}  // namespace quadraft::node
