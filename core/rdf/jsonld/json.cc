#include "core/rdf/jsonld/json.h"

#include <algorithm>
#include <charconv>
#include <vector>

#include "core/rdf/chars.h"
#include "core/rdf/reader_base.h"

namespace quadraft::rdf::jsonld {
namespace {

// Builds the value from the parser's events. Each returns whether to go on.
class Builder : public nlohmann::json_sax<Json> {
 public:
  Builder(std::string_view text, InterruptCheck::Function check)
      : text_(text), interrupt_(std::move(check)) {}

  bool null() override { return Put(nullptr) != nullptr; }
  bool boolean(bool value) override { return Put(value) != nullptr; }
  bool number_integer(int64_t value) override { return Put(value) != nullptr; }
  bool number_unsigned(uint64_t value) override { return Put(value) != nullptr; }
  bool number_float(double value, const std::string&) override { return Put(value) != nullptr; }
  bool string(std::string& value) override { return Put(std::move(value)) != nullptr; }
  bool binary(Json::binary_t&) override { return false; }
  bool start_object(size_t) override { return Open(Json::object()); }
  bool start_array(size_t) override { return Open(Json::array()); }
  bool end_object() override { return Close(); }
  bool end_array() override { return Close(); }
  bool key(std::string& name) override {
    const auto [member, added] = open_.back()->emplace(name, nullptr);
    if (!added) status_ = InvalidArgument("the name ", DescribeText(name), " twice in one object");
    slot_ = &*member;
    return added;
  }
  bool parse_error(size_t position, const std::string&,
                   const nlohmann::detail::exception& error) override {
    Position at;
    at.Advance(text_.substr(0, position == 0 ? 0 : position - 1));
    std::string_view what = error.what();
    if (const size_t detail = what.find("syntax error"); detail != std::string_view::npos)
      what.remove_prefix(detail);
    status_ = InvalidArgument(at.ToString(), ": not JSON: ", what);
    return false;
  }

  Json& root() { return root_; }
  const Status& status() const { return status_; }

 private:
  Json* Put(Json value) {
    if (++values_ > kJsonValuesMax) {
      status_ = ResourceExhausted("more than ", kJsonValuesMax,
                                  " JSON values: send the document in parts, or as N-Quads");
      return nullptr;
    }
    if (!interrupt_.Step(0)) {
      status_ = interrupt_.status();
      return nullptr;
    }
    if (open_.empty()) {
      root_ = std::move(value);
      return &root_;
    }
    if (open_.back()->is_array()) {
      open_.back()->push_back(std::move(value));
      return &open_.back()->back();
    }
    *slot_ = std::move(value);
    return slot_;
  }
  bool Open(Json container) {
    if (open_.size() >= kJsonNestingMax) {
      status_ = ResourceExhausted("more than ", kJsonNestingMax,
                                  " JSON arrays and objects inside each other");
      return false;
    }
    Json* const placed = Put(std::move(container));
    if (placed != nullptr) open_.push_back(placed);
    return placed != nullptr;
  }
  bool Close() {
    open_.pop_back();
    return true;
  }

  const std::string_view text_;
  InterruptCheck interrupt_;
  Json root_;
  std::vector<Json*>
      open_;              // Nothing is added beside one while it is open, so it stays where it is.
  Json* slot_ = nullptr;  // Of the name that was read last.
  size_t values_ = 0;
  Status status_;
};

// RFC 8785, section 3.2.3: names are sorted by their UTF-16 code units. Only characters beyond
// U+FFFF stand elsewhere than in UTF-8's order: before U+E000 and what follows it.
bool Utf16Less(std::string_view a, std::string_view b) {
  const auto [at_a, at_b] = std::mismatch(a.begin(), a.end(), b.begin(), b.end());
  if (at_a == a.end() || at_b == b.end()) return a.size() < b.size();
  const auto x = static_cast<uint8_t>(*at_a), y = static_cast<uint8_t>(*at_b);
  const bool pair_x = x >= 0xF0, pair_y = y >= 0xF0;
  if (pair_x == pair_y || x < 0xEE || y < 0xEE) return x < y;
  return pair_x;
}

void AppendCanonical(std::string* out, const Json& json) {
  if (json.is_array()) {
    out->push_back('[');
    for (size_t i = 0; i < json.size(); ++i) {
      if (i > 0) out->push_back(',');
      AppendCanonical(out, json[i]);
    }
    out->push_back(']');
  } else if (json.is_object()) {
    std::vector<const std::string*> names;
    for (auto it = json.begin(); it != json.end(); ++it) names.push_back(&it.key());
    std::sort(names.begin(), names.end(),
              [](const auto* a, const auto* b) { return Utf16Less(*a, *b); });
    out->push_back('{');
    for (const std::string* name : names) {
      if (name != names.front()) out->push_back(',');
      AppendJsonString(out, *name);
      out->push_back(':');
      AppendCanonical(out, json.find(*name).value());
    }
    out->push_back('}');
  } else if (json.is_string()) {
    AppendJsonString(out, json.get_ref<const std::string&>());
  } else if (json.is_number()) {
    out->append(EcmaNumber(json.get<double>()));
  } else {
    out->append(json.is_null() ? "null" : json.get<bool>() ? "true" : "false");
  }
}

}  // namespace

StatusOr<Json> ParseJson(std::string_view text) { return ParseJson(text, nullptr); }

StatusOr<Json> ParseJson(std::string_view text, InterruptCheck::Function check_interrupted) {
  text = WithoutByteOrderMark(text);
  QR_RETURN_IF_ERROR(CheckUtf8(text));
  Builder builder(text, std::move(check_interrupted));
  if (!Json::sax_parse(text.begin(), text.end(), &builder)) {
    return builder.status().ok() ? InvalidArgument("not JSON") : builder.status();
  }
  return std::move(builder.root());
}

std::string CanonicalJson(const Json& json) {
  std::string out;
  AppendCanonical(&out, json);
  return out;
}

void AppendJsonString(std::string* out, std::string_view text) {
  constexpr std::string_view kShort = "\"\\\b\f\n\r\t";
  constexpr std::string_view kLetters = "\"\\bfnrt";
  out->push_back('"');
  for (const char c : text) {
    if (const size_t at = kShort.find(c); at != std::string_view::npos) {
      out->push_back('\\');
      out->push_back(kLetters[at]);
    } else if (static_cast<uint8_t>(c) < 0x20) {
      StrAppend(out, "\\u00", HexEncode({&c, 1}));
    } else {
      out->push_back(c);
    }
  }
  out->push_back('"');
}

std::string EcmaNumber(double number) {
  if (number == 0) return "0";
  char buffer[32];
  const auto end =
      std::to_chars(buffer, buffer + sizeof(buffer), number, std::chars_format::scientific).ptr;
  std::string_view text(buffer, static_cast<size_t>(end - buffer));
  std::string out;
  if (text.starts_with('-')) {
    out.push_back('-');
    text.remove_prefix(1);
  }
  const size_t e = text.find('e');
  std::string digits(1, text[0]);
  if (e > 1) digits.append(text.substr(2, e - 2));
  int exponent = 0;
  const char* from = text.data() + e + 1;
  std::from_chars(*from == '+' ? from + 1 : from, text.data() + text.size(), exponent);
  const int count = static_cast<int>(digits.size());
  const int point = exponent + 1;  // Digits before the decimal point.
  if (point > 0 && point <= 21) {
    if (count <= point) return out + digits + std::string(static_cast<size_t>(point - count), '0');
    return out + digits.substr(0, static_cast<size_t>(point)) + "." +
           digits.substr(static_cast<size_t>(point));
  }
  if (point > -6 && point <= 0)
    return out + "0." + std::string(static_cast<size_t>(-point), '0') + digits;
  out.push_back(digits[0]);
  if (count > 1) out.append(".").append(digits, 1);
  StrAppend(&out, "e", exponent < 0 ? "-" : "+", exponent < 0 ? -exponent : exponent);
  return out;
}

}  // namespace quadraft::rdf::jsonld
