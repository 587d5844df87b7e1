// Models a whole small cluster as one value, and enumerates everything that can happen next in it.
//
// The state machines of core/txn run unchanged. The model moves their messages, applies their logs
// and checks the invariants. A request that was ever sent may be delivered at any time and any
// number of times, so the successors cover every loss, delay and repetition. Answers that are facts
// in a log are delivered at once, because delaying one reaches no state that delaying the resulting
// requests would not reach.
//
// A shard is modelled by its log and one copy of the state, which followers lag behind. Its leader
// proposes into a queue that is applied in order.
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

// States share their immutable parts. Each state replaces only the parts that an event changed.
struct ShardState {
  struct Row {
    // The writer is encoded as in QuadValues.
    uint8_t writer;
    Timestamp timestamp;
  };
  struct Entry {
    // The ticket is zero if an earlier leader proposed the entry.
    Participant::Ticket ticket = 0;
    int operation = 0;
    // The timestamp of a single-shard update.
    Timestamp timestamp;
    // This is null for a single-shard update.
    std::shared_ptr<const TransactionEntry> entry;
  };
  // The read barrier of a read of the latest state.
  struct Barrier {
    Participant::LatestRead read;
    std::optional<LogIndex> index;
  };
  // The number keeps equal states of two shards apart, because their logs are for different ranges.
  int number = 0;
  TransactionTable table;
  Participant leader;
  LogIndex applied;
  // The entries that are proposed and not yet applied.
  std::vector<Entry> queue;
  // The rows of each quad, in the order of the log.
  std::vector<std::vector<Row>> rows;
  // The updates that wait for a timestamp from the oracle, by operation.
  std::map<int, Participant::Ticket> latched;
  // The read barriers, by operation.
  std::map<int, Barrier> barriers;
  // A timestamp that is on its way from the oracle to the leader.
  std::optional<Timestamp> coming;
  // The index from which each snapshot read may read, by operation.
  std::map<int, LogIndex> promised;
  // The highest resolved timestamp that the table ever reported.
  Timestamp resolved;
  Hash128 print;
  void SetPrint();
};

struct OperationState {
  enum class Phase : uint8_t { kIdle, kOpen, kProposed, kCommitting, kDone, kFailed };
  int number = 0;
  Phase phase = Phase::kIdle;
  // A bit mask of the operations that were done when this one began.
  uint8_t after = 0;
  // A bit mask of the shards that the operation has read.
  uint8_t read_from = 0;
  Timestamp grant;
  QuadValues values{};
  // This is set for a read of the latest state.
  std::optional<ReplicaRead> reader;
  std::optional<Coordinator> coordinator;
  // A recovery that another node than the coordinator runs.
  std::optional<Recovery> recovery;
  // The requests that the coordinator or the recovery has sent, without duplicates.
  std::vector<ShardRequest> sent;
  Hash128 print;
  void SetPrint();
};

struct WorldState {
  // The highest timestamp that the oracle has allocated.
  Timestamp highest;
  // How many more leader changes and Forget events may happen.
  int changes = 0, forget = 0;
  std::vector<std::shared_ptr<const ShardState>> shards, deposed;
  std::vector<std::shared_ptr<const OperationState>> operations;
};

class World {
 public:
  explicit World(Scope scope);

  struct Event {
    WorldState next;
    Hash128 print;
    // This is empty if the event violates nothing.
    std::string violation;
    // Describes the event if the caller asked for text.
    std::string text;
  };
  using Emit = absl::FunctionRef<void(Event&&)>;

  WorldState Initial() const;
  static Hash128 Print(const WorldState& state);
  // Emits every state that is one event away from `state` and differs from it.
  void Successors(const WorldState& state, bool with_text, Emit emit);
  // Describes what waits for ever in a state without successors. The result is empty if every
  // operation has ended.
  std::string Stuck(const WorldState& state) const;
  // Frees the shared parts that no state of the next level uses. Call it between two levels of a
  // search.
  void ForgetShared();

 private:
  using Phase = OperationState::Phase;
  // An event that is being built.
  class Step;

  // Each of these generates the events of one part of the world.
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

  // These are the building blocks of events.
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
  // Passes the event to `emit_`, unless nothing has changed.
  void End(Step* step);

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
  // What each operation reads and writes in each shard, indexed by operation and then by shard.
  std::vector<std::vector<Prepare>> parts_;
  absl::flat_hash_map<Hash128, std::shared_ptr<const ShardState>> shared_shards_;
  absl::flat_hash_map<Hash128, std::shared_ptr<const OperationState>> shared_operations_;
  // These describe the current call of Successors.
  const WorldState* now_ = nullptr;
  Hash128 now_print_;
  bool with_text_ = false;
  const Emit* emit_ = nullptr;
};

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_EXPLORER_WORLD_H_
