// What the program says about its own command line: examples in the help, `help` and `version`, and
// the messages for a missing or misspelt command or verb.
#ifndef QUADRAFT_TOOLS_CLI_COMMON_USAGE_H_
#define QUADRAFT_TOOLS_CLI_COMMON_USAGE_H_

#include <optional>
#include <string>
#include <vector>

namespace CLI {
class App;
class Option;
}  // namespace CLI

namespace quadraft::cli {

// Returns the values that CLI::IsMember allows for `option`, or none if it takes any value.
std::vector<std::string> ChoicesOf(const CLI::Option& option);

// Returns an error text for an empty value, which a script passes when the command that should
// have printed the value has failed.
std::string NotEmpty(const std::string& value);

// Adds the flag for the format of the output, which is one of `formats`. It also takes the full
// names and the media types of RDF's syntaxes, such as "turtle" for "ttl".
CLI::Option* AddFormatOption(CLI::App* command, std::string* format,
                             const std::vector<std::string>& formats, const std::string& help,
                             const std::string& names = "--output,-o");

// Ends the help of each command with an example of that command. Call it after all are added.
void AddExamples(CLI::App* app);

// Parses the command line. Returns an exit code if no command is to run, because the help, the
// version or an error was printed.
std::optional<int> ParseCommandLine(CLI::App* app, int argc, char** argv);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_COMMON_USAGE_H_
