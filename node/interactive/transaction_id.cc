#include "node/interactive/transaction_id.h"

#include <algorithm>
#include <charconv>

#include "absl/strings/str_cat.h"
#include "core/base/strings.h"

namespace quadraft::node {
namespace {

// Takes a number and the dash behind it off the front of `text`.
template <typename Number>
bool TakeIdPart(std::string_view* text, int base, Number* number) {
  const char* const end = text->data() + std::min(text->find('-'), text->size());
  const auto parsed = std::from_chars(text->data(), end, *number, base);
  if (parsed.ec != std::errc() || parsed.ptr != end) return false;
  text->remove_prefix(std::min(static_cast<size_t>(end - text->data()) + 1, text->size()));
  return true;
}

}  // namespace

std::string InteractiveId::Name() const {
  return absl::StrCat(home.value(), "-", absl::Hex(incarnation, absl::kZeroPad8), "-", number);
}

std::string InteractiveId::Text() const {
  return secret.empty() ? Name() : StrCat(Name(), "-", secret);
}

StatusOr<InteractiveId> ParseInteractiveId(std::string_view text) {
  InteractiveId id;
  uint64_t home = 0;
  std::string_view rest = text;
  if (TakeIdPart(&rest, 10, &home) && TakeIdPart(&rest, 16, &id.incarnation) &&
      TakeIdPart(&rest, 10, &id.number)) {
    id.home = NodeId(home);
    id.secret = rest;
    const bool has_secret = rest.size() == 2 * InteractiveId::kSecretBytes &&
                            rest.find_first_not_of("0123456789abcdef") == std::string_view::npos;
    if (home != 0 && (has_secret || rest.empty()) && id.Text() == text) return id;
  }
  return InvalidArgument(
      "nothing was done: that is not the id of a transaction; give what POST /transactions has "
      "answered, like 2-5f3a9c01-17-0123456789abcdef0123456789abcdef");
}

}  // namespace quadraft::node
