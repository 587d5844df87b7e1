#include "store/state/keyed_table.h"

#include <algorithm>
#include <utility>

#include "core/base/bytes.h"
#include "store/state/side_tables.h"

namespace quadraft::store {
namespace {

std::string HeadOfTableEntry(SideTableId table, TableEntry::Kind kind) {
  return {TableEntry::kFormat, static_cast<char>(table), static_cast<char>(kind)};
}

// Returns the changes that replace each value by what `rewrite` makes of it.
template <typename Rewrite>
KeyedChanges RewritesOf(const KeyedRows& rows, const Rewrite& rewrite) {
  KeyedChanges changes;
  for (const auto& [id, value] : rows) {
    std::optional<std::string> rewritten = rewrite(value);
    if (rewritten != value) changes.emplace(id, std::move(rewritten));
  }
  return changes;
}

}  // namespace

// The row names its table, so that the common digest tells the tables apart.
std::string EncodeKeyedRow(SideTableId table, const KeyedRowId& id, std::string_view value) {
  std::string out(1, static_cast<char>(table));
  PutVarint(&out, id.bucket);
  PutLengthPrefixed(&out, id.name);
  out += value;
  return out;
}

StatusOr<KeyedRow> DecodeKeyedRow(SideTableId table, std::string_view encoded) {
  SideTableId found = 0;
  uint64_t bucket = 0;
  std::string_view name;
  if (!GetFixed(&encoded, &found) || found != table || !GetVarint(&encoded, &bucket) ||
      bucket >= kShardBucketCount || !GetLengthPrefixed(&encoded, &name))
    return DataLoss("side table ", int{table}, ": a row is malformed");
  return KeyedRow{{static_cast<uint32_t>(bucket), std::string(name)}, std::string(encoded)};
}

std::string EncodeTableCommand(SideTableId table, std::string_view command) {
  return HeadOfTableEntry(table, TableEntry::Kind::kCommand).append(command);
}

std::string EncodeTableImport(SideTableId table, const std::vector<std::string>& encoded_rows) {
  std::string out = HeadOfTableEntry(table, TableEntry::Kind::kImport);
  for (const std::string& row : encoded_rows) PutLengthPrefixed(&out, row);
  return out;
}

StatusOr<TableEntry> DecodeTableEntry(std::string_view payload) {
  constexpr std::string_view kMalformed = "the entry for a side table is malformed";
  TableEntry entry;
  uint8_t format = 0, kind = 0;
  if (!GetFixed(&payload, &format) || format != TableEntry::kFormat ||
      !GetFixed(&payload, &entry.table) || !IsKeyedTableId(entry.table) ||
      !GetFixed(&payload, &kind))
    return DataLoss(kMalformed);
  entry.kind = static_cast<TableEntry::Kind>(kind);
  if (entry.kind == TableEntry::Kind::kCommand) {
    entry.command = payload;
    return entry;
  }
  if (entry.kind == TableEntry::Kind::kRedact && payload.empty()) return entry;
  if (entry.kind != TableEntry::Kind::kImport) return DataLoss(kMalformed);
  while (!payload.empty()) {
    std::string_view row;
    if (!GetLengthPrefixed(&payload, &row)) return DataLoss(kMalformed);
    QR_ASSIGN_OR_RETURN(entry.rows.emplace_back(), DecodeKeyedRow(entry.table, row));
  }
  return entry;
}

Status KeyedTable::Apply(const TableEntry& entry, Timestamp at) {
  if (entry.kind == TableEntry::Kind::kCommand) {
    QR_ASSIGN_OR_RETURN(const KeyedChanges changes, kind_.apply(rows_, entry.command, at));
    QR_RETURN_IF_ERROR(CheckLimits(changes));
    SetAll(changes);
  } else if (entry.kind == TableEntry::Kind::kImport) {
    for (const KeyedRow& row : entry.rows) Set(row.id, row.value);
  } else {
    SetAll(RewritesOf(rows_, kind_.redacted));
  }
  return OkStatus();
}

Status KeyedTable::CheckLimits(const KeyedChanges& changes) const {
  size_t rows = rows_.size();
  for (const auto& [id, value] : changes) {
    rows -= rows_.count(id);
    if (!value) continue;
    ++rows;
    if (id.bucket >= kShardBucketCount)
      return InvalidArgument(kind_.name, ": there is no bucket ", id.bucket);
    if (const size_t bytes = id.name.size() + value->size(); bytes > kKeyedRowBytesMax)
      return InvalidArgument(kind_.name, ": a row has ", bytes, " bytes, and may have ",
                             kKeyedRowBytesMax);
  }
  if (rows <= std::max(kKeyedRowsMax, rows_.size())) return OkStatus();
  return ResourceExhausted("a shard keeps at most ", kKeyedRowsMax, " ", kind_.name);
}

void KeyedTable::Set(const KeyedRowId& id, std::optional<std::string> value) {
  changed_.insert(id);
  if (const auto old = rows_.extract(id))
    digest_.Subtract(Fingerprint(EncodeKeyedRow(kind_.id, id, old.mapped())));
  if (!value) return;
  digest_.Add(Fingerprint(EncodeKeyedRow(kind_.id, id, *value)));
  rows_.emplace(id, *std::move(value));
}

void KeyedTable::SetAll(const KeyedChanges& changes) {
  for (const auto& [id, value] : changes) Set(id, value);
}

std::string KeyedTable::PrefixIn(SpaceId space) const {
  return KeyedTablesPrefix(space) + static_cast<char>(kind_.id);
}

std::string KeyedTable::KeyIn(SpaceId space, const KeyedRowId& id) const {
  std::string key = PrefixIn(space);
  PutBigEndian32(&key, id.bucket);
  return key + id.name;
}

Status KeyedTable::Load(const KvStore& kv, const GraphMeta& meta, bool stamped) {
  return meta.keyed.Has(kind_.id) ? LoadPrefix(kv, PrefixIn(meta.space)) : OkStatus();
}

void KeyedTable::PutChanges(GraphMeta* meta, KvBatch* batch) {
  for (const KeyedRowId& id : std::exchange(changed_, {})) {
    if (const auto found = rows_.find(id); found == rows_.end()) {
      batch->Delete(KeyIn(meta->space, id));
    } else {
      batch->Put(KeyIn(meta->space, id), EncodeKeyedRow(kind_.id, id, found->second));
    }
  }
  Summarize(meta);
}

std::vector<std::string> KeyedTable::Keys(SpaceId space) const {
  std::vector<std::string> keys;
  keys.reserve(size());
  for (const auto& [id, value] : rows_) keys.push_back(KeyIn(space, id));
  return keys;
}

TableCursor KeyedTable::Rows() const {
  return CursorOver(kind_.id, rows_, [table = kind_.id](const auto& row) {
    return EncodeKeyedRow(table, row.first, row.second);
  });
}

Status KeyedTable::Restore(std::string_view row) {
  const uint64_t before = size();
  QR_RETURN_IF_ERROR(RestoreFromBackup(row));
  return size() > before ? OkStatus() : DataLoss(kind_.name, ": a row is there twice");
}

Status KeyedTable::RestoreFromBackup(std::string_view row) {
  QR_ASSIGN_OR_RETURN(KeyedRow decoded, DecodeKeyedRow(kind_.id, row));
  if (!rows_.contains(decoded.id)) Set(decoded.id, std::move(decoded.value));
  return OkStatus();
}

void KeyedTable::AddRowsOf(const SideTables& from, BucketRange buckets) {
  for (const auto& [id, value] : from.keyed(kind_.id)->rows_) {
    if (buckets.Contains(id.bucket)) Set(id, value);
  }
}

void KeyedTable::TakeCopy(const SideTables& from) { *this = *from.keyed(kind_.id); }

Status KeyedTable::TakeHalf(const SideTables& whole, const SplitHalf& half) {
  AddRowsOf(whole, half.reach);
  return OkStatus();
}

Status KeyedTable::TakeUnion(const SideTables& lower, const SideTables& upper) {
  TakeCopy(lower);
  AddRowsOf(upper, {0, kShardBucketCount});
  return OkStatus();
}

void KeyedTable::TakeRestoredPart(const SideTables& whole, BucketRange buckets) {
  AddRowsOf(whole, buckets);
}

Status KeyedTable::RewindTo(Timestamp at) {
  SetAll(RewritesOf(rows_, [&](std::string_view value) { return kind_.as_of(value, at); }));
  return OkStatus();
}

std::optional<std::string> KeyedTable::RedactionEntry() const {
  if (RewritesOf(rows_, kind_.redacted).empty()) return std::nullopt;
  return HeadOfTableEntry(kind_.id, TableEntry::Kind::kRedact);
}

}  // namespace quadraft::store
