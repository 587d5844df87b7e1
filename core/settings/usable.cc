#include "core/settings/usable.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"

namespace quadraft {
namespace {

// A browser sends SCHEME://HOST, with a port or without, or the word "null" (RFC 6454).
Status CheckCorsOrigins(std::string_view origins) {
  if (origins == "none") return OkStatus();
  for (const absl::string_view part : absl::StrSplit(Absl(origins), ',')) {
    const std::string_view origin = Std(absl::StripAsciiWhitespace(part));
    if (origin.empty() || origin == "*" || origin == "null") continue;
    const size_t scheme = origin.find("://");
    if (scheme == std::string_view::npos) {
      return InvalidArgument("cors-origin: \"", origin,
                             "\" matches no page, because an origin begins with its scheme; write "
                             "https://HOST or https://HOST:PORT");
    }
    if (const size_t path = origin.find('/', scheme + 3); path != std::string_view::npos) {
      return InvalidArgument("cors-origin: \"", origin,
                             "\" matches no page, because an origin has no path and no final "
                             "slash; write \"",
                             origin.substr(0, path), "\"");
    }
  }
  return OkStatus();
}

Status CheckPreferredRegions(const SettingValue& regions) {
  // This is placement::kPreferredRegionsMax.
  constexpr size_t kRegionsMax = 32;
  if (regions.size() > kRegionsMax)
    return InvalidArgument("preferred-regions: name at most ", kRegionsMax, " regions");
  for (const std::string& region : regions) {
    if (region.empty() || std::ranges::count(regions, region) > 1)
      return InvalidArgument("preferred-regions: name each region once, and none that is empty");
    if (region.find(',') == std::string::npos) continue;
    return InvalidArgument("preferred-regions: \"", region,
                           "\" has a comma; give each region as a value of its own");
  }
  return OkStatus();
}

}  // namespace

Status CheckUsable(std::string_view name, const SettingValue& value) {
  if (name == "preferred-regions") return CheckPreferredRegions(value);
  if (name == "cors-origin") return CheckCorsOrigins(value.front());
  if (name != "query-timeout" && name != "query-memory-mb") return OkStatus();
  if (value.front().find_first_not_of('0') != std::string::npos) return OkStatus();
  return InvalidArgument(name, ": 0 does not mean \"no limit\"; it leaves a query no ",
                         name == "query-timeout" ? "time" : "memory",
                         ". Write a number from 1, or leave the setting out");
}

}  // namespace quadraft
