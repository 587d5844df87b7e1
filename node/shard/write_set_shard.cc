#include "node/shard/write_set_shard.h"

#include <algorithm>

namespace quadraft::node {

std::optional<size_t> OnlyPositionOf(std::string_view write_set, const ShardMap& map) {
  const auto parts = txn::ParseWriteSet(write_set);
  std::vector<size_t> positions;
  if (!parts.ok() || !AddPositionsOf(*parts, map, 1, &positions) || positions.empty())
    return std::nullopt;
  return positions.front();
}

bool AddPositionsOf(const txn::WriteSetParts& parts, const ShardMap& map, size_t positions_max,
                    std::vector<size_t>* positions) {
  const txn::WriteSetParts::Numbers* last = nullptr;
  for (const auto* quads : {&parts.inserts, &parts.deletes}) {
    for (const txn::WriteSetParts::Numbers& quad : *quads) {
      if (last != nullptr && map.partitioner().KeepsTogether(*last, quad)) continue;
      last = &quad;
      const auto subject = rdf::DecodeTerm(parts.terms[quad[0]]);
      const auto predicate = rdf::DecodeTerm(parts.terms[quad[1]]);
      if (!subject.ok() || !predicate.ok()) return false;
      const size_t position = map.OfBucket(map.partitioner().BucketOf(*subject, *predicate));
      if (std::ranges::find(*positions, position) != positions->end()) continue;
      if (positions->size() == positions_max) return false;
      positions->push_back(position);
    }
  }
  return true;
}

}  // namespace quadraft::node
