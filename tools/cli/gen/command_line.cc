#include "tools/cli/gen/command_line.h"

#include <CLI/CLI.hpp>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "core/base/build_info.h"
#include "core/base/strings.h"
#include "core/settings/setting.h"
#include "tools/cli/common/usage.h"

namespace quadraft::cli {
namespace {

std::vector<const CLI::App*> CommandsOf(const CLI::App& app) {
  return app.get_subcommands([](const CLI::App*) { return true; });
}

std::string FlagsOf(const CLI::App& command) {
  std::string flags;
  for (const CLI::Option* const option : command.get_options()) {
    for (const std::string& name : option->get_lnames())
      StrAppend(&flags, flags.empty() ? "" : " ", "--", name);
  }
  return flags;
}

// Returns the choices of the command's first argument, such as the verbs of `backup`.
std::string VerbsOf(const CLI::App& command) {
  // CLI11 takes the verbs of `cert` for the name of a folder.
  if (command.get_name() == "cert") return "list revoke invite join";
  for (const CLI::Option* const option : command.get_options()) {
    if (option->get_positional()) return absl::StrJoin(ChoicesOf(*option), " ");
  }
  return "";
}

std::string SettingNames() {
  std::string names;
  for (const SettingGroup& group : SettingsTable()) {
    for (const Setting& setting : group.settings)
      StrAppend(&names, names.empty() ? "" : " ", setting.name);
  }
  return names;
}

// Returns the branches of a `case` over "COMMAND FLAG" for the flags that take a value.
std::string BashValueCases(const CLI::App& command) {
  std::string cases, free_flags;
  for (const CLI::Option* const option : command.get_options()) {
    if (option->get_positional() || option->get_expected_min() == 0) continue;
    std::string patterns;
    for (const std::string& name : option->get_lnames())
      StrAppend(&patterns, "|'", command.get_name(), " --", name, "'");
    for (const std::string& name : option->get_snames())
      StrAppend(&patterns, "|'", command.get_name(), " -", name, "'");
    const std::string values = absl::StrJoin(ChoicesOf(*option), " ");
    if (values.empty()) {
      free_flags += patterns;
    } else {
      StrAppend(&cases, "    ", patterns.substr(1), ") offers=\"", values, "\" ;;\n");
    }
  }
  if (!free_flags.empty()) StrAppend(&cases, "    ", free_flags.substr(1), ") offers= ;;\n");
  return cases;
}

// zsh runs the same function through bashcompinit, so it uses no builtin that only bash has.
constexpr std::string_view kBashCompletion =
    R"sh(# Completion of quadraft. For one shell: source <(quadraft gen bash)
_quadraft() {
  local word=${COMP_WORDS[COMP_CWORD]} before=${COMP_WORDS[COMP_CWORD - 1]}
  local command= flags= verbs= offers= i
  for ((i = 1; i < COMP_CWORD; i++)); do
    case ${COMP_WORDS[i]} in -*) ;; *) command=${COMP_WORDS[i]}; break ;; esac
  done
  case $command in
@COMMANDS@    '' | help) flags="--help --version" verbs="@NAMES@ help version" ;;
  esac
  offers=$verbs
  for ((i++; i < COMP_CWORD; i++)); do
    case " $verbs " in *" ${COMP_WORDS[i]} "*) offers= ;; esac
  done
  case "$command $before" in
    'config explain' | 'config set' | 'config unset') offers="@SETTINGS@" ;;
@VALUES@  esac
  case $word in -*) offers=$flags ;; esac
  COMPREPLY=()
  [ -z "$offers" ] || COMPREPLY=($(compgen -W "$offers" -- "$word"))
}
complete -o default -F _quadraft quadraft
)sh";

std::string Bash(const CLI::App& app) {
  std::string names, commands, values;
  for (const CLI::App* const command : CommandsOf(app)) {
    StrAppend(&names, names.empty() ? "" : " ", command->get_name());
    StrAppend(&commands, "    ", command->get_name(), ") flags=\"", FlagsOf(*command),
              "\" verbs=\"", VerbsOf(*command), "\" ;;\n");
    values += BashValueCases(*command);
  }
  return absl::StrReplaceAll(std::string(kBashCompletion), {{"@COMMANDS@", commands},
                                                            {"@NAMES@", names},
                                                            {"@SETTINGS@", SettingNames()},
                                                            {"@VALUES@", values}});
}

std::string QuotedForFish(std::string_view text) {
  std::string out = "'";
  for (const char c : text) {
    if (c == '\'' || c == '\\') out += '\\';
    out += c;
  }
  return out + "'";
}

std::string Fish(const CLI::App& app) {
  std::string out = "# Completion of quadraft. For one shell: quadraft gen fish | source\n";
  for (const CLI::App* const command : CommandsOf(app)) {
    const std::string& name = command->get_name();
    StrAppend(&out, "complete -c quadraft -n __fish_use_subcommand -f -a ", name, " -d ",
              QuotedForFish(command->get_description()), "\n");
    const std::string start = StrCat("complete -c quadraft -n '__fish_seen_subcommand_from ", name);
    if (const std::string verbs = VerbsOf(*command); !verbs.empty())
      StrAppend(&out, start, "; and not __fish_seen_subcommand_from ", verbs, "' -a '", verbs,
                "'\n");
    for (const CLI::Option* const option : command->get_options()) {
      const std::string values = absl::StrJoin(ChoicesOf(*option), " ");
      std::string rest;
      for (const std::string& letter : option->get_snames()) StrAppend(&rest, " -s ", letter);
      if (option->get_expected_min() > 0)
        rest += values.empty() ? " -r" : StrCat(" -x -a '", values, "'");
      for (const std::string& flag : option->get_lnames()) {
        StrAppend(&out, start, "' -l ", flag, rest, " -d ",
                  QuotedForFish(option->get_description()), "\n");
      }
    }
  }
  return StrCat(out,
                "complete -c quadraft -n '__fish_seen_subcommand_from config; and "
                "__fish_seen_subcommand_from explain set unset' -f -a '",
                SettingNames(), "'\n");
}

// Text for troff: no line may begin with a command of it, and '-' is to stay one.
std::string ForTroff(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (c == '\\') {
      out += "\\e";
    } else if (c == '-') {
      out += "\\-";
    } else if ((c == '.' || c == '\'') && (out.empty() || out.back() == '\n')) {
      StrAppend(&out, "\\&", c);
    } else {
      out += c;
    }
  }
  return out;
}

std::string Man(const CLI::App& app) {
  std::string out =
      StrCat(".TH QUADRAFT 1 \"\" \"quadraft ", ThisBuild().version, "\"\n.SH NAME\nquadraft \\- ",
             ForTroff(app.get_description()),
             "\n.SH SYNOPSIS\n.B quadraft\n.I COMMAND\n[OPTIONS] [ARGUMENTS]\n.SH COMMANDS\n");
  for (const CLI::App* const command : CommandsOf(app)) {
    StrAppend(&out, ".SS quadraft ", ForTroff(command->get_name()), "\n",
              ForTroff(command->get_description()), "\n");
    for (const CLI::Option* const option : command->get_options()) {
      const std::string value =
          option->get_type_size() > 0 ? StrCat(" ", option->get_type_name()) : "";
      StrAppend(&out, ".TP\n.B ",
                ForTroff(option->get_name(/*positional=*/true, /*all_options=*/true)),
                ForTroff(value), "\n", ForTroff(option->get_description()), "\n");
    }
    if (const std::string& more = command->get_footer(); !more.empty())
      StrAppend(&out, ".PP\n", ForTroff(more), "\n");
  }
  return StrCat(
      out,
      ".SH EXIT STATUS\n0 success; 1 an error from the cluster or in the data; 2 invalid usage.\n");
}

constexpr std::string_view kMarkdownHead = R"(# Commands
This page lists every command of `quadraft` with its arguments and options. `quadraft help COMMAND` prints the same for one command, and `quadraft version` prints the version. The options of `start` are the node's [settings](settings.md).

A command exits with 0 on success, with 1 if the cluster or the data made it fail, and with 2 if the command line is wrong.

The page is generated from the definitions of the commands. To update it, run `bazel run //tools:quadraft -- gen markdown >docs/commands.md`.

| command | purpose |
| --- | --- |
)";

// Escapes one line of text, which may stand in a table. Code spans in backticks are kept.
std::string ForMarkdown(std::string_view text) {
  constexpr std::string_view kMarkup = "\\*_<[~";
  std::string out;
  bool in_code = false;
  for (const char c : text) {
    if (c == '`') in_code = !in_code;
    if (c == '|' || (!in_code && kMarkup.find(c) != std::string_view::npos)) out += '\\';
    out += c == '\n' ? ' ' : c;
  }
  return out;
}

// Returns the words as code spans with commas between them.
std::string CodeSpans(const std::vector<std::string>& words) {
  return words.empty() ? "" : ForMarkdown(StrCat("`", absl::StrJoin(words, "`, `"), "`"));
}

bool IsRepeatable(const CLI::Option& option) { return option.get_expected_max() > 1; }

std::vector<std::string> NamesOf(const CLI::Option& option) {
  if (option.get_positional()) return {absl::AsciiStrToUpper(option.get_name(true))};
  std::vector<std::string> names;
  for (const std::string& name : option.get_lnames()) names.push_back(StrCat("--", name));
  for (const std::string& letter : option.get_snames()) names.push_back(StrCat("-", letter));
  return names;
}

// Describes the values that the option takes. CLI11 names a type and its validator as in
// "UINT:INT in [1 - 64]" or "UINT:POSITIVE".
std::string MarkdownValue(const CLI::Option& option) {
  if (option.get_expected_min() == 0) return "";
  if (const auto choices = ChoicesOf(option); !choices.empty()) return CodeSpans(choices);
  const std::vector<std::pair<std::string, std::string>> words = {
      {"TEXT", "text"},          {"NUMBER", "number"},
      {"UINT", "number"},        {"INT", "number"},
      {":UINT in [", " from "},  {":INT in [", " from "},
      {" - ", " to "},           {"]", ""},
      {":POSITIVE", " above 0"}, {"(", " ("}};
  const std::string type = absl::StrReplaceAll(option.get_type_name(), words);
  return ForMarkdown(type) + (IsRepeatable(option) ? ", one or more" : "");
}

std::string MarkdownRow(const CLI::App& command, const CLI::Option& option) {
  std::string notes = option.get_required() ? " Required." : "";
  if (!option.get_envname().empty())
    StrAppend(&notes, " Environment variable: `", option.get_envname(), "`.");
  // CLI11 orders the excluded options by address, which differs from run to run.
  for (const CLI::Option* const other : command.get_options()) {
    for (const CLI::Option* const excluded : option.get_excludes()) {
      if (excluded == other) StrAppend(&notes, " Excludes `", NamesOf(*other).front(), "`.");
    }
  }
  const bool has_default = option.get_expected_min() > 0 && !option.get_default_str().empty();
  const std::string& description = option.get_description();
  return StrCat("| ", CodeSpans(NamesOf(option)), " | ", MarkdownValue(option), " | ",
                has_default ? CodeSpans({option.get_default_str()}) : "", " | ",
                ForMarkdown(description), description.ends_with('.') ? "" : ".", notes, " |\n");
}

// Returns the synopsis and the tables of a command. It is empty if the command takes nothing.
std::string MarkdownOptions(const CLI::App& command) {
  std::string arguments, tables, group;
  for (const CLI::Option* const option : command.get_options()) {
    if (option == command.get_help_ptr()) continue;
    const std::string word = NamesOf(*option).front() + (IsRepeatable(*option) ? "..." : "");
    if (option->get_positional())
      arguments += option->get_required() ? StrCat(" ", word) : StrCat(" [", word, "]");
    if (tables.empty() || option->get_group() != group) {
      group = option->get_group();
      if (!tables.empty()) StrAppend(&tables, "\n### ", ForMarkdown(group));
      tables += "\n| name | value | default | meaning |\n| --- | --- | --- | --- |\n";
    }
    tables += MarkdownRow(command, *option);
  }
  if (tables.empty()) return "";
  return StrCat("\n```\nquadraft ", command.get_name(), " [OPTIONS]", arguments, "\n```\n", tables);
}

// The result must be the same on every machine and in every build, because a test compares it with
// docs/commands.md.
std::string Markdown(const CLI::App& app) {
  // Most commands repeat the program's line about exit codes, which the page states once.
  const std::string exit_codes = app.get_footer().substr(0, app.get_footer().find('\n'));
  std::string index, sections;
  for (const CLI::App* const command : CommandsOf(app)) {
    const std::string& name = command->get_name();
    const std::string purpose = ForMarkdown(command->get_description());
    StrAppend(&index, "| [`", name, "`](#", name, ") | ", purpose, " |\n");
    StrAppend(&sections, "\n## ", name, "\n", purpose, purpose.ends_with('.') ? "" : ".", "\n",
              MarkdownOptions(*command));
    const std::string footer(
        absl::StripAsciiWhitespace(absl::StripPrefix(command->get_footer(), exit_codes)));
    if (!footer.empty()) StrAppend(&sections, "\n```\n", footer, "\n```\n");
  }
  return StrCat(kMarkdownHead, index, sections);
}

}  // namespace

std::string AboutCommands(const CLI::App& app, std::string_view kind) {
  if (kind == "markdown") return Markdown(app);
  if (kind == "man") return Man(app);
  if (kind == "fish") return Fish(app);
  return kind == "zsh" ? StrCat("autoload -U +X bashcompinit && bashcompinit\n", Bash(app))
                       : Bash(app);
}

}  // namespace quadraft::cli
