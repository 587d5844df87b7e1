// Every kind of key in the node's key-value store, one place. The first byte is the kind. Drawn in
// store/FORMAT.md.
//
//   'D'                                              -> dropped rows (varint)     store/state/term_collector.h
//   'E' block (8)                                    -> a packed block of terms   of a dense store
//   'P'                                              -> a plan as JSON        core/shard/partitioner.h
//   'T'                                              -> a filter              store/dictionary/datatype_filter.h
//   'a' space (4) transaction                        -> what became of it     core/txn/transaction_table.h
//   'b' space (4) run (4)                            -> a list of files       store/kv/run_table.h
//   'b' space (4) run (4) permutation (1) block (4)  -> a block of rows       store/runs/block.h
//   'c' space (4) run (4) serial (8) number (4)      -> a value of a companion store/companions
//   'd' fingerprint (16)                             -> ids (8 each)          of before runs of fingerprints
//   'e' block (8)                                    -> a block of terms      dictionary: id to term
//   'f' space (4) run (4) [piece (4)]                -> filter                of a run's quads
//   'g' group (8)                                    -> state of the group    store/state
//   'i' space (4) run (4) permutation (1)            -> fences                first ids of each block
//   'j' space (4) run (4) serial (8)                 -> the head of a companion store/companions
//   'k' space (4)                                    -> next run (4)          store/runs/shared_runs.h
//   'k' space (4) 'h'                                -> horizon (8)           of a space without runs
//   'm'                                              -> next space (4)
//   'n'                                              -> next sequence, first in blocks (8 each, little-endian)
//   'o' space (4) run (4)                            -> its holders           store/runs/shared_runs.h
//   'p' group (8)                                    -> index (8)            of a proposal whose last piece is to come
//   'r' space (4) name                              -> a record              core/txn/records.h
//   's' space (4) number (8)                         -> a client's session    core/txn/session_table.h
//   't' sequence (8)                                 -> encoded term          of before blocks of terms
//   'u' space (4) run (4)                            -> a run                 store/runs/run.h
//   'v' space (4) run (4)                            -> a run of a snapshot that is being received
//   'w' group (8)                                    -> how far that is       store/state/snapshot_staging.h
//   'x' group (8) space (4)                          -> not read              a space that is being
//                                                                             filled or emptied
//   'y' group (8) space (4) run (4)                  -> what it has, or empty a run that is being
//                                                                             written or emptied
// and of formats before runs, which are still read: 'q' (a quad in one permutation) and 'h' (removals).
//
// Numbers in keys are big-endian, so that byte order is numeric order. A space is one generation of
// one group's quads: a snapshot is staged in a new one and becomes the group's state by one write.
#ifndef QUADRAFT_STORE_KV_KEYS_H_
#define QUADRAFT_STORE_KV_KEYS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/hash.h"
#include "core/base/ids.h"

namespace quadraft::store {

inline constexpr char kDroppedRowsKind = 'D';
inline constexpr char kPackedTermsKind = 'E';
inline constexpr char kPartitionerKind = 'P';
inline constexpr char kDatatypeFilterKind = 'T';
inline constexpr char kTransactionKind = 'a';
inline constexpr char kBlockKind = 'b';
inline constexpr char kCompanionValueKind = 'c';
inline constexpr char kFingerprintKind = 'd';
inline constexpr char kTermBlockKind = 'e';
inline constexpr char kFilterKind = 'f';
inline constexpr char kGroupKind = 'g';
inline constexpr char kHistoryKind = 'h';
inline constexpr char kFencesKind = 'i';
inline constexpr char kCompanionHeadKind = 'j';
inline constexpr char kNextRunKind = 'k';
inline constexpr char kNextSpaceKind = 'm';
inline constexpr char kNextTermKind = 'n';
inline constexpr char kHoldersKind = 'o';
inline constexpr char kOpenPiecesKind = 'p';
inline constexpr char kQuadKind = 'q';
inline constexpr char kRecordKind = 'r';
inline constexpr char kSessionKind = 's';
inline constexpr char kTermKind = 't';
inline constexpr char kRunKind = 'u';
inline constexpr char kStagedRunKind = 'v';
inline constexpr char kStagingKind = 'w';
inline constexpr char kOldSpaceKind = 'x';
inline constexpr char kOldRunKind = 'y';

using SpaceId = uint32_t;  // From 1; 0 is the dictionary's.
inline constexpr SpaceId kDictionarySpace = 0;
inline constexpr SpaceId kDenseDictionarySpace = 0xfffffffe;  // Takes its place in a dense store.
inline constexpr GroupId kDictionaryGroup{0};  // Of its markers: no group has this number.
using RunId = uint32_t;    // Within a space, from 1.

inline void PutBigEndian32(std::string* out, uint32_t value) {
  PutFixed<uint32_t>(out, __builtin_bswap32(value));
}
inline uint32_t LoadBigEndian32(const char* bytes) {
  return __builtin_bswap32(LoadFixed<uint32_t>(bytes));
}

inline std::string FingerprintKey(const Hash128& fingerprint) {
  std::string key(1, kFingerprintKind);
  PutBigEndian64(&key, fingerprint.high);
  PutBigEndian64(&key, fingerprint.low);
  return key;
}
inline std::string TermKey(uint64_t sequence) {
  std::string key(1, kTermKind);
  PutBigEndian64(&key, sequence);
  return key;
}
inline std::string TermBlockKey(uint64_t block) {
  std::string key(1, kTermBlockKind);
  PutBigEndian64(&key, block);
  return key;
}
inline std::string PackedTermsKey(uint64_t block) {
  std::string key(1, kPackedTermsKind);
  PutBigEndian64(&key, block);
  return key;
}
inline std::string DroppedRowsKey() { return std::string(1, kDroppedRowsKind); }
inline std::string NextTermKey() { return std::string(1, kNextTermKind); }
inline std::string NextSpaceKey() { return std::string(1, kNextSpaceKind); }
inline std::string GroupKey(GroupId group) {
  std::string key(1, kGroupKind);
  PutBigEndian64(&key, group.value());
  return key;
}
inline std::string OpenPiecesKey(GroupId group) {
  std::string key(1, kOpenPiecesKind);
  PutBigEndian64(&key, group.value());
  return key;
}
inline std::string OldSpacePrefix(GroupId group) {
  std::string key(1, kOldSpaceKind);
  PutBigEndian64(&key, group.value());
  return key;
}
inline std::string OldSpaceKey(GroupId group, SpaceId space) {
  std::string key = OldSpacePrefix(group);
  PutBigEndian32(&key, space);
  return key;
}
// All keys of one kind within a space begin with this.
inline std::string SpacePrefix(char kind, SpaceId space) {
  std::string key(1, kind);
  PutBigEndian32(&key, space);
  return key;
}
// All keys of one kind within a run begin with this.
inline std::string RunPrefix(char kind, SpaceId space, RunId run) {
  std::string key = SpacePrefix(kind, space);
  PutBigEndian32(&key, run);
  return key;
}
inline constexpr size_t kRunPrefixBytes = 1 + sizeof(SpaceId) + sizeof(RunId);
inline std::string RunTableKey(SpaceId space, RunId run) { return RunPrefix(kBlockKind, space, run); }
inline bool IsRunTableKey(std::string_view key) { return key.size() == kRunPrefixBytes && key.front() == kBlockKind; }
inline std::string RunKey(SpaceId space, RunId run) { return RunPrefix(kRunKind, space, run); }
inline std::string StagedRunKey(SpaceId space, RunId run) { return RunPrefix(kStagedRunKind, space, run); }
inline std::string HoldersKey(SpaceId space, RunId run) { return RunPrefix(kHoldersKind, space, run); }
inline std::string StagingKey(GroupId group) {
  std::string key(1, kStagingKind);
  PutBigEndian64(&key, group.value());
  return key;
}
inline std::string FilterKey(SpaceId space, RunId run) { return RunPrefix(kFilterKind, space, run); }
inline std::string FilterPieceKey(SpaceId space, RunId run, uint32_t piece) {
  std::string key = FilterKey(space, run);
  PutBigEndian32(&key, piece);
  return key;
}
inline std::string FencesKey(SpaceId space, RunId run, int permutation) {
  return RunPrefix(kFencesKind, space, run) + static_cast<char>(permutation);
}
// The first piece has the key of all fences of a run without pieces.
inline std::string FencePieceKey(SpaceId space, RunId run, int permutation, uint32_t piece) {
  std::string key = FencesKey(space, run, permutation);
  if (piece > 0) PutBigEndian32(&key, piece);
  return key;
}
inline std::string BlockKey(SpaceId space, RunId run, int permutation, uint32_t block) {
  std::string key = RunPrefix(kBlockKind, space, run) + static_cast<char>(permutation);
  PutBigEndian32(&key, block);
  return key;
}
inline std::string SessionKey(SpaceId space, LogIndex number) {
  std::string key = SpacePrefix(kSessionKind, space);
  PutBigEndian64(&key, number.value());
  return key;
}
inline std::string RecordKey(SpaceId space, std::string_view name) { return SpacePrefix(kRecordKind, space).append(name); }
inline std::string OldRunPrefix(GroupId group) {
  std::string key(1, kOldRunKind);
  PutBigEndian64(&key, group.value());
  return key;
}
inline std::string OldRunKey(GroupId group, SpaceId space, RunId run) {
  std::string key = OldRunPrefix(group);
  PutBigEndian32(&key, space);
  PutBigEndian32(&key, run);
  return key;
}

// The space and the run that such a key names; `prefix`: of its group. None: the key is malformed.
inline std::optional<std::pair<SpaceId, RunId>> OldRunOf(std::string_view key, std::string_view prefix) {
  if (key.size() != prefix.size() + sizeof(SpaceId) + sizeof(RunId)) return std::nullopt;
  const char* numbers = key.data() + prefix.size();
  return std::pair(LoadBigEndian32(numbers), LoadBigEndian32(numbers + sizeof(SpaceId)));
}

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_KV_KEYS_H_
