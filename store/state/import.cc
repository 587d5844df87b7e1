#include "store/state/import.h"

#include <algorithm>
#include <array>
#include <optional>

#include "core/base/bytes.h"
#include "core/base/mutant.h"
#include "core/shard/bucket.h"
#include "store/state/record_fields.h"

namespace quadraft::store {
namespace {

constexpr std::string_view kCursorRecords = "import/from-", kImportProgressRecord = "import/state";

template <size_t kCount>
std::array<uint64_t, kCount> NumbersOfRecord(const std::string* value) {
  constexpr std::array<uint64_t, kCount> kZeros{};
  return value == nullptr ? kZeros : ParseDecimals<kCount>(*value).value_or(kZeros);
}

ImportCursor CursorInRecord(const std::string* value) {
  const auto [complete, until, through, sealed] = NumbersOfRecord<4>(value);
  return {Timestamp(complete), Timestamp(until), static_cast<uint32_t>(through), sealed};
}

template <typename Visit>
void VisitCursorRecords(const txn::RecordTable& records, Visit visit) {
  const txn::RecordTable::Records& all = records.records();
  for (auto it = all.lower_bound(kCursorRecords);
       it != all.end() && it->first.starts_with(kCursorRecords); ++it)
    visit(it->first, it->second);
}

bool GetImportedText(std::string_view* in, std::string* text) {
  std::string_view view;
  if (!GetLengthPrefixed(in, &view)) return false;
  *text = view;
  return true;
}

bool GetImportedRows(std::string_view* in, std::vector<std::string>* rows) {
  uint64_t count = 0;
  if (!GetVarint(in, &count) || count > in->size()) return false;
  rows->resize(count);
  return std::ranges::all_of(*rows, [in](std::string& row) { return GetImportedText(in, &row); });
}

}  // namespace

std::string EncodeImport(const Import& import) {
  std::string out(1, Import::kFormat);
  for (const uint64_t number :
       {import.source.value(), import.base.value(), import.since.value(), import.until.value(),
        uint64_t{import.through}, uint64_t{import.ends_round}, import.newest.value(),
        import.attempt, import.oldest_grant.value(), import.session_clock_ms})
    PutVarint(&out, number);
  PutLengthPrefixed(&out, import.writes);
  PutLengthPrefixed(&out, import.toggles);
  for (const std::vector<std::string>* rows : {&import.sessions, &import.outcomes}) {
    PutVarint(&out, rows->size());
    for (const std::string& row : *rows) PutLengthPrefixed(&out, row);
  }
  return out;
}

StatusOr<Import> DecodeImport(std::string_view payload) {
  bool whole = IsImport(payload);
  if (whole) payload.remove_prefix(1);
  const auto next = [&](uint64_t most = UINT64_MAX) {
    uint64_t number = 0;
    whole = whole && GetVarint(&payload, &number) && number <= most;
    return number;
  };
  Import import{.source = GroupId(next()),
                .base = Timestamp(next()),
                .since = Timestamp(next()),
                .until = Timestamp(next()),
                .through = static_cast<uint32_t>(next(kShardBucketCount)),
                .ends_round = next(1) != 0,
                .newest = Timestamp(next()),
                .attempt = next(),
                .oldest_grant = Timestamp(next()),
                .session_clock_ms = next()};
  whole = whole && GetImportedText(&payload, &import.writes) &&
          GetImportedText(&payload, &import.toggles) &&
          GetImportedRows(&payload, &import.sessions) &&
          GetImportedRows(&payload, &import.outcomes);
  if (!whole || !payload.empty() || import.since >= import.until || import.until < import.base)
    return DataLoss("import: malformed");
  return import;
}

ImportCursor ImportCursorIn(const txn::RecordTable& records, GroupId source) {
  return CursorInRecord(records.Find(StrCat(kCursorRecords, source)));
}

ImportProgress ImportProgressIn(const txn::RecordTable& records) {
  const auto [index, attempt, ended] = NumbersOfRecord<3>(records.Find(kImportProgressRecord));
  return {LogIndex(index), attempt, ended != 0};
}

size_t CountSeals(const txn::RecordTable& records, uint64_t attempt) {
  size_t seals = 0;
  VisitCursorRecords(records, [&](const std::string&, const std::string& value) {
    if (CursorInRecord(&value).sealed == attempt) ++seals;
  });
  return seals;
}

StatusOr<ImportCursor> JudgeImport(const Import& import, const txn::RecordTable& records) {
  const ImportProgress progress = ImportProgressIn(records);
  if (progress.ended && !QR_MUTANT("import-after-activation"))
    return Aborted("the shard serves clients, and takes no more imports");
  ImportCursor cursor = ImportCursorIn(records, import.source);
  const bool overtaken =
      import.until < cursor.until || (import.attempt != 0 && import.attempt < progress.attempt);
  if ((overtaken || import.since > cursor.complete) && !QR_MUTANT("import-ignores-cursor")) {
    return Aborted("the round from ", import.since, " to ", import.until,
                   " does not fit the shard's copy of group ", import.source);
  }
  const bool same_round = std::exchange(cursor.until, import.until) == import.until;
  cursor.through = same_round ? std::max(cursor.through, import.through) : import.through;
  if (import.ends_round) cursor.complete = import.until;
  if (import.ends_round && import.attempt != 0) cursor.sealed = import.attempt;
  return cursor;
}

txn::RecordChange RecordOfCursor(GroupId source, const ImportCursor& cursor) {
  return {StrCat(kCursorRecords, source),
          StrCat(cursor.complete, " ", cursor.until, " ", cursor.through, " ", cursor.sealed)};
}

txn::RecordChange RecordOfProgress(const ImportProgress& progress) {
  return {std::string(kImportProgressRecord),
          StrCat(progress.last_index, " ", progress.attempt, progress.ended ? " 1" : " 0")};
}

std::vector<txn::RecordChange> RemovalOfCursors(const txn::RecordTable& records) {
  std::vector<txn::RecordChange> changes;
  VisitCursorRecords(records, [&changes](const std::string& name, const std::string&) {
    changes.push_back({name, std::nullopt});
  });
  return changes;
}

}  // namespace quadraft::store
