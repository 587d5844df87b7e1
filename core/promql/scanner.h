// Takes words, numbers and strings off the front of a text, for PromQL and for the templates of
// rules. Each Take skips spaces and # comments first, and takes nothing when it fails.
#ifndef QUADRAFT_CORE_PROMQL_SCANNER_H_
#define QUADRAFT_CORE_PROMQL_SCANNER_H_

#include <optional>
#include <string>
#include <string_view>

#include "core/base/status.h"

namespace quadraft::promql {

class Scanner {
 public:
  explicit Scanner(std::string_view text) : text_(text) {}

  char Peek();  // '\0' at the end.
  bool AtEnd();
  // A token of letters is taken only as a whole word, in any case.
  bool Take(std::string_view token);
  Status Expect(std::string_view token);
  // Letters, digits, '_' and the characters of `also`.
  std::string_view TakeWord(std::string_view also = {});
  std::optional<double> TakeNumber();
  bool AtString();
  StatusOr<std::string> TakeString();
  // Everything before `end`, or the rest, with its spaces.
  std::string_view TakeUntil(std::string_view end);

  // InvalidArgument at the present place.
  Status Error(std::string_view why) const;
  Status Expected(std::string_view what);

 private:
  std::string_view rest() const { return text_.substr(at_); }

  std::string_view text_;
  size_t at_ = 0;
};

}  // namespace quadraft::promql

#endif  // QUADRAFT_CORE_PROMQL_SCANNER_H_
