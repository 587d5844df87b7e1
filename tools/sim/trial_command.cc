// quadraft-sim trial: the fixed trials of an elastic cluster (sim/explore/elastic_trials.h), and
// the scores of the doctor and the forecasts.
#include <iostream>
#include <utility>

#include "sim/explore/elastic_trials.h"
#include "tools/sim/arguments.h"
#include "tools/sim/commands.h"
#include "tools/sim/scores.h"

namespace quadraft::sim {
namespace {

constexpr uint64_t kDefaultScaleNodes = 100;
constexpr uint64_t kDefaultScoredSeeds = 24, kScoredSeedsMax = 1'000'000;

struct TrialRequest {
  std::string name;
  uint64_t seed = 1, nodes = 0, seeds = 0;

  bool is_scored() const { return name == "doctor" || name == "forecast"; }
};

StatusOr<TrialRequest> ParseTrial(Arguments arguments) {
  TrialRequest request;
  QR_ASSIGN_OR_RETURN(request.seed, arguments.Number("--seed", 1, UINT64_MAX));
  QR_ASSIGN_OR_RETURN(request.nodes, arguments.Number("--nodes", 0, kScaleNodesMax));
  QR_ASSIGN_OR_RETURN(request.seeds, arguments.Number("--seeds", 0, kScoredSeedsMax));
  request.name = arguments.Word().value_or("");
  QR_RETURN_IF_ERROR(arguments.Done());
  if (request.seeds != 0 && !request.is_scored())
    return InvalidArgument("--seeds goes with the trials doctor and forecast only");
  if (request.seeds == 0) request.seeds = kDefaultScoredSeeds;
  if (request.name == "zone-loss" || request.is_scored()) {
    if (request.nodes == 0) return request;
    return InvalidArgument("the trial ", request.name, " has a fixed size: leave out --nodes");
  }
  if (request.name != "scale") {
    return InvalidArgument("there is no trial '", request.name,
                           "': name scale, zone-loss, doctor or forecast");
  }
  if (request.nodes == 0) request.nodes = kDefaultScaleNodes;
  if (request.nodes >= kScaleNodesMin) return request;
  return InvalidArgument("--nodes is ", kScaleNodesMin, " to ", kScaleNodesMax, ", not ",
                         request.nodes);
}

}  // namespace

int RunTrial(std::vector<std::string> args) {
  const StatusOr<TrialRequest> request = ParseTrial(Arguments(std::move(args)));
  if (!request.ok()) {
    std::cerr << "quadraft-sim: " << Message(request.status()) << '\n';
    return 2;
  }
  if (request->is_scored()) {
    const bool met =
        (request->name == "doctor" ? ScoreDoctor : ScoreForecasts)(request->seed, request->seeds);
    std::cout << "trial=" << request->name << " seed=" << request->seed
              << " seeds=" << request->seeds << " verdict=" << (met ? "ok" : "VIOLATION") << '\n';
    return met ? 0 : 1;
  }
  const StatusOr<std::string> measured =
      request->name == "scale" ? RunScaleTrial(request->seed, static_cast<int>(request->nodes))
                               : RunZoneLossTrial(request->seed);
  if (!measured.ok()) std::cout << "VIOLATION " << Message(measured.status()) << '\n';
  std::cout << "trial=" << request->name << " seed=" << request->seed
            << (measured.ok() ? StrCat(" ", *measured, " verdict=ok") : " verdict=VIOLATION")
            << '\n';
  return measured.ok() ? 0 : 1;
}

}  // namespace quadraft::sim
