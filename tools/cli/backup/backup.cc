// quadraft backup: its verbs.
#include <sys/resource.h>
#include <unistd.h>

#include <csignal>
#include <filesystem>
#include <iostream>
#include <nlohmann/json.hpp>
#include <set>
#include <utility>

#include "absl/strings/str_join.h"
#include "core/rdf/dataset_graph.h"
#include "tools/cli/backup/create.h"
#include "tools/cli/backup/dataset_extract.h"
#include "tools/cli/backup/dataset_restore.h"
#include "tools/cli/backup/erasure_commands.h"
#include "tools/cli/backup/erasure_restore.h"
#include "tools/cli/backup/place.h"
#include "tools/cli/backup/prune_command.h"
#include "tools/cli/backup/restore.h"
#include "tools/cli/backup/schedule.h"
#include "tools/cli/backup/timeline.h"
#include "tools/cli/common/cluster_client.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/common/control_group.h"
#include "tools/cli/common/datasets.h"
#include "tools/cli/common/signal_watch.h"
#include "tools/cli/common/table.h"
#include "tools/cli/common/terminal.h"
#include "tools/cli/common/world.h"
#include "tools/cli/keys/providers.h"

namespace quadraft::cli {
namespace {

using nlohmann::ordered_json;

constexpr int kNice = 19;  // Nodes and their clients on the same machine go first.

Task<int> Create(Env& env, const BackupOptions& options, std::vector<std::string> endpoints) {
  auto store = OpenPlace(env, options, /*make=*/true);
  if (!store.ok()) co_return Complain(store.status()), 2;
  ErasureCopier erasures(env, **store, CopierOptionsOf(options, endpoints));
  FirstBackupHook announce = [&erasures] { return erasures.CopyOrSay(); };
  const std::string checked = options.no_disk_check ? "" : options.place;
  const auto number =
      co_await CreateBackup(env, **store, endpoints, options.full, isatty(STDERR_FILENO) == 1,
                            std::move(announce), checked);
  if (!number.ok()) co_return ComplainOfRead(number.status());
  const auto catalog = co_await ReadCatalog(**store);
  if (!catalog.ok()) co_return ComplainOfRead(catalog.status());
  const auto listed = catalog->backups.find(*number);
  if (listed == catalog->backups.end() || !listed->second.end) {
    co_return Complain(FailedPrecondition(
        "backup ", *number, " was written to ", options.place,
        ", but the store does not list it, so it cannot be restored; some S3 services do that "
        "when a prefix has \"//\", \".\" or \"..\" in it"));
  }
  const Backup& backup = listed->second;
  std::cout << "backup " << *number << ": " << backup.end->quads << " quads at index "
            << backup.end->index << ", "
            << (backup.end->upon == 0 ? std::string("full")
                                      : StrCat("what has changed since backup ", backup.end->upon))
            << ", " << backup.bytes << " bytes"
            << (options.backup_key.empty() ? "\n" : ", sealed\n");
  co_return co_await CopyErasuresAfterBackup(env, **store, options, std::move(endpoints));
}

ordered_json RowOf(const Backup& backup) {
  ordered_json row = {{"backup", backup.number}, {"bytes", backup.bytes}};
  if (!backup.end) {
    row["kind"] = backup.damage.ok() ? "not finished" : "damaged";
    return row;
  }
  const BackupEnd& end = *backup.end;
  row["kind"] = end.upon == 0 ? std::string("full") : StrCat("upon ", end.upon);
  row["time"] = TimeText(end.unix_ms);
  row["index"] = end.index;
  row["quads"] = end.quads;
  row["digest"] = end.digest;
  return row;
}

// The end of the increments goes into the row of the last backup, as that of the log does. Each gap
// and each interruption goes into the row of the last backup before it.
void AddArchive(const Catalog& catalog, const std::vector<Gap>& gaps, ordered_json* rows) {
  const auto last_row_up_to = [rows](uint64_t index) {
    ordered_json* found = nullptr;
    for (ordered_json& row : *rows) {
      if (row.contains("index") && row["index"].get<uint64_t>() <= index) found = &row;
    }
    return found;
  };
  for (const auto& [name, stretch] : catalog.interruptions) {
    ordered_json* row = last_row_up_to(stretch.from.index);
    if (row == nullptr) row = last_row_up_to(stretch.to.index);
    if (row == nullptr) continue;
    (*row)["untimed"].push_back({{"from_index", stretch.from.index},
                                 {"from_time", TimeText(stretch.from.unix_ms)},
                                 {"to_index", stretch.to.index},
                                 {"to_time", TimeText(stretch.to.unix_ms)}});
  }
  for (const Gap& gap : gaps) {
    ordered_json* const row = last_row_up_to(gap.from.index.value());
    if (row == nullptr) continue;
    (*row)["gaps"].push_back({{"from_index", gap.from.index.value()},
                              {"from_time", TimeText(gap.from.unix_ms)},
                              {"to_index", gap.to.index.value()},
                              {"to_time", TimeText(gap.to.unix_ms)}});
  }
  const std::optional<IncrementId> end = catalog.LastIncrement();
  ordered_json* const last = last_row_up_to(UINT64_MAX);
  if (!end || last == nullptr) return;
  (*last)["log_end_index"] = end->until;
  (*last)["log_end_time"] = TimeText(end->unix_ms);
}

void PrintIncrements(const Catalog& catalog, const std::vector<Gap>& gaps) {
  if (const std::optional<IncrementId> end = catalog.LastIncrement()) {
    uint64_t bytes = 0;
    for (const auto& [id, increment] : catalog.increments) bytes += increment.bytes;
    std::cout << "Increments are archived from index " << catalog.increments.begin()->first.since
              << " on, in " << bytes << " bytes. The last ends at index " << end->until << ", at "
              << TimeText(end->unix_ms) << ".\n";
  }
  for (const Gap& gap : gaps) {
    std::cout << "Gap: no moment between index " << gap.from.index << " ("
              << TimeText(gap.from.unix_ms) << ") and index " << gap.to.index << " ("
              << TimeText(gap.to.unix_ms) << ") can be restored.\n";
  }
}

Task<int> List(Env& env, const BackupOptions& options) {
  auto store = OpenPlace(env, options, /*make=*/false);
  if (!store.ok()) co_return Complain(store.status()), 2;
  const auto catalog = co_await ReadCatalog(**store);
  if (!catalog.ok()) co_return ComplainOfRead(catalog.status());
  const auto log_end = co_await ReadLogEnd(**store, *catalog);
  if (!log_end.ok() && !absl::IsDataLoss(log_end.status()))
    co_return ComplainOfRead(log_end.status());
  ordered_json rows = ordered_json::array();
  for (const auto& [number, backup] : catalog->backups) {
    rows.push_back(RowOf(backup));
    if (&backup != catalog->LastWhole() || catalog->log.empty() || !log_end.ok()) continue;
    rows.back()["log_end_index"] = log_end->index;
    rows.back()["log_end_time"] = TimeText(log_end->unix_ms);
  }
  const std::vector<Gap> gaps = GapsIn(*catalog, log_end.value_or(LogEnd()));
  AddArchive(*catalog, gaps, &rows);
  const std::set<std::string> masters = (*store)->MasterKeyNames();
  if (!masters.empty()) {
    for (ordered_json& row : rows) row["sealed"] = true;
  }
  if (options.output == "json") {
    std::cout << rows.dump(2) << "\n";
    co_return 0;
  }
  std::vector<std::vector<std::string>> table = {
      {"BACKUP", "KIND", "TIME", "INDEX", "QUADS", "BYTES"}};
  for (const ordered_json& row : rows) {
    const auto cell = [&row](const char* key) {
      return !row.contains(key)     ? "-"
             : row[key].is_string() ? row[key].get<std::string>()
                                    : row[key].dump();
    };
    table.push_back(
        {cell("backup"), cell("kind"), cell("time"), cell("index"), cell("quads"), cell("bytes")});
  }
  PrintTable(std::cout, table);
  if (!masters.empty())
    std::cout << "The place is sealed, and needs " << absl::StrJoin(masters, " and ") << ".\n";
  PrintIncrements(*catalog, gaps);
  if (catalog->log.empty()) co_return 0;
  const size_t pieces = catalog->log.size();
  std::cout << "The log is archived from index " << catalog->log.begin()->first << " on, in "
            << pieces << (pieces == 1 ? " piece. " : " pieces. ")
            << (log_end.ok() ? StrCat("It ends at index ", log_end->index, ", at ",
                                      TimeText(log_end->unix_ms))
                             : StrCat("Its end cannot be read: ", Message(log_end.status())))
            << ".\n";
  for (const auto& [name, stretch] : catalog->interruptions)
    std::cout << "Untimed: " << InterruptionText(stretch) << ".\n";
  // The log of a cluster that has grown ends there, and increments follow.
  const Backup* const last = catalog->LastWhole();
  if (log_end.ok() && last != nullptr && last->end && !last->end->by_ranges &&
      last->end->index > log_end->index)
    std::cout << "Backup " << last->number << " is newer than the end of the log.\n";
  co_return 0;
}

// Everything is read, and put together once, in a folder that goes again.
int Verify(const BackupOptions& options) {
  const StatusOr<store::BackupKeys> keys = BackupKeysOf(options);
  if (!keys.ok()) return Complain(keys.status()), 2;
  const StatusOr<std::string> scratch = MakeScratchFolder(options.scratch, "verify");
  if (!scratch.ok()) return Complain(scratch.status()), 2;
  const std::string& folder = *scratch;
  const auto result = RestoreBackup({.place = options.place,
                                     .data = folder,
                                     .number = options.number,
                                     .into = {.kv = {.block_cache_bytes = OfflineCacheBytes()}},
                                     .with_log = true,
                                     .shows_progress = isatty(STDERR_FILENO) == 1,
                                     .common = options.common,
                                     .keys = *keys,
                                     .is_trial = true,
                                     .checks_disk = !options.no_disk_check});
  std::error_code error;
  std::filesystem::remove_all(folder, error);
  if (!result.ok()) return ComplainOfRead(result.status());
  std::cout << "backup " << result->number << " is whole: " << result->restored.quads
            << " quads with digest " << result->restored.digest.ToHex() << " at index "
            << result->restored.index << "\n";
  if (result->restored.index.value() > result->backup.index) {
    std::cout << "That includes the archive after it. The backup alone has " << result->backup.quads
              << " quads at index " << result->backup.index << ".\n";
  }
  std::cout << ErasuresAppliedText(result->restored.erasures);
  return 0;
}

std::string IncrementsReachText(const RestoreResult& result) {
  if (result.increments_until_ms == 0) return {};
  const std::string time = TimeText(result.increments_until_ms);
  if (result.increments_before_ms == 0) return ", with the increments up to " + time;
  return StrCat(", with the increments up to a moment between ", time, " and ",
                TimeText(result.increments_before_ms));
}

void WarnOfUnusedArchive(const RestoreResult& result) {
  const node::Restored& restored = result.restored;
  if (restored.behind_gap != LogIndex{}) {
    std::cerr << "quadraft: the entries " << restored.index.Next() << " to "
              << restored.behind_gap.Previous()
              << " were never archived, so the archived log after them is left out\n";
  } else if (!result.archive_damage.ok()) {
    std::cerr << "quadraft: " << Message(result.archive_damage) << "\n";
  } else if (result.log_left_out) {
    std::cerr << "quadraft: the archived log is left out; without --number the newest moment is "
                 "restored\n";
  }
}

// `content` says what was restored.
void PrintRestored(const RestoreResult& result, std::string_view content) {
  const node::Restored& restored = result.restored;
  WarnOfUnusedArchive(result);
  std::cout << "restored backup " << result.number << ": " << content << ", as of index "
            << restored.index << " of the old cluster"
            << (restored.last_time_ms == 0
                    ? std::string()
                    : ", with the archived log up to " + TimeText(restored.last_time_ms))
            << IncrementsReachText(result) << "\n"
            << ErasuresAppliedText(restored.erasures);
  if (restored.erasures.erasures == 0 && restored.erasures.earlier_in_copies == 0) return;
  std::cerr << "Erasures do not cover stored prefixes. If you had deleted one that showed an "
               "erased IRI, it is back; `quadraft erase --subject IRI --dry-run` lists it.\n";
}

void PrintRestored(const RestoreResult& result) {
  PrintRestored(
      result, StrCat(result.restored.quads, " quads with digest ", result.restored.digest.ToHex()));
}

void WarnOfPlainCopy(const BackupOptions& options, const RestoreResult& result,
                     const StatusOr<bool>& is_encrypted, std::string_view target,
                     std::string_view advice) {
  if (is_encrypted.value_or(false)) return;
  if (options.backup_key.empty() && !result.restored.needs_master_key) return;
  std::cerr << "Warning: the backup is "
            << (options.backup_key.empty() ? "of an encrypted cluster" : "sealed")
            << ", and the restored " << target;
  if (is_encrypted.ok()) {
    std::cerr << " is not encrypted. To keep the data off the disk in plain text, " << advice
              << ".\n";
  } else {
    std::cerr << " may not be encrypted; check that with `quadraft keys status`. No node gave its "
                 "status before the restore: "
              << Printable(Message(is_encrypted.status()), TextLayout::kLines) << "\n";
  }
}

// The restore reports a cluster that does not answer.
Task<int> AskIfEncrypted(Env& env, std::vector<std::string> endpoints, StatusOr<bool>* encrypted) {
  const Catalog none;
  const StatusOr<BackupSources> nodes = co_await SourcesOf(env, std::move(endpoints), none);
  *encrypted = nodes.ok() ? StatusOr<bool>(nodes->encrypted) : StatusOr<bool>(nodes.status());
  co_return 0;
}

int RestoreOneDataset(const BackupOptions& options, const RestoreRequest& request,
                      const std::vector<std::string>& endpoints,
                      const StatusOr<bool>& is_encrypted) {
  const std::string& name = options.new_dataset.empty() ? options.dataset : options.new_dataset;
  const auto result = RestoreDataset(request, {.endpoints = endpoints,
                                               .name = options.dataset,
                                               .new_name = name,
                                               .scratch = options.scratch});
  if (!result.ok()) return ComplainOfRead(result.status());
  PrintRestored(result->backup, StrCat(result->quads, " quads of the dataset ", options.dataset));
  if (!ErasuresAppliedText(result->backup.restored.erasures).empty())
    std::cout << "What was left out is counted over all datasets of the backup.\n";
  std::cout << "The dataset " << name << " has them now. Prefixes: " << result->prefixes
            << ". Indexes, which are built in the background: " << result->indexes << ".\n"
            << "Grants, named feeds and the history are not restored"
            << ", nor are sagas, ledgers and the merging of graphs.\n";
  if (result->expiry_rules > 0) std::cout << "Expiry rules: " << result->expiry_rules << ".\n";
  if (result->renamed_graphs) {
    std::cout
        << "Mergeable graphs, and others with reserved names, are ordinary graphs there, with "
        << kRestoredGraphPrefix << " before their names.\n";
  }
  WarnOfPlainCopy(options, result->backup, is_encrypted, "dataset",
                  "restore into an encrypted cluster");
  for (const Status& refusal : result->refused) ComplainOfRead(refusal);
  if (result->half_done_updates > 0) {
    return ComplainOfRead(
        FailedPrecondition("the dataset is INCOMPLETE: a batched update was half done at that "
                           "moment, and the copy lacks its staged insertions; restore another "
                           "moment, or restore the whole cluster and resume the update"));
  }
  if (result->refused.empty()) return 0;
  std::cerr << "quadraft: next: the data is complete; add those definitions yourself\n";
  return 1;
}

int RestoreInto(const BackupOptions& options, const RestoreRequest& request) {
  const auto endpoints = ParseEndpoints(options.into);
  if (!endpoints.ok()) return Complain(Annotate(endpoints.status(), "--into")), 2;
  if (const auto dataset = DatasetInEndpoints(options.into); !dataset.ok() || !dataset->empty()) {
    return Complain(InvalidArgument("--into takes the URLs of nodes without a path; to restore one "
                                    "dataset, add --dataset NAME and --as NAME")),
           2;
  }
  // The login for this cluster ends with the restore.
  StatusOr<bool> is_encrypted = false;
  const int asked = RunFlow(
      options.common, [&](Env& env) { return AskIfEncrypted(env, *endpoints, &is_encrypted); });
  if (asked != 0) return asked;
  if (!options.dataset.empty())
    return RestoreOneDataset(options, request, *endpoints, is_encrypted);
  const auto result = RestoreIntoCluster(request, *endpoints, options.scratch);
  if (!result.ok()) return ComplainOfRead(result.status());
  PrintRestored(*result);
  std::cout << "The cluster serves this data now, with the accounts, sessions and settings of the "
               "backup.\n";
  WarnOfPlainCopy(options, *result, is_encrypted, "cluster", "restore into an encrypted one");
  return 0;
}

void PrintHowToStart(const BackupOptions& options, const RestoreResult& result) {
  const bool is_encrypted = !options.master_key.empty();
  std::cout << "It is a new cluster with the name " << result.cluster_name
            << " and one node. Start this node, then add more nodes (docs/backups.md):\n"
            << "  quadraft start --node " << options.node << " --data " << options.data
            << (is_encrypted || result.restored.needs_master_key ? " --master-key PROVIDER" : "")
            << " --listen HOST:PORT --http HOST:PORT\n"
            << "  quadraft start --node " << options.node + 1 << " --join --cluster-name "
            << result.cluster_name << " ...\n";
  if (result.restored.needs_auth_flag) {
    std::cerr << "Warning: the backup has accounts, but its settings do not require a login. Start "
                 "every node with --auth required, or the data is open to everyone.\n";
  }
  WarnOfPlainCopy(options, result, is_encrypted, "folder", "restore with --master-key");
}

int Restore(const BackupOptions& options) {
  if (options.data.empty() && options.into.empty()) {
    return Complain(InvalidArgument("backup restore: --data names the folder of the new node, or "
                                    "--into the URL of an empty elastic cluster")),
           2;
  }
  const StatusOr<store::BackupKeys> keys = BackupKeysOf(options);
  if (!keys.ok()) return Complain(keys.status()), 2;
  RestoreRequest request{.place = options.place,
                         .data = options.data,
                         .number = options.number,
                         .shows_progress = isatty(STDERR_FILENO) == 1,
                         .common = options.common,
                         .keys = *keys,
                         .checks_disk = !options.no_disk_check};
  request.keep_expired = options.keep_expired;
  request.into.kv.block_cache_bytes = OfflineCacheBytes();
  request.into.id = NodeId{options.node};
  if (options.to_index != 0) request.into.until = LogIndex{options.to_index};
  if (!options.to_time.empty()) {
    const auto unix_ms = ParseTimeText(options.to_time);
    if (!unix_ms)
      return Complain(InvalidArgument("--to-time: \"", options.to_time,
                                      "\" is not a time like 2026-12-22T10:47:56Z or "
                                      "2026-12-22T11:47:56+01:00")),
             2;
    request.into.until_unix_ms = *unix_ms;
  }
  const bool has_target = options.to_index != 0 || !options.to_time.empty();
  request.with_log = has_target || options.number == 0;
  request.into.stop_at_gap = !has_target;
  if (!options.into.empty()) return RestoreInto(options, request);
  request.cluster_name = options.cluster_name;
  request.shards = options.shards;
  if (!options.master_key.empty()) {
    auto provider = MakeKeyProvider(options.master_key, options.data);
    if (!provider.ok()) return Complain(Annotate(provider.status(), "--master-key")), 2;
    request.master_key = *std::move(provider);
  }
  const auto result = RestoreBackup(request);
  if (!result.ok()) return ComplainOfRead(result.status());
  PrintRestored(*result);
  PrintHowToStart(options, *result);
  return 0;
}

int Schedule(const BackupOptions& options, const std::vector<std::string>& endpoints) {
  const SignalWatch signals;  // It must exist before the first thread.
  const auto stop_requested = [&signals] {
    const int number = static_cast<int>(signals.Next());
    struct sigaction action = {};
    // The watch also gets a signal that nohup or a shell has told this process to ignore.
    return number != 0 && sigaction(number, nullptr, &action) == 0 && action.sa_handler != SIG_IGN;
  };
  return RunFlow(options.common,
                 [&](Env& env) { return RunSchedule(env, options, endpoints, stop_requested); });
}

}  // namespace

int RunBackup(const BackupOptions& options) {
  if (options.verb != "prune" && (options.before != 0 || options.dry_run))
    return Complain(InvalidArgument("--before and --dry-run go with backup prune only")), 2;
  if (options.verb != "restore" && !options.master_key.empty()) {
    return Complain(InvalidArgument("--master-key goes with backup restore only; --backup-key "
                                    "names the key that seals backups")),
           2;
  }
  if (options.verb != "restore" && !options.dataset.empty()) {
    Complain(InvalidArgument("--dataset goes with backup restore only; a backup has all datasets"));
    return 2;
  }
  if (const Status fit = CheckErasureFlags(options); !fit.ok()) return Complain(fit), 2;
  if (options.verb != "restore") setpriority(PRIO_PROCESS, 0, kNice);
  if (options.verb == "verify") return Verify(options);
  if (options.verb == "restore") return Restore(options);
  if (options.verb == "prune") return RunPrune(options);
  if (options.verb == "rekey")
    return RunFlow(options.common, [&](Env& env) { return RekeyPlace(env, options); });
  if (options.verb == "list")
    return RunFlow(options.common, [&](Env& env) { return List(env, options); });
  auto endpoints = ParseEndpoints(options.common.endpoint);
  if (!endpoints.ok()) return Complain(endpoints.status()), 2;
  if (options.verb == "schedule") return Schedule(options, *endpoints);
  return RunFlow(options.common, [&](Env& env) {
    if (options.verb == "confirm") return ConfirmErasures(env, options, *endpoints);
    if (options.verb == "expire") return ExpireErasedBackups(env, options, *endpoints);
    return Create(env, options, *endpoints);
  });
}

}  // namespace quadraft::cli
