// The labels that tell series apart, and conditions on them.
#ifndef QUADRAFT_CORE_PROMQL_LABELS_H_
#define QUADRAFT_CORE_PROMQL_LABELS_H_

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"

namespace re2 {
class RE2;
}  // namespace re2

namespace quadraft::promql {

// As in Prometheus, an empty value is the same as none, and is never stored.
using Labels = std::map<std::string, std::string, std::less<>>;
inline constexpr char kNameLabel[] = "__name__";

std::string_view ValueOf(const Labels& labels, std::string_view name);
void SetLabel(std::string_view name, std::string_view value, Labels* labels);
bool IsLabelName(std::string_view name);

std::string Quoted(std::string_view text);     // As a string of PromQL.
std::string LabelsText(const Labels& labels);  // {instance="a", job="b"}

// InvalidArgument says what is wrong with it.
StatusOr<std::shared_ptr<const re2::RE2>> CompilePattern(const std::string& pattern);

// One of name="value", name!="value", name=~"pattern" and name!~"pattern".
struct Matcher {
  std::string name;
  std::string value;
  bool negated = false;
  std::shared_ptr<const re2::RE2> pattern;  // Null: `value` is compared as it is.
};
bool Matches(const std::vector<Matcher>& all, const Labels& labels);

}  // namespace quadraft::promql

#endif  // QUADRAFT_CORE_PROMQL_LABELS_H_
