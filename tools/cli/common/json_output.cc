#include "tools/cli/common/json_output.h"

#include <CLI/CLI.hpp>
#include <iostream>

namespace quadraft::cli {

uint64_t NumberAt(const nlohmann::json& object, const char* key) {
  const auto found = object.find(key);
  return found != object.end() && found->is_number_unsigned() ? found->get<uint64_t>() : 0;
}

std::string TextAt(const nlohmann::json& object, const char* key) {
  const auto found = object.find(key);
  if (found == object.end() || found->is_null()) return "-";
  const std::string text = found->is_string() ? found->get<std::string>() : found->dump();
  return text.empty() ? "-" : text;
}

const nlohmann::json& ArrayAt(const nlohmann::json& object, const char* key) {
  static const nlohmann::json& none = *new nlohmann::json(nlohmann::json::value_t::array);
  const auto found = object.find(key);
  return found != object.end() && found->is_array() ? *found : none;
}

double RealAt(const nlohmann::json& object, const char* key, double missing) {
  const auto found = object.find(key);
  return found != object.end() && found->is_number() ? found->get<double>() : missing;
}

std::string ValueAt(const nlohmann::json& object, const char* key) {
  const auto found = object.find(key);
  if (found == object.end()) return "-";
  return found->is_string() ? found->get<std::string>() : found->dump();
}

std::vector<std::vector<std::string>> TableOf(const nlohmann::json& rows,
                                              std::initializer_list<Column> columns,
                                              MemberText text) {
  std::vector<std::vector<std::string>> table(1);
  for (const Column& column : columns) table[0].emplace_back(column.title);
  for (const nlohmann::json& row : rows) {
    std::vector<std::string>& cells = table.emplace_back();
    for (const Column& column : columns) {
      const MemberText show = column.text != nullptr ? column.text : text;
      cells.push_back(column.compute != nullptr ? column.compute(row) : show(row, column.key));
    }
  }
  return table;
}

StatusOr<nlohmann::json> OnlyNamed(const nlohmann::json& rows, std::string_view command,
                                   std::string_view name, const char* key) {
  for (const nlohmann::json& row : rows) {
    if (row.contains(key) && ValueAt(row, key) == name) return nlohmann::json::array({row});
  }
  return NotFound("there is no ", command, " ", name, "; `quadraft ", command, " list` shows all");
}

void AddOutputOption(CLI::App* command, std::string* output) {
  command->add_option("--output,-o", *output, "table or json")
      ->capture_default_str()
      ->check(CLI::IsMember({"table", "json"}));
}

bool PrintsJson(std::string_view output, const nlohmann::json& page) {
  if (output == "json") std::cout << page.dump(2) << "\n";
  return output == "json";
}

}  // namespace quadraft::cli
