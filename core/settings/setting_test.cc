#include "core/settings/setting.h"

#include <gtest/gtest.h>

#include <fstream>
#include <set>
#include <sstream>

#include "core/settings/shard_numbers.h"

namespace quadraft {
namespace {

TEST(SettingTest, EachRowIsWhole) {
  std::set<std::string_view> names;
  std::set<std::string> variables;
  for (const SettingGroup& group : SettingsTable()) {
    for (const Setting& setting : group.settings) {
      EXPECT_TRUE(names.insert(setting.name).second) << setting.name;
      EXPECT_TRUE(variables.insert(EnvironmentName(setting)).second) << setting.name;
      EXPECT_TRUE(setting.says.ends_with(".") && setting.says.size() > 10) << setting.name;
      EXPECT_EQ(FindSetting(setting.name), &setting);
      const bool said = setting.name != "node";  // Whose value somebody has to say.
      if (said) {
        EXPECT_TRUE(CheckSetting(setting, StandardValue(setting)).ok()) << setting.name;
      }
      EXPECT_FALSE(setting.of_cluster && !setting.while_running) << setting.name;
    }
  }
}

TEST(SettingTest, WrongValuesAreExplained) {
  const auto why = [](std::string_view name, SettingValue value) {
    return Message(CheckSetting(*FindSetting(name), value));
  };
  EXPECT_EQ(why("query-timeout", {"30"}), "");
  EXPECT_EQ(why("query-timeout", {"30s"}),
            "query-timeout: \"30s\" is wrong; expected: number of s");
  EXPECT_EQ(why("query-timeout", {""}), "query-timeout: \"\" is wrong; expected: number of s");
  EXPECT_EQ(why("priority", {"1001"}), "priority: \"1001\" is wrong; expected: number, 0 to 1000");
  EXPECT_EQ(why("log-level", {"loud"}),
            "log-level: \"loud\" is wrong; expected: one of debug, info, warning, error");
  EXPECT_EQ(why("join", {"yes"}), "join: \"yes\" is wrong; expected: true or false");
  EXPECT_EQ(why("http", {"a", "b"}), "http: \"2 values\" is wrong; expected: text");
  EXPECT_EQ(why("load-allow", {"a", "b"}), "");
}

TEST(SettingTest, AWrongNameHasANeighbour) {
  EXPECT_EQ(NearestSetting("query-timout"), "query-timeout");
  EXPECT_EQ(NearestSetting("querytimeout"), "query-timeout");
  EXPECT_EQ(NearestSetting("httpp"), "http");
  EXPECT_EQ(NearestSetting("colour"), "");
}

TEST(SettingTest, VariablesOfTheNodeAreNotThoseOfClients) {
  EXPECT_EQ(EnvironmentName(*FindSetting("query-timeout")), "QUADRAFT_QUERY_TIMEOUT");
  EXPECT_EQ(EnvironmentName(*FindSetting("tls-ca")), "QUADRAFT_NODE_TLS_CA");
}

TEST(SettingTest, ValuesStandAsInAFile) {
  EXPECT_EQ(FormatSetting(*FindSetting("http"), {"a\"b"}), "\"a\\\"b\"");
  EXPECT_EQ(FormatSetting(*FindSetting("load-allow"), {"a", "b"}), "[\"a\", \"b\"]");
  EXPECT_EQ(FormatSetting(*FindSetting("join"), {"true"}), "true");
}

TEST(SettingTest, TheManualHasThem) {
  std::ifstream file("docs/settings.md");
  std::ostringstream page;
  page << file.rdbuf();
  std::string tables;
  for (const SettingGroup& group : SettingsTable()) {
    StrAppend(&tables, "### ", group.title,
              "\n| setting | value | default | changes | what it does |\n| --- | --- | --- | --- | "
              "--- |\n");
    for (const Setting& setting : group.settings) {
      const std::string_view changes = setting.of_cluster      ? "for the cluster"
                                       : setting.while_running ? "by a reload"
                                                               : "at the start";
      const std::string standard =
          setting.standard.empty() ? "" : StrCat("`", setting.standard, "`");
      StrAppend(&tables, "| `", setting.name, "` | ", DescribeType(setting), " | ", standard, " | ",
                changes, " | ", setting.says, " |\n");
    }
    StrAppend(&tables, "\n");
  }
  tables.pop_back();  // The page ends with the last of them.
  EXPECT_NE(page.str().find(tables), std::string::npos)
      << "docs/settings.md should have these tables:\n"
      << tables;
}

TEST(SettingTest, NumbersByShardAreCheckedAndParsed) {
  const Setting& setting = *FindSetting("shard-background-percent");
  EXPECT_EQ(*ParseShardNumbers(setting, {"3=10", "12=100"}), (ShardNumbers{{3, 10}, {12, 100}}));
  EXPECT_TRUE(CheckSetting(setting, {}).ok());
  for (const char* wrong : {"", "3", "3=", "=5", "0=5", "3=0", "3=101", "3=-1", "3=5,4=5", "a=5"})
    EXPECT_TRUE(absl::IsInvalidArgument(CheckSetting(setting, {wrong}))) << wrong;
  EXPECT_FALSE(CheckSetting(setting, {"3=1", "3=2"}).ok());
}

}  // namespace
}  // namespace quadraft
