// The whole of a small cluster as one value, and everything that can happen next in it.
//
// The machines of core/txn run as they are; this file moves their messages, applies their logs and watches. A request that was ever sent may be
// delivered at any time and any number of times, so that every loss, delay and repetition is among the successors. Answers that stand in a
// log are delivered at once: a later delivery leads to nothing that a later delivery of what follows from it would not lead to.
// A shard is its log: one copy of the state, of which followers lag behind. Its leader proposes into a queue that is applied in order.
#ifndef QUADRAFT_CORE_TXN_EXPLORER_WORLD_H_
#define QUADRAFT_CORE_TXN_EXPLORER_WORLD_H_

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "core/base/hash.h"
#include "core/txn/coordinator.h"
#include "core/txn/explorer/history.h"
#include "core/txn/explorer/scope.h"
#include "core/txn/participant.h"
#include "core/txn/replica_read.h"

namespace quadraft::txn {

// Immutable parts are shared between states; each state replaces what an event has changed.
struct ShardState {
  struct Row {
    uint8_t writer;  // As in QuadValues.
    Timestamp timestamp;
  };
  struct Entry {
    Participant::Ticket ticket = 0;  // Zero: of an earlier leader.
    int operation = 0;
    Timestamp timestamp;                            // Of an update of this shard alone.
    std::shared_ptr<const TransactionEntry> entry;  // Null for such an update.
  };
  struct Barrier {  // Of a latest read.
    Participant::LatestRead read;
    std::optional<LogIndex> index;
  };
  int number = 0;  // Equal states of two shards are not one: their logs are for different ranges.
  TransactionTable table;
  Participant leader;
  LogIndex applied;
  std::vector<Entry> queue;                    // Proposed, not applied.
  std::vector<std::vector<Row>> rows;          // Of each quad, in the order of the log.
  std::map<int, Participant::Ticket> latched;  // Updates that wait for a grant, by operation.
  std::map<int, Barrier> barriers;             // By operation.
  std::optional<Timestamp> coming;             // A grant on its way to the leader.
  std::map<int, LogIndex> promised;            // Where snapshot reads may read, by operation.
  Timestamp resolved;                          // The highest that the table ever said.
  Hash128 print;
  void SetPrint();
};

struct OperationState {
  enum class Phase : uint8_t { kIdle, kOpen, kProposed, kCommitting, kDone, kFailed };
  int number = 0;
  Phase phase = Phase::kIdle;
  uint8_t after = 0;      // Operations that were done when it began.
  uint8_t read_from = 0;  // Shards.
  Timestamp grant;
  QuadValues values{};
  std::optional<ReplicaRead> reader;  // Of a latest read.
  std::optional<Coordinator> coordinator;
  std::optional<Recovery> recovery;  // Somebody else's.
  std::vector<ShardRequest> sent;    // By coordinator or recovery, each once.
  Hash128 print;
  void SetPrint();
};

struct WorldState {
  Timestamp highest;            // Grant.
  int changes = 0, forget = 0;  // Left.
  std::vector<std::shared_ptr<const ShardState>> shards, deposed;
  std::vector<std::shared_ptr<const OperationState>> operations;
};

class World {
 public:
  explicit World(Scope scope);

  struct Event {
    WorldState next;
    Hash128 print;
    std::string violation;  // Empty when all is well.
    std::string text;       // When asked for.
  };
  using Emit = absl::FunctionRef<void(Event&&)>;

  WorldState Initial() const;
  static Hash128 Print(const WorldState& state);
  // Every state that is one event away, but for this very state.
  void Successors(const WorldState& state, bool with_text, Emit emit);
  // Of a state without successors: what waits for ever. Empty: everything has come to its end.
  std::string Stuck(const WorldState& state) const;
  // Between two levels of a search: what no state of the next one uses is freed.
  void ForgetShared();

 private:
  using Phase = OperationState::Phase;
  class Step;  // One event in the making.

  // Events of one part of the world.
  void StepShard(int shard);
  void StepGrant(int shard);
  void StepOperation(int operation);
  void Begin(int operation);
  void StepUpdate(int operation);
  void StepLatestRead(int operation);
  void StepSnapshot(int operation);
  void ReadSnapshot(int operation, int shard);
  void StepCommit(int operation);
  void Deliver(int operation, const ShardRequest& request);
  void DeliverToDeposed(int operation, const ShardRequest& request);
  void ChangeLeader(int shard, size_t survivors);

  // Parts of events.
  static Timestamp Grant(Step* step);
  void Propose(Step* step, int shard, ShardState::Entry entry) const;
  void ProposeUpdate(Step* step, int operation, int shard, Participant::Ticket ticket) const;
  void ApplyFirst(Step* step, int shard);
  void AddRow(Step* step, int shard, int quad, int writer, Timestamp timestamp) const;
  void ReadRows(Step* step, int operation, int shard, std::optional<Timestamp> snapshot,
                const ReplicaRead& reader) const;
  bool MayRead(const ShardState& shard, ReplicaRead* reader) const;
  void StartCommit(Step* step, int operation) const;
  void Answer(Step* step, int operation, const ShardRequest& request,
              const ShardAnswer& answer) const;
  void DeliverFacts(Step* step, int operation);
  void Finish(Step* step, int operation, Phase phase);
  void CheckOutcomes(Step* step, int operation) const;
  void End(Step* step);  // Says so to `emit_`, unless nothing has changed.

  bool RowsChanged(const ShardState& shard, const std::vector<ReadPattern>& reads, Timestamp after,
                   std::optional<Timestamp> up_to) const;
  TransactionId IdOf(int operation, Timestamp grant) const;
  int OnlyShardOf(int operation) const;
  static int ShardOf(const BucketRange& range) { return static_cast<int>(range.begin); }
  static BucketRange RangeOf(int shard) {
    return {static_cast<uint32_t>(shard), static_cast<uint32_t>(shard) + 1};
  }
  const std::string& name(int operation) const { return scope_.operations[operation].name; }

  const Scope scope_;
  SerialOrder order_;
  // By operation and shard: what it reads and writes there.
  std::vector<std::vector<Prepare>> parts_;
  absl::flat_hash_map<Hash128, std::shared_ptr<const ShardState>> shared_shards_;
  absl::flat_hash_map<Hash128, std::shared_ptr<const OperationState>> shared_operations_;
  // Of the call of Successors.
  const WorldState* now_ = nullptr;
  Hash128 now_print_;
  bool with_text_ = false;
  const Emit* emit_ = nullptr;
};

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_EXPLORER_WORLD_H_
