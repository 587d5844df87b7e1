#include "node/datasets/configuration.h"

#include <gtest/gtest.h>

namespace quadraft::node {
namespace {

DatasetConfiguration Configured(std::string_view type, std::string_view body) {
  const StatusOr<DatasetConfiguration> parsed = ParseDatasetConfiguration(type, body);
  EXPECT_EQ(parsed.status(), OkStatus());
  return parsed.value_or(DatasetConfiguration());
}

TEST(DatasetConfigurationTest, ReadsTheConfigurationsOfAllThreeStores) {
  EXPECT_EQ(Configured("application/x-www-form-urlencoded", "dbName=%2Fbooks&dbType=tdb2"),
            (DatasetConfiguration{"books", ""}));
  EXPECT_EQ(Configured("application/json", R"({"id": "books", "params": {
      "ruleset": {"value": "rdfsplus-optimized"}, "enableFtsIndex": true}})"),
            (DatasetConfiguration{"books", "owl2-rl", true}));
  EXPECT_EQ(Configured("text/turtle", R"(PREFIX config: <tag:rdf4j.org,2023:config/>
      [] config:rep.id "books" ; config:rep.impl [ config:sail.impl [
         config:sail.type "rdf4j:SchemaCachingRDFSInferencer" ] ] .)"),
            (DatasetConfiguration{"books", "rdfs"}));
  const std::string_view fuseki = R"(PREFIX fuseki: <http://jena.apache.org/fuseki#>
      <#service> fuseki:endpoint [ fuseki:name "query" ] ; fuseki:name "books" ;
          fuseki:dataset [ a <http://jena.apache.org/text#TextDataset> ] .)";
  EXPECT_EQ(Configured("text/turtle", fuseki), (DatasetConfiguration{"books", "", true}));
  EXPECT_EQ(
      Configured("multipart/form-data; boundary=X",
                 "--X\r\nContent-Disposition: form-data; name=\"config\"; filename=\"c.ttl\""
                 "\r\n\r\n[] <urn:x#repositoryID> \"b\" ; <urn:x#ruleset> \"empty\" .\r\n--X--"),
      (DatasetConfiguration{"b", "none"}));
}

TEST(DatasetConfigurationTest, RefusesWhatItCannotFollow) {
  const std::pair<std::string_view, std::string_view> bodies[] = {
      {"application/json", R"({"id": "a", "params": {"ruleset": "/etc/rules.pie"}})"},
      {"application/json", "[1]"},
      {"application/x-www-form-urlencoded", "dbName=a&dbName=b"},
      {"application/x-www-form-urlencoded", "dbName=a&dry-run=true"},
      {"text/turtle", "[] <urn:x#repositoryID> "},
      {"image/png", "x"}};
  for (const auto& [type, body] : bodies)
    EXPECT_TRUE(absl::IsInvalidArgument(ParseDatasetConfiguration(type, body).status())) << body;
}

TEST(DatasetConfigurationTest, RefusesOptionsThatWouldChangeAnswersOrAccess) {
  const auto error_with = [](std::string_view more) {
    return Message(
        ParseDatasetConfiguration(
            "text/turtle",
            StrCat("PREFIX : <http://jena.apache.org/fuseki#> [] :name 'b' ; :dataset [] ; ", more,
                   " ."))
            .status());
  };
  const std::pair<std::string_view, std::string_view> refusals[] = {
      {":dataset [ <urn:tdb#unionDefaultGraph> true ]", "union-default-graph"},
      {":allowedUsers ('ann')", "no option allowedUsers"},
      {":dataset [ <urn:assembler#data> 'a.ttl' ]", "quadraft load"},
      {":endpoint [ :operation :query ]", "only reads"},
      {":serviceQuery 'sparql'", "only reads"},
      {":endpoint [ :operation :update ; :name 'write' ]", "no endpoint"}};
  for (const auto& [more, says] : refusals)
    EXPECT_NE(error_with(more).find(says), std::string::npos) << more;
  EXPECT_EQ(error_with(":serviceQuery 'sparql' ; :serviceUpdate 'update' ; :allowedUsers '*'"), "");
  EXPECT_EQ(error_with(":endpoint [ :operation :query ], [ :operation :gsp-rw ; :name 'data' ]"),
            "");
  EXPECT_FALSE(ParseDatasetConfiguration(
                   "application/json", R"({"id": "a", "params": {"readOnly": {"value": "true"}}})")
                   .ok());
}

}  // namespace
}  // namespace quadraft::node
