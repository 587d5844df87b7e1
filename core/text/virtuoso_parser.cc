// any     = all { (OR | '|') all }
// all     = operand { (AND | '&') [NOT | '!'] operand }
// operand = word | "'" text "'" | '"' text '"' | '(' any ')'
#include <algorithm>
#include <utility>

#include "core/text/characters.h"
#include "core/text/parsers.h"

namespace quadraft::text {
namespace {

constexpr std::string_view kBareWordEnders = " \t\r\n()'\"&|![]";

class VirtuosoParser {
 public:
  VirtuosoParser(std::string_view query, QueryBuilder* builder)
      : query_(query), builder_(*builder) {}

  StatusOr<Clause> Parse() {
    QR_ASSIGN_OR_RETURN(Clause root, ParseAny(0));
    if (at_ < query_.size()) return MalformedQuery(query_, at_, "this ) has no (");
    return root;
  }

 private:
  // Moves to the next token and returns it: a bare word, one other character, or "" at the end.
  std::string_view Peek() {
    at_ = std::min(query_.find_first_not_of(" \t\r\n", at_), query_.size());
    const size_t end = std::min(query_.find_first_of(kBareWordEnders, at_), query_.size());
    return query_.substr(at_, std::max<size_t>(end - at_, 1));
  }
  bool At(std::string_view lower_case) {
    return std::ranges::equal(Peek(), lower_case, {}, AsciiLower);
  }
  bool Take(std::string_view lower_case) {
    if (!At(lower_case)) return false;
    at_ += lower_case.size();
    return true;
  }

  StatusOr<Clause> ParseAny(size_t depth) {
    Clause any;
    do {
      QR_ASSIGN_OR_RETURN(Clause all, ParseAll(depth));
      any.Add(Occur::kShould, std::move(all));
    } while (Take("or") || Take("|"));
    if (At("near")) return UnsupportedQuery(query_, at_, "NEAR", "use AND or a phrase");
    if (!At("") && !At(")")) {
      return MalformedQuery(query_, at_,
                            "AND, OR or AND NOT must come here; put a phrase into single quotes");
    }
    return any;
  }

  StatusOr<Clause> ParseAll(size_t depth) {
    Clause all;
    for (Occur occur = Occur::kMust;;) {
      QR_ASSIGN_OR_RETURN(Clause operand, ParseOperand(depth));
      all.Add(occur, std::move(operand));
      if (!Take("and") && !Take("&")) return all;
      occur = Take("not") || Take("!") ? Occur::kMustNot : Occur::kMust;
    }
  }

  StatusOr<Clause> ParseOperand(size_t depth) {
    std::string_view text = Peek();
    const size_t begin = at_;
    if (Take("(")) {
      if (depth == kQueryDepthMax) {
        return MalformedQuery(
            query_, begin, StrCat("parentheses may be nested at most ", kQueryDepthMax, " deep"));
      }
      QR_ASSIGN_OR_RETURN(Clause inner, ParseAny(depth + 1));
      if (!Take(")")) return MalformedQuery(query_, begin, "this ( is never closed");
      return inner;
    }
    if (At("[")) return UnsupportedQuery(query_, at_, "options in brackets", "leave them out");
    if (At("'") || At("\"")) {
      const size_t close = query_.find(text[0], begin + 1);
      if (close == std::string_view::npos)
        return MalformedQuery(query_, begin, "this quote is never closed");
      text = query_.substr(begin + 1, close - begin - 1);
      at_ = close + 1;
    } else if (text.empty() || kBareWordEnders.find(text[0]) != std::string_view::npos ||
               At("and") || At("or") || At("not")) {
      return MalformedQuery(query_, at_, "a word, a quoted phrase or ( must come here");
    } else {
      at_ += text.size();
    }
    return QueryBuilder::Phrase(builder_.AnyWordWithStars(text), 0);
  }

  const std::string_view query_;
  QueryBuilder& builder_;
  size_t at_ = 0;
};

}  // namespace

StatusOr<Clause> ParseVirtuoso(std::string_view query, QueryBuilder* builder) {
  return VirtuosoParser(query, builder).Parse();
}

}  // namespace quadraft::text
