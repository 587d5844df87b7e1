#include "node/query/query_resources.h"

#include <algorithm>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "sparql/gather/shard_link.h"
#include "sparql/planner/plan_memory.h"

namespace quadraft::node {

sparql::QueryLimits QueryResources::Limits(Env& env, MonotonicTime deadline) const {
  sparql::QueryLimits limits;
  limits.clock = &env.clock();
  limits.deadline = deadline;
  const RuntimeSettings& now = rules->Now();
  const bool bounded = !QR_MUTANT("query-memory-not-bounded");
  limits.memory_bytes_max = bounded ? now.query_memory_bytes_max : SIZE_MAX;
  if (bounded) limits.pool = memory;
  limits.spill_bytes_max = now.query_spill_bytes_max;
  if (now.query_spill_bytes_max > 0) limits.spill = spill;
  if (SIM_MAYBE("early-spill")) limits.spill_from_bytes = 0;
  limits.helpers = helpers;
  limits.observe_operators = observe_operators;
  limits.indexes = indexes;
  limits.has_older_nodes = has_older_nodes;
  limits.ontologies = ontologies;
  limits.always_searches = rules->Switch("always-search");
  limits.now = env.clock().WallNow();
  return limits;
}

void QueryResources::ConfigureFragments(sparql::GatherOptions* options) const {
  options->plan_memory = std::exchange(options->limits.plan_memory, nullptr);
  options->pushes = options->pushes && rules->Switch("query-pushdown");
  const auto* const joins = std::ranges::find(sparql::kJoinStrategyNames, rules->Value("query-joins").front());
  if (joins != std::end(sparql::kJoinStrategyNames))
    options->joins = static_cast<sparql::JoinStrategy>(joins - sparql::kJoinStrategyNames);
  options->estimates = estimates;
  if (fragment_cache == nullptr) return;
  const size_t cache_bytes = rules->Number("fragment-cache-mb") << 20;
  fragment_cache->SetBytesMax(cache_bytes);
  if (cache_bytes > 0) options->cache = fragment_cache;
}

std::shared_ptr<sparql::PlanMemory> QueryResources::PlanMemoryFor(const sparql::Query& query, const DatasetView& dataset) const {
  if (plan_memories == nullptr || query.entailment != sparql::Entailment::kSimple || !rules->Switch("query-learning")) return nullptr;
  return plan_memories->For(dataset.rights == nullptr ? nullptr : &dataset.rights->graphs);
}

std::shared_ptr<const sparql::OperatorObserver> OperatorObserverOf(const Metrics& metrics) {
  static_assert(kOperatorClassNames.size() == sparql::kOperatorClasses);
  return std::make_shared<const sparql::OperatorObserver>(
      [histograms = metrics.operator_seconds](sparql::OperatorClass of, Duration time) { (*histograms)[static_cast<size_t>(of)].Observe(time); });
}

void Narrow(const auth::Limits& by, const Clock& clock, sparql::QueryLimits* limits) {
  if (by.memory_mb != 0) {
    const size_t bytes = static_cast<size_t>(by.memory_mb) << 20;
    limits->LowerTo(bytes, bytes, sparql::LimitSource::kRoles);
  }
  if (by.seconds != 0) limits->deadline = std::min(limits->deadline, clock.Now() + seconds(by.seconds));
}

}  // namespace quadraft::node
