#include "node/cluster/live_settings.h"

#include <utility>

#include "core/base/bytes.h"
#include "core/base/check.h"
#include "node/cluster/strict_profile.h"

namespace quadraft::node {
namespace {

// The records of settings, each with the setting that it is of.
template <typename Do>
void ForEachSetting(const txn::RecordTable& table, Do what) {
  const auto& records = table.records();
  for (auto it = records.lower_bound(kSettingRecords);
       it != records.end() && it->first.starts_with(kSettingRecords); ++it) {
    const Setting* const setting =
        FindSetting(std::string_view(it->first).substr(kSettingRecords.size()));
    // A newer program may know others.
    if (setting != nullptr) what(*setting, DecodeSettingValue(it->second));
  }
}

// A node that is not strict, or a restored backup, may have given the cluster such a value.
bool BreaksProfile(const SettingsInForce& own, const Setting& setting, const SettingValue& value) {
  return HasStrictProfile(own) && !StrictGapOf(setting.name, value).empty();
}

}  // namespace

std::string EncodeSettingValue(const SettingValue& value) {
  std::string bytes;
  for (const std::string& one : value) PutLengthPrefixed(&bytes, one);
  return bytes;
}

StatusOr<SettingValue> DecodeSettingValue(std::string_view bytes) {
  SettingValue value;
  while (!bytes.empty()) {
    std::string_view one;
    if (!GetLengthPrefixed(&bytes, &one)) return DataLoss("a setting's value: malformed");
    value.emplace_back(one);
  }
  return value;
}

Status CheckRule(std::string_view name, const SettingValue& value) {
  if (name != "service-allow" && name != "load-allow" && name != "saga-allow") return OkStatus();
  return Annotate(sparql::AllowList::Parse(value).status(), name);
}

Status LiveSettings::SetOwn(RuntimeSettings rules, SettingsInForce settings) {
  QR_RETURN_IF_ERROR(sparql::AllowList::Parse(rules.service_allow).status());
  QR_RETURN_IF_ERROR(sparql::AllowList::Parse(rules.load_allow).status());
  if (const auto calls = settings.find("saga-allow"); calls != settings.end())
    QR_RETURN_IF_ERROR(CheckRule(calls->first, calls->second.value));
  QR_RETURN_IF_ERROR(StrictRefusal(FindStrictGaps(settings)));
  own_ = std::move(rules);
  settings_ = std::move(settings);
  Refresh();
  return OkStatus();
}

const RuntimeSettings& LiveSettings::Now() {
  if (state_.records().summary() != seen_) Refresh();
  return effective_;
}

const SettingValue& LiveSettings::Value(std::string_view name) {
  Now();
  const auto found = values_.find(name);
  QR_CHECK(found != values_.end()) << name << " is no setting";
  return found->second;
}

uint64_t LiveSettings::Number(std::string_view name) { return NumberOf(Value(name)); }

void LiveSettings::Refresh() {
  seen_ = state_.records().summary();
  effective_ = own_;
  for (const SettingGroup& group : SettingsTable()) {
    for (const Setting& setting : group.settings) {
      const auto own = settings_.find(setting.name);
      values_[setting.name] = own == settings_.end() ? StandardValue(setting) : own->second.value;
    }
  }
  ForEachSetting(state_.records(), [this](const Setting& setting,
                                          const StatusOr<SettingValue>& value) {
    const bool good =
        value.ok() && CheckSetting(setting, *value).ok() && CheckRule(setting.name, *value).ok();
    if (!good)
      return env_.Log(LogLevel::kError, StrCat("the cluster's value of ", setting.name,
                                               " cannot be read: this node uses its own value"));
    if (BreaksProfile(settings_, setting, *value)) return;
    SetRule(setting.name, *value, &effective_);
    values_[setting.name] = *value;
  });
  services_ = sparql::AllowList::Parse(effective_.service_allow).value_or(sparql::AllowList());
  documents_ = sparql::AllowList::Parse(effective_.load_allow).value_or(sparql::AllowList());
  changed_(effective_);
}

SettingsInForce LiveSettings::InForce() {
  SettingsInForce all = settings_;
  for (const SettingGroup& group : SettingsTable()) {
    for (const Setting& setting : group.settings)
      all.try_emplace(std::string(setting.name), SettingInForce{StandardValue(setting), "default"});
  }
  ForEachSetting(state_.records(),
                 [&](const Setting& setting, const StatusOr<SettingValue>& value) {
                   if (!value.ok()) return;
                   SettingInForce& shown = all[std::string(setting.name)];
                   if (BreaksProfile(settings_, setting, *value)) {
                     shown.origin += " (profile strict disregards the cluster's value)";
                   } else {
                     shown = {*value, "cluster"};
                   }
                 });
  return all;
}

}  // namespace quadraft::node
