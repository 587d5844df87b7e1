#include "store/state/snapshot_chunk.h"

#include <algorithm>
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

// Each has what those before it have.
constexpr char kEnds[] = {kEnd, kEndWithSessions, kEndWithTransactions, kEndWithRecords};

bool IsEnd(char kind) { return std::find(std::begin(kEnds), std::end(kEnds), kind) != std::end(kEnds); }

// Older programs know the shorter ones only.
char KindOf(const SnapshotEnd& end) {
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
  if (kind == kEndWithRecords && (!GetVarint(&body, &end.records.count) || !GetFixed(&body, &end.records.digest.high) ||
                                  !GetFixed(&body, &end.records.digest.low))) {
    return DataLoss("snapshot chunk: malformed end");
  }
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

void PutRecords(std::string* out, char kind, uint64_t number, const std::vector<std::string>& records) {
  out->push_back(kind);
  PutVarint(out, number);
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

void PutVersions(std::string* out, uint64_t number, const SnapshotVersions& versions) {
  out->push_back(kVersions);
  for (const uint64_t value : {number, uint64_t{versions.changes.through}, versions.since.value()}) PutVarint(out, value);
  PutLengthPrefixed(out, txn::EncodeWriteSet(versions.changes.writes));
  for (const std::vector<Toggles>* const list : {&versions.of_deletes, &versions.of_inserts}) {
    for (const Toggles& toggles : *list) {
      PutVarint(out, toggles.size());
      uint64_t before = versions.since.value();
      for (const uint64_t at : toggles) PutVarint(out, at - std::exchange(before, at));
    }
  }
}

bool GetToggles(std::string_view* body, uint64_t since, size_t quads, std::vector<Toggles>* list) {
  list->resize(quads);
  for (Toggles& toggles : *list) {
    uint64_t count = 0, at = since;
    if (!GetVarint(body, &count)) return false;
    for (; count > 0; --count) {
      uint64_t step = 0;
      if (!GetVarint(body, &step) || step > UINT64_MAX - at || at + step == since) return false;
      at += step;
      toggles.push_back(at);
    }
  }
  return true;
}

StatusOr<SnapshotVersions> DecodeVersionsChunk(std::string_view body) {
  uint64_t through = 0, since = 0;
  std::string_view quads;
  if (!GetVarint(&body, &through) || through > kPlaceEnd || !GetVarint(&body, &since) || !GetLengthPrefixed(&body, &quads))
    return DataLoss("snapshot chunk: malformed versions");
  SnapshotVersions versions{.changes = {.through = static_cast<Place>(through)}, .since = Timestamp(since)};
  QR_ASSIGN_OR_RETURN(versions.changes.writes, txn::DecodeWriteSet(quads));
  const txn::WriteSet& writes = versions.changes.writes;
  if (!GetToggles(&body, since, writes.deletes.size(), &versions.of_deletes) ||
      !GetToggles(&body, since, writes.inserts.size(), &versions.of_inserts) || !body.empty()) {
    return DataLoss("snapshot chunk: malformed timestamps");
  }
  return versions;
}

}  // namespace

std::string EncodeSnapshotChunk(const SnapshotChunk& chunk) {
  std::string rest;
  if (const auto* quads = std::get_if<std::vector<rdf::Quad>>(&chunk.content)) {
    rest.push_back(kQuads);
    PutVarint(&rest, chunk.number);
    rest += txn::EncodeWriteSet({.inserts = *quads});
  } else if (const auto* start = std::get_if<SnapshotStart>(&chunk.content)) {
    PutStart(&rest, chunk.number, *start);
  } else if (const auto* versions = std::get_if<SnapshotVersions>(&chunk.content)) {
    PutVersions(&rest, chunk.number, *versions);
  } else if (const auto* changes = std::get_if<SnapshotChanges>(&chunk.content)) {
    rest.push_back(kChanges);
    PutVarint(&rest, chunk.number);
    PutVarint(&rest, changes->through);
    rest += txn::EncodeWriteSet(changes->writes);
  } else if (const auto* sessions = std::get_if<SnapshotSessions>(&chunk.content)) {
    PutRecords(&rest, kSessions, chunk.number, sessions->encoded);
  } else if (const auto* transactions = std::get_if<SnapshotTransactions>(&chunk.content)) {
    PutRecords(&rest, kTransactions, chunk.number, transactions->encoded);
  } else if (const auto* records = std::get_if<SnapshotRecords>(&chunk.content)) {
    PutRecords(&rest, kRecords, chunk.number, records->encoded);
  } else {
    PutEnd(&rest, chunk.number, std::get<SnapshotEnd>(chunk.content));
  }
  std::string out(kMagic);
  PutFixed<uint32_t>(&out, Crc32c(rest));
  return out += rest;
}

StatusOr<SnapshotChunk> DecodeSnapshotChunk(std::string_view bytes) {
  uint32_t crc = 0;
  if (!bytes.starts_with(kMagic)) return DataLoss("snapshot chunk: no magic");
  bytes.remove_prefix(kMagic.size());
  if (!GetFixed(&bytes, &crc)) return DataLoss("snapshot chunk: cut short");
  if (const uint32_t found = Crc32c(bytes); found != crc) {
    return DataLoss("snapshot chunk: checksum ", found, ", expected ", crc);
  }
  SnapshotChunk chunk;
  if (bytes.empty()) return DataLoss("snapshot chunk: cut short");
  const char kind = bytes.front();
  bytes.remove_prefix(1);
  if (!GetVarint(&bytes, &chunk.number)) return DataLoss("snapshot chunk: cut short");
  if (IsEnd(kind)) {
    QR_ASSIGN_OR_RETURN(chunk.content, DecodeEnd(bytes, kind));
    return chunk;
  }
  if (kind == kSessions || kind == kTransactions || kind == kRecords) {
    QR_ASSIGN_OR_RETURN(auto records, DecodeRecords(bytes));
    if (kind == kSessions) {
      chunk.content = SnapshotSessions{std::move(records)};
    } else if (kind == kRecords) {
      chunk.content = SnapshotRecords{std::move(records)};
    } else {
      chunk.content = SnapshotTransactions{std::move(records)};
    }
    return chunk;
  }
  if (kind == kStart) {
    auto base = DecodeSnapshotBase(bytes);
    if (!base.ok()) return DataLoss(base.status().message());
    chunk.content = SnapshotStart{*std::move(base)};
    return chunk;
  }
  if (kind == kChanges) {
    uint64_t through = 0;
    if (!GetVarint(&bytes, &through) || through > kPlaceEnd) return DataLoss("snapshot chunk: malformed place");
    QR_ASSIGN_OR_RETURN(auto writes, txn::DecodeWriteSet(bytes));
    chunk.content = SnapshotChanges{static_cast<Place>(through), std::move(writes)};
    return chunk;
  }
  if (kind == kTimestampedStart) {
    QR_ASSIGN_OR_RETURN(chunk.content, DecodeTimestampedStart(bytes));
    return chunk;
  }
  if (kind == kVersions) {
    QR_ASSIGN_OR_RETURN(chunk.content, DecodeVersionsChunk(bytes));
    return chunk;
  }
  if (kind != kQuads) return DataLoss("snapshot chunk: kind ", static_cast<int>(kind));
  QR_ASSIGN_OR_RETURN(auto writes, txn::DecodeWriteSet(bytes));
  if (!writes.deletes.empty()) return DataLoss("snapshot chunk: deletes");
  chunk.content = std::move(writes.inserts);
  return chunk;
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
