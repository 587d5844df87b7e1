#include "tools/cli/operations/dataset_command.h"

#include <CLI/CLI.hpp>
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "core/rdf/dataset_graph.h"
#include "tools/cli/admin/placement_client.h"
#include "tools/cli/common/datasets.h"
#include "tools/cli/common/json_request.h"
#include "tools/cli/common/table.h"
#include "tools/cli/common/world.h"

namespace quadraft::cli {
namespace {

// This value of --entailment leaves the choice to the cluster's setting.
constexpr std::string_view kEntailmentOfCluster = "cluster";

nlohmann::ordered_json DatasetRow(std::string_view name, std::string_view entailment) {
  return {{"name", name}, {"entailment", entailment.empty() ? kEntailmentOfCluster : entailment}};
}

int PrintDatasets(std::string_view answer, const DatasetOptions& options) {
  StatusOr<nlohmann::ordered_json> rows = DatasetRowsIn(answer);
  if (rows.ok() && options.verb == "show") {
    const auto one = OnlyNamed(nlohmann::json(*rows), "dataset", options.name);
    if (!one.ok()) return ComplainOfRead(one.status());
    rows = nlohmann::ordered_json(*one);
  }
  if (!rows.ok()) return ComplainOfRead(rows.status());
  if (options.output == "json") {
    std::cout << rows->dump(2) << "\n";
    return 0;
  }
  PrintTable(std::cout,
             TableOf(nlohmann::json(*rows), {{"NAME", "name"}, {"ENTAILMENT", "entailment"}}));
  if (options.verb == "show") {
    std::cout << "Its SPARQL endpoint is /" << options.name
              << "/sparql. `quadraft graph list --dataset " << options.name
              << "` counts its quads.\n";
  }
  return 0;
}

void PrintDatasetOutcome(const DatasetOptions& options) {
  const std::string& name = options.name;
  if (options.output == "json") {
    const nlohmann::ordered_json drop = {{"name", name}, {"dropped", options.yes}};
    std::cout << (options.verb == "drop" ? drop : DatasetRow(name, options.entailment)).dump(2);
  } else if (options.verb == "create") {
    std::cout << "Created the dataset " << name << ". Select it with --dataset " << name
              << ", or query it at /" << name << "/sparql.";
  } else if (options.verb == "set") {
    std::cout << "The entailment of the dataset " << name << " is now "
              << (options.entailment == kEntailmentOfCluster ? "that of the cluster"
                                                             : options.entailment)
              << ".";
  } else if (options.yes) {
    std::cout << "Dropped the dataset " << name << ". Its quads are deleted in the background.";
  } else {
    std::cout << "This would delete the dataset " << name
              << " with its quads, prefixes, indexes and feeds. Only a backup can bring it back.\n"
                 "Nothing was changed; add --yes to do it.";
  }
  std::cout << "\n";
}

Task<StatusOr<int>> SendDatasetCommand(CommandClient& client, http::Request request,
                                       const DatasetOptions& options) {
  QR_CO_ASSIGN_OR_RETURN(const http::Response response, co_await client.Fetch(std::move(request)));
  if (options.verb == "list" || options.verb == "show")
    co_return PrintDatasets(response.body, options);
  PrintDatasetOutcome(options);
  co_return 0;
}

int RunDatasetCommand(const DatasetOptions& options) {
  const StatusOr<http::Request> request = RequestOfDatasetCommand(options);
  if (!request.ok()) return Complain(request.status()), 2;
  return RunCommand(options.common, request->method == "GET", [&](CommandClient& client) {
    return SendDatasetCommand(client, *request, options);
  });
}

}  // namespace

StatusOr<http::Request> RequestOfDatasetCommand(const DatasetOptions& options) {
  const std::string& verb = options.verb;
  if (options.name.empty() != (verb == "list") || (verb == "set" && options.entailment.empty())) {
    return InvalidArgument(
        "say `dataset list`, `dataset show NAME`, `dataset create NAME`, "
        "`dataset set NAME --entailment RULES` or `dataset drop NAME`");
  }
  if (!options.entailment.empty() && verb != "create" && verb != "set")
    return InvalidArgument("only `dataset create` and `dataset set` take --entailment");
  if (options.yes && verb != "drop") return InvalidArgument("only `dataset drop` takes --yes");
  if (verb == "list" || verb == "show") return DatasetRequest("GET", "");
  QR_RETURN_IF_ERROR(CheckDatasetArgument(options.name));
  const std::string entailment =
      options.entailment == kEntailmentOfCluster ? std::string() : options.entailment;
  if (verb == "create") return DatasetCreation(options.name, entailment);
  if (verb == "set") return DatasetChange(options.name, entailment);
  if (options.name == rdf::kFirstDataset)
    return InvalidArgument("the dataset ds cannot be dropped; the update DROP ALL empties it");
  return DatasetRequest(options.yes ? "DELETE" : "GET", options.name);
}

StatusOr<nlohmann::ordered_json> DatasetRowsIn(std::string_view answer) {
  const auto page = nlohmann::json::parse(answer, nullptr, /*allow_exceptions=*/false);
  if (!page.contains("datasets")) return DataLoss("the answer is not a list of datasets");
  nlohmann::ordered_json rows = nlohmann::ordered_json::array();
  for (const nlohmann::json& dataset : ArrayAt(page, "datasets")) {
    const std::string path = TextAt(dataset, "ds.name");
    if (!path.starts_with('/')) return DataLoss("the answer lists a dataset without a name");
    const bool has_own = dataset.contains("quadraft.entailment");
    rows.push_back(
        DatasetRow(path.substr(1), has_own ? TextAt(dataset, "quadraft.entailment") : ""));
  }
  return rows;
}

void AddDatasetCommand(CLI::App* app, const AddCommonOptions& common, CommandRunners* runners) {
  const auto options = std::make_shared<DatasetOptions>();
  CLI::App* const command =
      app->add_subcommand("dataset", "List, create, change or drop the datasets of the cluster");
  common(command, &options->common);
  command
      ->add_option("verb", options->verb,
                   "list, show NAME, create NAME, set NAME --entailment RULES, or drop NAME")
      ->capture_default_str()
      ->check(CLI::IsMember({"list", "show", "create", "set", "drop"}));
  command->add_option("name", options->name, "The name of the dataset");
  command
      ->add_option("--entailment", options->entailment,
                   "create, set: the rules by which its queries infer; cluster (the default) "
                   "follows the cluster's setting")
      ->check(CLI::IsMember({"none", "rdfs", "owl2-rl", "cluster"}));
  command->add_flag("--yes", options->yes,
                    "drop: delete the dataset; without this flag, only say what would happen");
  AddOutputOption(command, &options->output);
  (*runners)["dataset"] = [options] { return RunDatasetCommand(*options); };
}

}  // namespace quadraft::cli
