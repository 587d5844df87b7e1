#include "tools/cli/partition/command.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <thread>
#include <utility>

#include "absl/strings/str_format.h"
#include "core/promql/parser.h"
#include "core/rdf/iri.h"
#include "tools/cli/common/cluster_client.h"
#include "tools/cli/common/partitioner_file.h"
#include "tools/cli/common/table.h"
#include "tools/cli/common/world.h"
#include "tools/cli/partition/change.h"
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

// Returns the exit code.
int ReadPlanningData(const PartitionOptions& options, PlanningData* data) {
  if (const Status checked = CheckPartitionOptions(options); !checked.ok())
    return Complain(checked);
  Status status = ReadQueryLogs(options, &data->workload);
  if (status.ok() && options.input.paths.empty()) {
    const int code = RunFlow(options.common,
                             [&](Env& env) { return ReadClusterOrComplain(env, options, data); });
    if (code != 0) return code;
  } else if (status.ok()) {
    status = ReadDataFiles(options, data);
  }
  if (!status.ok()) return Complain(status);
  if (data->share < 1) data->sample.MarkPartial();
  data->sample.Finish();
  PrintBasis(options, *data);
  return 0;
}

PlanningInput InputOf(const PartitionOptions& options, const PlanningData& data) {
  return {.sample = data.sample,
          .workload = data.workload,
          .shards = options.shards,
          .segments = options.segments,
          .subjects = data.share < 1 ? nullptr : &data.subjects,
          .predicates = &data.predicates};
}

StatusOr<PlannedPartitioner> ChooseAndWritePlan(const PartitionOptions& options,
                                                const PlanningData& data) {
  const std::string by = options.classes.empty() ? options.by : "classes";
  QR_ASSIGN_OR_RETURN(PlannedPartitioner chosen, ChoosePlan(InputOf(options, data), by));
  if (by.empty()) std::cout << "The best choice is " << LabelOfPlan(chosen) << ".\n";
  if (options.plan_file.empty()) return chosen;
  std::ofstream file(options.plan_file, std::ios::binary);
  if (!(file << EncodePartitionPlan(chosen.partitioner.plan()) << "\n" << std::flush))
    return FailedPrecondition(options.plan_file,
                              " could not be written; check its folder and the free space");
  return chosen;
}

int RunPlan(const PartitionOptions& options) {
  PlanningData data(options);
  if (const int code = ReadPlanningData(options, &data); code != 0) return code;
  if (const auto chosen = ChooseAndWritePlan(options, data); !chosen.ok())
    return Complain(chosen.status());
  if (options.plan_file.empty()) {
    std::cout << "Add -o FILE to write its plan.\n";
    return 0;
  }
  std::cout << "Start each founder with: --replicas 3 --shards " << options.shards
            << " --partitioner " << options.plan_file << "\n";
  if (options.input.paths.empty()) {
    std::cout << "Or change this cluster with: quadraft partition apply " << options.plan_file
              << " --shards " << options.shards << "\n";
  }
  return 0;
}

// Plans from the cluster, and applies the plan if it is clearly better than the present one.
int PlanAndApply(PartitionOptions options) {
  PresentPartitioning present;
  if (const int code = ReadPresentPartitioning(options, &present); code != 0) return code;
  if (!options.every.empty() && (present.changing || present.paused)) {
    std::cout << (present.changing ? "A change is under way" : "Moves for load are paused")
              << ", so nothing is planned now.\n";
    return 0;
  }
  if (!options.has_shards) options.shards = present.shards;
  if (options.shards < 2)
    return Complain(InvalidArgument("a plan needs two shards or more; give --shards N"));
  PlanningData data(options);
  if (const int code = ReadPlanningData(options, &data); code != 0) return code;
  const StatusOr<PlannedPartitioner> chosen = ChooseAndWritePlan(options, data);
  if (!chosen.ok()) return Complain(chosen.status());
  const PlannedPartitioner now = PredictPartitioner(InputOf(options, data), present.partitioner);
  std::cout << absl::StrFormat(
      "The present partitioner cuts %.1f %% of the links and %.1f %% of the stars, at a balance of "
      "%.2f.\n",
      100 * now.link_cut, 100 * now.star_cut, now.balance);
  // An operator who names the method wants it, whatever it gains.
  const bool named = options.every.empty() && !(options.by.empty() && options.classes.empty());
  const bool gains = chosen->balance <= PlannedPartitioner::kBalanceMax &&
                     chosen->Cost() <= now.Cost() - PlannedPartitioner::kGainMin;
  if (named || gains) {
    std::cout << std::flush;
    return ApplyPartitioner(options, chosen->partitioner, options.shards);
  }
  std::cout << "No plan gains ten percentage points over it, so the cluster keeps it.\n";
  return 0;
}

int PlanAndApplyAgainAndAgain(const PartitionOptions& options) {
  const std::chrono::milliseconds every(promql::ParseDuration(options.every).value_or(0));
  // A cluster that fails the first time is most likely misnamed. Later failures are passing ones.
  if (const int code = PlanAndApply(options); code != 0) return code;
  while (true) {
    std::cout << std::flush;
    std::this_thread::sleep_for(every);
    PlanAndApply(options);
  }
}

std::string MistakeInApply(const PartitionOptions& options) {
  constexpr int64_t kEveryMinMs = 1000;
  if (!options.every.empty() && promql::ParseDuration(options.every).value_or(0) < kEveryMinMs)
    return "--every takes a time with its unit, such as 30m, 12h or 7d";
  const std::vector<std::string>& plans = options.input.paths;
  if (plans.empty())
    return options.output == "json" ? "JSON needs a plan, because the comparison is text" : "";
  const bool makes_plan = !options.every.empty() || !options.by.empty() ||
                          !options.classes.empty() || !options.queries.empty() ||
                          !options.plan_file.empty();
  if (plans.size() == 1 && !makes_plan) return "";
  return "`partition apply` takes either one plan, or the flags with which it makes one";
}

}  // namespace

std::string MistakeIn(const PartitionOptions& options) {
  if (options.verb == "apply") return MistakeInApply(options);
  if (options.dry_run || !options.every.empty())
    return "--dry-run and --every belong to `partition apply`";
  if (options.verb == "plan") return options.shards < 2 ? "--shards: a plan needs two or more" : "";
  if (options.input.paths.empty() && options.plan_file.empty()) return "";
  return StrCat("`partition ", options.verb, "` takes no file");
}

int RunPartition(const PartitionOptions& options) {
  if (options.verb == "plan") return RunPlan(options);
  if (options.verb != "apply") return ShowOrCancelChange(options);
  if (options.input.paths.empty())
    return options.every.empty() ? PlanAndApply(options) : PlanAndApplyAgainAndAgain(options);
  const std::string& plan = options.input.paths.front();
  const StatusOr<Partitioner> partitioner = PartitionerNamed(plan);
  if (!partitioner.ok()) return Complain(Annotate(partitioner.status(), plan));
  return ApplyPartitioner(options, *partitioner, options.has_shards ? options.shards : 0);
}

}  // namespace quadraft::cli
