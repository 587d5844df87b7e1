// A real store for tests of the engine's fast paths. It holds the same history once in one state
// and once in three shards, in small blocks and several runs.
#ifndef QUADRAFT_SIM_ORACLE_FAST_PATHS_VERSIONED_STORE_H_
#define QUADRAFT_SIM_ORACLE_FAST_PATHS_VERSIONED_STORE_H_

#include <array>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "sparql/engine.h"
#include "sparql/parser/parser.h"
#include "sparql/testing/whole_answer.h"
#include "store/index/union_view.h"
#include "store/state/graph_state_testing.h"

namespace quadraft::sim::oracle {

using StoreView = std::shared_ptr<const store::ReadView>;

class VersionedStore {
 public:
  explicit VersionedStore(uint32_t block_rows)
      : kv_(store::KvStore::Open(env_, "state", store::KvOptions::Small()).value()) {
    const store::GraphState::Options options{
        .index = {.recent_rows_max = size_t{4} * block_rows, .block_rows = block_rows}};
    for (size_t i = 0; i < states_.size(); ++i)
      states_[i] = store::GraphState::Open(*kv_, GroupId(i + 1), options).value();
  }

  // Makes the next version. The first one has the number 1.
  void Apply(const txn::WriteSet& writes) {
    std::array<txn::WriteSet, 4> parts = {writes};
    for (const rdf::Quad& quad : writes.deletes) parts[ShardOf(quad)].deletes.push_back(quad);
    for (const rdf::Quad& quad : writes.inserts) parts[ShardOf(quad)].inserts.push_back(quad);
    ++version_;
    for (size_t i = 0; i < states_.size(); ++i)
      QR_CHECK(states_[i]->Apply(std::vector{store::MakeEntry(version_, parts[i])}).ok());
    if (version_ % 3 == 0) env_.RunUntilIdle();
  }

  uint64_t version() const { return version_; }

  StoreView ViewAt(uint64_t version, bool sharded) const {
    const Timestamp at(version);
    if (!sharded) return states_[0]->ViewAt(at).value();
    std::vector<store::UnionView::Part> parts;
    for (uint32_t i = 1; i < states_.size(); ++i)
      parts.push_back({states_[i]->ViewAt(at).value(), (i - 1) * kShardBuckets});
    return std::make_shared<store::UnionView>(std::move(parts), at);
  }

 private:
  static constexpr uint32_t kShardBuckets = store::kBucketCount / 3 + 1;

  static size_t ShardOf(const rdf::Quad& quad) {
    return 1 + store::BucketOf(rdf::TermFingerprint(quad.subject)) / kShardBuckets;
  }

  store::MemoryEnv env_;
  const std::unique_ptr<store::KvStore> kv_;
  std::array<std::unique_ptr<store::GraphState>, 4> states_;  // The first has all quads.
  uint64_t version_ = 0;
};

using sparql::WholeAnswer;

inline StatusOr<std::string> AnswerOf(const std::string& query, const StoreView& view,
                                      const sparql::QueryLimits& limits,
                                      sparql::ResultFormat format = sparql::ResultFormat::kTsv) {
  QR_ASSIGN_OR_RETURN(sparql::Query parsed, sparql::ParseQuery(query, {}));
  return WholeAnswer(sparql::StartQuery(std::move(parsed), view, format, limits));
}

inline std::string PlanOf(const std::string& query, const StoreView& view,
                          const sparql::QueryLimits& limits) {
  const StatusOr<std::string> plan = WholeAnswer(sparql::StartExplain(
      sparql::ParseQuery(query, {}).value(), view, sparql::ExplainForm::kText, limits));
  return plan.ok() ? *plan : ToString(plan.status());
}

// The switches of FastPaths, for tests that turn them on or off one by one.
inline constexpr std::array kFastPathSwitches = {
    &sparql::FastPaths::column_scans,  &sparql::FastPaths::column_expressions,
    &sparql::FastPaths::ordered_plans, &sparql::FastPaths::semi_joins,
    &sparql::FastPaths::pruning,       &sparql::FastPaths::dense_keys,
    &sparql::FastPaths::early_answers, &sparql::FastPaths::direct_lookups};

}  // namespace quadraft::sim::oracle

#endif  // QUADRAFT_SIM_ORACLE_FAST_PATHS_VERSIONED_STORE_H_
