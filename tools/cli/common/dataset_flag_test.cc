#include "tools/cli/common/dataset_flag.h"

#include <gtest/gtest.h>

#include <CLI/CLI.hpp>
#include <string>

#include "tools/cli/common/datasets.h"
#include "tools/cli/common/login.h"

namespace quadraft::cli {
namespace {

// Returns the chosen dataset or "refused", followed by "!" if there is a warning.
std::string ChoiceOf(const std::string& line, std::string_view variable = "") {
  CLI::App app;
  for (const char* const name : {"query", "status", "erase"}) app.add_subcommand(name);
  for (const char* const name : {"audit", "backup", "saga", "transaction"})
    app.add_subcommand(name)->add_option("verb");
  app.add_subcommand("grant")->add_option("--dataset");
  app.add_subcommand("user")->add_option("--role");
  CLI::App* const exporter = app.add_subcommand("export");
  for (const char* const flag : {"--anonymize", "--subject"}) exporter->add_option(flag);
  for (CLI::App* const command : app.get_subcommands([](CLI::App*) { return true; }))
    command->add_option("--endpoint,-e");
  AddDatasetFlags(&app);
  try {
    app.parse(line);
  } catch (const CLI::ParseError&) {
    return "refused";
  }
  const CLI::App& command = *app.get_subcommands().front();
  const StatusOr<std::string> chosen = ChosenDataset(command, variable);
  if (!chosen.ok()) return "refused";
  return *chosen +
         (DatasetWarning(command, chosen->empty() ? variable : *chosen).empty() ? "" : "!");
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
  for (const std::string line : {"status", "audit show"}) {
    EXPECT_EQ(ChoiceOf(line + " --dataset books"), "refused") << line;
    EXPECT_EQ(ChoiceOf(line, "books"), "") << line;
  }
  EXPECT_EQ(ChoiceOf("audit report --dataset books"), "books");
  EXPECT_EQ(ChoiceOf("export --anonymize rules", "books"), "books");
  EXPECT_EQ(ChoiceOf("export", "books"), "books");
}

TEST(DatasetFlagTest, SagasWorkInTheChosenDataset) {
  EXPECT_EQ(ChoiceOf("saga", "books"), "books");
  EXPECT_EQ(ChoiceOf("saga -e http://h:1/books"), "books");
  EXPECT_EQ(ChoiceOf("saga"), "");
}

TEST(DatasetFlagTest, ResumingSagasCannotBeLimited) {
  EXPECT_EQ(ChoiceOf("saga resume --dataset books"), "refused");
  EXPECT_EQ(ChoiceOf("saga resume -e http://h:1/books"), "refused");
  EXPECT_EQ(ChoiceOf("saga resume", "books"), "refused");
}

TEST(DatasetFlagTest, PathOfEndpointSelectsDataset) {
  for (const std::string path :
       {"/books", "/books/", "/books/update", "/books/data", "/books/store", "/repositories/books",
        "/repositories/books/statements"})
    EXPECT_EQ(ChoiceOf("query -e http://h:1" + path),
              path.starts_with("/repositories") ? "books!" : "books")
        << path;
  EXPECT_EQ(ChoiceOf("query -e http://h:1/books,http://h:2/books/sparql"), "books");
  EXPECT_EQ(ChoiceOf("query -e http://h:1/books --dataset books", "films"), "books");
  for (const std::string path : {"", "/", "/sparql", "/update", "/console/"}) {
    EXPECT_EQ(ChoiceOf("query -e http://h:1" + path), "") << path;
    EXPECT_EQ(ChoiceOf("query -e http://h:1" + path, "films"), "films") << path;
  }
}

TEST(DatasetFlagTest, PathThatCannotBeObeyedIsRefused) {
  for (const std::string path :
       {"/a/b/c", "//update", "/repositories//statements", "/#/dataset/b/query", "/books/other",
        "/repositories", "/%24/datasets", "/console/#/query?dataset=books", "/status",
        "/sparql?default-graph-uri=urn:g", "/books,http://h:2", "/books,http://h:2/films",
        "/books --dataset films"})
    EXPECT_EQ(ChoiceOf("query -e http://h:1" + path), "refused") << path;
  EXPECT_EQ(ChoiceOf("query -e http://h:1/ds/sparql", "films"), "refused");
  for (const std::string command : {"backup create", "audit show"}) {
    EXPECT_EQ(ChoiceOf(command + " -e http://h:1/books"), "refused") << command;
    EXPECT_EQ(ChoiceOf(command + " -e http://h:1/ds/sparql"), "") << command;
  }
}

TEST(DatasetFlagTest, TheVariableAloneLimitsNoErasureAndNoExportOfASubject) {
  for (const std::string command : {"erase", "export --subject urn:a"}) {
    EXPECT_EQ(ChoiceOf(command), "") << command;
    EXPECT_EQ(ChoiceOf(command, "books"), "refused") << command;
    EXPECT_EQ(ChoiceOf(command + " --dataset ds", "books"), "") << command;
    EXPECT_EQ(ChoiceOf(command + " --dataset ds -e http://h:1/books"), "refused") << command;
  }
}

TEST(DatasetFlagTest, StatusAcceptsTheEndpointOfAnyDataset) {
  EXPECT_EQ(ChoiceOf("status -e http://h:1/books/sparql"), "");
  EXPECT_EQ(ChoiceOf("status -e http://h:1/a/b/c"), "refused");
}

TEST(DatasetFlagTest, PathOfAGrantMustAgreeWithItsDataset) {
  EXPECT_EQ(ChoiceOf("grant -e http://h:1/books"), "");
  EXPECT_EQ(ChoiceOf("grant -e http://h:1/books --dataset books"), "");
  EXPECT_EQ(ChoiceOf("grant -e http://h:1/ds/sparql --dataset books"), "refused");
  EXPECT_EQ(ChoiceOf("grant -e http://h:1/ds/sparql", "books"), "refused");
  EXPECT_EQ(ChoiceOf("grant -e http://h:1/books --dataset *"), "refused");
}

TEST(DatasetFlagTest, CommandsThatReachBeyondTheNamedDatasetWarn) {
  EXPECT_EQ(ChoiceOf("backup create", "books"), "!");
  EXPECT_EQ(ChoiceOf("backup create", "ds"), "");
  EXPECT_EQ(ChoiceOf("backup list", "books"), "");
  EXPECT_EQ(ChoiceOf("user --role writer", "books"), "!");
  EXPECT_EQ(ChoiceOf("user --role admin", "books"), "");
  EXPECT_EQ(ChoiceOf("transaction list --dataset books"), "books!");
  EXPECT_EQ(ChoiceOf("transaction begin --dataset books"), "books");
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
