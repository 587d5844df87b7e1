#include "tools/cli/local/commands.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdlib>
#include <functional>
#include <iostream>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/str_replace.h"
#include "tools/cli/common/login.h"
#include "tools/cli/common/world.h"
#include "tools/cli/data/load.h"
#include "tools/cli/data/query.h"
#include "tools/cli/local/scratch_node.h"

namespace quadraft::cli {
namespace {

constexpr const char* kDataGroup = "Files in place of a cluster";
// --timeout is meant for the query, and may be too short for a batch of the load.
constexpr uint64_t kFileLoadTimeoutSeconds = 600;

// The variables of these flags may stay set for other commands, so only the flags are refused.
void RefuseFlagsOfCluster(const CLI::App& command) {
  for (const char* const name : {"--endpoint", "--dataset", "--transaction", "--at", "--after"}) {
    const CLI::Option* const flag = command.get_option_no_throw(name);
    if (flag == nullptr || flag->count() == 0) continue;
    const char* const variable = std::getenv(flag->get_envname().c_str());
    if (variable == nullptr || flag->results().back() != variable)
      throw CLI::ValidationError(StrCat(name, " is for a cluster, but --data or --named is given"));
  }
}

// Removes and returns the last word of the last list of files, unless that is the list's only one.
std::optional<std::string> TakeLastWord(const CLI::App& command, DataFiles* files) {
  const auto& order = command.parse_order();
  const auto last = std::find_if(order.rbegin(), order.rend(), [](const CLI::Option* flag) {
    return flag->get_name() == "--data" || flag->get_name() == "--named";
  });
  if (last == order.rend()) return std::nullopt;
  auto& words = (*last)->get_name() == "--data" ? files->input.paths : files->named;
  if (words.size() < 2) return std::nullopt;
  std::string word = std::move(words.back());
  words.pop_back();
  return word;
}

// Returns a plan for the files of --data, and one for each file of --named.
StatusOr<std::vector<std::unique_ptr<LoadPlan>>> PlanLoads(const DataFiles& files) {
  LoadOptions options;
  options.common = {.endpoint = kInnerEndpoint, .timeout_s = kFileLoadTimeoutSeconds};
  options.input = files.input;
  options.batch_bytes = 0;
  options.no_summary = true;
  std::vector<std::unique_ptr<LoadPlan>> plans;
  if (!files.input.paths.empty()) {
    QR_ASSIGN_OR_RETURN(plans.emplace_back(), PlanLoad(options));
  }
  if (files.named.empty()) return plans;
  options.input.paths = files.named;
  QR_ASSIGN_OR_RETURN(const Inputs named, Inputs::Find(options.input));
  std::cerr << NotesOnFolders(named, "load: ");
  for (const std::string& path : named.files) {
    options.input.paths = {path};
    options.graph = BaseIriOf(path);
    QR_ASSIGN_OR_RETURN(plans.emplace_back(), PlanLoad(options));
  }
  return plans;
}

// Loads the files into a new node, points `common` at it, and calls `command`. `reads_input` says
// that the command has a use of its own for standard input.
int RunOnFiles(const DataFiles& files, bool reads_input, ClientCommon* common,
               const std::function<int()>& command) {
  const auto readers = std::ranges::count(files.input.paths, kStandardInput) +
                       std::ranges::count(files.named, kStandardInput);
  if (readers + (reads_input ? 1 : 0) > 1)
    return Complain(InvalidArgument("standard input (-) can be read once")), 2;
  // What the environment says about a cluster does not apply.
  for (const char* const variable : {"QUADRAFT_TOKEN", "QUADRAFT_USER"}) unsetenv(variable);
  StatePurpose("");
  SelectDataset("");
  const auto plans = PlanLoads(files);
  if (!plans.ok()) {
    // The loader names its own flag.
    const std::string why =
        absl::StrReplaceAll(plans.status().message(), {{"--syntax ", "--data-syntax "}});
    return Complain(InvalidArgument(why)), 2;
  }
  const auto node = ScratchNode::Start();
  if (!node.ok()) return Complain(node.status());
  for (const std::unique_ptr<LoadPlan>& plan : *plans) {
    plan->options.common = (*node)->Client(kFileLoadTimeoutSeconds);
    const int code =
        RunFlow(plan->options.common, [&plan](Env& env) { return CarryOutLoad(env, *plan); });
    if (code != 0) return code;
  }
  *common = (*node)->Client(common->timeout_s);
  return command();
}

// A query's relative IRIs resolve as those in a data file do, so GRAPH <a.ttl> finds --named a.ttl.
std::string BaseDeclaration(const std::string& file) {
  return StrCat("BASE <", BaseIriOf(file.empty() ? std::string(kStandardInput) : file), ">");
}

// `finish` runs after the parser has filled all options.
void AddFileFlags(CLI::App* command, DataFiles* files, std::function<void()> finish) {
  command
      ->add_option("--data", files->input.paths,
                   "Work on these RDF files or folders, without a server; - is standard input")
      ->group(kDataGroup);
  command
      ->add_option("--named", files->named,
                   "The same, but each file becomes the named graph file:///PATH")
      ->group(kDataGroup);
  command
      ->add_option("--data-syntax", files->input.syntax,
                   "The syntax of these files, regardless of their extensions")
      ->group(kDataGroup);
  command
      ->add_option("--data-context", files->input.contexts,
                   "IRI=FILE: a context that JSON-LD files among them name; nothing is fetched")
      ->allow_extra_args(false)
      ->group(kDataGroup);
  command->final_callback([command, files, finish = std::move(finish)] {
    if (!files->empty()) {
      RefuseFlagsOfCluster(*command);
    } else if (!files->input.syntax.empty() || !files->input.contexts.empty()) {
      throw CLI::ValidationError("--data-syntax and --data-context need --data or --named");
    }
    finish();
  });
}

}  // namespace

void AddDataFlags(CLI::App* command, DataFiles* files, QueryOptions* options) {
  AddFileFlags(command, files, [command, files, options] {
    if (command->count("text") + command->count("--file") == 0)
      options->text = TakeLastWord(*command, files).value_or("");
  });
}

void AddDataFlags(CLI::App* command, DataFiles* files, ValidateOptions* options) {
  command->get_option("files")->required(false);
  AddFileFlags(command, files, [command, files, options] {
    if (!options->input.paths.empty()) return;
    const std::optional<std::string> shapes = TakeLastWord(*command, files);
    if (!shapes) throw CLI::RequiredError("files");
    options->input.paths = {*shapes};
  });
}

void AddDataFlags(CLI::App* command, DataFiles* files) {
  AddFileFlags(command, files, [] {});
}

int RunQueryOnFiles(QueryOptions options, const DataFiles& files) {
  options.transaction.clear();
  const StatusOr<std::string> text = CheckedTextOf(options);
  if (!text.ok()) return Complain(text.status()), 2;
  const Statement query{.text = *text, .prologue = BaseDeclaration(options.file)};
  return RunOnFiles(files, options.file == kStandardInput, &options.common, [&] {
    return RunFlow(options.common, [&](Env& env) { return SendStatement(env, options, query); });
  });
}

int RunValidateOnFiles(ValidateOptions options, const DataFiles& files) {
  options.transaction.clear();
  if (std::ranges::count(files.named, options.graph) > 0) options.graph = BaseIriOf(options.graph);
  StatusOr<http::Request> request = ValidationRequest(options);
  if (!request.ok()) return Complain(request.status()), 2;
  // Without --graph, a build pipeline expects that all of its files are checked.
  request->query += "&union-default-graph=true";
  const bool reads_input = std::ranges::count(options.input.paths, kStandardInput) > 0;
  return RunOnFiles(files, reads_input, &options.common,
                    [&] { return SendValidation(options, *request); });
}

int RunShellOnFiles(ShellOptions options, const DataFiles& files) {
  options.prologue = BaseDeclaration("");
  return RunOnFiles(files, /*reads_input=*/true, &options.query.common,
                    [&options] { return RunShell(options); });
}

}  // namespace quadraft::cli
