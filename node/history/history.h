// Logs the marks that translate times into timestamps (node/txn/marks.h), and holds the versions
// that the setting `history` asks for.
//
// Each node watches its own replicas. A second after one of them has applied a write above the
// newest mark, the leader of the system group takes a fresh timestamp and logs it with the time. A
// node with a shard that the leader may lack sends it a hint. Nothing runs while nothing is
// written, and an update pays only for one comparison.
//
// The hold follows from the marks alone, so it is the same after a restart and on a new replica.
// Use this on the event loop only.
#ifndef QUADRAFT_NODE_HISTORY_HISTORY_H_
#define QUADRAFT_NODE_HISTORY_HISTORY_H_

#include <cstdint>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "node/cluster/leader_job.h"
#include "node/feature/context.h"
#include "node/feature/feature.h"
#include "node/txn/marks.h"

namespace quadraft::node {

extern const Feature kHistoryFeature;

class History : public Service {
 public:
  static constexpr Duration kMarkInterval = seconds(1);
  // Every node applies each mark, so a cluster with many nodes logs fewer.
  static constexpr Duration kLargeMarkInterval = seconds(5);
  static constexpr Duration kMarkTimeout = seconds(2);
  // The pause between attempts doubles up to this while no mark can be logged.
  static constexpr Duration kRetryPauseMax = seconds(16);
  // The hold advances in this many steps for each length of the history.
  static constexpr int kHoldSteps = 64;

  explicit History(const FeatureContext& context);
  ~History() override;

  void Start() override;
  void OnShardsChanged() override;
  std::optional<Timestamp> HeldFrom() override;
  void ForgetErased() override;
  void AddGauges(std::vector<Gauge>* out) const override;
  void AddStatus(JsonObject* status) const override;

 private:
  Marks marks() const { return Marks(context_.records()); }
  Duration interval() const;

  void NoteRecords();
  void Watch(Shard& shard);
  void CountAllAsWritten();
  // `seen` is the digest that the state had at the last call.
  void NoteState(const store::GraphState& state, Hash128* seen);
  void OnHint(std::string_view bytes, RpcEndpoint::Reply reply);
  bool IsMarkDue() const;
  void WakeIfDue(Duration pause);
  // The leader logs marks, and every other node sends hints.
  Task<StatusOr<Duration>> Step();
  Task<Status> LogMark();
  Task<void> SendHints(Duration pause);

  Task<void> AwaitMarks();
  // Returns the time from which the history must be kept, before it is rounded to a step.
  WallTime HistoryBegin(Duration length) const;

  const FeatureContext& context_;
  LeaderJob& job_;
  bool started_ = false;
  std::set<GroupId> watched_;
  // The newest write of the local replicas, and the newest one that another node has reported.
  Timestamp written_, hinted_;
  // A mark covers the writes up to this timestamp.
  Timestamp marked_;
  // The leader cannot know that this node needs a mark, even if it has all shards.
  bool must_hint_ = false;
  // SendHints is running.
  bool hinting_ = false;
  // As the leader, this node logs its next mark at this time.
  std::optional<MonotonicTime> mark_at_;
  uint64_t logged_ = 0;

  // The newest mark, and when this node first saw it.
  std::optional<Mark> newest_;
  MonotonicTime newest_seen_;
  // This node has applied the marks and settings that were committed when it started.
  bool knows_marks_ = false;
  // This fires when the hold may pass the next mark.
  TimerId hold_timer_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HISTORY_HISTORY_H_
