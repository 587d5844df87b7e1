// Keeps a copy of the dataset from the reader of changes of one node, for tests.
//
//   ChangeMirror mirror(&cluster, NodeId{1});
//   ASSERT_EQ(mirror.CatchUp(), OkStatus());
//   EXPECT_EQ(mirror.Difference(), "");
//
// The node must keep running, and the mirror must be destroyed before the cluster.
#ifndef QUADRAFT_NODE_TESTING_CHANGE_MIRROR_H_
#define QUADRAFT_NODE_TESTING_CHANGE_MIRROR_H_

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "node/testing/sim_cluster.h"
#include "node/txn/changes.h"

namespace quadraft::node {

class ChangeMirror {
 public:
  ChangeMirror(SimCluster* cluster, NodeId node) : cluster_(*cluster), node_(node) {}

  Changes& changes() { return cluster_.node(node_)->changes(); }
  Timestamp position() const { return position_; }
  size_t quads() const { return quads_.size(); }

  // Runs the world until `task` has ended on the mirror's node.
  template <typename T>
  StatusOr<T> Await(Task<StatusOr<T>> task) {
    const auto result = std::make_shared<std::optional<StatusOr<T>>>();
    Spawn(Keep(std::move(task), result));
    cluster_.world().RunUntilTrue([&] { return result->has_value(); }, seconds(60));
    return std::move(*result).value_or(DeadlineExceeded("the task has not ended"));
  }
  Timestamp Now() { return Await(changes().Now(Soon())).value_or(Timestamp()); }
  StatusOr<std::vector<Toggle>> Read(ChangesRequest request) {
    return Await(changes().ReadAll(std::move(request), SIZE_MAX));
  }

  // Applies one round of changes, up to `until` if that is set.
  Status CatchUp(std::optional<Timestamp> until = std::nullopt) {
    return Await(Round(until)).status();
  }
  // Applies one round after the other while the world runs, until Stop.
  void Follow() { Spawn(FollowUntilStopped()); }
  void Stop() {
    stops_ = true;
    cluster_.world().RunUntilTrue([this] { return !stops_; }, seconds(60));
  }

  // The next toggle must change the mirror, and its timestamp must not be below the last one.
  void Apply(const Toggle& toggle) {
    const std::string row = StrCat(toggle.quad.subject.value, ",", toggle.quad.object.value);
    const bool changed = toggle.added ? quads_.insert(row).second : quads_.erase(row) == 1;
    if (fault_.empty() && !changed) fault_ = StrCat("the toggle of ", row, " changes nothing");
    if (fault_.empty() && toggle.at < last_) fault_ = StrCat(toggle.at, " follows ", last_);
    last_ = toggle.at;
  }

  // Returns the first fault of a toggle, or how the mirror differs from the default graph. The
  // quads must differ in their subjects or objects.
  std::string Difference() {
    if (!fault_.empty()) return fault_;
    const std::string rows = cluster_.Select(node_, "SELECT ?s ?o { ?s ?p ?o }");
    const auto count = static_cast<size_t>(std::ranges::count(rows, '\n'));
    if (count != quads_.size()) return StrCat("the mirror has ", quads_.size(), " of ", count);
    std::set<std::string> stored;
    for (size_t at = 0; at < rows.size(); at = rows.find('\n', at) + 1)
      stored.insert(rows.substr(at, rows.find('\n', at) - at));
    return stored == quads_ ? "" : "the mirror has other quads";
  }

 private:
  template <typename T>
  static Task<void> Keep(Task<StatusOr<T>> task,
                         std::shared_ptr<std::optional<StatusOr<T>>> result) {
    *result = co_await std::move(task);
  }

  Env& env() { return cluster_.node(node_)->shards().system().env(); }
  MonotonicTime Soon() { return env().clock().Now() + seconds(10); }
  void Spawn(Task<void> task) {
    env().executor().Post(
        [this, task = std::move(task)]() mutable { tasks_.Spawn(std::move(task)); });
  }

  Task<StatusOr<size_t>> Round(std::optional<Timestamp> until) {
    if (!until) {
      QR_CO_ASSIGN_OR_RETURN(until, co_await changes().Now(Soon()));
    }
    ChangesRequest request{
        .since = position_, .until = until.value_or(position_), .order = ChangeOrder::kByTimestamp};
    QR_CO_ASSIGN_OR_RETURN(const std::vector<Toggle> toggles,
                           co_await changes().ReadAll(request, SIZE_MAX));
    for (const Toggle& toggle : toggles) Apply(toggle);
    position_ = request.until;
    co_return toggles.size();
  }

  Task<void> FollowUntilStopped() {
    while (!stops_) {
      (co_await Round(std::nullopt)).IgnoreError();
      co_await Sleep(env().executor(), milliseconds(1));
    }
    stops_ = false;
  }

  SimCluster& cluster_;
  const NodeId node_;
  Timestamp position_, last_;
  std::set<std::string> quads_;
  std::string fault_;
  bool stops_ = false;
  TaskScope tasks_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TESTING_CHANGE_MIRROR_H_
