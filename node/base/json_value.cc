#include "node/base/json_value.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>
#include <utility>

#include "core/rdf/text.h"

namespace quadraft::node {
namespace {

// Receives the events of the library's parser, which dictates the names of the methods.
class JsonBuilder {
 public:
  using Kind = JsonValue::Kind;

  explicit JsonBuilder(std::string_view text) : text_(text) {}

  bool null() { return Add(Kind::kNull, {}); }
  bool boolean(bool value) { return Add(Kind::kBoolean, StrCat(value)); }
  bool number_integer(int64_t value) { return Add(Kind::kNumber, StrCat(value)); }
  bool number_unsigned(uint64_t value) { return Add(Kind::kNumber, StrCat(value)); }
  bool number_float(double, const std::string& digits) { return Add(Kind::kNumber, digits); }
  bool string(std::string& value) { return Add(Kind::kString, std::move(value)); }
  bool binary(nlohmann::json::binary_t&) { return false; }
  bool start_object(size_t) { return Open(Kind::kObject); }
  bool start_array(size_t) { return Open(Kind::kArray); }
  bool end_object() { return Close(); }
  bool end_array() { return Close(); }
  bool key(std::string& name) {
    name_ = name;
    if (open_.back().names.insert(name).second) return true;
    status_ = InvalidArgument("the member ", rdf::DescribeText(name), " appears twice");
    return false;
  }
  bool parse_error(size_t position, const std::string& token, const nlohmann::json::exception&) {
    const size_t offset = std::min(position == 0 ? 0 : position - 1, text_.size());
    status_ = InvalidArgument(rdf::LineAndColumn(text_, offset), ": this is not valid JSON; found ",
                              offset == text_.size() ? "the end" : rdf::DescribeText(token));
    return false;
  }

  StatusOr<JsonValue> Take() {
    QR_RETURN_IF_ERROR(status_);
    return std::move(root_);
  }

 private:
  struct Container {
    JsonValue value;
    std::set<std::string> names;
  };

  JsonValue New(Kind kind, std::string text) {
    return {
        .kind = kind, .name = std::exchange(name_, {}), .text = std::move(text), .children = {}};
  }
  bool Place(JsonValue value) {
    if (open_.empty()) {
      root_ = std::move(value);
    } else {
      open_.back().value.children.push_back(std::move(value));
    }
    return true;
  }
  bool Add(Kind kind, std::string text) { return Place(New(kind, std::move(text))); }
  bool Open(Kind kind) {
    open_.push_back({New(kind, {}), {}});
    if (open_.size() <= kJsonDepthMax) return true;
    status_ = InvalidArgument("the JSON is nested more than ", kJsonDepthMax, " levels deep");
    return false;
  }
  bool Close() {
    JsonValue value = std::move(open_.back().value);
    open_.pop_back();
    return Place(std::move(value));
  }

  const std::string_view text_;
  std::vector<Container> open_;
  std::string name_;
  JsonValue root_;
  Status status_;
};

}  // namespace

const JsonValue* JsonValue::Find(std::string_view member) const {
  const auto found = std::ranges::find(children, member, &JsonValue::name);
  return found == children.end() ? nullptr : &*found;
}

Status JsonValue::CheckMembers(std::initializer_list<std::string_view> known) const {
  std::string expected;
  for (const std::string_view member : known)
    StrAppend(&expected, expected.empty() ? "" : ", ", member);
  if (kind != Kind::kObject)
    return InvalidArgument("expected a JSON object, which may have the members ", expected);
  for (const JsonValue& child : children) {
    if (std::ranges::find(known, child.name) != known.end()) continue;
    return InvalidArgument("found the member ", rdf::DescribeText(child.name), ", expected one of ",
                           expected);
  }
  return OkStatus();
}

StatusOr<std::string> JsonValue::TextOf(std::string_view member) const {
  const JsonValue* const value = Find(member);
  if (value == nullptr) return std::string();
  if (value->kind != Kind::kString || value->text.empty())
    return InvalidArgument("\"", member, "\" must be a string that is not empty");
  return value->text;
}

StatusOr<bool> JsonValue::FlagOf(std::string_view member) const {
  const JsonValue* const value = Find(member);
  if (value == nullptr) return false;
  if (value->kind == Kind::kBoolean) return value->text == "true";
  return InvalidArgument("\"", member, "\" must be true or false");
}

StatusOr<JsonValue> ParseJson(std::string_view text, size_t bytes_max) {
  if (text.size() > bytes_max)
    return InvalidArgument("the JSON has ", text.size(), " bytes, and may have ", bytes_max);
  QR_RETURN_IF_ERROR(rdf::CheckUtf8(text));
  // The library takes a zero byte for the end, and would ignore whatever follows it.
  if (const size_t zero = text.find('\0'); zero != std::string_view::npos) {
    return InvalidArgument(rdf::LineAndColumn(text, zero),
                           ": this is not valid JSON; found a zero byte");
  }
  JsonBuilder builder(text);
  nlohmann::json::sax_parse(text, &builder);
  return builder.Take();
}

}  // namespace quadraft::node
