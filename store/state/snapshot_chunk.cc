#include "store/state/snapshot_chunk.h"

#include <algorithm>
#include <cstring>
#include <iterator>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/crc32c.h"
#include "core/txn/write_set.h"

namespace quadraft::store {
namespace {

constexpr std::string_view kMagic = "QSC1";
constexpr char kQuads = 1;
constexpr char kEnd = 2;
constexpr char kSessions = 3;
constexpr char kEndWithSessions = 4;
constexpr char kStart = 5;
constexpr char kChanges = 6;
constexpr char kTransactions = 7;
constexpr char kEndWithTransactions = 8;  // As kEndWithSessions, and more.
constexpr char kRecords = 9;
constexpr char kEndWithRecords = 10;  // As kEndWithTransactions, and more.
constexpr char kTimestampedStart = 11;
constexpr char kVersions = 12;
constexpr char kKeyedRows = 13;
constexpr char kEndWithKeyedTables = 14;  // As kEndWithRecords, and more.
static_assert(kSessions == kSessionTableId && kTransactions == kTransactionTableId && kRecords == kRecordTableId);

// Each has what those before it have.
constexpr char kEnds[] = {kEnd, kEndWithSessions, kEndWithTransactions, kEndWithRecords, kEndWithKeyedTables};

bool IsEnd(char kind) { return std::find(std::begin(kEnds), std::end(kEnds), kind) != std::end(kEnds); }

// Older programs know the shorter ones only.
char KindOf(const SnapshotEnd& end) {
  if (end.keyed != KeyedSummary{}) return kEndWithKeyedTables;
  if (end.records != txn::RecordSummary{}) return kEndWithRecords;
  if (end.transactions != txn::TransactionSummary{}) return kEndWithTransactions;
  return end.sessions != txn::SessionSummary{} ? kEndWithSessions : kEnd;
}

bool GetTransactions(std::string_view* body, txn::TransactionSummary* transactions) {
  uint64_t last = 0, oldest_grant = 0;
  if (!GetVarint(body, &last) || !GetVarint(body, &oldest_grant) || !GetVarint(body, &transactions->count) ||
      !GetFixed(body, &transactions->digest.high) || !GetFixed(body, &transactions->digest.low)) {
    return false;
  }
  transactions->last = Timestamp(last);
  transactions->oldest_grant = Timestamp(oldest_grant);
  return true;
}

StatusOr<SnapshotEnd> DecodeEnd(std::string_view body, char kind) {
  const bool with_sessions = kind >= kEndWithSessions, with_transactions = kind >= kEndWithTransactions;
  uint64_t index = 0, term = 0;
  SnapshotEnd end;
  if (!GetVarint(&body, &index) || !GetVarint(&body, &term) || !GetVarint(&body, &end.quad_count) ||
      !GetFixed(&body, &end.digest.high) || !GetFixed(&body, &end.digest.low)) {
    return DataLoss("snapshot chunk: malformed end");
  }
  txn::SessionSummary& sessions = end.sessions;
  if (with_sessions && (!GetVarint(&body, &sessions.clock_ms) || !GetVarint(&body, &sessions.count) ||
                        !GetFixed(&body, &sessions.digest.high) || !GetFixed(&body, &sessions.digest.low))) {
    return DataLoss("snapshot chunk: malformed end");
  }
  if (with_transactions && !GetTransactions(&body, &end.transactions)) return DataLoss("snapshot chunk: malformed end");
  if (kind >= kEndWithRecords && (!GetVarint(&body, &end.records.count) || !GetFixed(&body, &end.records.digest.high) ||
                                  !GetFixed(&body, &end.records.digest.low))) {
    return DataLoss("snapshot chunk: malformed end");
  }
  if (kind >= kEndWithKeyedTables && !GetKeyedSummary(&body, &end.keyed)) return DataLoss("snapshot chunk: malformed end");
  if (!body.empty()) return DataLoss("snapshot chunk: malformed end");
  end.index = LogIndex(index);
  end.term = RaftTerm(term);
  return end;
}

StatusOr<std::vector<std::string>> DecodeRecords(std::string_view body) {
  std::vector<std::string> records;
  while (!body.empty()) {
    std::string_view encoded;
    if (!GetLengthPrefixed(&body, &encoded)) return DataLoss("snapshot chunk: malformed records");
    records.emplace_back(encoded);
  }
  return records;
}

void PutRecords(std::string* out, SideTableId table, uint64_t number, const std::vector<std::string>& records) {
  out->push_back(IsKeyedTableId(table) ? kKeyedRows : static_cast<char>(table));
  PutVarint(out, number);
  if (IsKeyedTableId(table)) PutFixed<SideTableId>(out, table);
  for (const std::string& encoded : records) PutLengthPrefixed(out, encoded);
}

void PutEnd(std::string* out, uint64_t number, const SnapshotEnd& end) {
  const char kind = KindOf(end);
  out->push_back(kind);
  for (const uint64_t value : {number, end.index.value(), end.term.value(), end.quad_count}) PutVarint(out, value);
  PutFixed<uint64_t>(out, end.digest.high);
  PutFixed<uint64_t>(out, end.digest.low);
  if (kind < kEndWithSessions) return;
  PutVarint(out, end.sessions.clock_ms);
  PutVarint(out, end.sessions.count);
  PutFixed<uint64_t>(out, end.sessions.digest.high);
  PutFixed<uint64_t>(out, end.sessions.digest.low);
  if (kind < kEndWithTransactions) return;
  const txn::TransactionSummary& all = end.transactions;
  for (const uint64_t value : {all.last.value(), all.oldest_grant.value(), all.count}) PutVarint(out, value);
  PutFixed<uint64_t>(out, all.digest.high);
  PutFixed<uint64_t>(out, all.digest.low);
  if (kind < kEndWithRecords) return;
  PutVarint(out, end.records.count);
  PutFixed<uint64_t>(out, end.records.digest.high);
  PutFixed<uint64_t>(out, end.records.digest.low);
  if (kind >= kEndWithKeyedTables) PutKeyedSummary(out, end.keyed);
}

void PutStart(std::string* out, uint64_t number, const SnapshotStart& start) {
  out->push_back(start.timestamped ? kTimestampedStart : kStart);
  PutVarint(out, number);
  if (!start.timestamped) {
    *out += EncodeSnapshotBase(start.base);
    return;
  }
  const SnapshotStart::Sender& sender = *start.timestamped;
  for (const Timestamp at : {sender.times.resolved, sender.times.last, sender.horizon}) PutVarint(out, at.value());
  *out += EncodeTimestampedBase(start.base);
}

StatusOr<SnapshotStart> DecodeTimestampedStart(std::string_view body) {
  uint64_t resolved = 0, last = 0, horizon = 0;
  if (!GetVarint(&body, &resolved) || !GetVarint(&body, &last) || !GetVarint(&body, &horizon) || resolved > last)
    return DataLoss("snapshot chunk: malformed start");
  auto base = DecodeTimestampedBase(body);
  if (!base.ok()) return DataLoss(base.status().message());
  return SnapshotStart{*std::move(base), SnapshotStart::Sender{{Timestamp(resolved), Timestamp(last)}, Timestamp(horizon)}};
}

// Returns a chunk's beginning, whose checksum Seal fills in once the rest stands behind it.
std::string Unsealed() { return std::string(kMagic) + std::string(sizeof(uint32_t), '\0'); }

std::string Seal(std::string chunk) {
  const uint32_t crc = Crc32c(std::string_view(chunk).substr(kMagic.size() + sizeof(uint32_t)));
  std::memcpy(&chunk[kMagic.size()], &crc, sizeof(crc));
  return chunk;
}

struct Frame {
  char kind = 0;
  uint64_t number = 0;
  std::string_view body;
};

StatusOr<Frame> Unseal(std::string_view bytes) {
  uint32_t crc = 0;
  if (!bytes.starts_with(kMagic)) return DataLoss("snapshot chunk: no magic");
  bytes.remove_prefix(kMagic.size());
  if (!GetFixed(&bytes, &crc)) return DataLoss("snapshot chunk: cut short");
  if (const uint32_t found = Crc32c(bytes); found != crc) {
    return DataLoss("snapshot chunk: checksum ", found, ", expected ", crc);
  }
  if (bytes.empty()) return DataLoss("snapshot chunk: cut short");
  Frame frame{.kind = bytes.front(), .body = bytes.substr(1)};
  if (!GetVarint(&frame.body, &frame.number)) return DataLoss("snapshot chunk: cut short");
  return frame;
}

bool HasQuads(char kind) { return kind == kQuads || kind == kChanges || kind == kVersions; }

StatusOr<QuadChunk> QuadChunkIn(const Frame& frame) {
  QuadChunk chunk{.number = frame.number, .writes = frame.body};
  if (frame.kind == kQuads) return chunk;
  uint64_t through = 0, since = 0;
  if (!GetVarint(&chunk.writes, &through) || through > kPlaceEnd) return DataLoss("snapshot chunk: malformed place");
  chunk.through = static_cast<Place>(through);
  if (frame.kind == kChanges) return chunk;
  chunk.toggles = chunk.writes;
  if (!GetVarint(&chunk.toggles, &since) || !GetLengthPrefixed(&chunk.toggles, &chunk.writes))
    return DataLoss("snapshot chunk: malformed versions");
  chunk.since = Timestamp(since);
  return chunk;
}

std::string EncodeVersions(uint64_t number, const SnapshotVersions& versions) {
  std::string toggles;
  for (const std::vector<Toggles>* const list : {&versions.of_deletes, &versions.of_inserts}) {
    for (const Toggles& of_quad : *list) PutToggles(&toggles, versions.since, of_quad);
  }
  return EncodeQuadChunk({number, versions.changes.through, versions.since, txn::EncodeWriteSet(versions.changes.writes), toggles});
}

StatusOr<SnapshotChunk> DecodeQuadChunk(const Frame& frame) {
  QR_ASSIGN_OR_RETURN(QuadChunk chunk, QuadChunkIn(frame));
  QR_ASSIGN_OR_RETURN(txn::WriteSet writes, txn::DecodeWriteSet(chunk.writes));
  if (!chunk.through) {
    if (!writes.deletes.empty()) return DataLoss("snapshot chunk: deletes");
    return SnapshotChunk{chunk.number, std::move(writes.inserts)};
  }
  SnapshotChanges changes{*chunk.through, std::move(writes)};
  if (!chunk.since) return SnapshotChunk{chunk.number, std::move(changes)};
  SnapshotVersions versions{.changes = std::move(changes), .since = *chunk.since};
  versions.of_deletes.resize(versions.changes.writes.deletes.size());
  versions.of_inserts.resize(versions.changes.writes.inserts.size());
  bool whole = true;
  for (std::vector<Toggles>* const list : {&versions.of_deletes, &versions.of_inserts}) {
    for (Toggles& toggles : *list) whole = whole && GetToggles(&chunk.toggles, versions.since, &toggles);
  }
  if (!whole || !chunk.toggles.empty()) return DataLoss("snapshot chunk: malformed timestamps");
  return SnapshotChunk{chunk.number, std::move(versions)};
}

}  // namespace

void PutToggles(std::string* out, Timestamp since, std::span<const uint64_t> toggles) {
  PutVarint(out, toggles.size());
  uint64_t before = since.value();
  for (const uint64_t at : toggles) PutVarint(out, at - std::exchange(before, at));
}

bool GetToggles(std::string_view* in, Timestamp since, Toggles* toggles) {
  toggles->clear();
  uint64_t count = 0, at = since.value();
  if (!GetVarint(in, &count)) return false;
  for (; count > 0; --count) {
    uint64_t step = 0;
    if (!GetVarint(in, &step) || step > UINT64_MAX - at || at + step == since.value()) return false;
    at += step;
    toggles->push_back(at);
  }
  return true;
}

std::string EncodeQuadChunk(const QuadChunk& chunk) {
  std::string out = Unsealed();
  out.push_back(chunk.since ? kVersions : chunk.through ? kChanges : kQuads);
  PutVarint(&out, chunk.number);
  if (chunk.through) PutVarint(&out, *chunk.through);
  if (chunk.since) {
    PutVarint(&out, chunk.since->value());
    PutVarint(&out, chunk.writes.size());
  }
  out += chunk.writes;
  out += chunk.toggles;
  return Seal(std::move(out));
}

StatusOr<std::optional<QuadChunk>> ParseQuadChunk(std::string_view bytes) {
  QR_ASSIGN_OR_RETURN(const Frame frame, Unseal(bytes));
  if (!HasQuads(frame.kind)) return std::optional<QuadChunk>();
  QR_ASSIGN_OR_RETURN(const QuadChunk chunk, QuadChunkIn(frame));
  return std::optional<QuadChunk>(chunk);
}

std::string EncodeSnapshotChunk(const SnapshotChunk& chunk) {
  if (const auto* quads = std::get_if<std::vector<rdf::Quad>>(&chunk.content))
    return EncodeQuadChunk({.number = chunk.number, .writes = txn::EncodeWriteSet({.inserts = *quads})});
  if (const auto* changes = std::get_if<SnapshotChanges>(&chunk.content))
    return EncodeQuadChunk({.number = chunk.number, .through = changes->through, .writes = txn::EncodeWriteSet(changes->writes)});
  if (const auto* versions = std::get_if<SnapshotVersions>(&chunk.content)) return EncodeVersions(chunk.number, *versions);
  std::string out = Unsealed();
  if (const auto* start = std::get_if<SnapshotStart>(&chunk.content)) {
    PutStart(&out, chunk.number, *start);
  } else if (const auto* sessions = std::get_if<SnapshotSessions>(&chunk.content)) {
    PutRecords(&out, kSessions, chunk.number, sessions->encoded);
  } else if (const auto* transactions = std::get_if<SnapshotTransactions>(&chunk.content)) {
    PutRecords(&out, kTransactions, chunk.number, transactions->encoded);
  } else if (const auto* records = std::get_if<SnapshotRecords>(&chunk.content)) {
    PutRecords(&out, kRecords, chunk.number, records->encoded);
  } else if (const auto* rows = std::get_if<SnapshotTableRows>(&chunk.content)) {
    PutRecords(&out, rows->table, chunk.number, rows->encoded);
  } else {
    PutEnd(&out, chunk.number, std::get<SnapshotEnd>(chunk.content));
  }
  return Seal(std::move(out));
}

StatusOr<SnapshotChunk> DecodeSnapshotChunk(std::string_view bytes) {
  QR_ASSIGN_OR_RETURN(const Frame frame, Unseal(bytes));
  const char kind = frame.kind;
  if (HasQuads(kind)) return DecodeQuadChunk(frame);
  SnapshotChunk chunk{.number = frame.number};
  if (IsEnd(kind)) {
    QR_ASSIGN_OR_RETURN(chunk.content, DecodeEnd(frame.body, kind));
    return chunk;
  }
  if (kind == kSessions || kind == kTransactions || kind == kRecords) {
    QR_ASSIGN_OR_RETURN(auto records, DecodeRecords(frame.body));
    if (kind == kSessions) {
      chunk.content = SnapshotSessions{std::move(records)};
    } else if (kind == kRecords) {
      chunk.content = SnapshotRecords{std::move(records)};
    } else {
      chunk.content = SnapshotTransactions{std::move(records)};
    }
    return chunk;
  }
  if (kind == kKeyedRows) {
    std::string_view body = frame.body;
    SnapshotTableRows rows;
    if (!GetFixed(&body, &rows.table) || !IsKeyedTableId(rows.table)) return DataLoss("snapshot chunk: malformed table");
    QR_ASSIGN_OR_RETURN(rows.encoded, DecodeRecords(body));
    chunk.content = std::move(rows);
    return chunk;
  }
  if (kind == kStart) {
    auto base = DecodeSnapshotBase(frame.body);
    if (!base.ok()) return DataLoss(base.status().message());
    chunk.content = SnapshotStart{*std::move(base)};
    return chunk;
  }
  if (kind != kTimestampedStart) return DataLoss("snapshot chunk: kind ", static_cast<int>(kind));
  QR_ASSIGN_OR_RETURN(chunk.content, DecodeTimestampedStart(frame.body));
  return chunk;
}

std::optional<SnapshotTableRows> TableRowsOf(SnapshotChunk chunk) {
  if (auto* rows = std::get_if<SnapshotSessions>(&chunk.content)) return SnapshotTableRows{kSessionTableId, std::move(rows->encoded)};
  if (auto* rows = std::get_if<SnapshotTransactions>(&chunk.content)) return SnapshotTableRows{kTransactionTableId, std::move(rows->encoded)};
  if (auto* rows = std::get_if<SnapshotRecords>(&chunk.content)) return SnapshotTableRows{kRecordTableId, std::move(rows->encoded)};
  if (auto* rows = std::get_if<SnapshotTableRows>(&chunk.content)) return std::move(*rows);
  return std::nullopt;
}

StatusOr<ChunkOutline> OutlineOf(std::string_view chunk) {
  std::string_view rest = chunk;
  ChunkOutline outline;
  if (rest.size() <= kMagic.size() + sizeof(uint32_t)) return DataLoss("snapshot chunk: cut short");
  rest.remove_prefix(kMagic.size() + sizeof(uint32_t));
  const char kind = rest.front();
  rest.remove_prefix(1);
  if (kind == kChanges) {
    uint64_t number = 0, through = 0;
    if (!GetVarint(&rest, &number) || !GetVarint(&rest, &through) || through > kPlaceEnd) return DataLoss("snapshot chunk: malformed place");
    outline.through = static_cast<Place>(through);
  } else if (kind == kStart || IsEnd(kind)) {
    QR_ASSIGN_OR_RETURN(SnapshotChunk whole, DecodeSnapshotChunk(chunk));
    if (auto* const start = std::get_if<SnapshotStart>(&whole.content)) outline.base = std::move(start->base);
    if (const auto* const end = std::get_if<SnapshotEnd>(&whole.content)) outline.end = *end;
  }
  return outline;
}

}  // namespace quadraft::store
