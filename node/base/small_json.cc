#include "node/base/small_json.h"

#include <nlohmann/json.hpp>
#include <utility>

namespace quadraft::node {

StatusOr<nlohmann::json> ReadSmallObject(std::string_view body) {
  if (body.size() > kSmallJsonBytesMax)
    return InvalidArgument("the body has ", body.size(), " bytes, and may have ",
                           kSmallJsonBytesMax);
  if (body.empty()) return nlohmann::json::object();
  auto object = nlohmann::json::parse(body, nullptr, /*allow_exceptions=*/false);
  if (!object.is_object()) return InvalidArgument("the body is not a JSON object");
  return object;
}

std::string TextIn(const nlohmann::json& object, const char* name) {
  if (!object.is_object()) return {};
  const auto member = object.find(name);
  return member != object.end() && member->is_string() ? member->get<std::string>() : std::string();
}

}  // namespace quadraft::node
