// The rules of the profile. tools/e2e/strict_profile_test.sh shows that real nodes obey them.
#include "node/cluster/strict_profile.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

namespace quadraft::node {
namespace {

SettingsInForce DefaultsWith(const std::vector<std::pair<std::string, std::string>>& values) {
  SettingsInForce settings;
  for (const SettingGroup& group : SettingsTable()) {
    for (const Setting& setting : group.settings)
      settings[std::string(setting.name)].value = StandardValue(setting);
  }
  for (const auto& [name, value] : values) settings[name].value = {value};
  return settings;
}

SettingsInForce CompleteStrictSettings() {
  return DefaultsWith({{"profile", "strict"},
                       {"tls-cert", "n1.crt"},
                       {"tls-min-version", "1.3"},
                       {"peer-secret", "secret"},
                       {"peer-groups", "CECPQ2"},
                       {"auth", "required"},
                       {"audit", "changes"},
                       {"master-key", "file:key"},
                       {"encryption", "on"}});
}

std::vector<std::string> SettingsWithGaps(const SettingsInForce& settings) {
  std::vector<std::string> names = FindStrictGaps(settings);
  for (std::string& name : names) name.resize(name.find(':'));
  return names;
}

TEST(StrictProfileTest, ListsEverythingThatTheDefaultsLack) {
  EXPECT_THAT(SettingsWithGaps(DefaultsWith({})), testing::IsEmpty());
  EXPECT_THAT(SettingsWithGaps(DefaultsWith({{"profile", "strict"}})),
              testing::ElementsAre("peer-ca or peer-secret", "tls-cert", "tls-min-version",
                                   "peer-groups", "auth", "audit", "master-key", "encryption"));
  EXPECT_THAT(SettingsWithGaps(CompleteStrictSettings()), testing::IsEmpty());
}

TEST(StrictProfileTest, AllowsEachStepOfAChangeOfTheTlsLibrary) {
  for (const char* const groups :
       {"CECPQ2", "CECPQ2,X25519Kyber768,X25519", "cecpq2, x25519kyber768", "X25519Kyber768"})
    EXPECT_EQ(StrictGapOf("peer-groups", {groups}), "") << groups;
}

TEST(StrictProfileTest, EachPlainOrWeakValueIsAGap) {
  const std::pair<std::string, std::string> weak[] = {
      {"peer-groups", "CECPQ2,X25519"},
      {"peer-groups", "CECPQ2,CECPQ2,X25519"},
      {"peer-groups", "CECPQ2,X25519,X25519Kyber768"},
      {"peer-plain-too", "true"},
      {"ldap-plain", "true"},
      {"audit-syslog", "logs.example.org:514"},
      {"audit-webhook", "http://logs.example.org/hook"},
      {"jwt-issuer", "http://login.example.org"},
      {"jwt-keys", "login.example.org:80"},
      {"trace-endpoint", "http://10.0.0.1:4318"},
      {"service-allow", "https://example.org/sparql=http://mirror.example.org/sparql"},
      {"load-allow", "http://127.0.0.1.example.org/"},
      {"saga-allow", "http://127.0.0.1:80@example.org/"}};
  for (const auto& [name, value] : weak) {
    ASSERT_NE(FindSetting(name), nullptr) << name;
    SettingsInForce settings = CompleteStrictSettings();
    settings[name].value = {value};
    EXPECT_THAT(SettingsWithGaps(settings), testing::ElementsAre(name));
  }
}

TEST(StrictProfileTest, ServersWithTlsOrOnLoopbackAreAllowed) {
  EXPECT_EQ(StrictGapOf("audit-syslog", {"tls://logs.example.org:6514"}), "");
  SettingValue entries = {"https://example.org/", "http://localhost:8080/", "http://[::1]:80/",
                          "http://example.org/sparql=http://127.0.0.1:9000/sparql"};
  EXPECT_EQ(StrictGapOf("service-allow", entries), "");
  entries.emplace_back("http://example.org/");
  EXPECT_NE(StrictGapOf("service-allow", entries), "");
}

}  // namespace
}  // namespace quadraft::node
