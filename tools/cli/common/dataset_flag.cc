#include "tools/cli/common/dataset_flag.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <iterator>

#include "core/base/strings.h"
#include "core/rdf/dataset_graph.h"
#include "tools/cli/common/datasets.h"

namespace quadraft::cli {
namespace {

struct CommandInDataset {
  std::string_view name;
  // If only one form of the command works in a dataset, it has this verb or this flag.
  std::string_view form = {};
};
constexpr CommandInDataset kCommandsInDataset[] = {{"audit", "report"},
                                                   {"auth"},
                                                   {"diff"},
                                                   {"export", "--anonymize"},
                                                   {"feed"},
                                                   {"index"},
                                                   {"infer"},
                                                   {"load"},
                                                   {"patch"},
                                                   {"query"},
                                                   {"transaction"},
                                                   {"update"},
                                                   {"validate"},
                                                   {"watch"},
                                                   {"whoami"}};

// These work on the data of `ds` alone, which a user who has set the variable would not expect.
constexpr std::string_view kCommandsOfFirstDataset[] = {"graph", "ledger", "merge", "saga",
                                                        "trigger"};

const CommandInDataset* FindCommandInDataset(const CLI::App& command) {
  const auto* const found =
      std::ranges::find(kCommandsInDataset, command.get_name(), &CommandInDataset::name);
  return found == std::end(kCommandsInDataset) ? nullptr : found;
}

bool HasDatasetForm(const CLI::App& command, std::string_view form) {
  if (form.empty()) return true;
  if (form.starts_with("--")) return command.count(std::string(form)) > 0;
  return command.get_option("verb")->as<std::string>() == form;
}

StatusOr<std::string> DatasetOfFlagOrVariable(const CLI::App& command, std::string_view variable) {
  const CommandInDataset* const row = FindCommandInDataset(command);
  if (row == nullptr) {
    if (command.get_name() == "erase" && !variable.empty()) {
      return InvalidArgument("`quadraft erase` works in all datasets at once, but ",
                             kDatasetVariable, " names one: unset it for this command");
    }
    const bool of_first = std::ranges::count(kCommandsOfFirstDataset, command.get_name()) > 0;
    if (!of_first || variable.empty() || variable == rdf::kFirstDataset) return std::string();
    return InvalidArgument("`quadraft ", command.get_name(), "` works only in the dataset ds, and ",
                           kDatasetVariable, " names another: unset it for this command");
  }
  const CLI::Option& flag = *command.get_option("--dataset");
  const bool applies = HasDatasetForm(command, row->form);
  if (flag.count() == 0 && (!applies || variable.empty())) return std::string();
  if (!applies) return InvalidArgument("--dataset goes with ", row->name, " ", row->form, " only");
  std::string name = flag.count() > 0 ? flag.results().front() : std::string(variable);
  QR_RETURN_IF_ERROR(
      Annotate(CheckDatasetArgument(name), flag.count() > 0 ? "--dataset" : kDatasetVariable));
  return name;
}

}  // namespace

void AddDatasetFlags(CLI::App* app) {
  for (CLI::App* const command : app->get_subcommands([](CLI::App*) { return true; })) {
    const CommandInDataset* const row = FindCommandInDataset(*command);
    if (row == nullptr) continue;
    const std::string lead = row->form.empty() ? "The" : StrCat(row->form, ": the");
    const std::string help =
        StrCat(lead, " dataset to work in (default: ", kDatasetVariable, ", or else ds)");
    command->add_option("--dataset")->description(help)->type_name("TEXT");
  }
}

StatusOr<std::string> ChosenDataset(const CLI::App& command, std::string_view variable) {
  const CLI::Option* const endpoint = command.get_option_no_throw("--endpoint");
  StatusOr<std::string> in_path = std::string();
  if (endpoint != nullptr && endpoint->count() > 0)
    in_path = DatasetInEndpoints(endpoint->results().back());
  QR_RETURN_IF_ERROR(Annotate(in_path.status(), "--endpoint"));
  QR_ASSIGN_OR_RETURN(std::string name, DatasetOfFlagOrVariable(command, variable));
  if (in_path->empty()) return name;

  const CommandInDataset* const row = FindCommandInDataset(command);
  if (row != nullptr && HasDatasetForm(command, row->form)) {
    if (name.empty() || name == *in_path) return in_path;
    return InvalidArgument("--endpoint names the dataset ", *in_path, ", but ",
                           command.count("--dataset") > 0 ? "--dataset" : kDatasetVariable,
                           " names ", name, "; leave out one of them");
  }
  // The URL of ds is also that of the cluster, unless the quads of other datasets are at stake.
  const bool spans_datasets = command.get_name() == "erase" || command.get_name() == "export";
  if (*in_path == rdf::kFirstDataset && !spans_datasets) return name;
  return InvalidArgument("--endpoint names the dataset ", *in_path, ", but this form of `quadraft ",
                         command.get_name(), "` cannot be limited to it; leave out the path");
}

}  // namespace quadraft::cli
