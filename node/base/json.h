// A few lines of JSON out (RFC 8259): objects of strings and numbers, for /status and error bodies.
//
//   JsonObject o; o.Add("role", "leader"); o.Add("term", uint64_t{7}); o.AddRaw("peers", "[...]"); o.Text()
#ifndef QUADRAFT_NODE_BASE_JSON_H_
#define QUADRAFT_NODE_BASE_JSON_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/strings.h"
#include "sparql/results/escape.h"

namespace quadraft::node {

class JsonObject {
 public:
  void Add(std::string_view key, std::string_view value) {
    std::string quoted;
    sparql::AppendJsonString(&quoted, value);
    AddRaw(key, quoted);
  }
  void Add(std::string_view key, const char* value) { Add(key, std::string_view(value)); }
  void Add(std::string_view key, uint64_t value) { AddRaw(key, StrCat(value)); }
  void AddRaw(std::string_view key, std::string_view json) {
    StrAppend(&text_, text_.empty() ? "" : ", ", "\"", key, "\": ", json);
  }
  std::string Text() const { return StrCat("{", text_, "}"); }

 private:
  std::string text_;
};

// Returns an array of the values, each of which is JSON already.
inline std::string JsonRows(const std::vector<std::string>& rows, std::string_view between = ",\n ") {
  std::string text;
  for (const std::string& row : rows) StrAppend(&text, text.empty() ? "" : between, row);
  return StrCat("[", text, "]");
}

// Returns an array of strings.
inline std::string JsonStrings(const std::vector<std::string>& texts) {
  std::vector<std::string> quoted(texts.size());
  for (size_t i = 0; i < texts.size(); ++i) sparql::AppendJsonString(&quoted[i], texts[i]);
  return JsonRows(quoted, ", ");
}

// Returns an array of the numbers of nodes or shards.
template <typename Id>
std::string JsonIds(const std::vector<Id>& ids) {
  std::string text;
  for (const Id id : ids) StrAppend(&text, text.empty() ? "" : ", ", id);
  return StrCat("[", text, "]");
}

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_BASE_JSON_H_
