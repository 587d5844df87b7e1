#include "tools/cli/common/verbs.h"

#include <CLI/CLI.hpp>
#include <string>

#include "core/base/strings.h"

namespace quadraft::cli {
namespace {

struct VerbAlias {
  const char* command;
  const char* common;
  const char* own;
};
constexpr VerbAlias kVerbAliases[] = {
    {"user", "create", "add"},    {"user", "set", "change"},    {"user", "drop", "remove"},
    {"group", "create", "add"},   {"group", "set", "change"},   {"group", "drop", "remove"},
    {"token", "drop", "remove"},  {"member", "drop", "remove"}, {"saga", "create", "define"},
    {"saga", "drop", "undefine"}, {"config", "list", "show"},   {"keys", "list", "status"},
    {"merge", "list", "status"},  {"merge", "show", "status"}};

constexpr const char* kCommandsThatList[] = {"graph", "group", "member",  "node", "role",
                                             "saga",  "token", "trigger", "user", "batched"};

}  // namespace

void AddCommonVerbs(CLI::App* app) {
  for (const VerbAlias& alias : kVerbAliases) {
    CLI::Option* const verb = app->get_subcommand(alias.command)->get_option("verb");
    // The help and the completions read the verbs from this text, which is like "{list,add}".
    CLI::Validator* const choices = verb->get_validator("");
    std::string verbs = choices->get_description();
    choices->description(verbs.insert(verbs.size() - 1, StrCat(",", alias.common)));
    verb->description(StrCat(verb->get_description(), "; ", alias.common, " means ", alias.own));
    const auto translate = [alias](const std::string& word) {
      return word == alias.common ? std::string(alias.own) : word;
    };
    // The name keeps get_validator("") from finding this one.
    verb->transform(translate, "", alias.common);
  }
  for (const char* const command : kCommandsThatList)
    app->get_subcommand(command)->get_option("verb")->required(false)->default_val("list");
}

}  // namespace quadraft::cli
