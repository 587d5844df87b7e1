#include "tools/cli/server/load_folder.h"

#include <filesystem>
#include <fstream>

#include "gtest/gtest.h"

namespace quadraft::cli {
namespace {

TEST(LoadFolderTest, OnlyFilesBelowIt) {
  const std::filesystem::path root = std::filesystem::path(testing::TempDir()) / "load_folder_test";
  std::filesystem::remove_all(root);
  std::filesystem::create_directories(root / "in" / "deep");
  std::filesystem::create_directories(root / "inside-not");
  std::ofstream(root / "in" / "deep" / "a.ttl") << "<a:> <b:> 1 .";
  std::ofstream(root / "inside-not" / "b.ttl") << "secret";
  std::filesystem::create_symlink(root / "inside-not" / "b.ttl", root / "in" / "link.ttl");
  EXPECT_FALSE(LoadFolder((root / "none").string()).ok());
  const auto read = LoadFolder((root / "in").string());
  ASSERT_TRUE(read.ok()) << ToString(read.status());
  EXPECT_EQ((*read)((root / "in" / "deep" / "a.ttl").string(), 100).value(), "<a:> <b:> 1 .");
  EXPECT_TRUE(absl::IsResourceExhausted((*read)((root / "in" / "deep" / "a.ttl").string(), 5).status()));
  EXPECT_TRUE(absl::IsInvalidArgument((*read)((root / "in" / "deep").string(), 100).status()));
  for (const char* outside : {"in/../inside-not/b.ttl", "in/link.ttl", "inside-not/b.ttl", "in/none.ttl"}) {
    EXPECT_TRUE(absl::IsPermissionDenied((*read)((root / outside).string(), 100).status())) << outside;
  }
}

}  // namespace
}  // namespace quadraft::cli
