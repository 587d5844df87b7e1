// Reads the members of a node's answer, and prints it as JSON or as a table.
//
//   if (!PrintsJson(options.output, page))
//     PrintTable(std::cout, TableOf(ArrayAt(page, "feeds"), {{"NAME", "name"}, {"LAG", LagText}}));
//
// The node may run another version, so every member may be missing or have another type.
#ifndef QUADRAFT_TOOLS_CLI_COMMON_JSON_OUTPUT_H_
#define QUADRAFT_TOOLS_CLI_COMMON_JSON_OUTPUT_H_

#include <cstdint>
#include <initializer_list>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "tools/cli/common/commands.h"
#include "tools/cli/common/table.h"

namespace quadraft::cli {

// A missing member reads as 0, `missing`, an empty array or "-".
uint64_t NumberAt(const nlohmann::json& object, const char* key);
double RealAt(const nlohmann::json& object, const char* key, double missing = 0);
const nlohmann::json& ArrayAt(const nlohmann::json& object, const char* key);
std::string ValueAt(const nlohmann::json& object, const char* key);
// Unlike ValueAt, this also returns "-" for null and for an empty string.
std::string TextAt(const nlohmann::json& object, const char* key);

using MemberText = std::string (*)(const nlohmann::json& object, const char* key);

// A column shows one member of each row, or a text that is computed from the row.
struct Column {
  Column(std::string_view title, const char* key, MemberText text = nullptr)
      : title(title), key(key), text(text) {}
  Column(std::string_view title, std::string (*compute)(const nlohmann::json& row))
      : title(title), compute(compute) {}

  std::string_view title;
  const char* key = nullptr;
  MemberText text = nullptr;
  std::string (*compute)(const nlohmann::json& row) = nullptr;
};

// Returns the titles and a row for each element of `rows`. `text` serves the columns without one.
std::vector<std::vector<std::string>> TableOf(const nlohmann::json& rows,
                                              std::initializer_list<Column> columns,
                                              MemberText text = TextAt);

// Returns an array with the element of `rows` whose member `key` is `name`, for the verb `show` of
// `command`. NotFound means that there is none.
StatusOr<nlohmann::json> OnlyNamed(const nlohmann::json& rows, std::string_view command,
                                   std::string_view name, const char* key = "name");

// Adds the flag --output, which is "table" or "json".
void AddOutputOption(CLI::App* command, std::string* output);
// Prints `page` if that flag asks for JSON, and returns whether it did.
bool PrintsJson(std::string_view output, const nlohmann::json& page);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_COMMON_JSON_OUTPUT_H_
