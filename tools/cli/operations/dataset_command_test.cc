#include "tools/cli/operations/dataset_command.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>

#include "core/base/strings.h"

namespace quadraft::cli {
namespace {

std::string SentFor(const DatasetOptions& options) {
  const StatusOr<http::Request> request = RequestOfDatasetCommand(options);
  return request.ok() ? StrCat(request->method, " ", request->path, " ", request->body) : "refused";
}

TEST(DatasetCommandTest, EachVerbHasItsRequest) {
  EXPECT_EQ(SentFor({}), "GET /$/datasets ");
  EXPECT_EQ(SentFor({.verb = "create", .name = "b"}), "POST /$/datasets dbName=b");
  EXPECT_EQ(SentFor({.verb = "create", .name = "b", .entailment = "rdfs"}),
            "POST /$/datasets dbName=b&entailment=rdfs");
  EXPECT_EQ(SentFor({.verb = "set", .name = "b", .entailment = "none"}),
            "PUT /$/datasets/b entailment=none");
  EXPECT_EQ(SentFor({.verb = "set", .name = "b", .entailment = "cluster"}),
            "PUT /$/datasets/b entailment=");
}

TEST(DatasetCommandTest, DropDeletesOnlyWhenConfirmed) {
  EXPECT_EQ(SentFor({.verb = "drop", .name = "b"}), "GET /$/datasets/b ");
  EXPECT_EQ(SentFor({.verb = "drop", .name = "b", .yes = true}), "DELETE /$/datasets/b ");
  EXPECT_EQ(SentFor({.verb = "drop", .name = "ds", .yes = true}), "refused");
  EXPECT_EQ(SentFor({.verb = "drop", .yes = true}), "refused");
}

TEST(DatasetCommandTest, RefusesOptionsThatDoNotFitTheVerb) {
  EXPECT_EQ(SentFor({.name = "b"}), "refused");
  EXPECT_EQ(SentFor({.entailment = "rdfs"}), "refused");
  EXPECT_EQ(SentFor({.verb = "set", .name = "b"}), "refused");
  EXPECT_EQ(SentFor({.verb = "create", .name = "b", .yes = true}), "refused");
  EXPECT_EQ(SentFor({.verb = "create", .name = "b&entailment=rdfs"}), "refused");
}

TEST(DatasetCommandTest, ListsNamesWithTheirEntailment) {
  const auto rows = DatasetRowsIn(
      R"({"datasets": [{"ds.name": "/ds"}, {"ds.name": "/b", "quadraft.entailment": "rdfs"}]})");
  ASSERT_TRUE(rows.ok());
  EXPECT_EQ(rows->dump(),
            R"([{"name":"ds","entailment":"cluster"},{"name":"b","entailment":"rdfs"}])");
  for (const char* const answer : {"<html>", "[]", R"({"datasets": [{}]})"})
    EXPECT_FALSE(DatasetRowsIn(answer).ok()) << answer;
}

}  // namespace

}  // namespace quadraft::cli
