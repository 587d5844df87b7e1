#include "core/ledger/words.h"

#include <algorithm>
#include <charconv>

#include "absl/strings/escaping.h"
#include "core/base/strings.h"

namespace quadraft::ledger {

std::string Base64Of(std::string_view bytes) { return absl::Base64Escape(Absl(bytes)); }

std::optional<std::string> BytesOfBase64(std::string_view text) {
  std::string bytes;
  if (!absl::Base64Unescape(Absl(text), &bytes) || Base64Of(bytes) != text) return std::nullopt;
  return bytes;
}

std::optional<Digest> DigestOfText(std::string_view text) {
  const std::optional<std::string> bytes = BytesOfBase64(text);
  if (!bytes || bytes->size() != kDigestBytes) return std::nullopt;
  Digest digest;
  std::ranges::copy(*bytes, digest.begin());
  return digest;
}

std::optional<uint64_t> NumberOfText(std::string_view text) {
  uint64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return StrCat(number) == text ? std::optional(number) : std::nullopt;
}

bool IsWord(std::string_view text) {
  return !text.empty() && text.size() <= kWordBytesMax &&
         std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
}

std::optional<std::string_view> TakeUntil(char end, std::string_view* text) {
  const size_t size = text->find(end);
  if (size == std::string_view::npos) return std::nullopt;
  const std::string_view taken = text->substr(0, size);
  text->remove_prefix(size + 1);
  return taken;
}

}  // namespace quadraft::ledger
