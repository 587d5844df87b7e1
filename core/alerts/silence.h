// An operator's word that nobody is to be told of certain alerts for a while.
#ifndef QUADRAFT_CORE_ALERTS_SILENCE_H_
#define QUADRAFT_CORE_ALERTS_SILENCE_H_

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/promql/labels.h"

namespace quadraft::alerts {

inline constexpr size_t kSilencesMax = 1000;
inline constexpr size_t kSilenceBytesMax = 4096;  // Its matchers and its comment.

struct Silence {
  std::string match;  // {alertname="QuadraftNodeDown", instance="node-2"}
  std::vector<promql::Matcher> matchers;
  int64_t ends_ms = 0;
  std::string by, comment;

  // InvalidArgument: `match` is malformed or empty, or all of it is too long.
  static StatusOr<Silence> Make(std::string match, int64_t ends_ms, std::string by,
                                std::string comment);
  std::string Encode() const;
  static StatusOr<Silence> Decode(const std::string& bytes);
};
using Silences = std::map<std::string, Silence, std::less<>>;  // By their ids.

// The id of a silence in force for these labels; empty when there is none.
std::string_view SilenceOf(const Silences& silences, const promql::Labels& labels, int64_t now_ms);

}  // namespace quadraft::alerts

#endif  // QUADRAFT_CORE_ALERTS_SILENCE_H_
