// Any bytes are tried as the rules of an anonymized export. An error must be InvalidArgument. Under
// rules that are accepted, each line of the input is then exported as the value of each predicate:
// the result must be valid N-Quads, and only the rule `keep` may let a value through.
#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/check.h"
#include "core/privacy/anonymizer.h"
#include "core/rdf/testing.h"

namespace quadraft::privacy {
namespace {

constexpr size_t kFuzzedQuadsMax = 256;

std::vector<rdf::Quad> QuadsOfLines(const ExportRules& rules, std::string_view input) {
  std::vector<rdf::Quad> quads;
  while (!input.empty() && quads.size() < kFuzzedQuadsMax) {
    const std::string_view line = input.substr(0, input.find('\n'));
    input.remove_prefix(std::min(input.size(), line.size() + 1));
    // The last word is the value, so that a comment can supply one.
    const std::string_view value = line.substr(line.rfind(' ') + 1);
    for (const auto& [predicate, rule] : rules.predicates) {
      const bool rounds = rule.action == PredicateRule::Action::kRound;
      const rdf::Term object = rdf::Term::Literal(value, rounds ? rdf::kXsdDouble : rdf::kXsdDate);
      quads.push_back(
          {rdf::Term::Blank(StrCat(line.size())), rdf::Term::Iri(predicate), object, {}});
    }
  }
  return quads;
}

void CheckRules(std::string_view input) {
  const StatusOr<ExportRules> rules = ParseExportRules(input);
  if (!rules.ok()) {
    QR_CHECK(absl::IsInvalidArgument(rules.status())) << ToString(rules.status());
    return;
  }
  Anonymizer anonymizer(*rules, crypto::Key());
  std::vector<rdf::Quad> exported;
  for (const rdf::Quad& quad : QuadsOfLines(*rules, input)) {
    const std::optional<rdf::Quad> made = *anonymizer.Add(quad);
    if (!made) continue;
    const PredicateRule& rule = rules->predicates.at(quad.predicate.value);
    const bool is_plain_figure =
        made->object.value.find_first_not_of("0123456789abcdef.-") == std::string::npos;
    QR_CHECK(rule.action == PredicateRule::Action::kKeep || is_plain_figure);
    if (rule.action == PredicateRule::Action::kRound)
      QR_CHECK(CoarsenNumber(made->object, rule.step).value_or(made->object) == made->object);
    exported.push_back(*made);
  }
  anonymizer.Finish();
  const rdf::Parsed read = rdf::Parse(rdf::Write(exported), rdf::Syntax::kNQuads, {});
  QR_CHECK(read.status.ok() && read.quads == exported) << ToString(read.status);
}

}  // namespace
}  // namespace quadraft::privacy

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  quadraft::privacy::CheckRules({reinterpret_cast<const char*>(data), size});
  return 0;
}
