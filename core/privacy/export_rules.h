// The rules of an anonymized export (docs/privacy.md), and their reader. Each line is one
// statement, and a word that begins with # begins a comment.
//
//   prefix ex: <http://example.org/>
//   public ex:vocabulary/
//   k 5
//   ex:diagnosis  keep
//   ex:email      hash
//   ex:born       decade    identifying
//   ex:postcode   round 100 identifying
#ifndef QUADRAFT_CORE_PRIVACY_EXPORT_RULES_H_
#define QUADRAFT_CORE_PRIVACY_EXPORT_RULES_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/privacy/coarsen.h"

namespace quadraft::privacy {

inline constexpr size_t kExportRulesBytesMax = 1u << 20;
inline constexpr size_t kPublicPrefixesMax = 1000;

struct PredicateRule {
  enum class Action : uint8_t { kKeep, kHash, kDate, kRound };
  Action action = Action::kHash;
  // The first applies to kDate, and the second to kRound.
  DateUnit unit = DateUnit::kYear;
  RoundingStep step;
  // The exported values of this predicate decide which group a subject is in.
  bool identifying = false;
};

struct ExportRules {
  // The key is the predicate's IRI.
  std::map<std::string, PredicateRule, std::less<>> predicates;
  // An IRI that begins with one of these is exported as it is.
  std::vector<std::string> public_prefixes;
  // The least number of subjects in a group. It is 1 if no predicate is identifying.
  uint64_t k = 1;
};

// Returns InvalidArgument, with the line where there is one, unless the whole text is valid.
StatusOr<ExportRules> ParseExportRules(std::string_view text);

}  // namespace quadraft::privacy

#endif  // QUADRAFT_CORE_PRIVACY_EXPORT_RULES_H_
