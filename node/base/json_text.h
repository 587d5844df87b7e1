// Builds and prints the JSON of a node's answers. Members keep the order of their insertion.
//
//   Json page = {{"node", id}, {"voters", voters}, {"shards", JsonLines(shards, ShardJson)}};
//   if (stalled) page["problem"] = problem;
//   JsonText(page);  // {"node": 1, "voters": [1, 2], "shards": [{...},\n {...}]}
#ifndef QUADRAFT_NODE_BASE_JSON_TEXT_H_
#define QUADRAFT_NODE_BASE_JSON_TEXT_H_

#include <functional>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "node/base/json.h"

namespace quadraft {

// The library finds this conversion by its name.
template <typename Tag>
void to_json(nlohmann::ordered_json& json, StrongId<Tag> id) {
  json = id.value();
}

}  // namespace quadraft

namespace quadraft::node {

using Json = nlohmann::ordered_json;

// Prints one line, with a space after each colon and comma. Unlike Json::dump, it understands
// RawJson and does not throw for a string that is not UTF-8.
std::string JsonText(const Json& value);
// Returns a value that is printed as `text`, such as a number with a fixed count of decimals.
Json RawJson(std::string_view text);

// Returns an array with `describe(element)` for each element.
template <typename Range, typename Describe>
Json JsonList(const Range& elements, Describe describe) {
  Json array = Json::array();
  for (const auto& element : elements) array.push_back(std::invoke(describe, element));
  return array;
}

// These return a finished array that is printed with one element on each line. Null counts as an
// empty array.
Json JsonLines(const Json& array);
template <typename Range, typename Describe>
Json JsonLines(const Range& elements, Describe describe) {
  return JsonLines(JsonList(elements, describe));
}

// Appends the members of an object, for the hooks that take a JsonObject.
void AddMembers(JsonObject* out, const Json& members);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_BASE_JSON_TEXT_H_
