// The first state of the model, and the checks of every state.
#include "core/txn/explorer/repartition.h"

#include <algorithm>
#include <utility>

#include "core/txn/explorer/repartition_world.h"
#include "core/txn/explorer/search.h"

namespace quadraft::txn {
namespace repartition {

Rows RowsBetween(const Rows& rows, uint32_t quads, Stamp since, Stamp until) {
  Rows found{};
  for (size_t writer = 0; writer < rows.size(); ++writer) {
    for (int quad = 0; quad < kQuads; ++quad) {
      const Stamp stamp = rows[writer][quad];
      if ((quads >> quad & 1) != 0 && since < stamp && stamp <= until) found[writer][quad] = stamp;
    }
  }
  return found;
}

void Toggle(const Rows& rows, Rows* into) {
  for (size_t writer = 0; writer < rows.size(); ++writer) {
    for (int quad = 0; quad < kQuads; ++quad) (*into)[writer][quad] ^= rows[writer][quad];
  }
}

State Model::Initial() const {
  State state;
  state.written[0].fill(1);
  for (int bucket = 0; bucket < kBuckets; ++bucket) {
    Shard& source = state.shards[kSources][bucket];
    source.rows = RowsBetween(state.written, QuadsOfBucket(kSources, bucket), 0, 1);
    source.horizon = source.floor = 1;
  }
  return state;
}

void Model::OfferEvents() {
  for (int operation = 0; operation < operations(); ++operation) ClientEvents(operation);
  if (faults_.feed) FeedEvents();
  DriverEvents();
  ImportEvents();
  for (int bucket = 0; bucket < kBuckets; ++bucket) {
    SourceEvents(bucket);
    CopyEvents(bucket);
    TargetEvents(bucket);
  }
}

std::string Model::Check(const State& next) {
  std::string violation = CheckRows(next);
  return violation.empty() ? CheckClients(next) : violation;
}

std::string Model::CheckRows(const State& state) const {
  const int generation = ServingGeneration(state);
  for (int bucket = 0; bucket < kBuckets; ++bucket) {
    if (state.shards[generation][bucket].rows !=
        RowsBetween(state.written, QuadsOfBucket(generation, bucket), 0, UINT8_MAX))
      return StrCat(NameOfGeneration(generation), bucket, " has other rows than were committed");
  }
  return "";
}

std::string Model::CheckClients(const State& state) {
  std::array<int, kBuckets> commits_of_session{};
  bool answered = false;
  for (int i = 0; i < operations(); ++i) {
    const ScopeOperation& operation = scope_.operations[i];
    const ClientView::State told = state.clients[i].view.state;
    const bool has_written = std::ranges::max(state.written[i + 1]) > 0;
    if (has_written && told == ClientView::State::kFailed)
      return StrCat(operation.name, " has written, and its client was told that it failed");
    if (has_written && operation.home >= 0 && ++commits_of_session[operation.home] > 1)
      return "two copies of an update in a session have committed";
    answered |= told != now_->clients[i].view.state;
  }
  if (!answered) return "";
  std::vector<ClientView> views(operations());
  for (int i = 0; i < operations(); ++i) views[i] = state.clients[i].view;
  return order_.Exists(views) ? "" : "the answers have no serial order";
}

std::string Model::Stuck(const State& state) const {
  if (state.phase != Phase::kSwitched && state.phase != Phase::kCancelled)
    return "the attempt cannot end without a timeout";
  for (const Shard& shard : state.shards[ServingGeneration(state)]) {
    if (shard.closed != 0 || shard.frozen != 0) return "a source never serves again";
  }
  for (int i = 0; i < operations(); ++i) {
    const ScopeOperation& operation = scope_.operations[i];
    const ClientView::State told = state.clients[i].view.state;
    if (told == ClientView::State::kOpen) return StrCat(operation.name, " never ends");
    for (int quad = 0; quad < kQuads && told == ClientView::State::kDone; ++quad) {
      if ((operation.writes >> quad & 1) != 0 && state.written[i + 1][quad] == 0)
        return StrCat("a write of ", operation.name, " was acknowledged and is lost");
    }
  }
  return faults_.feed && state.feed.bucket < kBuckets ? "the feed never ends" : "";
}

}  // namespace repartition

StatusOr<ExploreResult> ExploreRepartition(const RepartitionScope& scope,
                                           const ExploreLimits& limits) {
  repartition::Setting setting{.faults = scope};
  QR_ASSIGN_OR_RETURN(setting.scope, ParseScope(scope.operations));
  if (scope.operations.find(" quads=") != std::string::npos ||
      setting.scope.operations.size() > RepartitionScope::kOperationsMax)
    return InvalidArgument("the model has the quads a, b and c, and at most three operations");
  for (const ScopeOperation& operation : setting.scope.operations) {
    if (operation.kind != OperationKind::kParallel &&
        operation.kind != OperationKind::kSnapshotRead)
      return InvalidArgument(operation.name, ": the model has only the kinds P and S");
    if (operation.home >= repartition::kBuckets)
      return InvalidArgument(operation.name, ": the home of a session is a or b");
  }
  const auto [least, most] = std::minmax({scope.rounds, scope.timeouts, scope.duplicates});
  if (least < 0 || most > 2) return InvalidArgument("rounds, timeouts and duplicates are 0 to 2");
  return SearchModel<repartition::Model>(setting, limits);
}

}  // namespace quadraft::txn
