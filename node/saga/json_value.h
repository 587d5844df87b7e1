// The released names of node/base/json_value.h.
#ifndef QUADRAFT_NODE_SAGA_JSON_VALUE_H_
#define QUADRAFT_NODE_SAGA_JSON_VALUE_H_

#include "node/base/json.h"
#include "node/base/json_value.h"

namespace quadraft::node::saga {

using node::JsonValue, node::kJsonDepthMax, node::ParseJson;

inline std::string JsonString(std::string_view text) {
  std::string quoted;
  sparql::AppendJsonString(&quoted, text);
  return quoted;
}

inline std::string JsonArray(const std::vector<std::string>& elements) {
  std::string text;
  for (const std::string& element : elements) StrAppend(&text, text.empty() ? "" : ", ", element);
  return StrCat("[", text, "]");
}

}  // namespace quadraft::node::saga

#endif  // QUADRAFT_NODE_SAGA_JSON_VALUE_H_
