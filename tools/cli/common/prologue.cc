#include "tools/cli/common/prologue.h"

#include <algorithm>

#include "core/rdf/iri.h"
#include "core/rdf/text.h"

namespace quadraft::cli {
namespace {

// Takes the next word, or IRI with its brackets. The tokens of a prologue hold no blanks.
std::string_view TakePrologueWord(std::string_view* text) {
  constexpr std::string_view kBlanks = " \t\r\n";
  while (!text->empty()) {
    text->remove_prefix(std::min(text->find_first_not_of(kBlanks), text->size()));
    if (!text->starts_with('#')) break;
    text->remove_prefix(std::min(text->find('\n'), text->size()));
  }
  size_t end = std::min(text->find_first_of(" \t\r\n<{(*?$#\"'", 1), text->size());
  if (text->starts_with('<')) end = std::min(text->find('>'), text->size() - 1) + 1;
  const std::string_view word = text->substr(0, end);
  text->remove_prefix(end);
  return word;
}

bool IsKeywordAmong(std::string_view word, std::initializer_list<std::string_view> keywords) {
  return std::ranges::any_of(keywords, [word](std::string_view upper) {
    return std::ranges::equal(word, upper, [](char a, char b) { return (a & ~0x20) == b; });
  });
}

// Returns the first word that does not belong to the prologue.
std::string_view ReadPrologue(std::string_view text, rdf::Prefixes* prefixes) {
  text = rdf::WithoutByteOrderMark(text);
  while (true) {
    const std::string_view keyword = TakePrologueWord(&text);
    if (!IsKeywordAmong(keyword, {"BASE", "PREFIX", "VERSION"})) return keyword;
    const std::string_view name = TakePrologueWord(&text);
    if (IsKeywordAmong(keyword, {"VERSION"})) TakePrologueWord(&text);  // The closing quote.
    if (!IsKeywordAmong(keyword, {"PREFIX"})) continue;
    const std::string_view iri = TakePrologueWord(&text);
    if (!name.ends_with(':') || iri.size() < 2) return keyword;
    const std::string_view space = iri.substr(1, iri.size() - 2);
    if (rdf::IsAbsoluteIri(space)) prefixes->emplace_back(name.substr(0, name.size() - 1), space);
  }
}

}  // namespace

rdf::Prefixes PrefixesOf(std::string_view query) {
  rdf::Prefixes prefixes;
  ReadPrologue(query, &prefixes);
  return prefixes;
}

TextKind KindOfText(std::string_view text) {
  rdf::Prefixes ignored;
  const std::string_view word = ReadPrologue(text, &ignored);
  if (word.empty()) return TextKind::kEmpty;
  if (IsKeywordAmong(word, {"SELECT", "ASK", "CONSTRUCT", "DESCRIBE"})) return TextKind::kQuery;
  const bool updates = IsKeywordAmong(
      word, {"INSERT", "DELETE", "WITH", "LOAD", "CLEAR", "DROP", "CREATE", "ADD", "MOVE", "COPY"});
  return updates ? TextKind::kUpdate : TextKind::kUnknown;
}

}  // namespace quadraft::cli
