#include "node/keys/keys_page.h"

#include <algorithm>
#include <set>

#include "absl/strings/ascii.h"
#include "core/audit/record.h"
#include "node/base/json_text.h"
#include "store/seal/sealed_folder.h"

namespace quadraft::node {
namespace {

using proto::KeysPolicy;
using proto::KeysReport;

std::string DateText(uint64_t unix_s) {
  return audit::TimeText(WallTime{static_cast<int64_t>(unix_s) * 1'000'000});
}

bool HasFollowed(const KeysPolicy& policy, const KeysReport& report) {
  if (report.busy()) return false;
  if (report.state() == KeysReport::PLAIN) return policy.mode() != KeysPolicy::ON;
  return report.state() == KeysReport::ENCRYPTED && policy.mode() != KeysPolicy::OFF &&
         report.rotation() >= policy.rotation();
}

// One key may lie in different files on different nodes, but its name always ends with its check.
std::string_view IdentityOfMaster(std::string_view name) {
  const size_t check = name.rfind("(key ");
  return check == std::string_view::npos ? name : name.substr(check);
}

Json NodeJson(NodeId node, const StatusOr<KeysReport>& report) {
  if (!report.ok())
    return {{"node", node}, {"state", "unknown"}, {"problem", Message(report.status())}};
  Json row = {{"node", node}, {"state", EncryptionStateName(report->state())}};
  if (!report->master().empty()) row["master_key"] = report->master();
  row["data_keys"] = JsonList(report->data_keys(), [](const KeysReport::DataKey& key) {
    return Json{{"id", seal::KeyIdText(key.id())}, {"created", DateText(key.created_s())}};
  });
  if (!report->data_keys().empty() && report->state() != KeysReport::DECRYPTING) {
    row["next_rotation"] =
        DateText(report->data_keys().rbegin()->created_s() + seal::kKeyLifetimeSeconds);
  }
  row["files_left"] = report->files_left();
  row["bytes_left"] = report->bytes_left();
  row["stalled"] = report->stalled();
  if (!report->problem().empty()) row["problem"] = report->problem();
  if (!report->master_problem().empty()) row["master_key_problem"] = report->master_problem();
  return row;
}

// A member that has not answered may still need any key.
Json DestroyableJson(const KeysReports& reports) {
  std::set<std::string_view> former, needed;
  for (const auto& [node, report] : reports) {
    if (!report.ok()) return Json::array();
    needed.insert(IdentityOfMaster(report->master()));
    if (!report->former_master().empty()) former.insert(report->former_master());
  }
  std::erase_if(former, [&](auto name) { return needed.contains(IdentityOfMaster(name)); });
  return former;
}

}  // namespace

std::string EncryptionStateName(KeysReport::State state) {
  return absl::AsciiStrToLower(KeysReport::State_Name(state));
}

std::string KeysJson(const KeysPolicy& policy, bool confirmed, const KeysReports& reports) {
  const bool done = confirmed && std::ranges::all_of(reports, [&](const auto& one) {
                      return one.second.ok() && HasFollowed(policy, *one.second);
                    });
  const auto describe = [](const auto& one) { return NodeJson(one.first, one.second); };
  return JsonText({{"encryption", absl::AsciiStrToLower(KeysPolicy::Mode_Name(policy.mode()))},
                   {"rotations", policy.rotation()},
                   {"done", done},
                   {"nodes", JsonList(reports, describe)},
                   {"destroyable", DestroyableJson(reports)}});
}

}  // namespace quadraft::node
