#include "core/rdf/turtle_writer.h"

#include "core/rdf/chars.h"
#include "core/rdf/escape.h"
#include "core/rdf/known_prefixes.h"

namespace quadraft::rdf {
namespace {

// PN_LOCAL without escapes; empty is one, too.
bool IsLocalName(std::string_view text) {
  const char* p = text.data();
  const char* const end = p + text.size();
  for (bool first = true; p < end; first = false) {
    char32_t c;
    const int length = DecodeUtf8(p, end, &c);
    if (length <= 0) return false;
    const bool digit = c < 0x80 && IsAsciiDigit(static_cast<char>(c));
    if (first ? !IsPnCharsU(c) && !digit : !IsPnChars(c) && c != '.') return false;
    p += length;
  }
  return !text.ends_with('.');
}

// PN_PREFIX; the empty one, too.
bool IsPrefixName(std::string_view text) {
  return text.empty() || (IsLocalName(text) && text[0] != '_' && !IsAsciiDigit(text[0]));
}

size_t CountDigits(std::string_view text) {
  size_t count = 0;
  while (count < text.size() && IsAsciiDigit(text[count])) ++count;
  return count;
}

// Whether Turtle reads the bare text back as this literal: true, 7, 1.5, 2e0.
bool MayStandBare(const Term& literal) {
  std::string_view text = literal.value;
  if (literal.datatype == kXsdBoolean) return text == "true" || text == "false";
  if (text.starts_with('-') || text.starts_with('+')) text.remove_prefix(1);
  const size_t whole = CountDigits(text);
  text.remove_prefix(whole);
  if (text.empty()) return whole > 0 && literal.datatype == kXsdInteger;
  size_t fraction = 0;
  if (text[0] == '.') {
    fraction = CountDigits(text.substr(1));
    text.remove_prefix(1 + fraction);
    if (text.empty()) return fraction > 0 && literal.datatype == kXsdDecimal;
  }
  if (whole + fraction == 0 || (text[0] != 'e' && text[0] != 'E')) return false;
  text.remove_prefix(1);
  if (text.starts_with('-') || text.starts_with('+')) text.remove_prefix(1);
  return !text.empty() && CountDigits(text) == text.size() && literal.datatype == kXsdDouble;
}

}  // namespace

std::string TurtleWriter::Declared(std::string_view prefix, std::string_view space) {
  const auto [row, added] = declared_.try_emplace(std::string(prefix), space);
  if (added) {
    StrAppend(&declarations_, "@prefix ", prefix, ": <");
    AppendEscapedIri(&declarations_, space);
    declarations_ += "> .\n";
  }
  return row->second == space ? StrCat(prefix, ":") : std::string();
}

std::string TurtleWriter::IriText(std::string_view iri) {
  for (const auto& [prefix, space] : own_) {
    if (space.empty() || !iri.starts_with(space) || !IsPrefixName(prefix)) continue;
    const std::string_view local = iri.substr(space.size());
    if (!IsLocalName(local)) continue;
    if (std::string name = Declared(prefix, space); !name.empty()) return name.append(local);
  }
  if (const size_t split = iri.find_last_of("#/"); split != std::string_view::npos) {
    const std::string_view space = iri.substr(0, split + 1), prefix = KnownPrefix(space);
    if (!prefix.empty() && IsLocalName(iri.substr(split + 1))) {
      if (std::string name = Declared(prefix, space); !name.empty())
        return name.append(iri.substr(split + 1));
    }
  }
  std::string text = "<";
  AppendEscapedIri(&text, iri);
  return text += ">";
}

std::string TurtleWriter::LiteralText(const Term& literal) {
  if (MayStandBare(literal)) return literal.value;
  std::string text = "\"";
  AppendEscaped(&text, literal.value);
  text += "\"";
  if (!literal.language.empty()) return StrCat(text, "@", literal.language);
  return literal.datatype.empty() ? text : StrCat(text, "^^", IriText(literal.datatype));
}

std::string TurtleWriter::TextOf(const Term& term) {
  if (term.is_iri()) return IriText(term.value);
  if (term.is_blank()) return StrCat("_:", term.value);
  if (term.is_literal()) return LiteralText(term);
  const TripleParts parts = term.Parts();  // As deep as triple terms are: kTripleDepthMax.
  return StrCat("<<( ", TextOf(parts.subject), " ", TextOf(parts.predicate), " ",
                TextOf(parts.object), " )>>");
}

Status TurtleWriter::Write(const Quad& quad) {
  if (!quad.graph.is_default_graph()) {
    return InvalidArgument(MediaType(Syntax::kTurtle),
                           " has no graphs: write application/n-quads or application/trig");
  }
  const size_t declared_before = declarations_.size();
  const std::string object = TextOf(quad.object);
  const bool same_subject = quad.subject == subject_;
  if (same_subject && quad.predicate == predicate_ &&
      (holding_ || declarations_.size() == declared_before)) {
    StrAppend(&held_, ", ", object);
  } else {
    const std::string predicate = quad.predicate.value == kRdfType ? "a" : TextOf(quad.predicate);
    const std::string subject = same_subject ? std::string() : TextOf(quad.subject);
    // Between statements only.
    const bool declares = !holding_ && declarations_.size() > declared_before;
    if (same_subject && !declares) {
      StrAppend(&held_, " ;\n    ", predicate, " ", object);
    } else {
      if (!subject_.is_default_graph()) held_ += " .\n";
      if (declares) held_ += std::exchange(declarations_, {});
      StrAppend(&held_, same_subject ? TextOf(quad.subject) : subject, " ", predicate, " ", object);
    }
  }
  subject_ = quad.subject;
  predicate_ = quad.predicate;
  if (!holding_ || held_.size() >= kTurtleHeldBytes) Release();
  return OkStatus();
}

// What is held goes out, behind the declarations that it needs.
void TurtleWriter::Release() {
  if (std::exchange(holding_, false) && !declarations_.empty()) {
    StrAppend(out_, declarations_, "\n");
    declarations_.clear();
  }
  out_->append(held_);
  held_.clear();
}

void TurtleWriter::Finish() {
  if (!subject_.is_default_graph()) held_ += " .\n";
  subject_ = Term::DefaultGraph();
  Release();
}

}  // namespace quadraft::rdf
