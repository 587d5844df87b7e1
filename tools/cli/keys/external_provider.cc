#include "tools/cli/keys/external_provider.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"

namespace quadraft::cli {
namespace {

constexpr size_t kErrorTextBytesMax = 400;
// A key has 43 digits in base64, and 64 in hexadecimal.
constexpr size_t kKeyLikeRunMin = 43;

class ExternalProvider : public keys::KeyProvider {
 public:
  ExternalProvider(std::string_view kind, std::string_view description, KeyExchange exchange)
      : prefix_(StrCat(kind, ":")), description_(description), exchange_(std::move(exchange)) {}

  std::string Name() const override { return prefix_ + description_; }

  Task<StatusOr<std::string>> Wrap(Env& env, crypto::Key key) override {
    std::string digits = absl::Base64Escape(Absl(key.bytes()));
    QR_CO_ASSIGN_OR_RETURN(const std::string text, co_await Ask(env, KeyOperation::kWrap, digits));
    const bool reveals_key = text.find(digits.substr(0, kKeyLikeRunMin)) != std::string::npos;
    crypto::Wipe(&digits);
    if (reveals_key) co_return InvalidArgument("it answers with the key instead of wrapping it");
    if (text.empty() || !std::ranges::all_of(text, absl::ascii_isprint))
      co_return InvalidArgument("its answer is not one line of printable ASCII");
    co_return prefix_ + text;
  }

  Task<StatusOr<crypto::Key>> Unwrap(Env& env, std::string wrapped) override {
    if (!wrapped.starts_with(prefix_)) co_return keys::WrongKey("it is another kind of provider");
    wrapped.erase(0, prefix_.size());
    if (!std::ranges::all_of(wrapped, absl::ascii_isprint))
      co_return keys::WrongKey("it has not made this wrapping");
    QR_CO_ASSIGN_OR_RETURN(std::string digits, co_await Ask(env, KeyOperation::kUnwrap, wrapped));
    std::string bytes;
    const bool is_key = absl::Base64Unescape(digits, &bytes) && bytes.size() == crypto::kKeyBytes;
    crypto::Wipe(&digits);
    if (!is_key) co_return keys::WrongKey("its answer is not a key of 32 bytes in base64");
    co_return crypto::Key::FromSecret(std::move(bytes));
  }

 private:
  // The worker owns all that it touches, because the waiting task may be destroyed first.
  Task<StatusOr<std::string>> Ask(Env& env, KeyOperation operation, std::string input) {
    const auto answer = std::make_shared<StatusOr<std::string>>();
    Closure work = [exchange = exchange_, operation, input = std::move(input), answer]() mutable {
      *answer = exchange(operation, input);
      crypto::Wipe(&input);
    };
    co_await RunOffloaded(env.executor(), std::move(work));
    if (answer->ok()) absl::StripAsciiWhitespace(&answer->value());
    co_return std::move(*answer);
  }

  const std::string prefix_, description_;
  const KeyExchange exchange_;
};

}  // namespace

std::unique_ptr<keys::KeyProvider> MakeExternalProvider(std::string_view kind,
                                                        std::string_view description,
                                                        KeyExchange exchange) {
  return std::make_unique<ExternalProvider>(kind, description, std::move(exchange));
}

std::string SafeErrorText(std::string_view text) {
  const auto is_digit = [](char c) { return absl::ascii_isalnum(c) || c == '+' || c == '/'; };
  std::string safe;
  while (!text.empty()) {
    const auto run = static_cast<size_t>(std::ranges::find_if_not(text, is_digit) - text.begin());
    if (run >= kKeyLikeRunMin) {
      safe += "[omitted]";
    } else if (run > 0) {
      safe += text.substr(0, run);
    } else {
      safe += absl::ascii_isprint(text[0]) ? text[0] : ' ';
    }
    text.remove_prefix(std::max<size_t>(run, 1));
  }
  absl::RemoveExtraAsciiWhitespace(&safe);
  if (safe.size() > kErrorTextBytesMax) safe.replace(kErrorTextBytesMax, std::string::npos, "...");
  return safe;
}

}  // namespace quadraft::cli
