#include "tools/cli/partition/command.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iostream>

#include "absl/strings/str_format.h"
#include "tools/cli/common/table.h"
#include "tools/cli/common/world.h"
#include "tools/cli/partition/planner.h"

namespace quadraft::cli {
namespace {

// Hashing stays balanced whatever data comes later, so another kind must cut this much less.
constexpr double kGainOverHashMin = 0.1;

std::string LabelOfPlan(const PartitionPlan& plan) {
  if (plan.kind == PartitionPlan::Kind::kPrefix) return StrCat("prefix:", plan.segments);
  if (!plan.prefixes.empty()) return StrCat("locality (", plan.prefixes.size(), " prefixes)");
  if (!plan.families.empty()) return StrCat(plan.name(), " (", plan.families.size(), " families)");
  return std::string(plan.name());
}

void PrintPredictions(const std::vector<PlannedPartitioner>& plans) {
  const auto percent = [](double share) { return absl::StrFormat("%.1f %%", 100 * share); };
  std::vector<std::vector<std::string>> rows = {
      {"partitioner", "balance", "largest bucket", "links cut", "stars cut"}};
  for (const PlannedPartitioner& plan : plans) {
    rows.push_back({LabelOfPlan(plan.partitioner.plan()), absl::StrFormat("%.2f", plan.balance),
                    percent(plan.largest_bucket), percent(plan.link_cut), percent(plan.star_cut)});
  }
  PrintTable(std::cout, rows);
}

// Prints the predictions, with the hash partitioner first.
StatusOr<PlannedPartitioner> ChoosePlan(const PlanningInput& input, std::string_view by) {
  std::vector<PlannedPartitioner> plans;
  std::string notes;
  for (size_t kind = 0; kind < std::size(PartitionPlan::kKindNames); ++kind) {
    const std::string_view name = PartitionPlan::kKindNames[kind];
    if (kind > 0 && !by.empty() && by != name) continue;
    StatusOr<PlannedPartitioner> plan =
        PlanPartitioner(input, static_cast<PartitionPlan::Kind>(kind));
    if (plan.ok()) {
      plans.push_back(*std::move(plan));
    } else if (by.empty() && absl::IsFailedPrecondition(plan.status())) {
      StrAppend(&notes, "There is no ", name, " plan, because ", Message(plan.status()), ".\n");
    } else {
      return Annotate(plan.status(), StrCat("there is no ", name, " plan"));
    }
  }
  PrintPredictions(plans);
  std::cout << "\n" << notes;
  if (!by.empty()) return plans.back();
  const PlannedPartitioner best = std::ranges::min(plans, {}, &PlannedPartitioner::Cost);
  const bool pays = best.balance <= PlannedPartitioner::kBalanceMax &&
                    best.Cost() + kGainOverHashMin <= plans.front().Cost();
  return pays ? best : plans.front();
}

// A plan may replace only another plan, so that a slip destroys no data.
Status CheckPlanFile(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::is_regular_file(path, error)) return OkStatus();
  std::string text(PartitionPlan::kBytesMax + 1, '\0');
  std::ifstream file(path, std::ios::binary);
  text.resize(static_cast<size_t>(file.read(text.data(), std::ssize(text)).gcount()));
  if (Partitioner::Parse(text).ok()) return OkStatus();
  return InvalidArgument("-o ", path, ": this file exists and is not a plan; name another one");
}

Status PlanFromFiles(const PartitionOptions& options) {
  QR_RETURN_IF_ERROR(CheckPlanFile(options.plan_file));
  QR_ASSIGN_OR_RETURN(const Inputs inputs, Inputs::Find(options.input));
  Workload workload;
  for (const std::string& path : options.queries) {
    std::ifstream file(path, std::ios::binary);
    QR_RETURN_IF_ERROR(Annotate(workload.Read(file), "--queries " + path));
  }
  DataSample sample(options.sample);
  QR_RETURN_IF_ERROR(ReadAllQuads(inputs, [&sample](rdf::Quad&& quad) {
    sample.Add(quad);
    return OkStatus();
  }));
  sample.Finish();
  if (sample.seen() == 0)
    return InvalidArgument("the files have no quads; name the data that the cluster will hold");
  std::cout << "These predictions for " << options.shards << " shards rest on "
            << sample.quads().size() << " of " << sample.seen() << " quads and on "
            << workload.queries << " queries.\n";
  if (workload.skipped > 0)
    std::cout << workload.skipped
              << " entries of the logs have no complete query, and were left out.\n";
  std::cout << "\n";
  QR_ASSIGN_OR_RETURN(const PlannedPartitioner chosen,
                      ChoosePlan({sample, workload, options.shards, options.segments}, options.by));
  const PartitionPlan& plan = chosen.partitioner.plan();
  if (options.by.empty()) std::cout << "The best choice is " << LabelOfPlan(plan) << ".\n";
  if (options.plan_file.empty()) {
    std::cout << "Add -o FILE to write its plan.\n";
    return OkStatus();
  }
  std::ofstream file(options.plan_file, std::ios::binary);
  if (!(file << EncodePartitionPlan(plan) << "\n" << std::flush))
    return FailedPrecondition(options.plan_file,
                              " could not be written; check its folder and the free space");
  std::cout << "Start each founder with: --replicas 3 --shards " << options.shards
            << " --partitioner " << options.plan_file << "\n";
  return OkStatus();
}

}  // namespace

int RunPartition(const PartitionOptions& options) {
  const Status status = PlanFromFiles(options);
  return status.ok() ? 0 : Complain(status);
}

}  // namespace quadraft::cli
