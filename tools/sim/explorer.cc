#include "tools/sim/explorer.h"

#include <map>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/env/random.h"
#include "sim/explore/scenario.h"
#include "sim/explore/short_tape.h"
#include "tools/sim/workers.h"

namespace quadraft::sim {

ExploreResult Explore(const ExploreOptions& options) {
  const ScenarioRow* const scenario = FindScenario(options.run.scenario);
  QR_CHECK(scenario != nullptr) << options.run.scenario;
  const std::vector<const FaultRow*> kinds = KindsNamed(options.run.faults);
  Random random(options.seed, "explorer");
  Workers workers(options.jobs);
  std::map<uint64_t, Tape> under_way;
  ExploreResult result;
  const int64_t before = ProcessCpuUs();
  const auto spent = [&] { return workers.cpu_us() + ProcessCpuUs() - before; };
  while (result.violation.empty() && spent() < options.cpu_us_max) {
    if (workers.idle() > 0) {
      Tape tape = DrawShortTape(scenario, options.run.mutants, kinds, random);
      for (const auto& [name, value] : options.run.settings) (void)tape.settings.Set(name, value);
      workers.Start(result.runs, {.tape = tape});
      under_way.emplace(result.runs++, std::move(tape));
      continue;
    }
    const Workers::Done done = workers.Await();
    const auto tape = under_way.find(done.id);
    if (!done.report.violation.empty()) {
      result.violation = done.report.violation;
      result.tape = FormatTape(tape->second);
    }
    under_way.erase(tape);
  }
  workers.Abandon();
  result.cpu_us = spent();
  return result;
}

}  // namespace quadraft::sim
