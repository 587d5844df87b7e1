// `quadraft feed` creates, lists, acknowledges and drops named feeds.
#include "tools/cli/applications/feed_commands.h"

#include <CLI/CLI.hpp>
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>
#include <utility>

#include "net/http/percent.h"
#include "tools/cli/common/json_output.h"
#include "tools/cli/common/json_request.h"
#include "tools/cli/common/world.h"

namespace quadraft::cli {
namespace {

struct NamedFeedOptions {
  ClientCommon common;
  std::string verb = "list";
  std::string name, cursor, since;
  FeedFilterOptions filter;
  std::string output = "table";
};

http::Request NamedFeedRequest(const NamedFeedOptions& options) {
  if (options.verb == "list" || options.verb == "show") return {.method = "GET", .path = "/feeds"};
  const std::string path = StrCat("/feeds/", http::PercentEncode(options.name));
  if (options.verb == "drop") return {.method = "DELETE", .path = path};
  if (options.verb == "ack")
    return {.method = "POST", .path = path + "/ack", .body = options.cursor};
  std::string query = options.filter.Query();
  AddFeedParameter(&query, "since", options.since);
  return {.method = "PUT", .path = path, .query = std::move(query)};
}

std::string FeedFilterText(const nlohmann::json& feed) {
  return feed.contains("filter") && feed["filter"].empty() ? "-" : TextAt(feed, "filter");
}

void PrintFeeds(const nlohmann::json& page) {
  PrintTable(std::cout, TableOf(ArrayAt(page, "feeds"), {{"NAME", "name"},
                                                         {"OWNER", "owner"},
                                                         {"STATE", "state"},
                                                         {"LAG (S)", "lag_seconds"},
                                                         {"CURSOR", "cursor"},
                                                         {"FILTER", FeedFilterText}}));
}

Task<StatusOr<int>> ChangeOrListFeeds(CommandClient& client, const NamedFeedOptions& options) {
  QR_CO_ASSIGN_OR_RETURN(const auto response, co_await client.Fetch(NamedFeedRequest(options)));
  if (options.verb == "ack") co_return 0;
  if (options.verb == "drop") {
    std::cout << "Dropped the feed " << options.name << ".\n";
    co_return 0;
  }
  QR_CO_ASSIGN_OR_RETURN(nlohmann::json page, JsonObjectOf(response));
  if (options.verb == "show") {
    QR_CO_ASSIGN_OR_RETURN(nlohmann::json one,
                           OnlyNamed(ArrayAt(page, "feeds"), "feed", options.name));
    page["feeds"] = std::move(one);
  }
  if (PrintsJson(options.output, page)) co_return 0;
  if (options.verb != "create") {
    PrintFeeds(page);
  } else {
    std::cout << "The feed " << options.name
              << (response.status == 201 ? " was created at " : " exists already, and is at ")
              << TextAt(page, "cursor") << ".\n";
  }
  co_return 0;
}

Status CheckFeedWords(const NamedFeedOptions& options) {
  if (options.name.empty() != (options.verb == "list") ||
      options.cursor.empty() == (options.verb == "ack")) {
    return InvalidArgument(
        "say `feed list`, `feed show NAME`, `feed create NAME`, `feed ack NAME CURSOR` or "
        "`feed drop NAME`");
  }
  if (options.verb != "create" && !(options.since.empty() && options.filter.Query().empty()))
    return InvalidArgument("only `feed create` takes --since and a filter");
  return OkStatus();
}

int RunNamedFeed(const NamedFeedOptions& options) {
  if (const Status words = CheckFeedWords(options); !words.ok()) return Complain(words), 2;
  return RunCommand(options.common, options.verb == "list" || options.verb == "show",
                    [&](CommandClient& client) { return ChangeOrListFeeds(client, options); });
}

}  // namespace

void AddFeedParameter(std::string* query, std::string_view name, std::string_view value) {
  if (!value.empty())
    StrAppend(query, query->empty() ? "" : "&", name, "=", http::PercentEncode(value));
}

void FeedFilterOptions::AddTo(CLI::App* command) {
  const auto add = [command](const char* flag, std::vector<std::string>* values, const char* says) {
    const auto filled = [](const std::string& value) { return value.empty() ? "it is empty" : ""; };
    command->add_option(flag, *values, says)->allow_extra_args(false)->check(filled);
  };
  add("--subject", &subjects, "Only quads with this subject; may be repeated");
  add("--predicate", &predicates, "Only quads with this predicate; may be repeated");
  add("--object", &objects,
      "Only quads with this IRI or N-Triples term as object; may be repeated");
  add("--graph", &graphs, "Only quads in this graph; may be repeated");
  command->add_flag("--default-graph", default_graph,
                    "Only quads in the default graph, or in --graph");
}

std::string FeedFilterOptions::Query() const {
  std::string query;
  for (const std::string& value : subjects) AddFeedParameter(&query, "subj", value);
  for (const std::string& value : predicates) AddFeedParameter(&query, "pred", value);
  for (const std::string& value : objects) AddFeedParameter(&query, "obj", value);
  for (const std::string& value : graphs) AddFeedParameter(&query, "graph", value);
  if (default_graph) AddFeedParameter(&query, "graph", "default");
  return query;
}

void AddFeedCommands(CLI::App* app, const AddCommonOptions& common, CommandRunners* runners) {
  AddWatchCommand(app, common, runners);
  const auto options = std::make_shared<NamedFeedOptions>();
  CLI::App* const feed = app->add_subcommand(
      "feed", "Manage named feeds, whose cursors the cluster keeps (docs/feeds.md)");
  common(feed, &options->common);
  feed->add_option("verb", options->verb,
                   "list, show NAME, create NAME, ack NAME CURSOR, or drop NAME")
      ->capture_default_str()
      ->check(CLI::IsMember({"list", "show", "create", "ack", "drop"}));
  feed->add_option("name", options->name, "The name of the feed");
  feed->add_option("cursor", options->cursor, "ack: the id of the last change that is processed");
  options->filter.AddTo(feed);
  feed->add_option("--since", options->since,
                   "create: a cursor or a timestamp; the default is now");
  AddOutputOption(feed, &options->output);
  (*runners)["feed"] = [options] { return RunNamedFeed(*options); };
}

}  // namespace quadraft::cli
