// A run records the horizon of the versions that were dropped on the way to it. If no rows are left
// to make a run, a key records it, and is swept with the space. Older programs ignore the key.
#ifndef QUADRAFT_STORE_RUNS_RUN_HORIZON_H_
#define QUADRAFT_STORE_RUNS_RUN_HORIZON_H_

#include <string>

#include "core/base/bytes.h"
#include "core/base/ids.h"
#include "store/kv/kv_store.h"

namespace quadraft::store {

inline std::string HorizonKey(SpaceId space) { return SpacePrefix(kNextRunKind, space) + 'h'; }

inline void PutHorizon(SpaceId space, Timestamp horizon, KvBatch* batch) {
  if (space == kDictionarySpace || space == kDenseDictionarySpace || horizon == Timestamp()) return;
  std::string value;
  PutFixed<uint64_t>(&value, horizon.value());
  batch->Put(HorizonKey(space), value);
}

inline StatusOr<Timestamp> ReadHorizon(const KvStore& kv, SpaceId space) {
  std::string value;
  QR_ASSIGN_OR_RETURN(const bool found, kv.Get(HorizonKey(space), &value));
  if (!found) return Timestamp();
  if (value.size() != sizeof(uint64_t))
    return DataLoss("index: malformed horizon of space ", space);
  return Timestamp(LoadFixed<uint64_t>(value.data()));
}

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_RUNS_RUN_HORIZON_H_
