// A scope says what the explorer examines: a few operations over a few quads, and the faults that
// may happen to them. For example,
//
//   X:C:r=a:w=b  R:R:r=a  changes=1
//
// has a transaction that reads quad a and writes quad b, a read of a, and up to one leader change.
//
// An operation is written NAME:KIND:r=QUADS:w=QUADS. The quads are a, b and c, one in each shard,
// or a0, a1, b0 and b1 with quads=2. The kinds are:
//   W  an update of one shard
//   R  a read of one shard's latest state
//   S  a read of a snapshot
//   C  a transaction whose read-only shards confirm, so that its anchor decides; with three
//      participants its heads are abridged
//   P  a transaction whose read-only shards log their reads, so that it commits in parallel
// The settings are members of Scope. Each is 0 or 1 unless its comment says otherwise.
//
// Each letter is also a bucket, so shards can split and merge between letters. For example,
//
//   X:P:w=a:s=b  Y:P:w=a:s=b  joined=1 splits=1
//
// begins with one shard that holds a and b, and may split it. `s=b` puts a transaction into the
// session whose home is bucket b. Transactions of one session are copies of the same update, so at
// most one of them may take effect.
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
  // These are bit masks of quads.
  uint32_t reads = 0, writes = 0;
  // The home bucket of the operation's session, or -1 if it has none.
  int home = -1;
  bool IsTransaction() const {
    return kind == OperationKind::kByDecision || kind == OperationKind::kParallel;
  }
};

struct Scope {
  std::vector<ScopeOperation> operations;
  // The number of buckets follows from the letters that are named, and is at least 2. Unless
  // `joined` is set, each bucket begins as a shard of its own.
  int shards = 2;
  // The number of quads in each shard is 1 or 2.
  int quads = 1;
  // The number of leader changes. Each may happen at any time and lose any part of the old leader's
  // proposals.
  int changes = 0;
  // Any node may recover a transaction as soon as one of its prepares is in a log.
  int recovery = 1;
  // A coordinator may give up at any time.
  int give_up = 0;
  // A coordinator may die at any time.
  int dead = 0;
  // Snapshot reads may ask the anchors of prepared transactions.
  int ask_anchor = 0;
  // A deposed leader goes on believing that it leads.
  int deposed = 0;
  // A leader receives its timestamps, and closes timestamps for readers, one step before they are
  // used.
  int slow = 0;
  // Outcomes may be forgotten once, at any time, up to the oracle's newest timestamp.
  int forget = 0;
  // The number of buckets, up to 2, that begin in the same shard as bucket a.
  int joined = 0;
  // The numbers of splits and merges, up to 2 each. They may begin at any time and in any order.
  int splits = 0, merges = 0;
  // The number of splits or merges, up to 2, that may time out without a reason and thaw.
  int thaws = 0;

  bool has_cuts() const { return splits + merges > 0; }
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
// Returns every choice of `operations` operations on two shards with one quad each, up to swapping
// the shards. There are 23 kinds of operation: updates and reads of one shard, snapshot reads, and
// transactions with every set of reads and writes in both modes. Three operations give 1,190
// scopes.
std::vector<std::string> AllScopes(int operations);
// Returns the scopes of AllScopes, each with a split, with a merge, and with both in either order.
std::vector<std::string> AllScopesWithCuts(int operations);
std::string NameOfQuad(const Scope& scope, int quad);

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_EXPLORER_SCOPE_H_
