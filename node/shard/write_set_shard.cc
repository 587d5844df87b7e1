#include "node/shard/write_set_shard.h"

#include "core/txn/write_set.h"

namespace quadraft::node {

std::optional<size_t> OnlyPositionOf(std::string_view write_set, const ShardMap& map) {
  const auto parts = txn::ParseWriteSet(write_set);
  if (!parts.ok()) return std::nullopt;
  const txn::WriteSetParts::Numbers* last = nullptr;
  std::optional<size_t> only;
  for (const auto* quads : {&parts->inserts, &parts->deletes}) {
    for (const txn::WriteSetParts::Numbers& quad : *quads) {
      if (last != nullptr && map.partitioner().KeepsTogether(*last, quad)) continue;
      last = &quad;
      const auto subject = rdf::DecodeTerm(parts->terms[quad[0]]);
      const auto predicate = rdf::DecodeTerm(parts->terms[quad[1]]);
      if (!subject.ok() || !predicate.ok()) return std::nullopt;
      const size_t position = map.OfBucket(map.partitioner().BucketOf(*subject, *predicate));
      if (only && *only != position) return std::nullopt;
      only = position;
    }
  }
  return only;
}

}  // namespace quadraft::node
