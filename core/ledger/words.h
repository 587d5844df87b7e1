// The words of which notes, leaves and proofs consist. Each value has exactly one spelling, so a
// changed text never means the same.
#ifndef QUADRAFT_CORE_LEDGER_WORDS_H_
#define QUADRAFT_CORE_LEDGER_WORDS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/ledger/merkle.h"

namespace quadraft::ledger {

inline constexpr size_t kWordBytesMax = 512;

// Base64 has the standard alphabet and padding (RFC 4648, section 4).
std::string Base64Of(std::string_view bytes);
std::optional<std::string> BytesOfBase64(std::string_view text);
inline std::string TextOf(const Digest& digest) { return Base64Of(BytesOf(digest)); }
std::optional<Digest> DigestOfText(std::string_view text);
// Reads a decimal number without a sign or leading zeros.
std::optional<uint64_t> NumberOfText(std::string_view text);

// Returns true for 1 to kWordBytesMax printable ASCII characters without a space.
bool IsWord(std::string_view text);
// Removes the text up to the first `end` from `text`, together with that character, and returns it.
// Returns nullopt if there is no such character.
std::optional<std::string_view> TakeUntil(char end, std::string_view* text);

}  // namespace quadraft::ledger

#endif  // QUADRAFT_CORE_LEDGER_WORDS_H_
