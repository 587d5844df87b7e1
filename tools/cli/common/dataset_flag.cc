#include "tools/cli/common/dataset_flag.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <iterator>

#include "core/base/strings.h"
#include "core/rdf/dataset_graph.h"
#include "tools/cli/common/datasets.h"

namespace quadraft::cli {
namespace {

// What a command does about the dataset that the user has named.
enum class Reach {
  // It works in that dataset.
  kChosen,
  // Its own flag --dataset is an argument, which the path of --endpoint may supply.
  kArgument,
  // It erases or discloses the quads of all datasets, unless the flag or the path names one. It
  // refuses the variable alone, which the user may have forgotten.
  kAllOrOne,
  // No dataset makes a difference to it, and nobody would expect that.
  kNone,
  // It acts on the whole cluster. It ignores the variable, and refuses a path other than ds.
  kCluster,
  // It is the same, but refuses the variable too, because its effects cannot be taken back.
  kAll,
};

struct DatasetRule {
  std::string_view command;
  Reach reach;
  // If the rule is for one form of the command, that form has this verb or this flag.
  std::string_view form = {};
  // The user is told this if the command goes on although another dataset than ds is named.
  std::string_view warning = {};
};

constexpr std::string_view kRoleWarning = "the roles reader and writer give rights only in ds";

// The first rule that fits counts. A command without one has Reach::kCluster.
constexpr DatasetRule kDatasetRules[] = {
    {"audit", Reach::kChosen, "report"},
    {"auth", Reach::kChosen},
    {"backup", Reach::kCluster, "create", "a backup covers all datasets"},
    {"backup", Reach::kCluster, "restore", "only --dataset limits a restore to one dataset"},
    {"backup", Reach::kNone, "list"},
    {"backup", Reach::kNone, "verify"},
    {"batched", Reach::kChosen},
    {"cluster", Reach::kNone, "status"},
    {"compact", Reach::kCluster, "", "a compaction covers all datasets"},
    {"config", Reach::kNone, "check"},
    {"dataset", Reach::kNone},
    {"diff", Reach::kChosen},
    {"doctor", Reach::kNone},
    {"erase", Reach::kCluster, "forget"},
    {"erase", Reach::kNone, "status"},
    {"erase", Reach::kAllOrOne},
    {"events", Reach::kNone},
    {"export", Reach::kAllOrOne, "--subject"},
    {"export", Reach::kChosen},
    {"feed", Reach::kChosen},
    {"forecast", Reach::kNone},
    {"gen", Reach::kNone},
    {"grant", Reach::kArgument},
    {"graph", Reach::kChosen},
    {"group", Reach::kCluster, "--role", kRoleWarning},
    {"index", Reach::kChosen},
    {"infer", Reach::kChosen},
    {"keys", Reach::kNone, "generate"},
    {"ledger", Reach::kChosen},
    {"load", Reach::kChosen},
    {"login", Reach::kNone},
    {"logout", Reach::kNone},
    {"merge", Reach::kChosen},
    {"partition", Reach::kCluster, "", "a plan from a cluster reads only ds, and applies to all"},
    {"patch", Reach::kChosen},
    {"query", Reach::kChosen},
    {"revoke", Reach::kArgument},
    {"saga", Reach::kAll, "resume"},
    {"saga", Reach::kChosen},
    {"shell", Reach::kChosen},
    {"status", Reach::kNone},
    {"tasks", Reach::kNone},
    {"token", Reach::kCluster, "--role", kRoleWarning},
    {"transaction", Reach::kChosen, "list", "the list has the transactions of all datasets"},
    {"transaction", Reach::kChosen},
    {"trigger", Reach::kChosen},
    {"update", Reach::kChosen},
    {"upgrade", Reach::kNone, "status"},
    {"user", Reach::kCluster, "--role", kRoleWarning},
    {"validate", Reach::kChosen},
    {"watch", Reach::kChosen},
    {"whoami", Reach::kChosen},
};

// Returns the value that the command line or the environment gives an option, or an empty string.
std::string GivenValue(const CLI::App& command, std::string_view name) {
  const CLI::Option* const option = command.get_option_no_throw(std::string(name));
  return option == nullptr || option->count() == 0 ? "" : option->results().back();
}

DatasetRule RuleOf(const CLI::App& command) {
  for (const DatasetRule& rule : kDatasetRules) {
    if (rule.command != command.get_name()) continue;
    if (rule.form.empty() || GivenValue(command, "verb") == rule.form) return rule;
    if (rule.form.starts_with("--") && command.count(std::string(rule.form)) > 0) return rule;
  }
  return {{}, Reach::kCluster};
}

// Returns the last rule that gives the command the flag --dataset, or null.
const DatasetRule* RuleWithFlag(const CLI::App& command) {
  const DatasetRule* found = nullptr;
  for (const DatasetRule& rule : kDatasetRules) {
    if (rule.command == command.get_name() && rule.reach == Reach::kChosen) found = &rule;
  }
  return found;
}

// A dataset's name, and where the user has given it.
struct NamedDataset {
  std::string name;
  std::string_view source;
};

StatusOr<NamedDataset> DatasetOfPath(const CLI::App& command) {
  constexpr std::string_view kSource = "the path of the endpoint";
  const StatusOr<std::string> name = DatasetInEndpoints(GivenValue(command, "--endpoint"));
  QR_RETURN_IF_ERROR(Annotate(name.status(), "--endpoint or QUADRAFT_ENDPOINT"));
  return NamedDataset{*name, kSource};
}

Status CheckAgreement(const NamedDataset& path, const NamedDataset& other) {
  if (path.name.empty() || other.name.empty() || path.name == other.name) return OkStatus();
  return InvalidArgument(path.source, " names the dataset ", path.name, ", but ", other.source,
                         " names ", other.name, "; leave out one of them");
}

// Returns InvalidArgument if a command that cannot be limited to `named` must not go on.
Status CheckUnlimited(const CLI::App& command, const NamedDataset& named) {
  if (named.name.empty() || named.name == rdf::kFirstDataset) return OkStatus();
  return InvalidArgument("this form of `quadraft ", command.get_name(),
                         "` cannot be limited to one dataset, but ", named.source, " names ",
                         named.name, "; leave that out if you mean the whole cluster");
}

}  // namespace

void AddDatasetFlags(CLI::App* app) {
  for (CLI::App* const command : app->get_subcommands([](CLI::App*) { return true; })) {
    if (command->get_name() == "erase") {
      command->add_option("--dataset")
          ->description("Erase only in this dataset (default: in all)")
          ->type_name("TEXT");
    }
    const DatasetRule* const rule = RuleWithFlag(*command);
    if (rule == nullptr) continue;
    const std::string lead = rule->form.empty() ? "The" : StrCat(rule->form, ": the");
    const std::string help = StrCat(
        lead, " dataset to work in (default: ", kDatasetVariable, ", or else ds)",
        rule->command == "export" ? "; --subject: the only dataset to read (default: all)" : "");
    command->add_option("--dataset")->description(help)->type_name("TEXT");
  }
}

std::string DatasetArgumentOf(const CLI::App& command) {
  const std::string flag = GivenValue(command, "--dataset");
  return flag.empty() ? DatasetOfPath(command).value_or(NamedDataset()).name : flag;
}

StatusOr<std::string> ChosenDataset(const CLI::App& command, std::string_view variable) {
  QR_ASSIGN_OR_RETURN(const NamedDataset path, DatasetOfPath(command));
  const CLI::Option* const flag = command.get_option_no_throw("--dataset");
  const bool has_flag = flag != nullptr && flag->count() > 0;
  const NamedDataset named = has_flag ? NamedDataset{flag->results().front(), "--dataset"}
                                      : NamedDataset{std::string(variable), kDatasetVariable};
  const Reach reach = RuleOf(command).reach;
  switch (reach) {
    case Reach::kChosen:
      if (has_flag || !named.name.empty())
        QR_RETURN_IF_ERROR(Annotate(CheckDatasetArgument(named.name), named.source));
      QR_RETURN_IF_ERROR(CheckAgreement(path, named));
      return named.name.empty() ? path.name : named.name;
    case Reach::kArgument:
      QR_RETURN_IF_ERROR(CheckAgreement(path, named));
      break;
    case Reach::kAllOrOne:
      if (has_flag) QR_RETURN_IF_ERROR(Annotate(CheckDatasetArgument(named.name), named.source));
      QR_RETURN_IF_ERROR(CheckAgreement(path, named));
      if (named.name.empty() || !DatasetArgumentOf(command).empty()) break;
      return InvalidArgument(kDatasetVariable, " does not limit this form of `quadraft ",
                             command.get_name(), "`; give --dataset ", named.name,
                             ", or unset the variable if you mean all datasets");
    case Reach::kAll:
      QR_RETURN_IF_ERROR(CheckUnlimited(command, named));
      [[fallthrough]];
    case Reach::kCluster:
      if (const DatasetRule* const other = RuleWithFlag(command); other != nullptr && has_flag) {
        if (!other->form.empty())
          return InvalidArgument("--dataset goes with ", other->command, " ", other->form, " only");
        QR_RETURN_IF_ERROR(CheckUnlimited(command, named));
      }
      QR_RETURN_IF_ERROR(CheckUnlimited(command, path));
      break;
    case Reach::kNone:
      break;
  }
  return std::string();
}

std::string_view DatasetWarning(const CLI::App& command, std::string_view named) {
  const DatasetRule rule = RuleOf(command);
  const std::string role = GivenValue(command, "--role");
  const std::string endpoints = GivenValue(command, "--endpoint");
  if ((rule.command == "query" || rule.command == "update") &&
      endpoints.find("/repositories/") != endpoints.npos)
    return "the path only selects the dataset; unlike in RDF4J, a pattern without GRAPH does not "
           "match named graphs by default";
  const bool names_first = DatasetInEndpoints(endpoints).value_or("") == rdf::kFirstDataset;
  if (rule.command == "compact" && names_first) return rule.warning;
  if (named.empty() || named == rdf::kFirstDataset) return {};
  if (rule.form == "restore" && command.count("--dataset") > 0) return {};
  return rule.form != "--role" || role == "reader" || role == "writer" ? rule.warning : "";
}

}  // namespace quadraft::cli
