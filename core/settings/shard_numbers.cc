#include "core/settings/shard_numbers.h"

#include <charconv>
#include <string>
#include <string_view>

namespace quadraft {
namespace {

// Returns zero if `text` is no number.
uint64_t PositiveNumber(std::string_view text) {
  uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size() ? number : 0;
}

}  // namespace

StatusOr<ShardNumbers> ParseShardNumbers(const Setting& setting, const SettingValue& value) {
  if (value.size() > kShardNumbersMax)
    return InvalidArgument(setting.name, ": name at most ", kShardNumbersMax, " shards");
  ShardNumbers numbers;
  for (const std::string_view text : value) {
    const size_t equals = text.find('=');
    const uint64_t shard = PositiveNumber(text.substr(0, equals));
    const uint64_t number = equals == text.npos ? 0 : PositiveNumber(text.substr(equals + 1));
    if (shard == 0 || number == 0 || number > setting.max) {
      return InvalidArgument(
          setting.name, ": \"", text,
          "\" is wrong; expected: the id of a shard, \"=\" and a number from 1 to ", setting.max,
          ", such as 3=10, with one value for each shard");
    }
    if (!numbers.emplace(shard, number).second)
      return InvalidArgument(setting.name, ": shard ", shard, " is named twice; name it once");
  }
  return numbers;
}

}  // namespace quadraft
