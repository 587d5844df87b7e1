// The values of a query string or a form, checked against the parameters that a row declares. The
// accessors therefore cannot fail.
#ifndef QUADRAFT_NODE_API_ARGUMENTS_H_
#define QUADRAFT_NODE_API_ARGUMENTS_H_

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "net/http/percent.h"
#include "node/api/pieces.h"

namespace quadraft::node {

// What an operation refuses, and in which words. New paths use the defaults, and released ones keep
// their own texts. A text may have {name}, {encoded} or {quoted} for the parameter's name, {value},
// {least}, {most}, {choices}, and {known} for the names of all parameters.
struct ParameterRules {
  // If one of these four is empty, such a request is accepted. The last of repeated values counts.
  std::string_view unknown = "this path takes no parameter '{name}': see /openapi.json";
  std::string_view repeated = "the parameter '{name}' is given twice";
  std::string_view empty = {};
  std::string_view missing = "the parameter '{name}' is missing";
  // These are for a wrong value of each type. If one is empty, the operation judges the Text.
  std::string_view flag = "{name}={value}: expected true or false";
  std::string_view choice = "{name}={value}: expected one of {choices}";
  std::string_view number = "{name} \"{value}\": expected a number, from {least}";
  std::string_view too_large = "{name}={value}: the most is {most}";
  // If this is not empty, it replaces the error about a broken escape, which quotes the request.
  std::string_view malformed = {};
  // If this is true, all text must be UTF-8, and a number may have no sign and no spaces.
  bool strict = false;
  // This allows a plus sign and spaces around a number in spite of `strict`.
  bool loose_numbers = false;
  // If this is false, nothing is decoded or checked.
  bool decodes = true;
};
inline constexpr ParameterRules kUsualRules;
inline constexpr ParameterRules kIgnoresUnknown = {.unknown = {}, .repeated = {}};
// The operation ignores its query string, or hands it to the decoder of a protocol.
inline constexpr ParameterRules kUndecoded = {.decodes = false};

class Arguments {
 public:
  // Returns InvalidArgument for the first field that breaks a rule.
  static StatusOr<Arguments> Decode(std::string_view form,
                                    std::span<const openapi::Parameter> declared,
                                    const ParameterRules& rules = kUsualRules);

  bool Has(std::string_view name) const { return !Texts(name).empty(); }
  std::vector<std::string> Texts(std::string_view name) const;
  std::string Text(std::string_view name, std::string_view otherwise = {}) const;
  // The parameter must be declared as an integer, or as a boolean.
  std::vector<uint64_t> Numbers(std::string_view name) const;
  uint64_t Number(std::string_view name, uint64_t otherwise = 0) const {
    return Has(name) ? Numbers(name).back() : otherwise;
  }
  bool Flag(std::string_view name, bool otherwise = false) const {
    return Has(name) ? Text(name) == "true" : otherwise;
  }
  // One `dry-run=true` is enough, whatever follows it.
  bool dry_run() const;
  // Returns the declared fields in the order of the request.
  const http::FormFields& fields() const { return fields_; }

 private:
  http::FormFields fields_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_API_ARGUMENTS_H_
