#include "core/privacy/export_rules.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>
#include <span>
#include <utility>

#include "core/rdf/checked_term.h"
#include "core/rdf/text.h"

namespace quadraft::privacy {
namespace {

using RuleWords = std::span<const std::string_view>;

// These are in the order of DateUnit.
constexpr std::array<std::string_view, 4> kDateUnitNames = {"decade", "year", "month", "day"};
constexpr std::string_view kActionNames = "keep, hash, decade, year, month, day or round STEP";
constexpr size_t kRuleIriBytesMax = 2048;

std::vector<std::string_view> WordsOfRule(std::string_view line) {
  constexpr std::string_view kSpaces = " \t";
  std::vector<std::string_view> words;
  for (size_t begin = line.find_first_not_of(kSpaces);
       begin != std::string_view::npos && line[begin] != '#';) {
    const size_t end = line.find_first_of(kSpaces, begin);
    words.push_back(line.substr(begin, end - begin));
    begin = line.find_first_not_of(kSpaces, end);
  }
  return words;
}

Status ExpectedWord(std::string_view expected, RuleWords rest) {
  return InvalidArgument("expected ", expected, ", found ",
                         rest.empty() ? "the end of the line" : rdf::DescribeText(rest.front()));
}

StatusOr<PredicateRule> ParseAction(RuleWords words) {
  if (words.empty()) return ExpectedWord(kActionNames, words);
  PredicateRule rule;
  const auto unit = std::ranges::find(kDateUnitNames, words.front());
  if (words.front() == "keep") {
    rule.action = PredicateRule::Action::kKeep;
  } else if (unit != kDateUnitNames.end()) {
    rule.action = PredicateRule::Action::kDate;
    rule.unit = static_cast<DateUnit>(unit - kDateUnitNames.begin());
  } else if (words.front() == "round") {
    words = words.subspan(1);
    const std::optional<RoundingStep> step = ParseRoundingStep(words.empty() ? "" : words.front());
    if (!step) return ExpectedWord("a positive step of up to 15 digits, such as 10 or 0.5", words);
    rule.action = PredicateRule::Action::kRound;
    rule.step = *step;
  } else if (words.front() != "hash") {
    return ExpectedWord(kActionNames, words);
  }
  words = words.subspan(1);
  rule.identifying = !words.empty() && words.front() == "identifying";
  if (rule.identifying) words = words.subspan(1);
  if (words.empty()) return rule;
  return ExpectedWord(rule.identifying ? "the end of the line" : "identifying or nothing", words);
}

class RulesReader {
 public:
  Status Add(RuleWords words) {
    if (words.front() == "prefix") return AddPrefix(words.subspan(1));
    if (words.front() == "public") return AddPublic(words.subspan(1));
    if (words.front() == "k") return SetK(words.subspan(1));
    if (words.front().find_first_of("<:") == std::string_view::npos)
      return ExpectedWord("prefix, public, k, or a predicate such as <IRI> or ex:name", words);
    QR_ASSIGN_OR_RETURN(std::string predicate, IriOf(words));
    QR_ASSIGN_OR_RETURN(const PredicateRule rule, ParseAction(words.subspan(1)));
    if (rules_.predicates.emplace(std::move(predicate), rule).second) return OkStatus();
    return InvalidArgument(rdf::DescribeText(words.front()), " has a rule already; remove one");
  }

  StatusOr<ExportRules> Finish() {
    if (rules_.predicates.empty())
      return InvalidArgument("no predicate has a rule, so the export would be empty");
    const bool identifies = std::ranges::any_of(
        rules_.predicates, [](const auto& row) { return row.second.identifying; });
    if (identifies && rules_.k == 1)
      return InvalidArgument("a predicate is identifying, so add a line such as \"k 5\"");
    if (!identifies && rules_.k != 1)
      return InvalidArgument("k has no effect until some rule ends with \"identifying\"");
    return std::move(rules_);
  }

 private:
  // Reads the first of `words`.
  StatusOr<std::string> IriOf(RuleWords words) const {
    const std::string_view word = words.empty() ? "" : words.front();
    const size_t colon = word.find(':');
    std::string iri;
    if (word.starts_with('<') && word.ends_with('>')) {
      iri = word.substr(1, word.size() - 2);
    } else if (word.starts_with('<') || colon == std::string_view::npos) {
      return ExpectedWord("an IRI in angle brackets, or a prefixed name", words);
    } else if (const auto found = prefixes_.find(word.substr(0, colon + 1));
               found != prefixes_.end()) {
      iri = StrCat(found->second, word.substr(colon + 1));
    } else {
      return InvalidArgument("the prefix ", rdf::DescribeText(word.substr(0, colon + 1)),
                             " is not declared; declare it, or put the IRI in angle brackets");
    }
    if (iri.size() > kRuleIriBytesMax)
      return InvalidArgument("an IRI has at most ", kRuleIriBytesMax, " bytes");
    QR_RETURN_IF_ERROR(rdf::CheckedIri(iri).status());
    return iri;
  }

  Status AddPrefix(RuleWords words) {
    if (words.empty() || words.front().find_first_of("<:") != words.front().size() - 1 ||
        !words.front().ends_with(':'))
      return ExpectedWord("a name that ends with a colon", words);
    QR_ASSIGN_OR_RETURN(std::string iri, IriOf(words.subspan(1)));
    if (words.size() > 2) return ExpectedWord("the end of the line", words.subspan(2));
    if (prefixes_.emplace(words.front(), std::move(iri)).second) return OkStatus();
    return InvalidArgument("the prefix ", rdf::DescribeText(words.front()), " is declared already");
  }

  Status AddPublic(RuleWords words) {
    do {
      if (rules_.public_prefixes.size() == kPublicPrefixesMax)
        return InvalidArgument("at most ", kPublicPrefixesMax, " prefixes can be public");
      QR_ASSIGN_OR_RETURN(rules_.public_prefixes.emplace_back(), IriOf(words));
      words = words.subspan(1);
    } while (!words.empty());
    return OkStatus();
  }

  Status SetK(RuleWords words) {
    if (rules_.k != 1) return InvalidArgument("k is given already");
    const std::string_view word = words.empty() ? "" : words.front();
    const char* const end = word.data() + word.size();
    if (std::from_chars(word.data(), end, rules_.k).ptr != end || rules_.k < 2)
      return ExpectedWord("a number from 2 on", words);
    return words.size() == 1 ? OkStatus() : ExpectedWord("the end of the line", words.subspan(1));
  }

  ExportRules rules_;
  // A name includes its colon.
  std::map<std::string, std::string, std::less<>> prefixes_;
};

}  // namespace

StatusOr<ExportRules> ParseExportRules(std::string_view text) {
  if (text.size() > kExportRulesBytesMax)
    return InvalidArgument("the rules have more than ", kExportRulesBytesMax, " bytes");
  text = rdf::WithoutByteOrderMark(text);
  QR_RETURN_IF_ERROR(rdf::CheckUtf8(text));
  RulesReader reader;
  for (size_t number = 1; !text.empty(); ++number) {
    const std::string_view line = text.substr(0, text.find_first_of("\r\n"));
    const size_t end_bytes = text.substr(line.size()).starts_with("\r\n") ? 2 : 1;
    text.remove_prefix(std::min(text.size(), line.size() + end_bytes));
    const std::vector<std::string_view> words = WordsOfRule(line);
    if (!words.empty()) QR_RETURN_IF_ERROR(Annotate(reader.Add(words), StrCat("line ", number)));
  }
  return reader.Finish();
}

}  // namespace quadraft::privacy
