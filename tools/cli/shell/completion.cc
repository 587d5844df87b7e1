#include "tools/cli/shell/completion.h"

#include <algorithm>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "tools/cli/common/terminal.h"

namespace quadraft::cli {
namespace {

constexpr std::string_view kShellKeywords =
    "ABS ADD ALL AS ASC ASK AVG BASE BEGIN BIND BNODE BOUND BY CEIL CLEAR COALESCE COMMIT CONCAT "
    "CONSTRUCT CONTAINS COPY COUNT CREATE DATA DATATYPE DAY DEFAULT DELETE DESC DESCRIBE DISTINCT "
    "DROP ENCODE_FOR_URI EXISTS FILTER FLOOR FROM GRAPH GROUP GROUP_CONCAT HAVING HOURS IF IN "
    "INSERT INTO IRI ISBLANK ISIRI ISLITERAL ISNUMERIC LANG LANGMATCHES LATERAL LCASE LIMIT LOAD "
    "MAX MIN MINUS MINUTES MONTH MOVE NAMED NOT NOW OFFSET OPTIONAL ORDER PREFIX RAND REDUCED "
    "REGEX REPLACE ROLLBACK ROUND SAMETERM SAMPLE SECONDS SELECT SEPARATOR SERVICE SILENT STR "
    "STRAFTER STRBEFORE STRDT STRENDS STRLANG STRLEN STRSTARTS STRUUID SUBSTR SUM TIMEZONE UCASE "
    "UNDEF UNION USING UUID VALUES WHERE WITH YEAR";

bool IsOfVariableName(char c) { return absl::ascii_isalnum(c) || c == '_' || (c & 0x80) != 0; }

void AddVariablesOf(std::string_view statement, std::set<std::string>* all) {
  for (size_t at = statement.find_first_of("?$"); at != statement.npos;
       at = statement.find_first_of("?$", at + 1)) {
    const auto end =
        std::find_if_not(statement.begin() + at + 1, statement.end(), IsOfVariableName);
    if (end > statement.begin() + at + 1) all->emplace(statement.begin() + at, end);
  }
}

}  // namespace

std::string_view WordToComplete(std::string_view line) {
  const size_t open = line.find_last_of("<> \t\n");
  if (open != line.npos && line[open] == '<' && line.find_first_of("?$=", open) != open + 1)
    return line.substr(open);
  return line.substr(line.find_last_of(" \t\n{}()[],;/|^!=<>*+&\"'") + 1);
}

bool NamesTerm(std::string_view word) {
  return word.starts_with('<') || word.find(':') != word.npos;
}

std::vector<std::string> Completions(std::string_view word, std::string_view statement,
                                     const PrefixTable& prefixes,
                                     const std::vector<std::string>& words) {
  std::set<std::string> all(words.begin(), words.end());
  for (const std::string& iri : words) all.insert(ShortenIris(iri, prefixes));
  if (!NamesTerm(word)) {
    for (const auto& entry : prefixes) all.insert(entry.first + ":");
  }
  AddVariablesOf(statement, &all);
  // The word itself is part of the statement.
  if (word.starts_with('?') || word.starts_with('$')) all.erase(std::string(word));
  const bool lower = !word.empty() && absl::ascii_islower(word.front());
  for (const auto keyword : absl::StrSplit(Absl(kShellKeywords), ' '))
    all.insert(lower ? absl::AsciiStrToLower(keyword) : std::string(keyword));
  std::vector<std::string> found;
  for (const std::string& candidate : all) {
    // The editor would print the control characters of a stored IRI.
    if (candidate.starts_with(word) && Printable(candidate) == candidate)
      found.push_back(candidate);
  }
  return found;
}

}  // namespace quadraft::cli
