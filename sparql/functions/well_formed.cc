// qr:isWellFormed tells whether the text of a literal is a lexical form of its datatype. SHACL's
// sh:datatype needs that. Any text is well-formed for a datatype that this file does not know.
#include <re2/re2.h>

#include <algorithm>
#include <string>
#include <string_view>

#include "sparql/functions/calendar.h"
#include "sparql/functions/families.h"

namespace quadraft::sparql::functions {
namespace {

// ValueFromTerm reads these datatypes, so a literal of one that stays kOther is ill-formed.
constexpr std::string_view kReadTypes[] = {"boolean",
                                           "byte",
                                           "date",
                                           "dateTime",
                                           "dateTimeStamp",
                                           "decimal",
                                           "double",
                                           "float",
                                           "int",
                                           "integer",
                                           "long",
                                           "negativeInteger",
                                           "nonNegativeInteger",
                                           "nonPositiveInteger",
                                           "positiveInteger",
                                           "short",
                                           "unsignedByte",
                                           "unsignedInt",
                                           "unsignedLong",
                                           "unsignedShort"};
constexpr std::string_view kCalendarTypes[] = {"dayTimeDuration", "duration",  "gDay",
                                               "gMonth",          "gMonthDay", "gYear",
                                               "gYearMonth",      "time",      "yearMonthDuration"};

// These are the lexical spaces of XSD 1.1 Datatypes, sections 3.3 and 3.4.
constexpr std::pair<std::string_view, std::string_view> kPatternTypes[] = {
    {"hexBinary", "^([0-9a-fA-F]{2})*$"},
    {"base64Binary", R"(^(\s*[A-Za-z0-9+/]\s*[A-Za-z0-9+/]\s*[A-Za-z0-9+/]\s*[A-Za-z0-9+/])*)"
                     R"((\s*[A-Za-z0-9+/]\s*[A-Za-z0-9+/]\s*[A-Za-z0-9+/=]\s*=)?\s*$)"},
    {"language", "^[a-zA-Z]{1,8}(-[a-zA-Z0-9]{1,8})*$"},
    {"normalizedString", R"(^[^\t\n\r]*$)"},
    {"token", R"(^([^ \t\n\r]+( [^ \t\n\r]+)*)?$)"},
    {"NMTOKEN", R"(^[\p{L}\p{N}\p{M}._:\-]+$)"},
    {"Name", R"(^[\p{L}_:][\p{L}\p{N}\p{M}._:\-]*$)"},
    {"NCName", R"(^[\p{L}_][\p{L}\p{N}\p{M}._\-]*$)"},
};

// A time may have more digits than its value keeps, and is no less well-formed for that.
Value WithShortFraction(const Value& literal) {
  constexpr size_t kKeptDigits = 9;
  std::string text = literal.text;
  const size_t point = text.find('.');
  if (point == std::string::npos) return literal;
  const size_t end = std::min(text.find_first_not_of("0123456789", point + 1), text.size());
  if (end - point > 1 + kKeptDigits)
    text.erase(point + 1 + kKeptDigits, end - point - 1 - kKeptDigits);
  return ValueFromTerm(rdf::Term::Literal(text, literal.extra));
}

Value IsWellFormed(EvaluationEnvironment& env, FunctionArguments args) {
  const Value& literal = args[0];
  if (!literal.is_literal()) return Value::Error();
  if (literal.kind != ValueKind::kOther) return Value::Boolean(true);
  const std::string_view datatype = literal.extra;
  if (datatype == rdf::kRdfLangString) return Value::Boolean(false);
  if (!datatype.starts_with(rdf::kXsd)) return Value::Boolean(true);
  const std::string_view name = datatype.substr(rdf::kXsd.size());
  if (std::ranges::count(kReadTypes, name) > 0)
    return Value::Boolean(WithShortFraction(literal).kind != ValueKind::kOther);
  if (std::ranges::count(kCalendarTypes, name) > 0)
    return Value::Boolean(CalendarOf(WithShortFraction(literal)).has_value());
  for (const auto& [type, pattern] : kPatternTypes) {
    if (type != name) continue;
    const re2::RE2* const regex = env.Regex(std::string(pattern), "");
    if (regex == nullptr) return Value::Error();
    return Value::Boolean(re2::RE2::PartialMatch(literal.text, *regex));
  }
  return Value::Boolean(true);
}

}  // namespace

std::span<const FunctionRow> WellFormedFunctions() {
  static constexpr FunctionRow kRows[] = {
      {"urn:quadraft:isWellFormed", 1, 1, true, "17.6", IsWellFormed},
  };
  return kRows;
}

}  // namespace quadraft::sparql::functions
