#include "core/trace/otlp.h"

#include <algorithm>
#include <charconv>
#include <nlohmann/json.hpp>

namespace quadraft::trace {
namespace {

constexpr int kStatusError = 2;

std::string Quoted(const std::string& text) {
  return nlohmann::json(text).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

void AppendAttributes(const Attributes& attributes, std::string* out) {
  *out += R"("attributes":[)";
  for (const auto& [key, value] : attributes) {
    StrAppend(out, out->back() == '[' ? "" : ",", R"({"key":")", key, R"(","value":{)");
    if (const auto* const text = std::get_if<std::string>(&value)) {
      StrAppend(out, R"("stringValue":)", Quoted(*text), "}}");
    } else {
      StrAppend(out, R"("intValue":")", std::get<uint64_t>(value), R"("}})");
    }
  }
  *out += ']';
}

void AppendSpan(const SpanRecord& span, std::string* out) {
  const int64_t began_ns = span.began.unix_us * 1000;
  StrAppend(out, R"({"traceId":")", span.context.trace.ToHex(), R"(","spanId":")",
            SpanIdText(span.context.span), R"(","name":)", Quoted(span.name), R"(,"kind":)",
            static_cast<int>(span.kind), R"(,"startTimeUnixNano":")", began_ns,
            R"(","endTimeUnixNano":")", began_ns + span.took.count(), R"(",)");
  if (span.parent != 0) StrAppend(out, R"("parentSpanId":")", SpanIdText(span.parent), R"(",)");
  if (!span.context.state.empty())
    StrAppend(out, R"("traceState":)", Quoted(span.context.state), ",");
  if (span.failed) StrAppend(out, R"("status":{"code":)", kStatusError, "},");
  AppendAttributes(span.attributes, out);
  *out += '}';
}

}  // namespace

std::string OtlpJson(const Attributes& resource, std::span<const SpanRecord> spans) {
  std::string out = R"({"resourceSpans":[{"resource":{)";
  AppendAttributes(resource, &out);
  out += R"(},"scopeSpans":[{"scope":{"name":"quadraft"},"spans":[)";
  for (const SpanRecord& span : spans) {
    if (out.back() != '[') out += ',';
    AppendSpan(span, &out);
  }
  return out + "]}]}]}";
}

Rejection RejectionIn(std::string_view answer) {
  constexpr size_t kReasonBytesMax = 200;
  const auto page = nlohmann::json::parse(answer, nullptr, /*allow_exceptions=*/false);
  const auto partial = page.find("partialSuccess");
  Rejection rejection;
  if (partial == page.end()) return rejection;
  // The JSON encoding writes 64-bit integers as strings, and a reader has to take numbers too.
  const auto spans = partial->find("rejectedSpans");
  if (spans != partial->end() && spans->is_primitive()) {
    const std::string digits = spans->is_string() ? spans->get<std::string>() : spans->dump();
    std::from_chars(digits.data(), digits.data() + digits.size(), rejection.spans);
  }
  const auto message = partial->find("errorMessage");
  if (message != partial->end() && message->is_string())
    rejection.reason = message->get<std::string>().substr(0, kReasonBytesMax);
  std::replace_if(
      rejection.reason.begin(), rejection.reason.end(), [](char c) { return c < ' ' || c > '~'; },
      ' ');
  return rejection;
}

}  // namespace quadraft::trace
