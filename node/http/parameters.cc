#include "node/http/parameters.h"

#include "absl/strings/numbers.h"
#include "core/base/strings.h"
#include "net/http/percent.h"

namespace quadraft::node {

StatusOr<uint64_t> ParsePositive(std::string_view name, std::string_view text) {
  uint64_t number = 0;
  if (!absl::SimpleAtoi(Absl(text), &number) || number == 0)
    return InvalidArgument(name, " \"", text, "\": expected a number, from 1");
  return number;
}

StatusOr<bool> ParseTrueOrFalse(std::string_view name, std::string_view text) {
  if (text != "true" && text != "false")
    return InvalidArgument(name, "=", text, ": expected true or false");
  return text == "true";
}

StatusOr<bool> AsksForDryRun(const http::Request& request) {
  bool asked = false;
  for (const auto& [name, value] : http::ParseForm(request.query).value_or(http::FormFields())) {
    if (name != "dry-run") continue;
    QR_ASSIGN_OR_RETURN(const bool one, ParseTrueOrFalse(name, value));
    asked |= one;
  }
  return asked;
}

}  // namespace quadraft::node
