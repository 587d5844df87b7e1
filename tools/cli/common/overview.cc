#include "tools/cli/common/overview.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "core/base/strings.h"

namespace quadraft::cli {
namespace {

// Scripts find the options and the commands below these headings, which released programs print.
constexpr std::string_view kFirstSteps = R"(
First steps:
  quadraft start                          Run a node, with its data in ./quadraft-data
  quadraft load FILE                      Load an RDF file into it, from another terminal
  quadraft query 'SELECT * { ?s ?p ?o }'  Ask a query; with --data FILE it needs no node

Usage: quadraft [OPTIONS] SUBCOMMAND

Options:
  -h,--help    Print this help; `quadraft help SUBCOMMAND` explains a command
  --version    Print the version

Subcommands:
)";

constexpr std::pair<std::string_view, std::string_view> kCommandGroups[] = {
    {"Data", "load query update batched shell export convert validate infer"},
    {"Datasets and indexes", "dataset graph index"},
    {"Applications", "transaction diff patch watch feed saga trigger merge"},
    {"Nodes and clusters", "start config member node cluster shard balance partition upgrade gen"},
    {"Monitoring", "status doctor queries tasks events alerts forecast debug"},
    {"Backups and repair", "backup compact fsck recover check"},
    {"Logins and rights", "login logout whoami user group token role grant revoke auth"},
    {"Protection", "cert keys erase audit ledger"},
};

// A command's own help has its whole description.
std::string OverviewLine(const CLI::App& command) {
  std::string purpose = command.get_description();
  for (const char* const end : {": ", "; ", ". ", " (docs/"})
    purpose = purpose.substr(0, purpose.find(end));
  return absl::StrFormat("  %-13s%s\n", command.get_name(), purpose);
}

std::string Overview(const CLI::App& app) {
  std::string out = StrCat(app.get_description(), "\n", kFirstSteps);
  std::vector<const CLI::App*> rest = app.get_subcommands([](const CLI::App*) { return true; });
  for (const auto& [title, names] : kCommandGroups) {
    StrAppend(&out, "\n", title, ":\n");
    for (const auto name : absl::StrSplit(Absl(names), ' ')) {
      const auto found = std::ranges::find(rest, Std(name), &CLI::App::get_name);
      if (found == rest.end()) continue;
      out += OverviewLine(**found);
      rest.erase(found);
    }
  }
  if (!rest.empty()) out += "\nOther commands:\n";
  for (const CLI::App* const command : rest) out += OverviewLine(*command);
  return StrCat(out, "\n", app.get_footer(), "\n");
}

}  // namespace

void UseGroupedHelp(CLI::App* app) {
  app->formatter_fn([](const CLI::App* self, const std::string& /*name*/,
                       CLI::AppFormatMode /*mode*/) { return Overview(*self); });
}

}  // namespace quadraft::cli
