// Sort keys by ICU's collation for a language.
//
//   *CollationKey("sv", "zebra") < *CollationKey("sv", "äpple")   // In German it is the reverse.
#ifndef QUADRAFT_CORE_TEXT_COLLATION_H_
#define QUADRAFT_CORE_TEXT_COLLATION_H_

#include <optional>
#include <string>
#include <string_view>

namespace quadraft::text {

// Returns bytes that sort as `text` does in the language. The tag may have the extensions of
// BCP 47, as "de-u-co-phonebk" has. An empty, unknown or malformed tag gets Unicode's default
// order. Returns nullopt if ICU refuses the value of an extension.
std::optional<std::string> CollationKey(std::string_view tag, std::string_view text);

}  // namespace quadraft::text

#endif  // QUADRAFT_CORE_TEXT_COLLATION_H_
