// Parses the settings that give a number to single shards. They are the lists that have a `max`.
//
//   shard-cache-mb = ["3=64", "7=16"]
#ifndef QUADRAFT_CORE_SETTINGS_SHARD_NUMBERS_H_
#define QUADRAFT_CORE_SETTINGS_SHARD_NUMBERS_H_

#include <cstddef>
#include <cstdint>
#include <map>

#include "core/base/status.h"
#include "core/settings/setting.h"

namespace quadraft {

inline constexpr size_t kShardNumbersMax = 32;

using ShardNumbers = std::map<uint64_t, uint64_t>;

// Returns the numbers by the ids of their shards, or InvalidArgument with the expected form.
StatusOr<ShardNumbers> ParseShardNumbers(const Setting& setting, const SettingValue& value);

}  // namespace quadraft

#endif  // QUADRAFT_CORE_SETTINGS_SHARD_NUMBERS_H_
