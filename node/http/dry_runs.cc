#include "node/http/dry_runs.h"

#include <algorithm>
#include <string>

#include "absl/strings/numbers.h"
#include "core/replica/codec.h"

namespace quadraft::node {
namespace {

void AddEffectsOfReplicas(const SettingValue& value, uint64_t now, const Shards& shards,
                          DryRunReport* run) {
  uint64_t wanted = 0;
  if (!absl::SimpleAtoi(value.front(), &wanted) || wanted == now) return;
  const uint64_t copies = (std::max(wanted, now) - std::min(wanted, now)) * shards.size();
  run->effects.push_back(
      StrCat("The cluster ", wanted > now ? "makes " : "deletes ", copies, " copies of shards."));
  if (wanted < 3) run->warnings.emplace_back("The loss of one node would then stop some shards.");
}

void WarnOfUnknownRegions(const SettingValue& regions, const Shards& shards, DryRunReport* run) {
  const auto& nodes = shards.directory().nodes;
  // The directory has no regions in a classic cluster, and before the upgrade is finalized.
  const bool has_regions = std::ranges::any_of(
      nodes, [](const auto& entry) { return !entry.second.locality.region.empty(); });
  if (!has_regions && !regions.empty())
    run->warnings.emplace_back(
        "The cluster has recorded no node's region, so it cannot check these names.");
  for (const std::string& region : regions) {
    const auto lies_there = [&](const auto& entry) {
      return entry.second.locality.region == region;
    };
    if (has_regions && std::ranges::none_of(nodes, lies_there))
      run->warnings.push_back(StrCat("No node lies in the region ", region, "."));
  }
}

}  // namespace

DryRunReport DryRunOfSetting(const txn::RecordChange& change, LiveSettings& settings,
                             const Shards& shards) {
  const std::string name = change.name.substr(kSettingRecords.size());
  const Setting& setting = *FindSetting(name);
  const std::string now = FormatSetting(setting, settings.Value(name));
  DryRunReport run;
  if (!change.value) {
    const bool is_set = shards.system().state().records().Find(change.name) != nullptr;
    run.effects.push_back(
        is_set ? StrCat("Each node uses its own value of ", name, " in place of ", now, ".")
               : StrCat("Nothing changes, because the cluster has no value of ", name, "."));
    if (is_set && name == "auth")
      run.warnings.emplace_back("A node that was started without --auth required needs no login.");
    return run;
  }
  const SettingValue value = DecodeSettingValue(*change.value).value_or(StandardValue(setting));
  run.effects.push_back(StrCat("All nodes use ", FormatSetting(setting, value), " as ", name,
                               ". This node uses ", now, " now."));
  if (name == "replicas") AddEffectsOfReplicas(value, settings.Number(name), shards, &run);
  if (name == "preferred-regions") WarnOfUnknownRegions(value, shards, &run);
  if (name == "encryption" && value.front() == "off" && value != settings.Value(name))
    run.warnings.emplace_back("Every node then decrypts its folder.");
  if (name == "auth" && value != settings.Value(name)) {
    run.warnings.emplace_back(value.front() == "required"
                                  ? "Clients without a login are refused from then on."
                                  : "Every client may then read, change and delete all data.");
  }
  return run;
}

DryRunReport DryRunOfUpgrade(uint32_t formats) {
  if (formats >= replica::kWireVersion)
    return {.effects = {"Nothing changes, because the upgrade is finalized already."}};
  return {
      .effects = {"Every member runs this program.",
                  StrCat("The cluster writes the formats of version ", replica::kWireVersion,
                         " in place of ", formats, ", and offers the features that need them.")},
      .warnings = {"No node can return to an older program afterwards. Make a backup first."}};
}

}  // namespace quadraft::node
