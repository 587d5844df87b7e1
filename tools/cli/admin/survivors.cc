#include "tools/cli/admin/survivors.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <iterator>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "core/env/replace_file.h"
#include "net/env/epoll_env.h"
#include "tools/cli/common/table.h"
#include "tools/cli/common/world.h"

namespace quadraft::cli {
namespace {

using SurvivorReports = std::vector<proto::SurvivorReport>;

// A report has some tens of bytes for each shard.
constexpr uintmax_t kSurvivorReportBytesMax = 64u << 20;

StatusOr<SurvivorReports> ReadSurvivorReports(const std::vector<std::string>& paths) {
  SurvivorReports reports;
  for (const std::string& path : paths) {
    std::error_code error;
    const uintmax_t size = std::filesystem::file_size(path, error);
    if (error) return InvalidArgument(path, " cannot be read: ", error.message());
    std::ifstream file(path, std::ios::binary);
    if (!file) return InvalidArgument(path, " cannot be opened");
    std::string bytes;
    if (size <= kSurvivorReportBytesMax) bytes.assign(std::istreambuf_iterator<char>(file), {});
    StatusOr<proto::SurvivorReport> report = node::DecodeSurvivorReport(bytes);
    if (!report.ok()) return InvalidArgument(path, ": ", Message(report.status()));
    reports.push_back(*std::move(report));
  }
  return reports;
}

Status CheckOwnReport(const proto::SurvivorReport& own, const SurvivorReports& reports) {
  const auto given = std::ranges::find(reports, own.node(), &proto::SurvivorReport::node);
  if (given == reports.end()) {
    return InvalidArgument("the report of node ", own.node(),
                           " is missing: --with takes those of all survivors, this one included");
  }
  if (given->SerializeAsString() == own.SerializeAsString()) return OkStatus();
  return FailedPrecondition("the folder of node ", own.node(),
                            " has changed since its report was written; nothing was changed now. "
                            "Unless it was recovered with these reports already, write new reports "
                            "on all survivors, and repeat this command on each");
}

template <typename Ids>
std::string JoinedIds(const Ids& ids) {
  std::string text;
  for (const auto id : ids) StrAppend(&text, text.empty() ? "" : ", ", id);
  return text;
}

void PrintSystemPlan(const node::SystemRecoveryPlan& plan, const SurvivorReports& reports) {
  std::vector<std::vector<std::string>> rows = {
      {"NODE", "SYSTEM LOG ENDS AT", "TERM", "KNOWN AS COMMITTED", "REPLICAS"}};
  for (const proto::SurvivorReport& report : reports) {
    rows.push_back({StrCat(report.node()), StrCat(report.system().last()),
                    StrCat(report.system().last_term()), StrCat(report.system().commit()),
                    StrCat(report.replicas_size())});
  }
  PrintTable(std::cout, rows);
  std::cout << "Node " << plan.leader << " becomes the only voter of the system group. Changes of "
            << "accounts and settings that it lacks are lost.\n";
  if (!plan.lost.empty())
    std::cout << "These nodes are barred and decommissioned: " << JoinedIds(plan.lost) << ".\n";
  if (!plan.without_majority.empty()) {
    std::cout << "These shards will need `quadraft shard recover`: "
              << JoinedIds(plan.without_majority) << ".\n";
  }
  if (!plan.without_replica.empty()) {
    std::cout << "No survivor has these shards, so their data is LOST unless you restore a backup "
              << "instead: " << JoinedIds(plan.without_replica) << ".\n";
  }
}

}  // namespace

int WriteSurvivorReport(const node::QuorumLossRecovery& survivor, const FolderOptions& options) {
  const StatusOr<proto::SurvivorReport> report = survivor.Report();
  if (!report.ok()) return Complain(report.status());
  // Reading a pipe or a terminal would block.
  StatusOr<SurvivorReports> replaced;
  if (std::error_code error; std::filesystem::is_regular_file(options.report, error))
    replaced = ReadSurvivorReports({options.report});
  std::ofstream file(options.report, std::ios::binary | std::ios::trunc);
  file << node::EncodeSurvivorReport(*report);
  file.close();
  if (!file) return Complain(InvalidArgument(options.report, " could not be written"));
  if (replaced.ok() && replaced->front().node() != report->node()) {
    std::cerr << "quadraft: " << options.report << " held the report of node "
              << replaced->front().node() << "; write that one again, under another name\n";
  }
  std::cout << "Wrote the report of node " << survivor.id() << " to " << options.report
            << ". Leave the node stopped, copy the reports of all survivors to each, and run:\n"
            << "  quadraft recover --data " << options.data << " --with REPORT...\n";
  return 0;
}

Task<int> RecoverWithOthers(Env& env, node::QuorumLossRecovery& survivor,
                            const FolderOptions& options) {
  const StatusOr<proto::SurvivorReport> own = survivor.Report();
  if (!own.ok()) co_return Complain(own.status());
  const StatusOr<SurvivorReports> reports = ReadSurvivorReports(options.with);
  if (!reports.ok()) co_return Complain(reports.status());
  if (const Status fits = CheckOwnReport(*own, *reports); !fits.ok()) co_return Complain(fits);
  const StatusOr<node::SystemRecoveryPlan> plan = node::PlanSystemRecovery(*reports);
  if (!plan.ok()) co_return Complain(plan.status());
  PrintSystemPlan(*plan, *reports);
  if (!options.yes) {
    std::cout << "Nothing was changed. Run this with --yes on every survivor, with the same "
                 "reports.\n";
    co_return 0;
  }
  // The name comes first, so that the new leader can never reach a node of the old cluster.
  const auto named =
      ReplaceFile(env.disk(), "", std::string(net::kClusterNameFile), plan->cluster_name);
  if (!named.ok()) co_return Complain(named.status());
  if (plan->leader == survivor.id()) {
    const Status led = co_await survivor.LeadSystemGroup(*plan);
    if (!led.ok()) co_return Complain(led);
  }
  std::cout << "Node " << survivor.id() << " now belongs to the cluster " << plan->cluster_name
            << ", which refuses the lost nodes. Do the same on the other\nsurvivors, and start "
            << "them all, without the old --cluster-name. New nodes join with the new name.\n";
  co_return 0;
}

}  // namespace quadraft::cli
