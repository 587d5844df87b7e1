#include "tools/cli/common/usage.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <iostream>
#include <string_view>
#include <utility>

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/edit_distance.h"
#include "core/base/strings.h"
#include "tools/cli/common/inputs.h"

namespace quadraft::cli {
namespace {

constexpr std::string_view kExampleLead = "Example: quadraft ";
constexpr size_t kCommandTyposMax = 2;  // A command that differs by more is not suggested.

// These are the names that other stores have for a command.
constexpr std::pair<std::string_view, std::string_view> kCommandSynonyms[] = {
    {"serve", "start"},   {"server", "start"}, {"run", "start"},    {"import", "load"},
    {"upload", "load"},   {"dump", "export"},  {"repl", "shell"},   {"sql", "shell"},
    {"console", "shell"}, {"sparql", "query"}, {"select", "query"}, {"restore", "backup"}};

// Each example begins with the name of its command.
constexpr std::string_view kCommandExamples[] = {
    "alerts silence QuadraftNodeDown instance=node-2 --for 2h --comment 'new disk'",
    "audit show --data /var/lib/quadraft --user alice --outcome refused",
    "auth check alice 'SELECT * { GRAPH ?g { ?s ?p ?o } }'",
    "backup create /var/backups/quadraft",
    "balance pause size load",
    "batched resume rename-years",
    "cert certs n1 10.0.0.1 node:1",
    "cluster grow --replicas 3 --yes",
    "compact --erase",
    "config explain query-timeout",
    "convert people.ttl -o jsonld",
    "dataset create books --entailment rdfs",
    "debug zip cluster.zip",
    "doctor -e http://10.0.0.1:8001",
    "erase --subject http://example.org/alice",
    "events --limit 20",
    "export --graph http://example.org/people -o ttl >people.ttl",
    "forecast --add 3",
    "fsck /var/lib/quadraft",
    "gen haproxy -e http://10.0.0.1:8001,http://10.0.0.2:8001,http://10.0.0.3:8001",
    "graph expire http://example.org/visits/2027-01 --after 30d",
    "index create labels --text --predicate rdfs:label",
    "infer --into http://example.org/inferred",
    "keys rotate --wait",
    "load people.ttl --graph http://example.org/people",
    "login -e https://quadraft.example.org:8001",
    "logout",
    "member add 4 10.0.0.4:7001",
    "merge join urn:quadraft:merge:stock --peer https://hub.example.org --every 5s",
    "node drain -e http://10.0.0.1:8001",
    "partition plan people.ttl --shards 12 --queries slow.json -o plan.json",
    "queries --slow",
    "query -e http://127.0.0.1:8001 'SELECT * { ?s ?p ?o } LIMIT 10'",
    "recover --data /var/lib/quadraft",
    "role limit reader --rows 100000",
    "shard explain http://example.org/alice",
    "shell --data people.ttl",
    "status -e http://10.0.0.1:8001,http://10.0.0.2:8001,http://10.0.0.3:8001",
    "tasks",
    "update 'INSERT DATA { <http://example.org/alice> <http://example.org/age> 41 }'",
    "upgrade status",
    "validate shapes.ttl --graph http://example.org/people",
    "whoami",
};

std::vector<CLI::App*> AllCommands(CLI::App* app) {
  return app->get_subcommands([](CLI::App*) { return true; });
}

CLI::App* CommandNamed(CLI::App* app, std::string_view name) {
  for (CLI::App* const command : AllCommands(app)) {
    if (command->get_name() == name) return command;
  }
  return nullptr;
}

int RefuseUnknownCommand(CLI::App* app, std::string_view word) {
  std::string nearest;
  size_t least = kCommandTyposMax + 1;
  for (const CLI::App* const command : AllCommands(app)) {
    const size_t distance = EditDistance(word, command->get_name());
    if (distance >= least) continue;
    least = distance;
    nearest = command->get_name();
  }
  for (const auto& [synonym, command] : kCommandSynonyms) {
    if (synonym == word) nearest = command;
  }
  std::cerr << "quadraft: there is no command '" << word << "'"
            << (nearest.empty() ? "" : StrCat("; did you mean '", nearest, "'?"))
            << "\nquadraft: next: `quadraft help` lists the commands\n";
  return 2;
}

// Prints the verbs of the chosen command if the user gave none of them, and returns whether it did.
bool ExplainMissingVerb(const CLI::App& app) {
  if (app.get_subcommands().empty()) return false;
  const CLI::App& command = *app.get_subcommands().front();
  const auto positionals =
      command.get_options([](const CLI::Option* option) { return option->get_positional(); });
  if (positionals.empty()) return false;
  const CLI::Option& verb = *positionals.front();
  const std::vector<std::string> choices = ChoicesOf(verb);
  if (!verb.get_required() || verb.count() > 0 || choices.empty()) return false;
  std::cerr << "quadraft: " << command.get_name()
            << " needs one of these: " << absl::StrJoin(choices, ", ")
            << "\nquadraft: next: `quadraft help " << command.get_name() << "` explains them\n";
  return true;
}

}  // namespace

// CLI11 shows a validator's set only in the name of the type: "TEXT:{table,json}".
std::vector<std::string> ChoicesOf(const CLI::Option& option) {
  const std::string type = option.get_type_name();
  const size_t open = type.find(":{");
  if (open == std::string::npos || !type.ends_with('}')) return {};
  const std::string list = type.substr(open + 2, type.size() - open - 3);
  return absl::StrSplit(list, ',');
}

std::string NotEmpty(const std::string& value) { return value.empty() ? "the value is empty" : ""; }

CLI::Option* AddFormatOption(CLI::App* command, std::string* format,
                             const std::vector<std::string>& formats, const std::string& help,
                             const std::string& names) {
  const auto shorten = [formats](std::string name) {
    const StatusOr<rdf::Syntax> syntax = SyntaxByName(name);
    if (!syntax.ok() || std::ranges::count(formats, name) > 0) return name;
    for (const char* const extension : {"nt", "nq", "ttl", "trig", "rdf", "jsonld"}) {
      if (*SyntaxByName(extension) == *syntax) return std::string(extension);
    }
    return name;
  };
  return command->add_option(names, *format, help)
      ->capture_default_str()
      ->check(CLI::IsMember(formats))
      ->transform(shorten);
}

void AddExamples(CLI::App* app) {
  for (CLI::App* const command : AllCommands(app)) {
    // A command inherits the program's footer, whose example is that of another command.
    std::string footer = command->get_footer();
    if (footer == app->get_footer()) footer = footer.substr(0, footer.find("\nExample:"));
    for (const std::string_view example : kCommandExamples) {
      const bool own = example.substr(0, example.find(' ')) == command->get_name();
      if (own && footer.find(kExampleLead) == std::string::npos)
        StrAppend(&footer, "\n", kExampleLead, example);
    }
    command->footer(footer);
  }
}

std::optional<int> ParseCommandLine(CLI::App* app, int argc, char** argv) {
  std::vector<std::string> words(argv + std::min(argc, 1), argv + argc);
  if (words.empty()) {
    std::cerr << app->help();
    return 2;
  }
  if (words[0] == "version") words[0] = "--version";
  if (words[0] == "help") {
    words.erase(words.begin());
    words.emplace_back("--help");
  }
  if (!words[0].starts_with('-') && CommandNamed(app, words[0]) == nullptr)
    return RefuseUnknownCommand(app, words[0]);
  std::reverse(words.begin(), words.end());  // CLI11 takes the words from the back.
  try {
    app->name("quadraft")->parse(words);
  } catch (const CLI::RequiredError& error) {
    if (!ExplainMissingVerb(*app)) app->exit(error);
    return 2;
  } catch (const CLI::ParseError& error) {
    // CLI11 takes the value of an unknown flag for a positional argument, and refuses that first.
    if (error.get_exit_code() != 0 && app->remaining_size(/*recurse=*/true) > 0) {
      app->exit(CLI::ExtrasError(app->remaining(/*recurse=*/true)));
      return 2;
    }
    return app->exit(error) == 0 ? 0 : 2;
  }
  return std::nullopt;
}

}  // namespace quadraft::cli
