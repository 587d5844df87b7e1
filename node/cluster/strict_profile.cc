#include "node/cluster/strict_profile.h"

#include <algorithm>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "core/env/network.h"
#include "net/http/percent.h"
#include "node/cluster/live_settings.h"
#include "sparql/federation/allow_list.h"

namespace quadraft::node {
namespace {

struct StrictRule {
  std::string_view setting;
  // Judges the setting's value, or one entry if it is a list.
  bool (*allows)(std::string_view value);
  std::string_view demand;
};

bool IsGiven(std::string_view value) { return !value.empty(); }
bool IsSwitchedOff(std::string_view value) { return value == "false"; }
bool IsSafeAddress(std::string_view address) {
  return address.empty() || !IsPlainRemoteAddress(address);
}

bool IsSafeUrl(std::string_view text) {
  if (text.empty() || text.starts_with("https://")) return true;
  const StatusOr<http::Url> url = http::ParseUrl(text);
  return url.ok() && !IsPlainRemoteAddress(url->address);
}

bool IsSafeAllowance(std::string_view entry) { return IsSafeUrl(sparql::UrlOfAllowance(entry)); }

// Each version of the TLS library has only one of these groups. A list that begins with both may go
// on with classical groups, which only two nodes with different versions then choose.
bool AvoidsClassicalGroups(std::string_view list) {
  const std::vector<std::string> groups =
      absl::StrSplit(absl::AsciiStrToLower(Absl(list)), absl::ByAnyChar(",: "), absl::SkipEmpty());
  const auto classical = std::ranges::find_if(groups, [](const std::string& group) {
    return group != "cecpq2" && group != "x25519kyber768";
  });
  const size_t post_quantum = std::set(groups.begin(), classical).size();
  return post_quantum >= (classical == groups.end() ? 1 : 2);
}

constexpr std::string_view kNeedsHttps = "use https:// for a server on another machine";

constexpr StrictRule kStrictRules[] = {
    {"tls-cert", IsGiven, "set it and tls-key, so that clients use TLS"},
    {"tls-min-version", [](std::string_view value) { return value == "1.3"; }, "set it to 1.3"},
    {"peer-groups", AvoidsClassicalGroups,
     "set it to CECPQ2,X25519Kyber768, so that nodes cannot fall back to a classical key exchange"},
    {"peer-plain-too", IsSwitchedOff, "remove it, since it admits nodes without TLS"},
    {"auth", [](std::string_view value) { return value == "required"; }, "set it to required"},
    {"audit", [](std::string_view value) { return value != "none"; }, "set it to changes or all"},
    {"master-key", IsGiven, "name a master key, so that the node can encrypt its data"},
    {"encryption", [](std::string_view value) { return value == "on"; }, "set it to on"},
    {"ldap-plain", IsSwitchedOff, "remove it, since it sends passwords without TLS"},
    {"audit-syslog", IsSafeAddress, "use tls:// for a server on another machine"},
    {"audit-webhook", IsSafeUrl, kNeedsHttps},
    {"jwt-issuer", IsSafeUrl, kNeedsHttps},
    {"jwt-keys", IsSafeUrl, kNeedsHttps},
    {"trace-endpoint", IsSafeUrl, kNeedsHttps},
    {"consul-address", IsSafeUrl, kNeedsHttps},
    {"ec2-endpoint", IsSafeUrl, kNeedsHttps},
    {"service-allow", IsSafeAllowance, kNeedsHttps},
    {"load-allow", IsSafeAllowance, kNeedsHttps},
    {"saga-allow", IsSafeAllowance, kNeedsHttps},
};

// A setting that `settings` lack counts as an empty text.
SettingValue OwnValueOf(const SettingsInForce& settings, std::string_view name) {
  const auto found = settings.find(name);
  return found == settings.end() ? SettingValue{""} : found->second.value;
}

}  // namespace

bool HasStrictProfile(const SettingsInForce& settings) {
  return OwnValueOf(settings, "profile").front() == "strict";
}

std::string StrictGapOf(std::string_view name, const SettingValue& value) {
  const auto* const rule = std::ranges::find(kStrictRules, name, &StrictRule::setting);
  if (rule == std::end(kStrictRules) || std::ranges::all_of(value, rule->allows)) return "";
  return StrCat(name, ": ", rule->demand);
}

std::vector<std::string> FindStrictGaps(const SettingsInForce& settings) {
  std::vector<std::string> gaps;
  if (!HasStrictProfile(settings)) return gaps;
  if (OwnValueOf(settings, "peer-ca").front().empty() &&
      OwnValueOf(settings, "peer-secret").front().empty())
    gaps.emplace_back("peer-ca or peer-secret: set one, so that nodes use TLS with each other");
  for (const StrictRule& rule : kStrictRules)
    gaps.push_back(StrictGapOf(rule.setting, OwnValueOf(settings, rule.setting)));
  std::erase(gaps, "");
  return gaps;
}

Status StrictRefusal(const std::vector<std::string>& gaps) {
  if (gaps.empty()) return OkStatus();
  std::string text = "profile strict needs these changes (docs/hardening.md):";
  for (const std::string& gap : gaps) StrAppend(&text, "\n  ", gap);
  return InvalidArgument(text);
}

Task<Status> CheckProfileAllows(LiveSettings& settings, txn::RecordChange change) {
  if (!change.value || settings.Value("profile").front() != "strict") co_return OkStatus();
  QR_CO_ASSIGN_OR_RETURN(const SettingValue value, DecodeSettingValue(*change.value));
  const std::string gap = StrictGapOf(change.name.substr(kSettingRecords.size()), value);
  if (gap.empty()) co_return OkStatus();
  co_return FailedPrecondition(
      "nothing was done: this node runs with profile strict, which "
      "forbids this value; ",
      gap);
}

bool IsPlainRemoteAddress(std::string_view address) {
  if (address.starts_with(kTlsScheme)) return false;
  const std::string_view host = address.substr(0, address.rfind(':'));
  const bool numeric = host.find_first_not_of("0123456789.") == std::string_view::npos;
  return host != "localhost" && host != "[::1]" && !(numeric && host.starts_with("127."));
}

}  // namespace quadraft::node
