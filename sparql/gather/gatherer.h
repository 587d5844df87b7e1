// Runs code that reads a ReadView over a dataset whose shards lie partly on other nodes.
//
//   Gatherer gatherer(options);
//   Gatherer::Work work = [state](const GatherRun& run) { return state->Read(*run.view); };
//   QR_CO_RETURN_IF_ERROR(co_await gatherer.Evaluate(std::move(work)));
//
// A scan cannot wait for the network. So the code runs over the quads that are at hand, the
// gatherer fetches what it has missed, and the code runs again. Only a run without a miss counts:
// the code must let nothing of any other run escape. Use a gatherer on the event loop.
#ifndef QUADRAFT_SPARQL_GATHER_GATHERER_H_
#define QUADRAFT_SPARQL_GATHER_GATHERER_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "core/base/task.h"
#include "sparql/engine.h"
#include "sparql/gather/shard_link.h"
#include "store/read/read_view.h"

namespace quadraft::sparql {

class ExecContext;
class Frontier;
struct GatheredData;
struct Pattern;
struct ReportedOperator;

// What one run works with. It may be handed to a worker.
struct GatherRun {
  std::shared_ptr<const store::ReadView> view;
  // The limits of the read, less what the fetched quads take. The time and the seed never change.
  QueryLimits limits;
  // Returns true once the run has missed quads, so that it will not count.
  std::function<bool()> missed;
};

class Gatherer {
 public:
  static constexpr uint64_t kRoundsMax = 100'000;

  // A worker calls this, so it must own what it touches. It must close its scans before it returns.
  using Work = std::function<Status(const GatherRun&)>;

  explicit Gatherer(GatherOptions options);

  const GatherOptions& options() const { return link_.options(); }

  // Announces the pattern that the runs evaluate, so that its closures are fetched by their
  // frontier (frontier.h) and its lookups early (look_ahead.h). A worker may call it between runs.
  void FollowClosuresOf(const Pattern& pattern);
  // Adds a line to a plan if a frontier has fetched any level.
  void DescribeFrontier(ReportedOperator* parent) const;

  // Repeats `work` until a run counts, and returns the status of that run. It may be called again
  // after a success, and keeps what it has fetched.
  Task<Status> Evaluate(Work work);

  // These two are for code that runs in several steps. BeginRun may be called from a worker.
  GatherRun BeginRun();
  // Returns true if the run counts. Otherwise it fetches the misses, for which all scans of the run
  // must be closed, and returns false.
  Task<StatusOr<bool>> EndRun();

  // Returns what counts the memory and the spill space of the read, for buffers of the caller.
  std::shared_ptr<ExecContext> budget() const;

  // Fragments share these with the runs (sparql/distributed/distributed_run.h).
  ShardLink& link() { return link_; }
  GatheredData& data() { return *data_; }

  // Publishes the memory and the spill space in use as the query's progress.
  void ShowProgress() const;

 private:
  ShardLink link_;
  const std::shared_ptr<GatheredData> data_;
  // This is null unless there are closures.
  std::shared_ptr<Frontier> frontier_;
  uint64_t runs_ = 0;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_GATHER_GATHERER_H_
