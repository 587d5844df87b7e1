#include "tools/cli/backup/catalog.h"

#include <stdio.h>
#include <time.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "store/backup/record.h"

namespace quadraft::cli {
namespace {

using nlohmann::ordered_json;

constexpr int kNoteFormat = 1;

template <typename T>
T Field(const ordered_json& object, const char* name, T otherwise) {
  const auto found = object.find(name);
  if (found == object.end()) return otherwise;
  const bool fits = std::is_same_v<T, std::string> ? found->is_string() : found->is_number();
  return fits ? found->get<T>() : otherwise;
}

std::string Numbered(const char* form, uint64_t number) {
  char text[32];
  snprintf(text, sizeof(text), form, static_cast<unsigned long long>(number));
  return text;
}

StatusOr<ordered_json> ParseNote(std::string_view text) {
  ordered_json note = ordered_json::parse(text, nullptr, /*allow_exceptions=*/false);
  if (!note.is_object()) return DataLoss("the note is not a JSON object");
  if (const int format = Field(note, "format", 0); format != kNoteFormat)
    return Unimplemented("the note has format ", format, ", and this program knows ", kNoteFormat);
  return note;
}

Task<Status> ReadNotes(BackupStore& store, const std::map<std::string, uint64_t>& names,
                       Backup* backup) {
  if (names.contains(BeginName(backup->number))) {
    QR_CO_ASSIGN_OR_RETURN(const std::string text, co_await store.Get(BeginName(backup->number)));
    const auto note = ParseNote(text);
    if (!note.ok()) co_return Annotate(note.status(), BeginName(backup->number));
    backup->begun_cluster = Field(*note, "cluster", std::string());
    backup->begun_upon = Field(*note, "upon", uint64_t{0});
    backup->begun_first_piece = Field(*note, "first_piece", uint64_t{0});
  }
  if (!names.contains(EndName(backup->number))) co_return OkStatus();
  QR_CO_ASSIGN_OR_RETURN(const std::string text, co_await store.Get(EndName(backup->number)));
  auto end = DecodeBackupEnd(text);
  if (!end.ok()) co_return Annotate(end.status(), EndName(backup->number));
  backup->end = *std::move(end);
  co_return OkStatus();
}

// Ignores a name that IncrementPieceName does not make.
void AddIncrementPiece(const std::string& name, uint64_t bytes, Catalog* catalog) {
  const std::vector<absl::string_view> parts = absl::StrSplit(name, absl::ByAnyChar("/-."));
  IncrementId id;
  uint64_t piece = 0;
  if (parts.size() < 6 || !absl::SimpleAtoi(parts[1], &id.until) ||
      !absl::SimpleAtoi(parts[2], &id.since) || !absl::SimpleAtoi(parts[3], &id.unix_ms) ||
      !absl::SimpleAtoi(parts[4], &piece))
    return;
  const bool has_gap = parts[5] == "gap", last = has_gap || parts[5] == "end";
  if (name != IncrementPieceName(id, piece, last, has_gap)) return;
  ArchivedIncrement& increment = catalog->increments[id];
  increment.bytes += bytes;
  increment.names.push_back(name);
  // An attempt that was not acknowledged may have left another piece with this number.
  if (increment.count != 0 && piece + 1 >= increment.count) return;
  increment.pieces[piece] = name;
  if (!last) return;
  increment.count = piece + 1;
  increment.has_gap = has_gap;
}

// Ignores a name that InterruptionName does not make.
void AddInterruption(const std::string& name, Catalog* catalog) {
  const std::vector<absl::string_view> parts = absl::StrSplit(name, absl::ByAnyChar("/-."));
  LogInterruption stretch;
  if (parts.size() == 6 && absl::SimpleAtoi(parts[1], &stretch.from.index) &&
      absl::SimpleAtoi(parts[2], &stretch.from.unix_ms) &&
      absl::SimpleAtoi(parts[3], &stretch.to.index) &&
      absl::SimpleAtoi(parts[4], &stretch.to.unix_ms) && name == InterruptionName(stretch))
    catalog->interruptions[name] = stretch;
}

}  // namespace

std::string PieceName(uint64_t backup, uint64_t piece) {
  return StrCat(Numbered("%06llu", backup), "/", Numbered("%08llu", piece), ".piece");
}
std::string BeginName(uint64_t backup) { return Numbered("%06llu", backup) + "/begin.json"; }
std::string EndName(uint64_t backup) { return Numbered("%06llu", backup) + "/end.json"; }
std::string LogPieceName(uint64_t first_index) {
  return StrCat("log/", Numbered("%020llu", first_index), ".piece");
}

std::string InterruptionName(const LogInterruption& stretch) {
  return StrCat("log/", Numbered("%020llu", stretch.from.index), "-", stretch.from.unix_ms, "-",
                stretch.to.index, "-", stretch.to.unix_ms, ".untimed");
}

std::string IncrementPieceName(const IncrementId& id, uint64_t piece, bool last, bool has_gap) {
  const std::string_view end = has_gap ? "-gap" : "-end";
  return StrCat("increments/", Numbered("%020llu", id.until), "-", id.since, "-", id.unix_ms, "-",
                Numbered("%06llu", piece), last ? end : "", ".piece");
}

std::string EncodeBackupBegin(const std::string& cluster, uint64_t upon, uint64_t first_piece) {
  const ordered_json note = {
      {"format", kNoteFormat}, {"cluster", cluster}, {"upon", upon}, {"first_piece", first_piece}};
  return note.dump(1) + "\n";
}

std::string EncodeBackupEnd(const BackupEnd& end) {
  ordered_json note = {{"format", kNoteFormat},
                       {"time", TimeText(end.unix_ms)},
                       {"unix_ms", end.unix_ms},
                       {"upon", end.upon},
                       {"first_piece", end.first_piece},
                       {"pieces", end.pieces},
                       {"index", end.index},
                       {"term", end.term},
                       {"shards", end.shards},
                       {"quads", end.quads},
                       {"digest", end.digest},
                       {"cluster", end.cluster},
                       {"program", end.program}};
  if (end.by_ranges) {
    note["since"] = end.since;
    note["gap"] = end.has_gap;
  }
  return note.dump(1) + "\n";
}

StatusOr<BackupEnd> DecodeBackupEnd(std::string_view text) {
  QR_ASSIGN_OR_RETURN(const ordered_json note, ParseNote(text));
  const uint64_t none = 0;
  return BackupEnd{.upon = Field(note, "upon", none),
                   .first_piece = Field(note, "first_piece", none),
                   .pieces = Field(note, "pieces", none),
                   .index = Field(note, "index", none),
                   .term = Field(note, "term", none),
                   .shards = Field(note, "shards", uint64_t{1}),
                   .unix_ms = Field(note, "unix_ms", int64_t{0}),
                   .quads = Field(note, "quads", none),
                   .digest = Field(note, "digest", std::string()),
                   .cluster = Field(note, "cluster", std::string()),
                   .program = Field(note, "program", std::string()),
                   .by_ranges = note.contains("since"),
                   .since = Field(note, "since", none),
                   .has_gap = note.contains("gap") && note["gap"] == true};
}

const Backup* Catalog::LastWhole() const {
  for (auto it = backups.rbegin(); it != backups.rend(); ++it) {
    if (it->second.end) return &it->second;
  }
  return nullptr;
}

std::optional<IncrementId> Catalog::LastIncrement() const {
  for (auto it = increments.rbegin(); it != increments.rend(); ++it) {
    if (it->second.complete()) return it->first;
  }
  return std::nullopt;
}

StatusOr<std::vector<const Backup*>> Catalog::ChainOf(uint64_t number) const {
  std::vector<const Backup*> chain;
  while (true) {
    const auto found = backups.find(number);
    if (found != backups.end() && !found->second.damage.ok()) return found->second.damage;
    if (found == backups.end() || !found->second.end) {
      return DataLoss(
          "backup ", number, " is ", found == backups.end() ? "not there" : "not finished",
          chain.empty() ? "" : StrCat(", and backup ", chain.back()->number, " builds upon it"));
    }
    const Backup& backup = found->second;
    for (uint64_t piece = backup.end->first_piece; piece < backup.end->pieces; ++piece) {
      if (!std::binary_search(backup.pieces.begin(), backup.pieces.end(), piece))
        return DataLoss("backup ", number, ": ", PieceName(number, piece), " is missing");
    }
    chain.push_back(&backup);
    if (backup.end->upon == 0) break;
    if (backup.end->upon >= number)
      return DataLoss("backup ", number, " builds upon backup ", backup.end->upon);
    number = backup.end->upon;
  }
  std::reverse(chain.begin(), chain.end());
  return chain;
}

Catalog CatalogOfNames(const std::map<std::string, uint64_t>& names) {
  Catalog catalog;
  for (const auto& [name, bytes] : names) {
    unsigned long long backup = 0, piece = 0;
    if (sscanf(name.c_str(), "log/%20llu.piece", &piece) == 1 && name == LogPieceName(piece)) {
      catalog.log[piece] = bytes;
    } else if (sscanf(name.c_str(), "%6llu/%8llu.piece", &backup, &piece) == 2 &&
               name == PieceName(backup, piece)) {
      catalog.backups[backup].pieces.push_back(piece);
      catalog.backups[backup].bytes += bytes;
    } else if (sscanf(name.c_str(), "%6llu/", &backup) == 1 &&
               (name == BeginName(backup) || name == EndName(backup))) {
      catalog.backups[backup];
    } else {
      AddIncrementPiece(name, bytes, &catalog);
      AddInterruption(name, &catalog);
    }
  }
  for (auto& [number, backup] : catalog.backups) backup.number = number;
  return catalog;
}

Task<StatusOr<Catalog>> ReadCatalog(BackupStore& store) {
  QR_CO_ASSIGN_OR_RETURN(auto names, co_await store.List());
  Catalog catalog = CatalogOfNames(names);
  for (auto& [number, backup] : catalog.backups) {
    backup.damage = co_await ReadNotes(store, names, &backup);
    // A backup that has lost a note since the listing is being deleted, and counts as unfinished.
    // Each round forgets one of its two notes.
    while (absl::IsNotFound(backup.damage)) {
      QR_CO_ASSIGN_OR_RETURN(const auto present, co_await store.List());
      const size_t notes = names.count(BeginName(number)) + names.count(EndName(number));
      std::erase_if(names, [&present](const auto& row) { return !present.contains(row.first); });
      if (names.count(BeginName(number)) + names.count(EndName(number)) == notes) break;
      backup.damage = co_await ReadNotes(store, names, &backup);
    }
    if (!backup.damage.ok() && !absl::IsDataLoss(backup.damage)) co_return backup.damage;
  }
  co_return catalog;
}

Task<StatusOr<LogEnd>> ReadLogEnd(BackupStore& store, const Catalog& catalog) {
  LogEnd end;
  if (catalog.log.empty()) co_return end;
  const uint64_t first = catalog.log.rbegin()->first;
  QR_CO_ASSIGN_OR_RETURN(const std::string bytes, co_await store.Get(LogPieceName(first)));
  const auto records = store::DecodeBackupPiece(bytes, first);
  if (!records.ok()) co_return Annotate(records.status(), LogPieceName(first));
  for (std::string_view in = *records; !in.empty();) {
    store::BackupRecord record;
    QR_CO_ASSIGN_OR_RETURN(const bool whole, store::GetBackupRecord(&in, &record));
    if (!whole) co_return DataLoss(LogPieceName(first), " ends within a record");
    if (record.kind != store::BackupRecordKind::kTime) continue;
    QR_CO_ASSIGN_OR_RETURN(const store::BackupTime time, store::DecodeBackupTime(record.bytes));
    end = {.index = time.index.value(), .unix_ms = time.unix_ms};
  }
  co_return end;
}

std::string InterruptionText(const LogInterruption& stretch) {
  return StrCat("the log was not being archived between ", TimeText(stretch.from.unix_ms), " and ",
                TimeText(stretch.to.unix_ms), ", so only --to-index reaches the moments between ",
                "index ", stretch.from.index, " and index ", stretch.to.index);
}

std::string TimeText(int64_t unix_ms) {
  const time_t unix_s = unix_ms / 1000;
  tm utc = {};
  gmtime_r(&unix_s, &utc);
  char text[32];
  strftime(text, sizeof(text), "%Y-%m-%dT%H:%M:%SZ", &utc);
  return text;
}

std::optional<int64_t> ParseTimeText(const std::string& text) {
  for (const char* const form :
       {"%Y-%m-%dT%H:%M:%E*S", "%Y-%m-%dT%H:%M", "%Y-%m-%d %H:%M:%E*S", "%Y-%m-%d %H:%M"}) {
    for (const char* const offset : {"", "%Ez"}) {
      absl::Time time;
      const bool parsed = absl::ParseTime(StrCat(form, offset), text, &time, nullptr);
      if (parsed && time != absl::InfiniteFuture() && time != absl::InfinitePast())
        return absl::ToUnixMillis(time);
    }
  }
  return std::nullopt;
}

}  // namespace quadraft::cli
