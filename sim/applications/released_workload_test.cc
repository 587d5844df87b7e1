// No scenario uses DatasetsWorkload, but a release has offered it to other workspaces.
#include <gtest/gtest.h>

#include <memory>

#include "sim/applications/datasets_workload.h"
#include "sim/explore/cluster_scenario.h"
#include "sim/explore/run.h"

namespace quadraft::sim {
namespace {

class ReleasedScenario : public ClusterScenario {
 public:
  explicit ReleasedScenario(const ScenarioContext& context) : ClusterScenario(context) {
    Add<DatasetsWorkload>(DatasetsWorkloadOptions());
  }
};

TEST(ReleasedWorkloadTest, DatasetsWorkloadStillRuns) {
  ScenarioRow row = *FindScenario("datasets");
  row.make = [](const ScenarioContext& context) -> std::unique_ptr<Scenario> {
    return std::make_unique<ReleasedScenario>(context);
  };
  const auto tape = std::make_shared<Tape>(DrawTape({.scenario = "datasets"}));
  tape->scenario = &row;
  const RunReport report = RunScenario({.tape = tape});
  EXPECT_EQ(report.violation, "");
  EXPECT_NE(report.operations.find("drop"), std::string::npos) << report.operations;
}

}  // namespace
}  // namespace quadraft::sim
