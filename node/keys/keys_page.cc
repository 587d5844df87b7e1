#include "node/keys/keys_page.h"

#include <algorithm>
#include <set>

#include "absl/strings/ascii.h"
#include "core/audit/record.h"
#include "node/base/json.h"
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

std::string NodeJson(NodeId node, const StatusOr<KeysReport>& report) {
  JsonObject row;
  row.Add("node", node.value());
  if (!report.ok()) {
    row.Add("state", "unknown");
    row.Add("problem", Message(report.status()));
    return row.Text();
  }
  row.Add("state", EncryptionStateName(report->state()));
  if (!report->master().empty()) row.Add("master_key", report->master());
  std::string keys;
  for (const KeysReport::DataKey& key : report->data_keys()) {
    JsonObject one;
    one.Add("id", seal::KeyIdText(key.id()));
    one.Add("created", DateText(key.created_s()));
    StrAppend(&keys, keys.empty() ? "" : ", ", one.Text());
  }
  row.AddRaw("data_keys", StrCat("[", keys, "]"));
  if (!report->data_keys().empty() && report->state() != KeysReport::DECRYPTING) {
    row.Add("next_rotation",
            DateText(report->data_keys().rbegin()->created_s() + seal::kKeyLifetimeSeconds));
  }
  row.Add("files_left", report->files_left());
  row.Add("bytes_left", report->bytes_left());
  row.AddRaw("stalled", report->stalled() ? "true" : "false");
  if (!report->problem().empty()) row.Add("problem", report->problem());
  if (!report->master_problem().empty()) row.Add("master_key_problem", report->master_problem());
  return row.Text();
}

// A member that has not answered may still need any key.
std::string DestroyableJson(const KeysReports& reports) {
  std::set<std::string_view> former, needed;
  for (const auto& [node, report] : reports) {
    if (!report.ok()) return "[]";
    needed.insert(IdentityOfMaster(report->master()));
    if (!report->former_master().empty()) former.insert(report->former_master());
  }
  std::string names;
  for (const std::string_view name : former) {
    if (needed.contains(IdentityOfMaster(name))) continue;
    if (!names.empty()) names += ", ";
    sparql::AppendJsonString(&names, name);
  }
  return StrCat("[", names, "]");
}

}  // namespace

std::string EncryptionStateName(KeysReport::State state) {
  return absl::AsciiStrToLower(KeysReport::State_Name(state));
}

std::string KeysJson(const KeysPolicy& policy, bool confirmed, const KeysReports& reports) {
  const bool done = confirmed && std::ranges::all_of(reports, [&](const auto& one) {
                      return one.second.ok() && HasFollowed(policy, *one.second);
                    });
  std::string nodes;
  for (const auto& [node, report] : reports)
    StrAppend(&nodes, nodes.empty() ? "" : ", ", NodeJson(node, report));
  JsonObject page;
  page.Add("encryption", absl::AsciiStrToLower(KeysPolicy::Mode_Name(policy.mode())));
  page.Add("rotations", policy.rotation());
  page.AddRaw("done", done ? "true" : "false");
  page.AddRaw("nodes", StrCat("[", nodes, "]"));
  page.AddRaw("destroyable", DestroyableJson(reports));
  return page.Text();
}

}  // namespace quadraft::node
