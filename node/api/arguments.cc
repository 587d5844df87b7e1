#include "node/api/arguments.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "core/base/check.h"
#include "core/rdf/text.h"
#include "sparql/protocol/form.h"

namespace quadraft::node {
namespace {

using openapi::Parameter;

// Returns the text of the rule that the value breaks, or an empty one.
std::string_view BrokenRule(const Parameter& parameter, const std::string& value,
                            const ParameterRules& rules) {
  if (parameter.type == "boolean") return value == "true" || value == "false" ? "" : rules.flag;
  if (parameter.type.starts_with('\'')) {
    const bool is_word = value.find_first_of("'|") == value.npos;
    return is_word && parameter.type.find(StrCat("'", value, "'")) != value.npos ? ""
                                                                                 : rules.choice;
  }
  if (!parameter.type.starts_with("integer")) return {};
  uint64_t number = 0;
  if (!absl::SimpleAtoi(value, &number) || number < parameter.least ||
      (rules.strict && !rules.loose_numbers && !std::ranges::all_of(value, absl::ascii_isdigit)))
    return rules.number;
  return number > parameter.most ? rules.too_large : "";
}

Status ParameterRefusal(std::string_view text, std::span<const Parameter> declared,
                        std::string_view name = {}, std::string_view value = {},
                        const Parameter& parameter = {}) {
  std::string known;
  for (const Parameter& one : declared) StrAppend(&known, known.empty() ? "" : ", ", one.name());
  return InvalidArgument(absl::StrReplaceAll(
      Absl(parameter.refusal.empty() ? text : parameter.refusal),
      {{"{name}", Absl(name)},
       {"{encoded}", http::PercentEncode(name)},
       {"{quoted}", rdf::DescribeText(name)},
       {"{value}", Absl(value)},
       {"{least}", StrCat(parameter.least)},
       {"{most}", StrCat(parameter.most)},
       {"{choices}", absl::StrReplaceAll(Absl(parameter.type), {{"'", ""}, {"|", ", "}})},
       {"{known}", known.empty() ? "none" : known}}));
}

// Returns the form without its unknown fields, which may be malformed or too many.
std::string OnlyDeclared(std::string_view form, std::span<const Parameter> declared) {
  std::string kept;
  for (const absl::string_view field : absl::StrSplit(Absl(form), '&', absl::SkipEmpty())) {
    const std::string name =
        http::PercentDecode(Std(field).substr(0, field.find('='))).value_or("");
    if (std::ranges::count(declared, name, &Parameter::name) > 0) StrAppend(&kept, Std(field), "&");
  }
  return kept;
}

}  // namespace

StatusOr<Arguments> Arguments::Decode(std::string_view form, std::span<const Parameter> declared,
                                      const ParameterRules& rules) {
  Arguments given;
  if (!rules.decodes) return given;
  std::string known;
  if (rules.unknown.empty()) form = known = OnlyDeclared(form, declared);
  StatusOr<http::FormFields> fields =
      rules.strict ? sparql::DecodeForm(form) : http::ParseForm(form);
  if (!fields.ok())
    return rules.malformed.empty() ? fields.status() : ParameterRefusal(rules.malformed, declared);
  for (auto& [name, value] : *fields) {
    const auto parameter = std::ranges::find(declared, name, &Parameter::name);
    if (parameter == declared.end()) return ParameterRefusal(rules.unknown, declared, name, value);
    if (!rules.repeated.empty() && !parameter->type.ends_with("[]") && given.Has(name))
      return ParameterRefusal(rules.repeated, declared, name, value);
    if (!rules.empty.empty() && value.empty()) return ParameterRefusal(rules.empty, declared, name);
    if (const std::string_view rule = BrokenRule(*parameter, value, rules); !rule.empty())
      return ParameterRefusal(rule, declared, name, value, *parameter);
    given.fields_.emplace_back(std::move(name), std::move(value));
  }
  for (const Parameter& parameter : declared) {
    if (parameter.required && !rules.missing.empty() && !given.Has(parameter.name()))
      return ParameterRefusal(rules.missing, declared, parameter.name(), "", parameter);
  }
  return given;
}

std::vector<std::string> Arguments::Texts(std::string_view name) const {
  std::vector<std::string> texts;
  for (const auto& field : fields_) {
    if (field.first == name) texts.push_back(field.second);
  }
  return texts;
}

std::string Arguments::Text(std::string_view name, std::string_view otherwise) const {
  std::vector<std::string> texts = Texts(name);
  return texts.empty() ? std::string(otherwise) : std::move(texts.back());
}

std::vector<uint64_t> Arguments::Numbers(std::string_view name) const {
  std::vector<uint64_t> numbers;
  for (const std::string& text : Texts(name)) {
    const bool valid = absl::SimpleAtoi(text, &numbers.emplace_back());
    QR_CHECK(valid) << name << " is not declared as an integer";
  }
  return numbers;
}

bool Arguments::dry_run() const { return std::ranges::count(Texts("dry-run"), "true") > 0; }

}  // namespace quadraft::node
