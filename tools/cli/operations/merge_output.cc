#include "tools/cli/operations/merge_output.h"

#include <algorithm>
#include <cmath>
#include <iostream>
#include <string>
#include <vector>

#include "core/diagnosis/texts.h"
#include "tools/cli/admin/placement_client.h"
#include "tools/cli/common/quantity.h"
#include "tools/cli/common/table.h"
#include "tools/cli/common/terminal.h"

namespace quadraft::cli {
namespace {

using MergeRows = std::vector<std::vector<std::string>>;

// A line end in a peer's text could otherwise pass for a line of this program.
std::string MergeLineAt(const nlohmann::json& object, const char* key) {
  return Printable(TextAt(object, key));
}

// Returns a negative number if the member is missing.
double MergeSecondsAt(const nlohmann::json& object, const char* key) {
  return object.contains(key) && object[key].is_number() ? std::max(RealAt(object, key), 0.0) : -1;
}

std::string MergeAgeText(const nlohmann::json& object, const char* key, std::string_view suffix) {
  const double age = MergeSecondsAt(object, key);
  return age < 0 ? "never" : StrCat(diagnosis::TimeText(std::floor(age)), suffix);
}

std::string MergeLagText(const nlohmann::json& link) {
  return link.contains("lag_seconds") ? MergeAgeText(link, "lag_seconds", "") : "-";
}

void PrintMergePolicy(const nlohmann::json& graph, const char* policy) {
  std::string predicates;
  for (const nlohmann::json& iri : ArrayAt(graph, policy)) {
    if (iri.is_string()) StrAppend(&predicates, " <", Printable(iri.get<std::string>()), ">");
  }
  if (!predicates.empty()) std::cout << "Policy " << policy << ":" << predicates << "\n";
}

void PrintMergePeers(const nlohmann::json& peers) {
  MergeRows rows = {{"PEER", "SITE", "EVERY", "PULLED", "PUSHED", "LAG"}};
  for (const nlohmann::json& peer : peers) {
    const double every = MergeSecondsAt(peer, "every_seconds");
    const bool pushes = TextAt(peer, "pull_only") != "true";
    rows.push_back({TextAt(peer, "url"), TextAt(peer, "site"),
                    every > 0 ? diagnosis::TimeText(every) : "by hand",
                    MergeAgeText(peer, "pulled_seconds_ago", " ago"),
                    pushes ? MergeAgeText(peer, "pushed_seconds_ago", " ago") : "pull only",
                    MergeLagText(peer)});
  }
  if (!peers.empty()) PrintTable(std::cout, rows);
  for (const nlohmann::json& peer : peers) {
    if (!peer.contains("error")) continue;
    std::cout << "The last round with " << MergeLineAt(peer, "url")
              << " has failed: " << MergeLineAt(peer, "error") << "\n";
  }
}

void PrintMergeVisitors(const nlohmann::json& visitors) {
  MergeRows rows = {{"VISITOR", "USER", "PULLED", "PUSHED", "LAG"}};
  for (const nlohmann::json& visitor : visitors) {
    rows.push_back({TextAt(visitor, "site"), TextAt(visitor, "user"),
                    MergeAgeText(visitor, "pulled_seconds_ago", " ago"),
                    MergeAgeText(visitor, "pushed_seconds_ago", " ago"), MergeLagText(visitor)});
  }
  if (!visitors.empty()) PrintTable(std::cout, rows);
}

void PrintMergeableGraph(const nlohmann::json& graph) {
  std::cout << MergeLineAt(graph, "graph") << " is " << MergeLineAt(graph, "state")
            << (graph.contains("reason") ? ": " + MergeLineAt(graph, "reason") : ".") << "\n"
            << "This site is " << MergeLineAt(graph, "site") << ", and has heard of "
            << Quantity(NumberAt(graph, "sites"), "site") << ".\n";
  PrintMergePolicy(graph, "last");
  PrintMergePolicy(graph, "sum");
  if (graph.contains("digest")) {
    std::cout << "Digest of " << Quantity(NumberAt(graph, "quads"), "quad") << ": "
              << MergeLineAt(graph, "digest") << "\n";
  }
  const nlohmann::json& peers = ArrayAt(graph, "peers");
  const nlohmann::json& visitors = ArrayAt(graph, "visitors");
  PrintMergePeers(peers);
  PrintMergeVisitors(visitors);
  if (peers.empty() && visitors.empty())
    std::cout << "It has no peer and no visitor that you may see.\n";
}

}  // namespace

void PrintMergeableGraphs(const nlohmann::json& list) {
  if (list.empty()) std::cout << "There is no mergeable graph.\n";
  std::string_view gap;
  for (const nlohmann::json& graph : list) {
    std::cout << gap;
    PrintMergeableGraph(graph);
    gap = "\n";
  }
}

void PrintMergeRounds(const nlohmann::json& page) {
  MergeRows rows = {{"GRAPH", "ROUND", "PEER", "BY", "INSERTED", "DELETED", "TRAFFIC", "TIME"}};
  for (const nlohmann::json& round : ArrayAt(page, "rounds")) {
    if (round.contains("error")) continue;
    rows.push_back({TextAt(round, "graph"), TextAt(round, "direction"), TextAt(round, "peer"),
                    TextAt(round, "method"), TextAt(round, "inserted"), TextAt(round, "deleted"),
                    SizeText(NumberAt(round, "bytes")),
                    diagnosis::TimeText(std::max(MergeSecondsAt(round, "seconds"), 0.0))});
  }
  if (rows.size() > 1) PrintTable(std::cout, rows);
}

void ReportFailedMergeRounds(const nlohmann::json& page) {
  for (const nlohmann::json& round : ArrayAt(page, "rounds")) {
    if (!round.contains("error")) continue;
    const bool pulls = TextAt(round, "direction") == "pull";
    std::cerr << "quadraft: the " << (pulls ? "pull of " : "push of ")
              << MergeLineAt(round, "graph") << (pulls ? " from " : " to ")
              << MergeLineAt(round, "peer") << " has failed: " << MergeLineAt(round, "error")
              << "\n";
  }
}

void PrintMergeConflicts(const nlohmann::json& page) {
  const nlohmann::json& conflicts = ArrayAt(page, "conflicts");
  MergeRows rows = {{"SUBJECT", "PREDICATE", "OBJECT", "SHOWN", "SITE", "TIME"}};
  for (const nlohmann::json& conflict : conflicts) {
    for (const nlohmann::json& value : ArrayAt(conflict, "values")) {
      rows.push_back({TextAt(conflict, "subject"), TextAt(conflict, "predicate"),
                      TextAt(value, "object"), TextAt(value, "shown") == "true" ? "yes" : "no",
                      TextAt(value, "site"), TextAt(value, "time")});
    }
  }
  if (!conflicts.empty()) PrintTable(std::cout, rows);
  const uint64_t total = NumberAt(page, "total");
  if (total > conflicts.size()) {
    std::cout << "These are " << conflicts.size() << " of " << total
              << " conflicts; --limit shows more.\n";
  } else {
    std::cout << "The graph has " << Quantity(total, "conflict") << ".\n";
  }
}

}  // namespace quadraft::cli
