// What a group's state says about itself, written with every fold of its index (key 'g', store/FORMAT.md).
#ifndef QUADRAFT_STORE_STATE_GRAPH_META_H_
#define QUADRAFT_STORE_STATE_GRAPH_META_H_

#include <optional>
#include <string>
#include <string_view>

#include "core/base/hash.h"
#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/raft/types.h"
#include "core/txn/records.h"
#include "core/txn/session.h"
#include "core/txn/transaction_table.h"
#include "store/kv/keys.h"
#include "store/kv/kv_store.h"
#include "store/read/term_id.h"
#include "store/state/content_history.h"
#include "store/state/side_table_id.h"

namespace quadraft::store {

struct GraphMeta {
  LogIndex applied_index;
  RaftTerm applied_term;
  uint64_t quad_count = 0;
  Hash128 digest;     // Sum of QuadFingerprint over the quads that are there now.
  SpaceId space = 0;  // Where they are.
  Timestamp horizon;  // Reads before this one may lack versions.
  raft::AppliedConfiguration configuration;
  txn::SessionSummary sessions;  // Of the clients' sessions in the space.
  txn::TransactionSummary transactions;  // Of those over several shards; all zero in a cluster with one.
  txn::RecordSummary records;  // Of the records in the space (core/txn/records.h).
  // The first piece of a long proposal that others have passed and whose end is not applied yet; else zero. In a key of its own, which is
  // only there meanwhile.
  LogIndex open_pieces;
  bool has_runs = true;  // False: read from an older format, to be rewritten.
  // The sum of LiteralBytesOf over the objects of the quads that are there. It is zero in a bucketed store.
  uint64_t literal_bytes = 0;
  KeyedSummary keyed = {};
  // The part of `quad_count` and `digest` that lies in internal graphs.
  ContentSum internal = {};
  friend bool operator==(const GraphMeta&, const GraphMeta&) = default;
};
// Returns what an object adds to GraphMeta::literal_bytes: the size of its encoding if it is a literal or a triple term in the
// dictionary, and zero otherwise.
constexpr uint64_t LiteralBytesOf(TermId object, size_t encoded_size) {
  return TagOf(object) == IdTag::kLiteral || TagOf(object) == IdTag::kTriple ? encoded_size : 0;
}
// In the oldest format that can say it, which older programs can open: that of before sessions while none was ever registered, that of before
// transactions while the cluster has one shard, that of before records while there is none.
std::string EncodeGraphMeta(const GraphMeta& meta);
StatusOr<GraphMeta> DecodeGraphMeta(std::string_view bytes);  // DataLoss when malformed.
// All of it, at its keys.
void PutGraphMeta(GroupId group, const GraphMeta& meta, KvBatch* batch);
// Returns nullopt if the group has no state in `kv`. It does not read `open_pieces`.
StatusOr<std::optional<GraphMeta>> ReadGraphMeta(const KvStore& kv, GroupId group);
// Adds to `batch` what gives up the state `old` of a group that is not open, and its staged snapshot.
// The caller must add a new state to the same batch.
void DisplaceState(GroupId group, const GraphMeta& old, KvBatch* batch);
StatusOr<LogIndex> ReadOpenPieces(const KvStore& kv, GroupId group);
// Returns a space that was never used. Its number is taken once `batch` is written.
StatusOr<SpaceId> AllocateSpaceIn(const KvStore& kv, KvBatch* batch);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_GRAPH_META_H_
