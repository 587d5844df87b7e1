#include "node/base/json_text.h"

#include "sparql/results/escape.h"

namespace quadraft::node {
namespace {

void AppendJsonValue(const Json& value, std::string* out, std::string_view between = ", ") {
  if (value.is_string()) return sparql::AppendJsonString(out, value.get_ref<const std::string&>());
  if (value.is_binary()) {
    out->append(value.get_binary().begin(), value.get_binary().end());
  } else if (value.is_structured()) {
    *out += value.is_array() ? '[' : '{';
    for (auto child = value.begin(); child != value.end(); ++child) {
      if (child != value.begin()) *out += between;
      if (value.is_object()) {
        sparql::AppendJsonString(out, child.key());
        *out += ": ";
      }
      AppendJsonValue(*child, out);
    }
    *out += value.is_array() ? ']' : '}';
  } else {
    *out += value.dump();
  }
}

}  // namespace

std::string JsonText(const Json& value) {
  std::string text;
  AppendJsonValue(value, &text);
  return text;
}

// JSON has no binary values, so that kind is free to carry finished text.
Json RawJson(std::string_view text) {
  return Json::binary(std::vector<uint8_t>(text.begin(), text.end()));
}

Json JsonLines(const Json& array) {
  if (array.empty()) return Json::array();
  std::string text;
  AppendJsonValue(array, &text, ",\n ");
  return RawJson(text);
}

void AddMembers(JsonObject* out, const Json& members) {
  for (const auto& member : members.items()) out->AddRaw(member.key(), JsonText(member.value()));
}

}  // namespace quadraft::node
