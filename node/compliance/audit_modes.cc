#include "node/compliance/audit_modes.h"

#include <algorithm>

#include "core/audit/chain.h"
#include "core/audit/record.h"
#include "core/env/read_file.h"
#include "core/env/replace_file.h"

namespace quadraft::node {
namespace {

std::string AuditModesPath() { return StrCat(audit::kFolder, "/modes"); }

// Returns nothing if the file is missing or damaged.
std::vector<AuditPeriod> ReadAuditPeriods(Disk& disk) {
  const std::string bytes = ReadFile(disk, AuditModesPath()).value_or("");
  std::vector<AuditPeriod> periods;
  for (std::string_view rest = bytes; !rest.empty();) {
    const size_t space = rest.find(' '), end = rest.find('\n');
    if (end == rest.npos || space > end || !audit::ReadTimeText(rest.substr(0, space))) return {};
    periods.push_back(
        {std::string(rest.substr(0, space)), std::string(rest.substr(space + 1, end - space - 1))});
    rest.remove_prefix(end + 1);
  }
  return periods;
}

bool HasAuditRecords(Disk& disk) {
  const auto is_log = [](const std::string& name) {
    return audit::FileName::Parse(name).has_value();
  };
  return std::ranges::any_of(disk.List(audit::kFolder).value_or(std::vector<std::string>()),
                             is_log);
}

}  // namespace

std::vector<AuditPeriod> NoteAuditMode(Env& env, std::string_view mode, bool is_new) {
  Disk& disk = env.disk();
  const std::string beginning = audit::TimeText(WallTime());
  if (mode == "off" && !disk.Exists(audit::kFolder)) return {{beginning, "off"}};
  std::vector<AuditPeriod> periods = ReadAuditPeriods(disk);
  if (!periods.empty() && periods.back().mode == mode) return periods;
  if (periods.empty() && HasAuditRecords(disk)) periods.push_back({beginning, "unknown"});
  if (periods.empty() && !is_new) periods.push_back({beginning, "off"});
  periods.push_back({audit::TimeText(env.clock().WallNow()), std::string(mode)});
  if (periods.size() > kAuditPeriodsMax) {
    periods.erase(periods.begin() + 1);
    periods.front().mode = "unknown";
  }
  std::string text;
  for (const AuditPeriod& period : periods) StrAppend(&text, period.since, " ", period.mode, "\n");
  const Status stored =
      ReplaceFile(disk, std::string(audit::kFolder), AuditModesPath(), text).status();
  if (stored.ok()) return periods;
  // The old file would claim that the old mode goes on. Without it, the past counts as unknown.
  disk.Remove(AuditModesPath()).IgnoreError();
  env.Log(LogLevel::kWarning,
          StrCat(AuditModesPath(), " cannot be written, so later audit reports ",
                 "will call the time until then unknown: ", Message(stored)));
  return periods;
}

}  // namespace quadraft::node
