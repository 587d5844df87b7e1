// What the explorer looks at: a few operations over a few quads, and what may happen to them.
//
//   X:C:r=a:w=b  R:R:r=a  changes=1        a transaction that reads quad a and writes quad b, a read of a; a leader may change once
//
// An operation is NAME:KIND:r=QUADS:w=QUADS. Quads are a, b, c, one in each shard, or a0, a1, b0, b1 with quads=2. Kinds:
//   W  an update of one shard        R  a read of one shard's latest state        S  a read of a snapshot
//   C  a transaction whose read-only shards confirm, so that its anchor decides
//   P  a transaction whose read-only shards log their reads, so that it commits in parallel
// Settings, each 0 or 1 unless it says otherwise, are members of Scope.
#ifndef QUADRAFT_CORE_TXN_EXPLORER_SCOPE_H_
#define QUADRAFT_CORE_TXN_EXPLORER_SCOPE_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"

namespace quadraft::txn {

inline constexpr int kScopeQuadsMax = 6;
inline constexpr int kScopeOperationsMax = 6;

enum class OperationKind : char {
  kUpdate = 'W',
  kByDecision = 'C',
  kParallel = 'P',
  kLatestRead = 'R',
  kSnapshotRead = 'S'
};

struct ScopeOperation {
  std::string name;
  OperationKind kind = OperationKind::kUpdate;
  uint32_t reads = 0, writes = 0;  // Bits of quads.
  bool IsTransaction() const {
    return kind == OperationKind::kByDecision || kind == OperationKind::kParallel;
  }
};

struct Scope {
  std::vector<ScopeOperation> operations;
  int shards = 2;  // Follows from the quads that are named; at least 2.
  int quads = 1;   // In each shard: 1 or 2.
  // How many leaders may change, at any time, with any part of their proposals lost.
  int changes = 0;
  // Anybody may recover a transaction as soon as one of its prepares is in a log.
  int recovery = 1;
  int give_up = 0;     // A coordinator may give up at any time.
  int dead = 0;        // A coordinator may die at any time.
  int ask_anchor = 0;  // Snapshot reads may ask the anchors of prepared transactions.
  int deposed = 0;     // The leader before a change goes on in its belief.
  int slow = 0;        // Leaders' grants and promises to readers come a step before their use.
  int forget = 0;      // Outcomes may be forgotten once, at any time, up to the newest grant.

  bool Reads(int operation, int shard) const {
    return (operations[operation].reads & BitsOf(shard)) != 0;
  }
  bool Writes(int operation, int shard) const {
    return (operations[operation].writes & BitsOf(shard)) != 0;
  }
  uint32_t BitsOf(int shard) const { return ((1u << quads) - 1) << (shard * quads); }
  int all_quads() const { return shards * quads; }
};

StatusOr<Scope> ParseScope(std::string_view text);
// Every choice of `operations` operations on two shards with a quad each, up to swapping the shards: 23 kinds of operation, which are updates and
// reads of one shard, snapshot reads, and transactions with every set of reads and writes in both modes. 3 operations: 1,190 scopes.
std::vector<std::string> AllScopes(int operations);
std::string NameOfQuad(const Scope& scope, int quad);

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_EXPLORER_SCOPE_H_
