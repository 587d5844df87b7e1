// Encodes the timestamp that a log entry carries. In a cluster with several shards, timestamps come
// from the oracle and each entry states its own. With one shard, an entry's index is its timestamp
// and entries have no stamp.
//
//   std::string payload = EncodeStamped(at, EncodeWriteSet(writes));
//   std::string_view rest = payload;
//   if (auto at = TakeStamp(&rest)) ...  // `rest` is the write set or the session command.
#ifndef QUADRAFT_CORE_TXN_STAMP_H_
#define QUADRAFT_CORE_TXN_STAMP_H_

#include <optional>
#include <string>
#include <string_view>

#include "core/base/ids.h"

namespace quadraft::txn {

std::string EncodeStamped(Timestamp at, std::string_view payload);
// Removes the stamp from `payload` and returns it. If there is none, returns nullopt and leaves
// `payload` unchanged.
std::optional<Timestamp> TakeStamp(std::string_view* payload);

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_STAMP_H_
