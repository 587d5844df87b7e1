// query  = [modifier] clause { [AND | OR] [modifier] clause }
// clause = (term | '"' text '"' | '(' query ')') with at most one '^' number and one '~' [number]
#include <algorithm>
#include <charconv>
#include <cmath>
#include <utility>

#include "core/text/characters.h"
#include "core/text/parsers.h"

namespace quadraft::text {
namespace {

constexpr std::string_view kIdeographicSpace = "\u3000";
// A term may contain `+` and `-`, but not begin with them.
constexpr std::string_view kTermEnders = "!():^[]\"{}~/";
// A larger slop means the same, because no literal has so many words.
constexpr double kSlopMax = 1e9;

// Lucene reads a number below 1 as the share of the characters that must stay.
uint8_t EditsOf(double number, size_t characters) {
  if (number > 0 && number < 1)
    number = (1.0 - static_cast<float>(number)) * static_cast<double>(characters);
  return static_cast<uint8_t>(std::min<double>(number, kEditsMax));
}

class LuceneParser {
 public:
  LuceneParser(std::string_view query, QueryBuilder* builder) : query_(query), builder_(*builder) {}

  StatusOr<Clause> Parse() {
    QR_ASSIGN_OR_RETURN(Clause root, ParseGroup(0));
    if (!AtEnd()) return Malformed(at_, "this ) has no (; write \\) to search for it");
    return root;
  }

 private:
  struct Suffixes {
    std::optional<double> boost;
    // This is the offset of the `~`, which need not have a number.
    std::optional<size_t> tilde;
    std::optional<double> distance;
  };

  Status Malformed(size_t offset, std::string_view what) const {
    return MalformedQuery(query_, offset, what);
  }
  bool AtEnd() const { return at_ == query_.size(); }
  bool At(char c) const { return !AtEnd() && query_[at_] == c; }
  size_t SpaceBytesAt(size_t at) const {
    if (at >= query_.size()) return 0;
    const char c = query_[at];
    if (c == ' ' || c == '\t' || c == '\n' || c == '\r') return 1;
    return query_.substr(at).starts_with(kIdeographicSpace) ? kIdeographicSpace.size() : 0;
  }
  void SkipSpaces() {
    while (const size_t bytes = SpaceBytesAt(at_)) at_ += bytes;
  }
  bool TermEndsAt(size_t at) const {
    return at == query_.size() || SpaceBytesAt(at) > 0 ||
           kTermEnders.find(query_[at]) != std::string_view::npos;
  }
  bool AtKeyword(std::string_view word) const {
    return query_.substr(at_).starts_with(word) && TermEndsAt(at_ + word.size());
  }
  bool TakeKeyword(std::string_view word) {
    if (!AtKeyword(word)) return false;
    at_ += word.size();
    SkipSpaces();
    return true;
  }
  // Before a space, a sign is a term of its own, as in "a - b".
  bool AtSign() const { return At('+') || At('-') || At('!'); }
  bool AtLoneSign() const { return AtSign() && SpaceBytesAt(at_ + 1) > 0; }

  Occur TakeModifier() {
    if (TakeKeyword("NOT")) return Occur::kMustNot;
    if (!AtSign() || AtLoneSign()) return Occur::kShould;
    return query_[at_++] == '+' ? Occur::kMust : Occur::kMustNot;
  }

  // There is no precedence: AND makes both of its neighbours required, unless they are prohibited.
  StatusOr<Clause> ParseGroup(size_t depth) {
    Clause group;
    SkipSpaces();
    for (bool first = true; first || (!AtEnd() && !At(')')); first = false) {
      const bool both = !first && (TakeKeyword("AND") || TakeKeyword("&&"));
      if (!first && !both && !TakeKeyword("OR")) TakeKeyword("||");
      Occur occur = TakeModifier();
      QR_ASSIGN_OR_RETURN(Clause clause, ParseClause(depth));
      if (both && !group.clauses.empty() && group.clauses.back().occur == Occur::kShould)
        group.clauses.back().occur = Occur::kMust;
      if (both && occur == Occur::kShould) occur = Occur::kMust;
      group.Add(occur, std::move(clause));
      SkipSpaces();
    }
    return group;
  }

  StatusOr<Clause> ParseClause(size_t depth) {
    SkipSpaces();
    if (At('(')) return ParseParentheses(depth);
    if (At('"')) return ParsePhrase();
    if (At('[') || At('{')) {
      return UnsupportedQuery(query_, at_, "a range",
                              "use a FILTER, or put a backslash before the bracket");
    }
    if (At('/')) {
      return UnsupportedQuery(query_, at_, "a regular expression",
                              "use wildcards or REGEX, or put a backslash before the slash");
    }
    if (AtEnd()) return Malformed(at_, "it ends where a word, a phrase or ( must follow");
    for (const std::string_view word : {"AND", "OR", "NOT", "&&", "||"}) {
      if (AtKeyword(word))
        return Malformed(at_, StrCat(word, " stands where a word, a phrase or ( must follow"));
    }
    if (!AtLoneSign() && (AtSign() || TermEndsAt(at_))) {
      return Malformed(at_, StrCat(query_[at_], " stands where a word, a phrase or ( must follow; ",
                                   "write \\", query_[at_], " to search for it"));
    }
    return ParseTerm();
  }

  StatusOr<Clause> ParseParentheses(size_t depth) {
    const size_t open = at_++;
    if (depth == kQueryDepthMax)
      return Malformed(open, StrCat("parentheses may be nested at most ", kQueryDepthMax, " deep"));
    QR_ASSIGN_OR_RETURN(Clause group, ParseGroup(depth + 1));
    if (AtEnd()) return Malformed(open, "this ( is never closed; write \\( to search for it");
    ++at_;
    QR_ASSIGN_OR_RETURN(const Suffixes suffixes, ParseSuffixes());
    if (suffixes.tilde) return Malformed(*suffixes.tilde, "~ may only follow a word or a phrase");
    group.boost = suffixes.boost.value_or(1);
    return group;
  }

  StatusOr<Clause> ParsePhrase() {
    const size_t open = at_++;
    std::string text;
    while (!At('"')) {
      if (AtEnd()) return Malformed(open, "this \" is never closed; write \\\" to search for it");
      QR_RETURN_IF_ERROR(TakeCharacter(&text));
    }
    ++at_;
    QR_ASSIGN_OR_RETURN(const Suffixes suffixes, ParseSuffixes());
    const double slop = std::min(suffixes.distance.value_or(0), kSlopMax);
    Clause phrase = QueryBuilder::Phrase(builder_.AnyWord(text), static_cast<uint32_t>(slop));
    phrase.boost = suffixes.boost.value_or(1);
    return phrase;
  }

  StatusOr<Clause> ParseTerm() {
    const size_t begin = at_;
    std::string text;
    bool wildcard = false;
    if (AtLoneSign()) text.push_back(query_[at_++]);
    while (!TermEndsAt(at_)) {
      if (At('*') || At('?')) {
        wildcard = true;
        text.push_back(query_[at_++] == '*' ? kAnyCharacters : kOneCharacter);
      } else {
        QR_RETURN_IF_ERROR(TakeCharacter(&text));
      }
    }
    SkipSpaces();
    if (At(':')) {
      return UnsupportedQuery(query_, begin, "a field",
                              "name the property before the query, or write \\: for a colon");
    }
    QR_ASSIGN_OR_RETURN(const Suffixes suffixes, ParseSuffixes());
    const double distance = suffixes.distance.value_or(kEditsMax);
    Clause term;
    if (wildcard) {
      term = builder_.Wildcard(text);
    } else if (!suffixes.tilde) {
      term = builder_.AnyWord(text);
    } else if (distance > 1 && distance != std::floor(distance)) {
      return Malformed(*suffixes.tilde, "the number of edits must be 0, 1 or 2");
    } else {
      term = builder_.Fuzzy(text, EditsOf(distance, CountCharacters(text)));
    }
    term.boost = suffixes.boost.value_or(1);
    return term;
  }

  StatusOr<Suffixes> ParseSuffixes() {
    Suffixes suffixes;
    for (SkipSpaces(); At('^') || At('~'); SkipSpaces()) {
      const size_t sign = at_++;
      const std::optional<double> number = TakeNumber();
      if (query_[sign] == '~') {
        if (suffixes.tilde) return Malformed(sign, "a term may have only one ~");
        if (!TermEndsAt(at_))
          return Malformed(sign, "only a number may follow ~; write \\~ to search for it");
        suffixes.tilde = sign;
        suffixes.distance = number;
      } else {
        if (suffixes.boost) return Malformed(sign, "a term may have only one ^");
        if (!number || *number > kBoostMax)
          return Malformed(sign,
                           "a number up to 1000000 must follow ^; write \\^ to search for it");
        suffixes.boost = number;
      }
    }
    return suffixes;
  }

  std::optional<double> TakeNumber() {
    const auto is_digit = [this](size_t at) {
      return at < query_.size() && query_[at] >= '0' && query_[at] <= '9';
    };
    size_t end = at_;
    while (is_digit(end)) ++end;
    if (end > at_ && is_digit(end + 1) && query_[end] == '.') {
      ++end;
      while (is_digit(end)) ++end;
    }
    double number = 0;
    if (std::from_chars(query_.data() + at_, query_.data() + end, number).ec != std::errc())
      return std::nullopt;
    at_ = end;
    return number;
  }

  // Takes one byte, or one escape.
  Status TakeCharacter(std::string* text) {
    const size_t begin = at_;
    if (query_.substr(at_).starts_with("\\u")) {
      char32_t c = TakeCodeUnit();
      if (c >= 0xd800 && c < 0xdc00) {
        const char32_t low = TakeCodeUnit();
        if (low >= 0xdc00 && low < 0xe000) c = 0x10000 + ((c - 0xd800) << 10) + (low - 0xdc00);
      }
      if (!rdf::IsScalarValue(c))
        return Malformed(begin, "\\u needs four hexadecimal digits that name a character");
      rdf::AppendUtf8(text, c);
      return OkStatus();
    }
    if (At('\\')) ++at_;
    if (AtEnd()) return Malformed(begin, "it ends with a backslash; write \\\\ to search for one");
    text->push_back(query_[at_++]);
    return OkStatus();
  }

  // Takes \uXXXX. If that does not follow, it returns a number that is no character.
  char32_t TakeCodeUnit() {
    const std::string_view escape = query_.substr(at_, 6);
    uint32_t unit = 0;
    if (escape.size() < 6 || !escape.starts_with("\\u") ||
        std::from_chars(escape.data() + 2, escape.data() + 6, unit, 16).ptr != escape.data() + 6) {
      return UINT32_MAX;
    }
    at_ += escape.size();
    return unit;
  }

  const std::string_view query_;
  QueryBuilder& builder_;
  size_t at_ = 0;
};

}  // namespace

StatusOr<Clause> ParseLucene(std::string_view query, QueryBuilder* builder) {
  return LuceneParser(query, builder).Parse();
}

}  // namespace quadraft::text
