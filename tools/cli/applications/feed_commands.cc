// `quadraft feed` creates, lists, acknowledges and drops named feeds.
#include "tools/cli/applications/feed_commands.h"

#include <CLI/CLI.hpp>
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>
#include <utility>

#include "net/http/percent.h"
#include "tools/cli/common/cluster_client.h"
#include "tools/cli/common/table.h"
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
  if (options.verb == "list") return {.method = "GET", .path = "/feeds"};
  const std::string path = StrCat("/feeds/", http::PercentEncode(options.name));
  if (options.verb == "drop") return {.method = "DELETE", .path = path};
  if (options.verb == "ack")
    return {.method = "POST", .path = path + "/ack", .body = options.cursor};
  std::string query = options.filter.Query();
  AddFeedParameter(&query, "since", options.since);
  return {.method = "PUT", .path = path, .query = std::move(query)};
}

std::string FeedCell(const nlohmann::json& feed, const char* key) {
  const auto found = feed.find(key);
  if (found == feed.end() || found->empty()) return "-";
  const std::string text = found->is_string() ? found->get<std::string>() : found->dump();
  return text.empty() ? "-" : text;
}

void PrintFeeds(const nlohmann::json& page) {
  std::vector<std::vector<std::string>> rows = {
      {"NAME", "OWNER", "STATE", "LAG (S)", "CURSOR", "FILTER"}};
  for (const nlohmann::json& feed : page.value("feeds", nlohmann::json::array())) {
    std::vector<std::string>& row = rows.emplace_back();
    for (const char* const key : {"name", "owner", "state", "lag_seconds", "cursor", "filter"})
      row.push_back(FeedCell(feed, key));
  }
  PrintTable(std::cout, rows);
}

Task<int> ChangeOrListFeeds(Env& env, std::vector<std::string> endpoints,
                            const NamedFeedOptions& options) {
  ClusterClient client(env, std::move(endpoints));
  const StatusOr<http::Response> response =
      co_await client.Send(NamedFeedRequest(options), seconds(options.common.timeout_s));
  const Status status = response.ok() ? ErrorOf(*response) : response.status();
  if (!status.ok()) co_return options.verb == "list" ? ComplainOfRead(status) : Complain(status);
  if (options.verb == "ack") co_return 0;
  if (options.verb == "drop") {
    std::cout << "Dropped the feed " << options.name << ".\n";
    co_return 0;
  }
  const auto page = nlohmann::json::parse(response->body, nullptr, /*allow_exceptions=*/false);
  if (!page.is_object()) co_return ComplainOfRead(DataLoss("the node's answer is not JSON"));
  if (options.output == "json") {
    std::cout << page.dump(2) << "\n";
  } else if (options.verb == "list") {
    PrintFeeds(page);
  } else {
    std::cout << "The feed " << options.name
              << (response->status == 201 ? " was created at " : " exists already, and is at ")
              << FeedCell(page, "cursor") << ".\n";
  }
  co_return 0;
}

Status CheckFeedWords(const NamedFeedOptions& options) {
  if (options.name.empty() != (options.verb == "list") ||
      options.cursor.empty() == (options.verb == "ack")) {
    return InvalidArgument(
        "say `feed list`, `feed create NAME`, `feed ack NAME CURSOR` or `feed drop NAME`");
  }
  if (options.verb != "create" && !(options.since.empty() && options.filter.Query().empty()))
    return InvalidArgument("only `feed create` takes --since and a filter");
  return OkStatus();
}

int RunNamedFeed(const NamedFeedOptions& options) {
  if (const Status words = CheckFeedWords(options); !words.ok()) return Complain(words), 2;
  const auto endpoints = ParseEndpoints(options.common.endpoint);
  if (!endpoints.ok()) return Complain(endpoints.status()), 2;
  return RunFlow(options.common,
                 [&](Env& env) { return ChangeOrListFeeds(env, *endpoints, options); });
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
  feed->add_option("verb", options->verb, "list, create NAME, ack NAME CURSOR, or drop NAME")
      ->capture_default_str()
      ->check(CLI::IsMember({"list", "create", "ack", "drop"}));
  feed->add_option("name", options->name, "The name of the feed");
  feed->add_option("cursor", options->cursor, "ack: the id of the last change that is processed");
  options->filter.AddTo(feed);
  feed->add_option("--since", options->since,
                   "create: a cursor or a timestamp; the default is now");
  feed->add_option("--output,-o", options->output, "table or json")
      ->capture_default_str()
      ->check(CLI::IsMember({"table", "json"}));
  (*runners)["feed"] = [options] { return RunNamedFeed(*options); };
}

}  // namespace quadraft::cli
