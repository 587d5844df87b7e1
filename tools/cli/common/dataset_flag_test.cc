#include "tools/cli/common/dataset_flag.h"

#include <gtest/gtest.h>

#include <CLI/CLI.hpp>
#include <string>

#include "tools/cli/common/datasets.h"
#include "tools/cli/common/login.h"

namespace quadraft::cli {
namespace {

// Returns the chosen dataset, or "refused".
std::string ChoiceOf(const std::string& line, std::string_view variable = "") {
  CLI::App app;
  for (const char* const name : {"query", "status", "saga"}) app.add_subcommand(name);
  app.add_subcommand("audit")->add_option("verb");
  app.add_subcommand("export")->add_option("--anonymize");
  AddDatasetFlags(&app);
  try {
    app.parse(line);
  } catch (const CLI::ParseError&) {
    return "refused";
  }
  return ChosenDataset(*app.get_subcommands().front(), variable).value_or("refused");
}

TEST(DatasetFlagTest, FlagOverridesVariable) {
  EXPECT_EQ(ChoiceOf("query"), "");
  EXPECT_EQ(ChoiceOf("query", "films"), "films");
  EXPECT_EQ(ChoiceOf("query --dataset books", "films"), "books");
  EXPECT_EQ(ChoiceOf("query --dataset ds", "not a name"), "ds");
  EXPECT_EQ(ChoiceOf("query", "not a name"), "refused");
  EXPECT_EQ(ChoiceOf("query --dataset a/b"), "refused");
  EXPECT_EQ(ChoiceOf("query --dataset a --dataset b"), "refused");
}

TEST(DatasetFlagTest, CommandsAboutTheClusterRefuseFlagAndIgnoreVariable) {
  for (const std::string line : {"status", "audit show", "export"}) {
    EXPECT_EQ(ChoiceOf(line + " --dataset books"), "refused") << line;
    EXPECT_EQ(ChoiceOf(line, "books"), "") << line;
  }
  EXPECT_EQ(ChoiceOf("audit report --dataset books"), "books");
  EXPECT_EQ(ChoiceOf("export --anonymize rules", "books"), "books");
}

TEST(DatasetFlagTest, CommandsOfTheFirstDatasetRefuseVariable) {
  EXPECT_EQ(ChoiceOf("saga", "books"), "refused");
  EXPECT_EQ(ChoiceOf("saga", "ds"), "");
  EXPECT_EQ(ChoiceOf("saga"), "");
}

TEST(DatasetFlagTest, NamesNeedNoEscaping) {
  EXPECT_TRUE(CheckDatasetArgument("0a_B.c-d").ok());
  EXPECT_TRUE(CheckDatasetArgument(std::string(kDatasetArgumentBytesMax, 'a')).ok());
  EXPECT_FALSE(CheckDatasetArgument(std::string(kDatasetArgumentBytesMax + 1, 'a')).ok());
  for (const char* const name : {"", "..", "-a", "*", "a b", "a&b", "a\r\nb", "caf\xc3\xa9"})
    EXPECT_FALSE(CheckDatasetArgument(name).ok()) << name;
}

TEST(DatasetFlagTest, ConnectionsNameEveryDatasetButTheFirst) {
  SelectDataset("books");
  const http::ClientOptions in_books = ClientOptionsWithLogin("127.0.0.1:1");
  EXPECT_EQ(http::Find(in_books.headers, "quadraft-dataset"), "books");
  SelectDataset("ds");
  const http::ClientOptions in_first = ClientOptionsWithLogin("127.0.0.1:1");
  EXPECT_EQ(http::Find(in_first.headers, "quadraft-dataset"), "");
}

}  // namespace

}  // namespace quadraft::cli
