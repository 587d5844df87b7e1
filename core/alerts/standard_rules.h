// The rules that come with the program. Nodes evaluate them, and `quadraft gen alerts` prints them.
#ifndef QUADRAFT_CORE_ALERTS_STANDARD_RULES_H_
#define QUADRAFT_CORE_ALERTS_STANDARD_RULES_H_

#include <string>
#include <string_view>

namespace quadraft::alerts {

inline constexpr std::string_view kInstalledDocs = "file:///usr/share/doc/quadraft/docs";

// A rule file of Prometheus. `docs`: where the manual is; runbook links are its pages and headings.
std::string StandardRules(std::string_view docs);

}  // namespace quadraft::alerts

#endif  // QUADRAFT_CORE_ALERTS_STANDARD_RULES_H_
