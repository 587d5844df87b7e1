#include "tools/cli/partition/command.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <utility>

#include "absl/strings/str_format.h"
#include "core/rdf/iri.h"
#include "tools/cli/common/cluster_client.h"
#include "tools/cli/common/table.h"
#include "tools/cli/common/world.h"
#include "tools/cli/partition/cluster_source.h"

namespace quadraft::cli {
namespace {

// What the command has read from files or from a cluster.
struct PlanningData {
  explicit PlanningData(const PartitionOptions& options)
      : sample(options.sample), subjects({options.subjects, options.classes}) {}

  rdf::Reader::QuadHandler Handler() {
    return [this](rdf::Quad&& quad) {
      sample.Add(quad);
      subjects.Add(quad);
      predicates.Add(quad);
      return OkStatus();
    };
  }

  Workload workload;
  DataSample sample;
  SubjectGraph subjects;
  PredicateSets predicates;
  // This is the share of a cluster's subjects that was read.
  double share = 1;
};

std::string LabelOfPlan(const PlannedPartitioner& planned) {
  const PartitionPlan& plan = planned.partitioner.plan();
  const std::string& method = planned.method;
  if (plan.kind == PartitionPlan::Kind::kPrefix) return StrCat("prefix:", plan.segments);
  if (!plan.prefixes.empty()) return StrCat("locality (", plan.prefixes.size(), " prefixes)");
  if (!plan.families.empty()) return StrCat(method, " (", plan.families.size(), " families)");
  if (plan.kind != PartitionPlan::Kind::kSubjects) return method;
  return StrCat(method, " (", (EncodePartitionPlan(plan).size() + 999) / 1000, " kB)");
}

void PrintPredictions(const std::vector<PlannedPartitioner>& plans) {
  const auto percent = [](double share) { return absl::StrFormat("%.1f %%", 100 * share); };
  std::vector<std::vector<std::string>> rows = {
      {"partitioner", "balance", "largest bucket", "links cut", "stars cut"}};
  for (const PlannedPartitioner& plan : plans) {
    rows.push_back({LabelOfPlan(plan), absl::StrFormat("%.2f", plan.balance),
                    percent(plan.largest_bucket), percent(plan.link_cut), percent(plan.star_cut)});
  }
  PrintTable(std::cout, rows);
}

// Prints the predictions, with the hash partitioner first.
StatusOr<PlannedPartitioner> ChoosePlan(const PlanningInput& input, std::string_view by) {
  std::vector<PlannedPartitioner> plans;
  std::string notes;
  for (const std::string_view method : kPlanMethods) {
    if (by.empty() ? method == "classes" : method != by && method != "hash") continue;
    StatusOr<PlannedPartitioner> plan = PlanByMethod(input, method);
    if (plan.ok()) {
      notes += plan->notes;
      plans.push_back(*std::move(plan));
    } else if (by.empty() && absl::IsFailedPrecondition(plan.status())) {
      StrAppend(&notes, "There is no ", method, " plan, because ", Message(plan.status()), ".\n");
    } else {
      return Annotate(plan.status(), StrCat("there is no ", method, " plan"));
    }
  }
  PrintPredictions(plans);
  std::cout << "\n" << notes;
  return by.empty() ? BestPlan(plans) : plans.back();
}

// A plan may replace only another plan, so that a slip destroys no data.
Status CheckPlanFile(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::is_regular_file(path, error)) return OkStatus();
  std::string text(PartitionPlan::kRedactedBytesMax + 1, '\0');
  std::ifstream file(path, std::ios::binary);
  text.resize(static_cast<size_t>(file.read(text.data(), std::ssize(text)).gcount()));
  if (Partitioner::Parse(text).ok()) return OkStatus();
  return InvalidArgument("-o ", path, ": this file exists and is not a plan; name another one");
}

Status CheckPartitionOptions(const PartitionOptions& options) {
  // The variable names a cluster for all commands, and does not keep this one from reading files.
  const char* const usual = std::getenv("QUADRAFT_ENDPOINT");
  if (!options.input.paths.empty() && options.common.endpoint != ClientCommon().endpoint &&
      (usual == nullptr || options.common.endpoint != usual)) {
    return InvalidArgument(
        "name either files or --endpoint; to plan files with the counts of a cluster, give "
        "--queries the output of `quadraft queries shapes -o json`");
  }
  if (!options.classes.empty() && !options.by.empty() && options.by != "classes")
    return InvalidArgument("--class does not go with --by ", options.by, "; leave one of them out");
  for (const std::string& iri : options.classes) {
    if (!rdf::IsAbsoluteIri(iri))
      return InvalidArgument("--class ", iri, ": expected a whole IRI without angle brackets");
  }
  return CheckPlanFile(options.plan_file);
}

Status ReadQueryLogs(const PartitionOptions& options, Workload* workload) {
  for (const std::string& path : options.queries) {
    std::ifstream file(path, std::ios::binary);
    QR_RETURN_IF_ERROR(Annotate(workload->Read(file), "--queries " + path));
  }
  return OkStatus();
}

Status ReadDataFiles(const PartitionOptions& options, PlanningData* data) {
  QR_ASSIGN_OR_RETURN(const Inputs inputs, Inputs::Find(options.input));
  QR_RETURN_IF_ERROR(ReadAllQuads(inputs, data->Handler()));
  if (data->sample.seen() > 0) return OkStatus();
  return InvalidArgument("the files have no quads; name the data that the cluster will hold");
}

// Logs that the user has named take the place of the cluster's counts.
Task<Status> ReadRunningCluster(Env& env, const PartitionOptions& options, PlanningData* data) {
  QR_CO_ASSIGN_OR_RETURN(std::vector<std::string> endpoints,
                         ParseEndpoints(options.common.endpoint));
  ClusterSource source(env, std::move(endpoints), options.common);
  if (options.queries.empty()) {
    const Status counted = co_await source.ReadCounts(&data->workload);
    QR_CO_RETURN_IF_ERROR(
        Annotate(counted, "cannot read the counts of queries (--queries can replace them)"));
  }
  rdf::Reader::QuadHandler handler = data->Handler();
  const StatusOr<double> share = co_await source.ReadQuads(options.read_quads, std::move(handler));
  QR_CO_RETURN_IF_ERROR(Annotate(share.status(), "cannot read the quads"));
  data->share = *share;
  if (data->sample.seen() > 0) co_return OkStatus();
  co_return InvalidArgument("the cluster has sent no quads; load it first, or name RDF files");
}

Task<int> ReadClusterOrComplain(Env& env, const PartitionOptions& options, PlanningData* data) {
  const Status status = co_await ReadRunningCluster(env, options, data);
  co_return status.ok() ? 0 : ComplainOfRead(status);
}

void PrintBasis(const PartitionOptions& options, const PlanningData& data) {
  std::cout << "These predictions for " << options.shards << " shards rest on "
            << data.sample.quads().size() << " of " << data.sample.seen() << " quads and on "
            << data.workload.queries << " queries.\n";
  if (data.share < 1)
    std::cout << absl::StrFormat("The shards have sent %.3g %% of their subjects.\n",
                                 100 * data.share);
  if (data.workload.skipped > 0)
    std::cout << data.workload.skipped
              << " entries of the logs have no complete query, and were left out.\n";
  if (data.share == 1 && data.subjects.subjects().size() > options.subjects)
    std::cout << "The data has more subjects than a table may place (--subjects).\n";
  std::cout << "\n";
}

Status ChooseAndWritePlan(const PartitionOptions& options, PlanningData* data) {
  if (data->share < 1) data->sample.MarkPartial();
  data->sample.Finish();
  PrintBasis(options, *data);
  const PlanningInput input{.sample = data->sample,
                            .workload = data->workload,
                            .shards = options.shards,
                            .segments = options.segments,
                            .subjects = data->share < 1 ? nullptr : &data->subjects,
                            .predicates = &data->predicates};
  const std::string by = options.classes.empty() ? options.by : "classes";
  QR_ASSIGN_OR_RETURN(const PlannedPartitioner chosen, ChoosePlan(input, by));
  if (by.empty()) std::cout << "The best choice is " << LabelOfPlan(chosen) << ".\n";
  if (options.plan_file.empty()) {
    std::cout << "Add -o FILE to write its plan.\n";
    return OkStatus();
  }
  std::ofstream file(options.plan_file, std::ios::binary);
  if (!(file << EncodePartitionPlan(chosen.partitioner.plan()) << "\n" << std::flush))
    return FailedPrecondition(options.plan_file,
                              " could not be written; check its folder and the free space");
  std::cout << "Start each founder with: --replicas 3 --shards " << options.shards
            << " --partitioner " << options.plan_file << "\n";
  return OkStatus();
}

}  // namespace

int RunPartition(const PartitionOptions& options) {
  if (const Status checked = CheckPartitionOptions(options); !checked.ok())
    return Complain(checked);
  PlanningData data(options);
  Status status = ReadQueryLogs(options, &data.workload);
  if (status.ok() && options.input.paths.empty()) {
    const int code = RunFlow(options.common,
                             [&](Env& env) { return ReadClusterOrComplain(env, options, &data); });
    if (code != 0) return code;
  } else if (status.ok()) {
    status = ReadDataFiles(options, &data);
  }
  if (status.ok()) status = ChooseAndWritePlan(options, &data);
  return status.ok() ? 0 : Complain(status);
}

}  // namespace quadraft::cli
