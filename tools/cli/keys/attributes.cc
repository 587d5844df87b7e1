#include "tools/cli/keys/attributes.h"

#include <algorithm>

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "net/http/percent.h"

namespace quadraft::cli {

StatusOr<ProviderAttributes> ParseProviderAttributes(std::string_view text,
                                                     const std::vector<std::string>& known) {
  ProviderAttributes attributes;
  for (const absl::string_view pair :
       absl::StrSplit(Absl(text), absl::ByAnyChar(";?&"), absl::SkipEmpty())) {
    const size_t equals = pair.find('=');
    if (equals == absl::string_view::npos) return InvalidArgument("an attribute lacks its '='");
    const std::string name(pair.substr(0, equals));
    if (std::ranges::find(known, name) == known.end()) {
      return InvalidArgument("the attribute \"", name, "\" is none of ",
                             absl::StrJoin(known, ", "));
    }
    const StatusOr<std::string> value = http::PercentDecode(Std(pair.substr(equals + 1)));
    if (!value.ok() || std::ranges::any_of(*value, [](unsigned char c) { return c < ' '; }))
      return InvalidArgument("the value of ", name, " has a bad '%' or a control character");
    if (!attributes.emplace(name, *value).second)
      return InvalidArgument("the attribute ", name, " is given twice");
  }
  return attributes;
}

}  // namespace quadraft::cli
