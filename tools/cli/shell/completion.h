// What Tab offers in the shell.
#ifndef QUADRAFT_TOOLS_CLI_SHELL_COMPLETION_H_
#define QUADRAFT_TOOLS_CLI_SHELL_COMPLETION_H_

#include <string>
#include <string_view>
#include <vector>

#include "tools/cli/common/prefixes.h"

namespace quadraft::cli {

// Returns the end of `line` that a completion would replace. It may be empty.
std::string_view WordToComplete(std::string_view line);

// Returns true if `word` may be the beginning of an IRI or of a prefixed name's local part.
bool NamesTerm(std::string_view word);

// Returns the sorted words that begin with `word`: variables of `statement`, keywords, prefixes,
// and `words`, such as commands or IRIs in angle brackets. An IRI is also offered in its short
// form. A keyword has the case of the first letter of `word`.
std::vector<std::string> Completions(std::string_view word, std::string_view statement,
                                     const PrefixTable& prefixes,
                                     const std::vector<std::string>& words);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_SHELL_COMPLETION_H_
