// A small tree for the JSON that clients and services send. Unlike the library's own tree,
// it keeps the digits of numbers and the order of members, refuses a repeated member, and has a
// bounded depth.
#ifndef QUADRAFT_NODE_BASE_JSON_VALUE_H_
#define QUADRAFT_NODE_BASE_JSON_VALUE_H_

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"

namespace quadraft::node {

inline constexpr size_t kJsonDepthMax = 32;

struct JsonValue {
  enum class Kind : uint8_t { kNull, kBoolean, kNumber, kString, kArray, kObject };

  Kind kind = Kind::kNull;
  // The name of this value in the object that has it.
  std::string name;
  // A string's value, or a number or a boolean as it was written.
  std::string text;
  // The elements of an array, or the members of an object.
  std::vector<JsonValue> children;

  // Returns null if there is no such member.
  const JsonValue* Find(std::string_view member) const;
  // Returns InvalidArgument unless this is an object whose members are all among `known`.
  Status CheckMembers(std::initializer_list<std::string_view> known) const;
  // Returns the string `member`, or "" if it is absent. Any other value is InvalidArgument.
  StatusOr<std::string> TextOf(std::string_view member) const;
  // Does the same for true or false.
  StatusOr<bool> FlagOf(std::string_view member) const;
};

// Returns InvalidArgument, with the line and the column of a syntax error.
StatusOr<JsonValue> ParseJson(std::string_view text, size_t bytes_max);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_BASE_JSON_VALUE_H_
