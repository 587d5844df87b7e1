// The command line of `quadraft index`.
#include <CLI/CLI.hpp>
#include <memory>
#include <string_view>

#include "core/search/definition.h"
#include "node/indexes/index_request.h"
#include "tools/cli/common/json_output.h"
#include "tools/cli/common/json_request.h"
#include "tools/cli/common/world.h"
#include "tools/cli/operations/index_command.h"

namespace quadraft::cli {
namespace {

constexpr std::string_view kIndexDefinitionGroup = "The definition, for create";

void AddIndexDefinitionFlags(CLI::App* command, IndexOptions* options) {
  CLI::Option* const text =
      command->add_flag("--text", options->text, "Index the words of strings");
  CLI::Option* const geo = command->add_flag("--geo", options->geo, "Index geometries");
  CLI::Option* const vector = command->add_flag("--vector", options->vector, "Index vectors");
  CLI::Option* const key =
      command->add_flag("--key", options->key,
                        "Index which shards have each object, for look-ups in a large cluster");
  text->excludes(geo)->excludes(vector)->excludes(key);
  geo->excludes(vector)->excludes(key);
  vector->excludes(key);
  const auto definition = {
      text,
      geo,
      vector,
      key,
      command
          ->add_option("--predicate", options->predicates,
                       "An IRI, or a name with a stored or well-known prefix; may be repeated. "
                       "Without it a search index covers all predicates")
          ->allow_extra_args(false),
      command
          ->add_option("--analyzer", options->analyzer,
                       "words (the default), stems (of each literal's language), or keyword (the "
                       "whole literal)")
          ->check(CLI::IsMember({"words", "stems", "keyword"}))
          ->needs(text),
      command->add_flag("--fold-accents", options->fold_accents, "Ignore accents")->needs(text),
      command
          ->add_option("--mean-length", options->mean_length,
                       "The mean number of words in a literal, for scores; the default is measured")
          ->needs(text),
      command
          ->add_flag("--relations", options->relations,
                     "Let relations such as geo:sfWithin also match computed pairs")
          ->needs(geo),
      command->add_option("--dimensions", options->dimensions, "The length of the vectors")
          ->check(CLI::Range(1u, search::kDimensionsMax))
          ->needs(vector),
      command->add_option("--metric", options->metric, "cosine (the default), dot or euclidean")
          ->check(CLI::IsMember({"cosine", "dot", "euclidean"}))
          ->needs(vector)};
  for (CLI::Option* const option : definition) option->group(std::string(kIndexDefinitionGroup));
}

Status CheckIndexWords(const CLI::App& command, const IndexOptions& options) {
  const bool creates = options.verb == "create";
  if (options.name.empty() != (options.verb == "list")) {
    return InvalidArgument(
        "say `index list`, `index show NAME`, `index create NAME`, `index drop NAME` or "
        "`index verify NAME`");
  }
  if (options.verb != "list") QR_RETURN_IF_ERROR(node::CheckIndexName(options.name));
  for (const CLI::Option* const option : command.get_options()) {
    const bool of_creation =
        option->get_group() == kIndexDefinitionGroup || option->get_name() == "--no-wait";
    if (of_creation && !creates && option->count() > 0)
      return InvalidArgument("only `index create` takes ", option->get_name());
  }
  if (options.dry_run && !creates && options.verb != "drop")
    return InvalidArgument("only `index create` and `index drop` take --dry-run");
  if (creates && !options.text && !options.geo && !options.vector && !options.key)
    return InvalidArgument("`index create` needs one of --text, --geo and --vector, or else --key");
  if (options.key && options.predicates.empty())
    return InvalidArgument("a key index needs --predicate");
  if (options.vector && !options.dimensions)
    return InvalidArgument("a vector index needs --dimensions");
  if (const double length = options.mean_length.value_or(1);
      !(length > 0 && length <= node::kMeanLengthMax)) {
    return InvalidArgument("--mean-length must be above 0 and at most ", node::kMeanLengthMax);
  }
  return OkStatus();
}

int RunIndexWords(const CLI::App& command, const IndexOptions& options) {
  if (const Status words = CheckIndexWords(command, options); !words.ok())
    return Complain(words), 2;
  return RunOnCluster(options.common, [&](Env& env, const auto& nodes) {
    return RunIndexCommand(env, nodes, options);
  });
}

}  // namespace

void AddIndexCommand(CLI::App* app, const AddCommonOptions& common, CommandRunners* runners) {
  const auto options = std::make_shared<IndexOptions>();
  CLI::App* const command = app->add_subcommand(
      "index",
      "Manage the indexes for keys, and for text, spatial and vector search (docs/indexes.md)");
  common(command, &options->common);
  command
      ->add_option(
          "verb", options->verb,
          "list, show NAME, create NAME, drop NAME, or verify NAME (compare it with the data)")
      ->capture_default_str()
      ->check(CLI::IsMember({"list", "show", "create", "drop", "verify"}));
  command->add_option("name", options->name, "The name of the index");
  command->add_flag("--dry-run", options->dry_run, "create, drop: only say what would happen");
  CLI::Option* const limit =
      command
          ->add_option("--wait", options->wait.wait_s,
                       "create, verify: seconds to wait for the nodes; they go on after that")
          ->capture_default_str();
  command
      ->add_flag("--no-wait", options->wait.no_wait,
                 "create: return as soon as queries use the definition")
      ->excludes(limit);
  AddOutputOption(command, &options->output);
  AddIndexDefinitionFlags(command, options.get());
  (*runners)["index"] = [command, options] { return RunIndexWords(*command, *options); };
}

}  // namespace quadraft::cli
