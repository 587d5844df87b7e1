// The JSON objects that clients send about people: who logs in, what an account is to be. They are short, and longer ones are refused
// before anything reads them.
//
//   QR_ASSIGN_OR_RETURN(const nlohmann::json said, ReadSmallObject(request.body));
//   const std::string user = TextIn(said, "user");
#ifndef QUADRAFT_NODE_BASE_SMALL_JSON_H_
#define QUADRAFT_NODE_BASE_SMALL_JSON_H_

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>

#include "core/base/status.h"

namespace quadraft::node {

inline constexpr size_t kSmallJsonBytesMax = 64u << 10;

// An empty body is an object without members. InvalidArgument: it is too long, or no object.
StatusOr<nlohmann::json> ReadSmallObject(std::string_view body);

// Of anything else than an object with a text of that name: empty.
std::string TextIn(const nlohmann::json& object, const char* name);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_BASE_SMALL_JSON_H_
