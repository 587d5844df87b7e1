#include "store/state/graph_meta.h"

#include "core/base/bytes.h"
#include "core/base/mutant.h"

namespace quadraft::store {
namespace {

constexpr uint32_t kFormatWithInternalQuads = 9;
constexpr uint32_t kFormatWithKeyedTables = 8;  // The same without their sum.
constexpr uint32_t kFormatOfDense = 7;  // The same without their summary.
constexpr uint32_t kFormat = 6;  // The same without the bytes of literals.
constexpr uint32_t kFormatWithoutRecords = 5;  // The same without the last part.
constexpr uint32_t kFormatWithoutTransactions = 4;  // Without the last two.
constexpr uint32_t kFormatWithoutSessions = 3;  // Without the last three.
[[maybe_unused]] constexpr uint32_t kFormatWithoutRuns = 2;  // The same record; the quads are kept as state/format2.h says.
constexpr uint32_t kFormatWithoutConfiguration = 1;

uint32_t FormatOf(const GraphMeta& meta) {
  if (meta.internal != ContentSum{}) return kFormatWithInternalQuads;
  if (meta.keyed != KeyedSummary{}) return kFormatWithKeyedTables;
  if (meta.literal_bytes != 0) return kFormatOfDense;
  if (meta.records != txn::RecordSummary{}) return kFormat;
  if (meta.transactions != txn::TransactionSummary{}) return kFormatWithoutRecords;
  return meta.sessions != txn::SessionSummary{} ? kFormatWithoutTransactions : kFormatWithoutSessions;
}

}  // namespace

std::string EncodeGraphMeta(const GraphMeta& meta) {
  std::string out;
  const uint32_t format = FormatOf(meta);
  PutFixed<uint32_t>(&out, format);
  PutFixed<uint32_t>(&out, meta.space);
  for (const uint64_t number :
       {meta.applied_index.value(), meta.applied_term.value(), meta.quad_count, meta.digest.high,
        meta.digest.low, meta.horizon.value()}) {
    PutFixed<uint64_t>(&out, number);
  }
  PutFixed<uint64_t>(&out, meta.configuration.index.value());
  PutLengthPrefixed(&out, meta.configuration.payload);
  if (format < kFormatWithoutTransactions) return out;
  for (const uint64_t number : {meta.sessions.clock_ms, meta.sessions.count, meta.sessions.digest.high,
                                meta.sessions.digest.low}) {
    PutFixed<uint64_t>(&out, number);
  }
  if (format < kFormatWithoutRecords) return out;
  const txn::TransactionSummary& all = meta.transactions;
  for (const uint64_t number : {all.last.value(), all.oldest_grant.value(), all.count, all.digest.high, all.digest.low}) {
    PutFixed<uint64_t>(&out, number);
  }
  if (format < kFormat) return out;
  for (const uint64_t number : {meta.records.count, meta.records.digest.high, meta.records.digest.low}) PutFixed<uint64_t>(&out, number);
  if (format >= kFormatOfDense) PutFixed<uint64_t>(&out, meta.literal_bytes);
  if (format >= kFormatWithKeyedTables) PutKeyedSummary(&out, meta.keyed);
  if (format < kFormatWithInternalQuads) return out;
  for (const uint64_t number : {meta.internal.quads, meta.internal.digest.high, meta.internal.digest.low}) PutFixed<uint64_t>(&out, number);
  return out;
}

StatusOr<GraphMeta> DecodeGraphMeta(std::string_view bytes) {
  uint32_t format = 0, space = 0;
  uint64_t index = 0, term = 0, quads = 0, high = 0, low = 0, horizon = 0, configuration = 0;
  std::string_view payload;
  if (!GetFixed(&bytes, &format) || format < kFormatWithoutConfiguration || format > kFormatWithInternalQuads)
    return DataLoss("group state: format ", format, "; this program knows ", kFormatWithoutConfiguration,
                    " to ", kFormatWithInternalQuads);
  if (!GetFixed(&bytes, &space) || !GetFixed(&bytes, &index) || !GetFixed(&bytes, &term) ||
      !GetFixed(&bytes, &quads) || !GetFixed(&bytes, &high) || !GetFixed(&bytes, &low) ||
      !GetFixed(&bytes, &horizon)) {
    return DataLoss("group state: malformed");
  }
  if (format != kFormatWithoutConfiguration &&
      (!GetFixed(&bytes, &configuration) || !GetLengthPrefixed(&bytes, &payload))) {
    return DataLoss("group state: malformed");
  }
  txn::SessionSummary sessions;
  if (format >= kFormatWithoutTransactions && (!GetFixed(&bytes, &sessions.clock_ms) || !GetFixed(&bytes, &sessions.count) ||
                            !GetFixed(&bytes, &sessions.digest.high) || !GetFixed(&bytes, &sessions.digest.low))) {
    return DataLoss("group state: malformed");
  }
  txn::TransactionSummary transactions;
  uint64_t last = 0, oldest_grant = 0;
  if (format >= kFormatWithoutRecords && (!GetFixed(&bytes, &last) || !GetFixed(&bytes, &oldest_grant) || !GetFixed(&bytes, &transactions.count) ||
                            !GetFixed(&bytes, &transactions.digest.high) || !GetFixed(&bytes, &transactions.digest.low))) {
    return DataLoss("group state: malformed");
  }
  transactions.last = Timestamp(last);
  transactions.oldest_grant = Timestamp(oldest_grant);
  txn::RecordSummary records;
  if (format >= kFormat && (!GetFixed(&bytes, &records.count) || !GetFixed(&bytes, &records.digest.high) || !GetFixed(&bytes, &records.digest.low)))
    return DataLoss("group state: malformed");
  uint64_t literal_bytes = 0;
  if (format >= kFormatOfDense && !GetFixed(&bytes, &literal_bytes)) return DataLoss("group state: malformed");
  KeyedSummary keyed;
  if (format >= kFormatWithKeyedTables && !GetKeyedSummary(&bytes, &keyed)) return DataLoss("group state: malformed");
  ContentSum internal;
  if (format >= kFormatWithInternalQuads &&
      (!GetFixed(&bytes, &internal.quads) || !GetFixed(&bytes, &internal.digest.high) || !GetFixed(&bytes, &internal.digest.low)))
    return DataLoss("group state: malformed");
  if (!bytes.empty()) return DataLoss("group state: malformed");
  return GraphMeta{LogIndex(index),
                   RaftTerm(term),
                   quads,
                   Hash128{high, low},
                   space,
                   Timestamp(horizon),
                   {LogIndex(configuration), std::string(payload)},
                   sessions,
                   transactions,
                   records,
                   /*open_pieces=*/{},
                   /*has_runs=*/format >= kFormatWithoutSessions,
                   literal_bytes,
                   keyed,
                   internal};
}

void PutGraphMeta(GroupId group, const GraphMeta& meta, KvBatch* batch) {
  batch->Put(GroupKey(group), EncodeGraphMeta(meta));
  if (meta.open_pieces == LogIndex{}) return batch->Delete(OpenPiecesKey(group));
  std::string first;
  PutFixed<uint64_t>(&first, meta.open_pieces.value());
  batch->Put(OpenPiecesKey(group), first);
}

StatusOr<std::optional<GraphMeta>> ReadGraphMeta(const KvStore& kv, GroupId group) {
  std::string value;
  QR_ASSIGN_OR_RETURN(const bool found, kv.Get(GroupKey(group), &value));
  if (!found) return std::optional<GraphMeta>();
  QR_ASSIGN_OR_RETURN(GraphMeta meta, DecodeGraphMeta(value));
  return std::optional<GraphMeta>(std::move(meta));
}

void DisplaceState(GroupId group, const GraphMeta& old, KvBatch* batch) {
  batch->Put(OldSpaceKey(group, old.space), {});
  batch->Delete(StagingKey(group));
}

StatusOr<SpaceId> AllocateSpaceIn(const KvStore& kv, KvBatch* batch) {
  std::string value;
  SpaceId space = 1;
  QR_ASSIGN_OR_RETURN(const bool found, kv.Get(NextSpaceKey(), &value));
  if (found) {
    if (value.size() != sizeof(SpaceId)) return DataLoss("next space: malformed");
    space = LoadBigEndian32(value.data());
  }
  value.clear();
  PutBigEndian32(&value, space + (QR_MUTANT("space-given-twice") ? 0 : 1));
  batch->Put(NextSpaceKey(), value);
  return space;
}

StatusOr<LogIndex> ReadOpenPieces(const KvStore& kv, GroupId group) {
  std::string bytes;
  QR_ASSIGN_OR_RETURN(const bool found, kv.Get(OpenPiecesKey(group), &bytes));
  std::string_view in = bytes;
  uint64_t first = 0;
  if (found && (!GetFixed(&in, &first) || !in.empty())) return DataLoss("group state: where a proposal begins: malformed");
  return LogIndex(first);
}

}  // namespace quadraft::store
