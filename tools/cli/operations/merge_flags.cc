// The command line of `quadraft merge`.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>

#include "absl/strings/str_join.h"
#include "core/promql/parser.h"
#include "core/rdf/checked_term.h"
#include "core/rdf/internal_graph.h"
#include "tools/cli/common/json_output.h"
#include "tools/cli/common/json_request.h"
#include "tools/cli/common/world.h"
#include "tools/cli/operations/merge_command.h"

namespace quadraft::cli {
namespace {

// A flag that only some verbs take.
struct MergeFlag {
  const CLI::Option* option;
  std::vector<std::string> verbs;
};

struct MergeWords {
  MergeOptions options;
  std::string every;
  std::vector<MergeFlag> flags;

  // The help of the flag begins with its verbs.
  void Restrict(CLI::Option* option, std::vector<std::string> verbs) {
    option->description(StrCat(absl::StrJoin(verbs, ", "), ": ", option->get_description()));
    flags.push_back({option, std::move(verbs)});
  }
};

void AddMergeSetupFlags(CLI::App* command, MergeWords* words) {
  MergeOptions& options = words->options;
  const auto policy = [&](const char* name, std::vector<std::string>& to, const char* says) {
    const std::string help =
        StrCat(says, "; an IRI, or a name with a stored or well-known prefix; may be repeated");
    words->Restrict(command->add_option(name, to, help)->allow_extra_args(false), {"create"});
  };
  policy("--last", options.last, "a predicate that shows only the value that was written last");
  policy("--sum", options.sum, "a predicate whose integers add up the changes of all sites");
  // An empty value, as of a variable that is not set, must not turn `leave --peer` into `leave`.
  const CLI::Validator filled(
      [](const std::string& value) { return value.empty() ? "the value is empty" : ""; }, "");
  words->Restrict(command->add_option("--peer", options.peer, "the URL of a node of another site")
                      ->check(filled),
                  {"join", "sync", "leave", "rejoin"});
  words->Restrict(
      command
          ->add_option("--visitor", options.visitor,
                       "the name of a site that has joined this one and no longer exists")
          ->check(filled)
          ->excludes("--peer"),
      {"leave"});
  words->Restrict(
      command
          ->add_option("--every", words->every,
                       "the time between rounds, such as 5s or 1h; without it only `merge sync` "
                       "runs them")
          ->check(filled),
      {"join"});
  words->Restrict(command->add_flag("--pull-only", options.pull_only,
                                    "fetch the peer's changes, and send it none"),
                  {"join"});
}

void AddMergeUpkeepFlags(CLI::App* command, MergeWords* words) {
  MergeOptions& options = words->options;
  words->Restrict(command->add_flag("--digest", options.digest,
                                    "scan the graph, and show a hash that is equal on sites with "
                                    "equal quads"),
                  {"status"});
  words->Restrict(command->add_option("--limit", options.limit, "how many to show")
                      ->capture_default_str()
                      ->check(CLI::PositiveNumber),
                  {"conflicts"});
  words->Restrict(command->add_flag("--force", options.force,
                                    "remove the copy even if its changes have reached no peer"),
                  {"leave"});
  CLI::Option* const save = command->add_option(
      "--save", options.save,
      "a new file for the quads that differ from the peer's (default: rejoin-TIME.rdfp)");
  words->Restrict(save, {"rejoin"});
  words->Restrict(
      command->add_flag("--discard", options.discard, "do not save those quads")->excludes(save),
      {"rejoin"});
  words->Restrict(command
                      ->add_option("--wait", options.wait_s,
                                   "seconds to wait for rounds and scans, in place of --timeout")
                      ->capture_default_str()
                      ->check(CLI::PositiveNumber),
                  {"status", "join", "sync", "conflicts", "leave", "rejoin"});
}

StatusOr<std::string> MergeableGraphOfWord(std::string word) {
  if (word.starts_with('<') && word.ends_with('>')) word = word.substr(1, word.size() - 2);
  if (!word.starts_with(rdf::kMergeablePrefix) || word == rdf::kMergeablePrefix) {
    return InvalidArgument("'", word,
                           "' cannot be merged: the IRI of a mergeable graph lies below ",
                           rdf::kMergeablePrefix, ", as ", rdf::kMergeablePrefix, "stock does");
  }
  QR_RETURN_IF_ERROR(rdf::CheckedIri(word).status());
  return word;
}

// Also completes the options with what the words mean.
Status CheckMergeWords(const CLI::App& command, MergeWords* words) {
  MergeOptions& options = words->options;
  for (const auto& [option, verbs] : words->flags) {
    if (option->count() == 0 || std::ranges::count(verbs, options.verb) != 0) continue;
    return InvalidArgument("`merge ", options.verb, "` does not take ", option->get_name(),
                           ", which is for ", absl::StrJoin(verbs, ", "));
  }
  if (command.count("graph") != 0) {
    QR_ASSIGN_OR_RETURN(options.graph, MergeableGraphOfWord(options.graph));
  } else if (options.verb != "status" && options.verb != "sync") {
    return InvalidArgument("`merge ", options.verb, "` needs a graph, such as ",
                           rdf::kMergeablePrefix, "stock");
  }
  if (options.verb == "join" && options.peer.empty())
    return InvalidArgument("`merge join` needs --peer with the URL of the other site");
  if (options.force && !(options.peer.empty() && options.visitor.empty()))
    return InvalidArgument("forgetting a peer or a visitor removes nothing, and takes no --force");
  if (words->every.empty() || words->every == "0") return OkStatus();
  const StatusOr<int64_t> every_ms = promql::ParseDuration(words->every);
  if (!every_ms.ok())
    return InvalidArgument("--every takes a time with its unit, such as 5s, 15m (minutes) or 1h");
  options.every_ms = *every_ms;
  return OkStatus();
}

int RunMergeWords(const CLI::App& command, MergeWords* words) {
  if (const Status checked = CheckMergeWords(command, words); !checked.ok())
    return Complain(checked), 2;
  const MergeOptions& options = words->options;
  return RunOnCluster(options.common, [&](Env& env, const auto& nodes) {
    return RunMergeCommand(env, nodes, options);
  });
}

}  // namespace

void AddMergeCommand(CLI::App* app, const AddCommonOptions& common, CommandRunners* runners) {
  const auto words = std::make_shared<MergeWords>();
  MergeOptions& options = words->options;
  CLI::App* const command = app->add_subcommand(
      "merge", "Manage graphs that sites write while offline and merge later (docs/merging.md)");
  common(command, &options.common);
  command
      ->add_option("verb", options.verb,
                   "status; create; join (a peer, and sync); sync (exit code 1 if a round fails); "
                   "conflicts; leave (remove this site's copy, or only forget --peer or "
                   "--visitor); rejoin (replace this site's copy by a peer's)")
      ->capture_default_str()
      ->check(CLI::IsMember({"status", "create", "join", "sync", "conflicts", "leave", "rejoin"}));
  command->add_option("graph", options.graph,
                      "An IRI below urn:quadraft:merge:; without it, status and sync take all");
  AddMergeSetupFlags(command, words.get());
  AddMergeUpkeepFlags(command, words.get());
  AddOutputOption(command, &options.output);
  (*runners)["merge"] = [command, words] { return RunMergeWords(*command, words.get()); };
}

}  // namespace quadraft::cli
