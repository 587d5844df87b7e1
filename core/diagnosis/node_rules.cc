// The rules that judge each node by its own signs.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "core/base/strings.h"
#include "core/capacity/statistics.h"
#include "core/diagnosis/baseline.h"
#include "core/diagnosis/rules.h"

namespace quadraft::diagnosis {
namespace {

using proto::NodeSigns;

constexpr Margin kSlowSync = {.ratio = 4, .gap = 0.003};
// Syncs that take this long are too slow whatever is usual.
constexpr double kSyncSecondsMax = 0.25;
// A node that logs this much more than usual has a reason for slow syncs.
constexpr Margin kHeavyWrites = {.ratio = 4, .gap = 4e6};
constexpr Margin kSurgeOfRequests = {.ratio = 5, .gap = 50};
constexpr Margin kSlowAnswers = {.ratio = 5, .gap = 0.05};
constexpr Margin kLateTimers = {.ratio = 5, .gap = 0.02};
constexpr Margin kManyErrors = {.ratio = 5, .gap = 0.5};
constexpr Margin kManyElections = {.ratio = 5, .gap = 0.05};
// A query runs away once it has worked for this long, and for so many times the usual time.
constexpr double kRunawaySecondsMin = 15, kRunawayRatio = 20;
constexpr double kMemoryShareMax = 0.9, kProcessorShareMax = 0.9;

// `observe` returns a sentence about the node without its subject, or an empty text.
Finding EachNode(const ClusterSigns& signs,
                 absl::FunctionRef<std::string(NodeId, const NodeSigns&)> observe) {
  Finding finding;
  for (const auto& [node, own] : signs.nodes) {
    const std::string observed = observe(node, own);
    if (observed.empty()) continue;
    finding.nodes.push_back(node);
    finding.evidence.push_back(StrCat("Node ", node, " ", observed, "."));
  }
  return finding;
}

NodeId FirstNode(const Finding& finding) {
  return finding.nodes.empty() ? NodeId() : finding.nodes.front();
}

std::string TimeAndUsual(const proto::Sign& sign) {
  return StrCat(TimeText(sign.recent()), ", and usually ", TimeText(sign.usual()));
}

std::string RateAndUsual(const proto::Sign& sign, std::string_view things) {
  return StrCat(NumberText(sign.recent()), " ", things, " a second, and usually ",
                NumberText(sign.usual()));
}

// A node that has just started has no baseline, so the other nodes stand in for it.
std::optional<double> SyncTimeOfOthers(const ClusterSigns& signs, NodeId but) {
  std::vector<double> times;
  for (const auto& [node, own] : signs.nodes) {
    if (node != but && own.has_sync_time()) times.push_back(own.sync_time().recent());
  }
  if (times.size() < 2) return std::nullopt;
  return capacity::Median(std::move(times));
}

std::string ObserveSlowDisk(const ClusterSigns& signs, NodeId node, const NodeSigns& own) {
  if (!own.has_sync_time() || IsAbove(own.logged_bytes(), kHeavyWrites)) return {};
  proto::Sign sync = own.sync_time();
  if (IsAbove(sync, kSlowSync)) return StrCat("syncs its log in ", TimeAndUsual(sync));
  std::string takes = StrCat("syncs its log in ", TimeText(sync.recent()));
  if (sync.recent() > kSyncSecondsMax) return takes;
  if (sync.has_usual()) return {};
  const std::optional<double> others = SyncTimeOfOthers(signs, node);
  if (!others) return {};
  sync.set_usual(*others);
  if (!IsAbove(sync, kSlowSync)) return {};
  return StrCat(takes, ", and the other nodes in ", TimeText(*others));
}

std::string ObserveRunawayQuery(NodeId /*node*/, const NodeSigns& own) {
  const NodeSigns::Query& query = own.query();
  const double seconds = static_cast<double>(query.ms()) / 1000;
  if (seconds < std::max(kRunawaySecondsMin, kRunawayRatio * own.query_time().usual())) return {};
  std::string text = StrCat("has worked on query ", query.id());
  if (!query.user().empty()) StrAppend(&text, " of the user ", query.user());
  StrAppend(&text, " for ", TimeText(seconds));
  if (own.query_time().has_usual())
    StrAppend(&text, "; its queries usually take ", TimeText(own.query_time().usual()));
  return text;
}

}  // namespace

Finding FindFullDisks(const ClusterSigns& signs) {
  Finding finding = EachNode(signs, [](NodeId, const NodeSigns& own) -> std::string {
    if (!own.refuses_updates()) return {};
    return StrCat("has ", BytesText(static_cast<double>(own.disk_free_bytes())), " free of ",
                  BytesText(static_cast<double>(own.disk_total_bytes())),
                  ", and refuses to add data");
  });
  finding.what = StrCat("The disk is full on ", NodesText(finding.nodes), ".");
  finding.advice =
      "Free space or enlarge the disk. The node then goes on without a restart. The forecast shows "
      "how fast each disk fills.";
  finding.command = "quadraft forecast";
  return finding;
}

Finding FindFillingDisks(const ClusterSigns& signs) {
  constexpr double kWarningSeconds = 6 * 3600;
  Finding finding = EachNode(signs, [&signs](NodeId node, const NodeSigns& own) -> std::string {
    const auto left = signs.seconds_until_full.find(node);
    // Zero says that the disk has recently been full, and not that it fills.
    if (own.refuses_updates() || left == signs.seconds_until_full.end() || left->second <= 0 ||
        left->second > kWarningSeconds)
      return {};
    return StrCat("has ", BytesText(static_cast<double>(own.disk_free_bytes())),
                  " free, which lasts about ", TimeText(left->second), " at the recent rate");
  });
  finding.what = StrCat("The disk will soon be full on ", NodesText(finding.nodes), ".");
  finding.advice = "Unless a load explains this, look for another program that writes to the disk.";
  finding.command = "quadraft forecast";
  return finding;
}

Finding FindSlowDisks(const ClusterSigns& signs) {
  Finding finding = EachNode(signs, [&signs](NodeId node, const NodeSigns& own) {
    return ObserveSlowDisk(signs, node, own);
  });
  finding.what = StrCat("The disk is slow on ", NodesText(finding.nodes), ".");
  if (finding.nodes.size() == signs.nodes.size()) {
    finding.advice = "Look for a backup, a compaction or another program that uses the disks.";
    finding.command = "quadraft tasks";
  } else {
    finding.advice = "Move the leaders away, and check the device and what else uses it.";
    finding.command = StrCat("quadraft node drain ", FirstNode(finding));
  }
  return finding;
}

Finding FindRunawayQueries(const ClusterSigns& signs) {
  Finding finding = EachNode(signs, ObserveRunawayQuery);
  if (finding.nodes.empty()) return finding;
  const auto query_of = [&signs](NodeId node) { return signs.nodes.at(node).query(); };
  const NodeId worst =
      std::ranges::max(finding.nodes, {}, [&](NodeId node) { return query_of(node).ms(); });
  finding.what = StrCat("A query runs far longer than usual on ", NodesText(finding.nodes), ".");
  finding.advice = "`quadraft queries --all` shows its text. Cancel it unless it is wanted.";
  finding.command = StrCat("quadraft queries cancel ", query_of(worst).id(), " --node ", worst);
  return finding;
}

Finding FindLowMemory(const ClusterSigns& signs) {
  Finding finding = EachNode(signs, [](NodeId, const NodeSigns& own) -> std::string {
    const auto limit = static_cast<double>(own.memory_limit_bytes());
    if (limit == 0 || own.memory_bytes().recent() < kMemoryShareMax * limit) return {};
    std::string text =
        StrCat("uses ", BytesText(own.memory_bytes().recent()), " of ", BytesText(limit));
    // The exact size of a query is only for users who may read all graphs.
    if (static_cast<double>(own.query().memory_bytes()) > limit / 10)
      StrAppend(&text, ", and query ", own.query().id(), " has over a tenth of that");
    return text;
  });
  finding.what = StrCat("Memory is nearly used up on ", NodesText(finding.nodes), ".");
  finding.advice =
      "Look for large queries, lower `queries-memory-mb` or `cache-mb`, or add memory.";
  finding.command = "quadraft queries --all";
  return finding;
}

Finding FindBusyProcessors(const ClusterSigns& signs) {
  Finding finding = EachNode(signs, [](NodeId, const NodeSigns& own) -> std::string {
    if (own.processor_share() > kProcessorShareMax)
      return StrCat("uses ", NumberText(100 * own.processor_share()), " % of its processors");
    if (!IsAbove(own.loop_delay(), kLateTimers)) return {};
    return StrCat("runs its timers late by ", TimeAndUsual(own.loop_delay()));
  });
  finding.what = StrCat("The processors cannot keep up on ", NodesText(finding.nodes), ".");
  finding.advice = "Find the costliest queries, and look for other programs on the machine.";
  finding.command = "quadraft queries shapes";
  return finding;
}

Finding FindSurges(const ClusterSigns& signs) {
  Finding finding = EachNode(signs, [](NodeId, const NodeSigns& own) -> std::string {
    // More work is worth a word only where it hurts.
    const bool hurts = IsAbove(own.query_time(), kSlowAnswers) ||
                       IsAbove(own.update_time(), kSlowAnswers) ||
                       IsAbove(own.sync_time(), kSlowSync);
    if (hurts && IsAbove(own.requests(), kSurgeOfRequests))
      return StrCat("gets ", RateAndUsual(own.requests(), "requests"));
    if (!hurts || !IsAbove(own.logged_bytes(), kHeavyWrites)) return {};
    return StrCat("logs ", BytesText(own.logged_bytes().recent()), " a second, and usually ",
                  BytesText(own.logged_bytes().usual()));
  });
  finding.what = StrCat("Far more work than usual slows down ", NodesText(finding.nodes), ".");
  finding.advice = "Find the client that sends it. The shapes show what is asked most.";
  finding.command = "quadraft queries shapes --sort calls";
  return finding;
}

Finding FindElections(const ClusterSigns& signs) {
  Finding finding = EachNode(signs, [](NodeId, const NodeSigns& own) -> std::string {
    if (!IsAbove(own.elections(), kManyElections)) return {};
    return StrCat("loses a leadership ", NumberText(60 * own.elections().recent()),
                  " times a minute without handing it over");
  });
  finding.what = "Leaders keep changing.";
  finding.advice = "Look for restarts, and check the network between the nodes.";
  finding.command = "quadraft events";
  return finding;
}

Finding FindErrors(const ClusterSigns& signs) {
  Finding finding = EachNode(signs, [](NodeId, const NodeSigns& own) -> std::string {
    if (!IsAbove(own.errors(), kManyErrors)) return {};
    return StrCat("fails ", RateAndUsual(own.errors(), "requests"));
  });
  finding.what = StrCat("More requests than usual fail on ", NodesText(finding.nodes), ".");
  finding.advice = "The shapes show which queries fail.";
  finding.command = "quadraft queries shapes --sort errors";
  return finding;
}

Finding FindSlowRequests(const ClusterSigns& signs) {
  Finding finding = EachNode(signs, [](NodeId, const NodeSigns& own) -> std::string {
    if (IsAbove(own.update_time(), kSlowAnswers))
      return StrCat("answers an update in ", TimeAndUsual(own.update_time()));
    if (!IsAbove(own.query_time(), kSlowAnswers)) return {};
    return StrCat("answers a query in ", TimeAndUsual(own.query_time()));
  });
  finding.what = StrCat("Requests are slower than usual on ", NodesText(finding.nodes), ".");
  finding.advice = "No cause is evident. The slowest requests may show one.";
  finding.command = "quadraft queries --all --slow";
  return finding;
}

// All operators share one diagnosis, so it leaves out the errors, which may have users' terms.
Finding FindStalledJobs(const ClusterSigns& signs) {
  Finding finding;
  for (const auto& [node, own] : signs.nodes) {
    if (!own.stalled_jobs().empty()) finding.nodes.push_back(node);
    for (const std::string& what : own.stalled_jobs())
      finding.evidence.push_back(StrCat("The job that ", what, " is stalled on node ", node, "."));
  }
  finding.what = StrCat("Background jobs are stalled on ", NodesText(finding.nodes), ".");
  finding.advice = "Remove the cause that the job's error names. The job then goes on by itself.";
  finding.command = "quadraft tasks";
  return finding;
}

Finding FindStoppedFeatures(const ClusterSigns& signs) {
  Finding finding;
  for (const StoppedFeature& stopped : signs.stopped) {
    finding.evidence.push_back(stopped.evidence);
    if (finding.command.empty()) finding.command = stopped.command;
  }
  finding.what = "Some work has stopped, and waits for an operator.";
  finding.advice = "This is usual after a restore or a recovery. Review each dataset.";
  return finding;
}

Finding FindUnenforcedShapes(const ClusterSigns& signs) {
  if (signs.unenforced_shapes.empty()) return {};
  Finding finding{
      .what = "Some stored SHACL shapes may not be enforced.",
      .advice = "Validate the data with those shapes, repair it, and store the shapes again.",
      .command = "quadraft validate --help"};
  for (const auto& [dataset, part] : signs.unenforced_shapes)
    finding.evidence.push_back(StrCat("In the dataset ", dataset, ", ", part, "."));
  return finding;
}

Finding FindFailingMasterKeys(const ClusterSigns& signs) {
  Finding finding;
  for (const auto& [node, error] : signs.failing_master_keys) {
    finding.nodes.push_back(node);
    finding.evidence.push_back(StrCat("Node ", node, " cannot unwrap its keyring: ", error, "."));
  }
  finding.what = StrCat("The master key fails on ", NodesText(finding.nodes), ".");
  finding.advice = "Such a node could not start again. Repair its key provider before it stops.";
  finding.command = "quadraft keys status";
  return finding;
}

}  // namespace quadraft::diagnosis
