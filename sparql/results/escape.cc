#include "sparql/results/escape.h"

#include <array>

#include "core/base/escape.h"
#include "core/rdf/xml_text.h"

namespace quadraft::sparql {
namespace {

// A flag per byte: whether a format must look at it.
using ByteSet = std::array<bool, 256>;

constexpr ByteSet MakeSet(std::string_view special, bool controls) {
  ByteSet set{};
  for (const char c : special) set[static_cast<unsigned char>(c)] = true;
  for (int c = 0; controls && c < 0x20; ++c) set[c] = true;
  return set;
}

constexpr ByteSet kJsonSpecial = MakeSet("\"\\\x7f", true);
constexpr ByteSet kLiteralSpecial = MakeSet("\"\\\x7f", true);
constexpr ByteSet kIriSpecial = MakeSet("<>\"{}|^`\\ ", true);
constexpr ByteSet kCsvSpecial = MakeSet("\",\r\n", false);

// Returns the length of the text before its first special byte. Eight bytes share one branch.
size_t CleanLength(std::string_view text, const ByteSet& special) {
  const auto is_special = [&](size_t at) -> int { return special[static_cast<unsigned char>(text[at])] ? 1 : 0; };
  size_t i = 0;
  for (; i + 8 <= text.size(); i += 8) {
    if ((is_special(i) | is_special(i + 1) | is_special(i + 2) | is_special(i + 3) |
         is_special(i + 4) | is_special(i + 5) | is_special(i + 6) | is_special(i + 7)) != 0) {
      break;
    }
  }
  while (i < text.size() && is_special(i) == 0) ++i;
  return i;
}

// Copies `text`, giving each special byte to `escape`.
template <typename Escape>
void AppendEscaped(std::string* out, std::string_view text, const ByteSet& special, Escape escape) {
  while (true) {
    const size_t clean = CleanLength(text, special);
    out->append(text.data(), clean);
    if (clean == text.size()) return;
    escape(static_cast<unsigned char>(text[clean]));
    text.remove_prefix(clean + 1);
  }
}

}  // namespace

void AppendJsonString(std::string* out, std::string_view text) {
  out->push_back('"');
  AppendEscaped(out, text, kJsonSpecial, [out](unsigned char c) { AppendBackslashEscape(out, c); });
  out->push_back('"');
}

void AppendXmlText(std::string* out, std::string_view text) {
  // Line ends are spelled out in content, too, so that no reader normalises them away.
  rdf::AppendXmlText(out, text, rdf::XmlPlace::kAttribute);
}

void AppendCsvField(std::string* out, std::string_view text) {
  if (CleanLength(text, kCsvSpecial) == text.size()) {
    out->append(text);
    return;
  }
  out->push_back('"');
  for (const char c : text) {
    if (c == '"') out->push_back('"');
    out->push_back(c);
  }
  out->push_back('"');
}

void AppendTurtleTerm(std::string* out, const rdf::Term& term) {
  AppendTurtleTerm(out, rdf::TermView::Of(term));
}

void AppendTurtleTerm(std::string* out, const rdf::TermView& term) {
  const auto append_iri = [out](std::string_view iri) {
    out->push_back('<');
    AppendEscaped(out, iri, kIriSpecial, [out](unsigned char c) { AppendUnicodeEscape(out, c); });
    out->push_back('>');
  };
  switch (term.kind) {
    case rdf::TermKind::kDefaultGraph:
      return;
    case rdf::TermKind::kTriple: {
      const rdf::TripleParts parts = term.ToTerm().Parts();
      *out += "<<( ";
      for (const rdf::Term* part : {&parts.subject, &parts.predicate, &parts.object}) {
        AppendTurtleTerm(out, *part);
        out->push_back(' ');
      }
      *out += ")>>";
      return;
    }
    case rdf::TermKind::kIri:
      append_iri(term.value);
      return;
    case rdf::TermKind::kBlank:
      *out += "_:";
      *out += term.value;
      return;
    case rdf::TermKind::kLiteral:
      break;
  }
  out->push_back('"');
  AppendEscaped(out, term.value, kLiteralSpecial,
                [out](unsigned char c) { AppendBackslashEscape(out, c); });
  out->push_back('"');
  if (!term.language.empty()) {
    out->push_back('@');
    *out += term.language;
  } else if (!term.datatype.empty()) {
    *out += "^^";
    append_iri(term.datatype);
  }
}

}  // namespace quadraft::sparql
