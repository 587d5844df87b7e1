// The golden scenarios of testdata/*.txt. `scenario_test --rewrite` (run from the source tree's
// root) brings their output up to date; the diff is to be read.
#include "core/txn/testing/scenario.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

namespace quadraft::txn {
namespace {

bool g_rewrite = false;
constexpr char kFolder[] = "core/txn/testdata";
constexpr size_t kScenariosMin = 6;

TEST(TransactionScenario, Golden) {
  std::vector<std::string> paths;
  for (const auto& file : std::filesystem::directory_iterator(kFolder)) {
    if (file.path().extension() == ".txt") paths.push_back(file.path().string());
  }
  std::sort(paths.begin(), paths.end());
  EXPECT_GE(paths.size(), kScenariosMin);
  for (const std::string& path : paths) {
    SCOPED_TRACE(path);
    std::ifstream in(path);
    std::stringstream golden;
    golden << in.rdbuf();
    const ScenarioResult result = RunScenario(golden.str());
    ASSERT_TRUE(result.error.ok()) << ToString(result.error);
    EXPECT_EQ(result.violation, "");
    if (g_rewrite) {
      std::ofstream(path) << result.text;
    } else {
      EXPECT_EQ(result.text, golden.str()) << "run with --rewrite and read the diff";
    }
  }
}

TEST(TransactionScenario, RefusesWhatIsNoCommand) {
  for (const char* text :
       {"> write W a1\n", "> shards 2\n> dance\n", "> shards 2\n> begin X sideways writes a1\n",
        "> shards 2\n> begin X parallel reads a1\n", "> shards 2\n> deliver X->A\n",
        "> shards 2\n> give-up X\n"}) {
    EXPECT_TRUE(absl::IsInvalidArgument(RunScenario(text).error)) << text;
  }
}

}  // namespace
}  // namespace quadraft::txn

int main(int argc, char** argv) {
  ::testing::InitGoogleTest(&argc, argv);
  for (int i = 1; i < argc; ++i) {
    if (std::string(argv[i]) == "--rewrite") quadraft::txn::g_rewrite = true;
  }
  return RUN_ALL_TESTS();
}
