// Reads the JSON objects that clients send for logins and accounts. These are short, so longer ones
// are refused before they are parsed.
//
//   QR_ASSIGN_OR_RETURN(const nlohmann::json object, ReadSmallObject(request.body));
//   const std::string user = TextIn(object, "user");
#ifndef QUADRAFT_NODE_BASE_SMALL_JSON_H_
#define QUADRAFT_NODE_BASE_SMALL_JSON_H_

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>

#include "core/base/status.h"

namespace quadraft::node {

inline constexpr size_t kSmallJsonBytesMax = 64u << 10;

// An empty body counts as an empty object. Returns InvalidArgument if the body is too long or is
// not an object.
StatusOr<nlohmann::json> ReadSmallObject(std::string_view body);

// Returns the string member `name`, or "" if `object` is not an object with such a member.
std::string TextIn(const nlohmann::json& object, const char* name);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_BASE_SMALL_JSON_H_
