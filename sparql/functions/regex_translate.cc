#include "sparql/functions/regex_translate.h"

#include <re2/re2.h>

#include <algorithm>
#include <vector>

#include "core/rdf/chars.h"
#include "sparql/functions/unicode_case.h"

namespace quadraft::sparql {

namespace {

// XML's name classes, \i and \c, as RE2 ranges for use inside brackets.
constexpr std::string_view kNameStart = "_:A-Za-z\\x{C0}-\\x{D6}\\x{D8}-\\x{F6}\\x{F8}-\\x{2FF}\\x{370}-\\x{37D}"
                                        "\\x{37F}-\\x{1FFF}\\x{200C}-\\x{200D}\\x{2070}-\\x{218F}"
                                        "\\x{2C00}-\\x{2FEF}\\x{3001}-\\x{D7FF}\\x{F900}-\\x{FDCF}"
                                        "\\x{FDF0}-\\x{FFFD}\\x{10000}-\\x{EFFFF}";
constexpr std::string_view kNameMore = "\\-.0-9\\x{B7}\\x{300}-\\x{36F}\\x{203F}-\\x{2040}";

// Each such class costs one pass over all cased characters.
constexpr int kMixedClassesMax = 256;

Status AddEscape(char c, bool in_class, std::string* out) {
  const auto add_class = [&](std::string_view ranges) {
    StrAppend(out, in_class ? "" : "[", ranges, in_class ? "" : "]");
    return OkStatus();
  };
  switch (c) {
    case 'i': return add_class(kNameStart);
    case 'c': return add_class(StrCat(kNameStart, kNameMore));
    case 'I':
    case 'C':
      if (in_class) return Unimplemented("regular expression: \\", c, " inside a character class");
      StrAppend(out, "[^", kNameStart, c == 'C' ? kNameMore : "", "]");
      return OkStatus();
    case 'd': StrAppend(out, "\\p{Nd}"); return OkStatus();  // XPath's digits are Unicode's.
    case 'D': StrAppend(out, "\\P{Nd}"); return OkStatus();
    case 's': return add_class(" \\t\\n\\r");
    case 'S':
      if (in_class) return Unimplemented("regular expression: \\S inside a character class");
      StrAppend(out, "[^ \\t\\n\\r]");
      return OkStatus();
    // XPath lacks these two, but queries for Java's stores use them. RE2 knows only ASCII words.
    case 'b':
    case 'B':
      if (in_class) return InvalidArgument("regular expression: \\", c, " inside a character class");
      StrAppend(out, "\\", c);
      return OkStatus();
    case 'w': return add_class("\\p{L}\\p{M}\\p{N}\\p{S}");
    case 'W': return add_class("\\p{P}\\p{Z}\\p{C}");
    case 'n': case 'r': case 't': case '\\': case '|': case '.': case '?': case '*': case '+': case '(':
    case ')': case '{': case '}': case '-': case '[': case ']': case '^': case '$':
      out->push_back('\\');
      out->push_back(c);
      return OkStatus();
    default:
      if (c >= '1' && c <= '9') return Unimplemented("regular expression: back-references");
      return InvalidArgument("regular expression: unknown escape \\", c);
  }
}

// The flag x removes white space outside of character classes before the pattern is parsed.
std::string WithoutSpace(std::string_view pattern) {
  std::string out;
  bool in_class = false, escaped = false;
  for (const char c : pattern) {
    if (!in_class && (c == ' ' || c == '\t' || c == '\n' || c == '\r')) continue;
    out.push_back(c);
    if (!escaped && (c == '[' || c == ']')) in_class = c == '[';
    escaped = !escaped && c == '\\';
  }
  return out;
}

// Returns the characters that have another case, or are that of another character.
const std::vector<char32_t>& CasedCharacters() {
  static const auto& all = *[] {
    auto* const found = new std::vector<char32_t>;
    for (const auto ranges : {UpperCaseRanges(), LowerCaseRanges()}) {
      for (const CaseRange& range : ranges) {
        for (char32_t c = range.first; c <= range.last; c += range.step) {
          found->insert(found->end(), {c, static_cast<char32_t>(static_cast<int32_t>(c) + range.distance)});
        }
      }
    }
    std::ranges::sort(*found);
    found->erase(std::unique(found->begin(), found->end()), found->end());
    return found;
  }();
  return all;
}

// Returns the cased characters that the items of a class match if case is ignored, as ranges.
std::string CaseVariants(const std::string& items) {
  const re2::RE2 folded(StrCat("(?i)[", items, "]"), re2::RE2::Quiet);
  std::string ranges, character;
  for (const char32_t c : CasedCharacters()) {
    character.clear();
    rdf::AppendUtf8(&character, c);
    if (re2::RE2::FullMatch(character, folded)) StrAppend(&ranges, character, "-", character);
  }
  return ranges;
}

// The flag i does not apply to these escapes. The other ones match both cases of a letter or neither.
bool KeepsCase(char escape) { return std::string_view("pPiIcC").find(escape) != std::string_view::npos; }

class Translator {
 public:
  Translator(std::string_view pattern, bool dot_all, bool ignore_case)
      : in_(pattern), dot_all_(dot_all), ignore_case_(ignore_case) {}

  StatusOr<std::string> Run() {
    while (at_ < in_.size()) QR_RETURN_IF_ERROR(Step());
    if (in_class_) return InvalidArgument("regular expression: '[' without ']'");
    return std::move(out_);
  }

 private:
  Status Step() {
    const char c = in_[at_++];
    if (c == '\\') return Escape();
    if (in_class_) return InClass(c);
    if (c == '[') {
      in_class_ = true;
      class_begin_ = out_.size();
      out_.push_back(c);
      if (at_ < in_.size() && in_[at_] == '^') out_.push_back(in_[at_++]);
      copied_to_ = out_.size();
      folded_items_.clear();
      return OkStatus();
    }
    if (c == '(' && at_ < in_.size() && in_[at_] == '?' && in_.substr(at_, 2) != "?:") {
      return InvalidArgument("regular expression: (? is not of XPath");
    }
    if (c == '.' && !dot_all_) {
      out_ += "[^\\n\\r]";
    } else {
      out_.push_back(c);
    }
    return OkStatus();
  }

  Status InClass(char c) {
    if (c == '-' && at_ < in_.size() && in_[at_] == '[') {
      return Unimplemented("regular expression: character class subtraction");
    }
    if (c == '[') {
      out_ += "\\[";
      return OkStatus();
    }
    if (c == ']') in_class_ = false;
    if (c == ']' && !folded_items_.empty()) return EndMixedClass();
    out_.push_back(c);
    return OkStatus();
  }

  // RE2 ignores case for all of a class or for none of it. So the class is matched with case, and gets the other cases of those
  // items to which the flag applies.
  Status EndMixedClass() {
    if (++mixed_classes_ > kMixedClassesMax) {
      return Unimplemented("regular expression: more than ", kMixedClassesMax, " character classes with a category, and the flag i");
    }
    folded_items_.append(out_, copied_to_);
    out_.insert(copied_to_, CaseVariants(folded_items_));
    out_.insert(class_begin_, "(?-i:");
    out_ += "])";
    return OkStatus();
  }

  Status Escape() {
    if (at_ == in_.size()) return InvalidArgument("regular expression: '\\' at the end");
    const char c = in_[at_++];
    const size_t begin = out_.size();
    QR_RETURN_IF_ERROR(c == 'p' || c == 'P' ? Category(c) : AddEscape(c, in_class_, &out_));
    if (!ignore_case_ || !KeepsCase(c)) return OkStatus();
    if (in_class_) {
      // A range without case takes the escape's place, so that its neighbours do not form a range.
      StrAppend(&folded_items_, std::string_view(out_).substr(copied_to_, begin - copied_to_), "0-0");
      copied_to_ = out_.size();
    } else {
      out_.insert(begin, "(?-i:");
      out_.push_back(')');
    }
    return OkStatus();
  }

  Status Category(char c) {
    const size_t close = in_.find('}', at_);
    if (at_ == in_.size() || in_[at_] != '{' || close == std::string_view::npos) {
      return InvalidArgument("regular expression: \\", c, " needs {category}");
    }
    const std::string_view name = in_.substr(at_ + 1, close - at_ - 1);
    if (name.starts_with("Is")) return Unimplemented("regular expression: Unicode block \\p{", name, "}");
    if (name.empty() || name.size() > 2) return InvalidArgument("regular expression: no category ", name);
    StrAppend(&out_, "\\", c, "{", name, "}");
    at_ = close + 1;
    return OkStatus();
  }

  const std::string_view in_;
  const bool dot_all_, ignore_case_;
  size_t at_ = 0;
  bool in_class_ = false;
  std::string out_;
  // With the flag i, a class that has an escape which keeps its case collects its other items, up to `copied_to_` in out_.
  std::string folded_items_;
  size_t class_begin_ = 0, copied_to_ = 0;
  int mixed_classes_ = 0;
};

}  // namespace

StatusOr<TranslatedRegex> TranslateXpathRegex(std::string_view pattern, std::string_view flags) {
  TranslatedRegex result;
  bool skip_space = false;
  for (const char flag : flags) {
    switch (flag) {
      case 'i': result.ignore_case = true; break;
      case 's': result.dot_matches_newline = true; break;
      case 'm': result.multi_line = true; break;
      case 'x': skip_space = true; break;
      case 'q': result.literal = true; break;
      default: return InvalidArgument("regular expression: unknown flag ", flag);
    }
  }
  if (result.literal) {
    result.pattern = pattern;
    result.multi_line = false;
    return result;
  }
  const std::string text = skip_space ? WithoutSpace(pattern) : std::string(pattern);
  Translator translator(text, result.dot_matches_newline, result.ignore_case);
  QR_ASSIGN_OR_RETURN(result.pattern, translator.Run());
  return result;
}

}  // namespace quadraft::sparql
