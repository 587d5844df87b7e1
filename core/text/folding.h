// Folds the case and the accents of a text, so that different spellings become equal bytes.
#ifndef QUADRAFT_CORE_TEXT_FOLDING_H_
#define QUADRAFT_CORE_TEXT_FOLDING_H_

#include <string>
#include <string_view>

namespace quadraft::text {

struct Folding {
  // Full case folding may turn one character into several, as "ß" into "ss".
  bool full = true;
  bool accents = false;
};

// Appends the folded text in Unicode's normal form C. The case of a character is folded without
// regard to its neighbours, so the folding of a prefix is a prefix of the folding.
void AppendFolded(std::string_view text, Folding folding, std::string* out);
// Does the same without the fast path for ASCII. Tests compare the two.
void AppendFoldedByIcu(std::string_view text, Folding folding, std::string* out);

// Returns the version of the ICU library that the program has loaded, such as "72.1".
std::string IcuVersion();

}  // namespace quadraft::text

#endif  // QUADRAFT_CORE_TEXT_FOLDING_H_
