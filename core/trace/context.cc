#include "core/trace/context.h"

#include <charconv>

#include "core/base/bytes.h"
#include "core/base/strings.h"

namespace quadraft::trace {
namespace {

// Each x is a lower-case hexadecimal digit: version, trace, parent and flags.
constexpr std::string_view kShape = "xx-xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx-xxxxxxxxxxxxxxxx-xx";

bool HasShape(std::string_view text) {
  if (text.size() < kShape.size() || text.starts_with("ff")) return false;
  // Only later versions may have more fields.
  if (text.size() > kShape.size() && (text.starts_with("00") || text[kShape.size()] != '-'))
    return false;
  for (size_t i = 0; i < kShape.size(); ++i) {
    const bool digit = (text[i] >= '0' && text[i] <= '9') || (text[i] >= 'a' && text[i] <= 'f');
    if (kShape[i] == 'x' ? !digit : text[i] != '-') return false;
  }
  return true;
}

uint64_t FromHex(std::string_view digits) {
  uint64_t number = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), number, 16);
  return number;
}

}  // namespace

Context Context::Parse(std::string_view traceparent, std::string_view tracestate) {
  if (!HasShape(traceparent)) return {};
  Context context{
      .trace = {FromHex(traceparent.substr(3, 16)), FromHex(traceparent.substr(19, 16))},
      .span = FromHex(traceparent.substr(36, 16)),
      .sampled = (FromHex(traceparent.substr(53, 2)) & 1) != 0};
  if (!context.valid() || context.span == 0) return {};
  if (tracestate.size() <= kStateBytesMax) context.state = tracestate;
  return context;
}

std::string Context::Traceparent() const {
  return StrCat("00-", trace.ToHex(), "-", SpanIdText(span), sampled ? "-01" : "-00");
}

std::string SpanIdText(uint64_t span) {
  std::string bytes;
  PutBigEndian64(&bytes, span);
  return HexEncode(bytes);
}

}  // namespace quadraft::trace
