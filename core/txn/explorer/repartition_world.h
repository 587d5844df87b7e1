// The states and events of the model of repartition.h.
//
// Each Raft group is one atomic state, and what a shard logs is one event. Transactions follow ADR
// 0018 in outline: one has committed once all its participants have logged a prepare, and any node
// may make a participant without a prepare log a refusal. The drivers keep no state, so their
// crashes are only delays. What they have sent stays under way while the world changes.
#ifndef QUADRAFT_CORE_TXN_EXPLORER_REPARTITION_WORLD_H_
#define QUADRAFT_CORE_TXN_EXPLORER_REPARTITION_WORLD_H_

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "core/txn/explorer/history.h"
#include "core/txn/explorer/plain_model.h"
#include "core/txn/explorer/repartition.h"

namespace quadraft::txn::repartition {

inline constexpr int kQuads = 3, kBuckets = 2, kOperations = RepartitionScope::kOperationsMax;
inline constexpr int kInternalQuad = 2;
// These are the two generations.
inline constexpr int kSources = 0, kTargets = 1;
inline constexpr int kBucketOfQuad[2][kQuads] = {{0, 1, 0}, {1, 0, 0}};

// Timestamps and attempts count from 1, and 0 stands for none.
using Stamp = uint8_t;
using Attempt = uint8_t;
// This has the timestamp at which each writer has written each quad. Writer 0 has loaded all quads
// at timestamp 1, and writer i + 1 is operation i.
using Rows = std::array<std::array<Stamp, kQuads>, kOperations + 1>;

enum class Vote : uint8_t { kNone, kPrepared, kCommitted, kAborted };
struct Outcome {
  Vote vote = Vote::kNone;
  Stamp stamp = 0;
};

// These side tables belong to a bucket's number, whatever the partitioner is.
struct Tables {
  std::array<Outcome, kOperations> outcomes{};
  // This is 1 once an update of the session at this bucket has committed.
  uint8_t session_used = 0;
};

struct Shard {
  Rows rows{};
  Tables tables;
  // The shard has no versions below the horizon, and writes only above the floor.
  Stamp horizon = 0, floor = 0;
  // A source turns prepares away while it is closed, and has logged Freeze or Thaw for an attempt.
  Attempt closed = 0, frozen = 0, thawed = 0;
  uint8_t rounds = 0, deleted = 0;
  // A target has imported each source up to a cursor, and the source's seal of an attempt.
  std::array<Stamp, kBuckets> cursors{};
  std::array<Attempt, kBuckets> seals{};
  // A target serves from this timestamp on, and its leader remembers only later writes.
  Stamp activated = 0;
};

// An import is under way if `until` is set. It is a seal if `attempt` is set.
struct Import {
  uint8_t source = 0, target = 0;
  Stamp since = 0, until = 0;
  Attempt attempt = 0;
  Rows rows{};
  Tables tables;
};

enum class Phase : uint8_t { kNone, kCopying, kFreezing, kSwitched, kCancelled };

struct Client {
  ClientView view;
  Stamp snapshot = 0;
  // This is the generation by which the client's node computes buckets.
  uint8_t generation = 0;
  // This is the set of the quads that it has read.
  uint8_t read = 0;
  uint8_t sent_prepares = 0;
};

struct Feed {
  Stamp until = 0;
  uint8_t generation = 0, bucket = 0;
  Rows rows{};
};

struct State {
  std::array<std::array<Shard, kBuckets>, 2> shards{};
  // These three are the record in the system group.
  Phase phase = Phase::kNone;
  Attempt attempt = 0;
  Stamp base = 0;
  Stamp oracle = 1;
  // These messages are under way: a Freeze for each source, the decision, and imports.
  std::array<Attempt, kBuckets> freezes{};
  Attempt ordered = 0, decision = 0;
  std::array<std::array<Import, kBuckets>, kBuckets> imports{};
  Import duplicate;
  uint8_t timeouts = 0, duplicates = 0;
  std::array<Client, kOperations> clients{};
  Feed feed;
  // Only the checks read these: all rows that were written, and each quad's newest read.
  Rows written{};
  std::array<Stamp, kQuads> read_at{};
};

struct Setting {
  RepartitionScope faults;
  Scope scope;
};

class Model : public PlainModel<State> {
 public:
  explicit Model(const Setting& setting)
      : faults_(setting.faults), scope_(setting.scope), order_(setting.scope) {}

  State Initial() const;
  std::string Stuck(const State& state) const;

 private:
  using enum RepartitionBug;

  bool Has(RepartitionBug bug) const { return faults_.bug == bug; }
  int operations() const { return static_cast<int>(scope_.operations.size()); }

  void OfferEvents() override;
  std::string Check(const State& next) override;
  std::string CheckRows(const State& state) const;
  std::string CheckClients(const State& state);

  // These are in repartition_protocol.cc.
  void DriverEvents();
  void DecisionEvents();
  void SourceEvents(int source);
  void CopyEvents(int source);
  void ReadSource(int source, Stamp until, Attempt attempt, State& next);
  void ImportEvents();
  void ApplyImport(const Import& import, State& next) const;
  void TargetEvents(int target);
  Stamp OldestHeldByClients() const;

  // These are in repartition_clients.cc.
  bool Serves(int generation, int bucket) const;
  bool Accepts(int generation, int bucket, int routed_by) const;
  bool MayRefresh(int generation) const;
  uint32_t Locked(const Shard& shard, int bucket, Stamp until) const;
  bool IsParticipant(int operation, int bucket) const;
  Outcome Verdict(int operation) const;
  bool Conflicts(int operation, const Shard& shard, int bucket) const;
  void ClientEvents(int operation);
  void ReadEvents(int operation, int quad);
  void ParticipantEvents(int operation, int generation, int bucket);
  void Commit(int operation, int bucket, Stamp stamp, Shard& shard, State& next);
  void FeedEvents();

  const RepartitionScope& faults_;
  const Scope& scope_;
  SerialOrder order_;
};

inline int ServingGeneration(const State& state) {
  return state.phase == Phase::kSwitched ? kTargets : kSources;
}

// Returns the set of the quads that a generation puts into a bucket.
inline uint32_t QuadsOfBucket(int generation, int bucket) {
  uint32_t quads = 0;
  for (int quad = 0; quad < kQuads; ++quad)
    quads |= kBucketOfQuad[generation][quad] == bucket ? 1u << quad : 0;
  return quads;
}

// Returns the rows of a set of quads in the interval (since, until].
Rows RowsBetween(const Rows& rows, uint32_t quads, Stamp since, Stamp until);
// Rows are toggles, so one that is added twice is gone.
void Toggle(const Rows& rows, Rows* into);

inline const char* NameOfGeneration(int generation) {
  return generation == kSources ? "source " : "target ";
}

}  // namespace quadraft::txn::repartition

#endif  // QUADRAFT_CORE_TXN_EXPLORER_REPARTITION_WORLD_H_
