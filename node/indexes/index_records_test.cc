// The checks of a definition, and its records.
#include "node/indexes/index_records.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "node/indexes/index_pages.h"
#include "node/indexes/index_request.h"

namespace quadraft::node {
namespace {

class IndexRecordsTest : public testing::Test {
 protected:
  static search::IndexDefinition Defined(std::string_view name, std::string_view body) {
    return ParseIndexRequest(name, body).value().definition;
  }
  static std::string Refusal(std::string_view name, std::string_view body) {
    const Status status = ParseIndexRequest(name, body).status();
    return absl::IsInvalidArgument(status) ? std::string(Message(status)) : "accepted";
  }
  Status Create(std::string_view name, std::string_view body) {
    const IndexRecords stored(table_);
    QR_RETURN_IF_ERROR(stored.CheckRoomFor(Defined(name, body)));
    return table_.Apply(stored.Creation(Defined(name, body)));
  }
  std::string Names() const {
    std::string names;
    const IndexRecords stored(table_);
    for (const StoredIndex& index : stored.indexes()) StrAppend(&names, index.definition.name, " ");
    return names;
  }

  txn::RecordTable table_;
};

TEST_F(IndexRecordsTest, EachKindShowsItsOwnOptionsAndSortedPredicates) {
  const auto shown = [](std::string_view body) {
    return IndexDefinitionJson(Defined("a", body)).dump();
  };
  EXPECT_EQ(shown(R"({"kind": "text", "analyzer": "keyword",
                      "predicates": ["urn:q", "urn:p", "urn:q"]})"),
            R"({"name":"a","kind":"text","predicates":["urn:p","urn:q"],"analyzer":"keyword",)"
            R"("fold_accents":false,"mean_length":1.0})");
  EXPECT_EQ(shown(R"({"kind": "geo", "relations": true, "metric": null})"),
            R"({"name":"a","kind":"geo","predicates":[],"relations":true})");
  EXPECT_EQ(shown(R"({"name": "a", "kind": "vector", "dimensions": 4096})"),
            R"({"name":"a","kind":"vector","predicates":[],"dimensions":4096,"metric":"cosine"})");
}

TEST_F(IndexRecordsTest, WrongDefinitionsAreRefusedWithTheReason) {
  const std::pair<const char*, const char*> cases[] = {
      {"", "JSON object"},
      {"[]", "JSON object"},
      {R"({"kind": "txt"})", R"("text", "geo", "vector" or "key")"},
      {R"({"kind": "text", "name": "b"})", "another name"},
      {R"({"kind": "text", "predicate": "urn:p"})", "no field"},
      {R"({"kind": "text", "predicates": "urn:p"})", "array of IRIs"},
      {R"({"kind": "text", "predicates": ["urn:p", "label"]})", "predicate 2"},
      {R"({"kind": "text", "predicates": ["urn:p> ?o } #"]})", "predicate 1"},
      {R"({"kind": "text", "analyzer": 1})", "analyzer of an index"},
      {R"({"kind": "text", "fold_accents": "yes"})", "true or false"},
      {R"({"kind": "text", "mean_length": 0})", "above 0"},
      {R"({"kind": "text", "mean_length": 1e7})", "above 0"},
      {R"({"kind": "text", "relations": true})", "only a geo index"},
      {R"({"kind": "vector"})", "needs its dimensions"},
      {R"({"kind": "vector", "dimensions": 4097})", "from 1 to 4096"},
      {R"({"kind": "vector", "dimensions": 2.5})", "whole number"},
      {R"({"kind": "vector", "dimensions": 2, "metric": "l2"})", "metric of an index"}};
  for (const auto& [body, reason] : cases)
    EXPECT_NE(Refusal("a", body).find(reason), std::string::npos) << Refusal("a", body);
  for (const std::string& name : {std::string(), std::string("-a"), std::string("a/b"),
                                  std::string(search::kIndexNameBytesMax + 1, 'a')})
    EXPECT_NE(Refusal(name, R"({"kind": "geo"})").find("name of an index"), std::string::npos);
}

TEST_F(IndexRecordsTest, TheLargestDefinitionFitsIntoARecord) {
  nlohmann::json body = {{"kind", "text"}};
  for (size_t i = 0; i < search::kIndexPredicatesMax; ++i) {
    std::string iri = StrCat("urn:p", i);
    iri.resize(kIndexPredicateBytesMax / search::kIndexPredicatesMax, 'x');
    body["predicates"].push_back(iri);
  }
  EXPECT_EQ(Create(std::string(search::kIndexNameBytesMax, 'a'), body.dump()), OkStatus());
  body["predicates"].push_back("urn:more");
  EXPECT_NE(Refusal("a", body.dump()).find("at most 256 predicates"), std::string::npos);
  body["predicates"] = nlohmann::json::array({"urn:" + std::string(kIndexPredicateBytesMax, 'x')});
  EXPECT_NE(Refusal("a", body.dump()).find("bytes in all"), std::string::npos);
}

TEST_F(IndexRecordsTest, APredicateHasOneIndexOfEachKind) {
  ASSERT_EQ(Create("z", R"({"kind": "text", "predicates": ["urn:p", "urn:q"]})"), OkStatus());
  EXPECT_TRUE(absl::IsAlreadyExists(Create("z", R"({"kind": "geo"})")));
  const Status shared = Create("a", R"({"kind": "text", "predicates": ["urn:q", "urn:r"]})");
  EXPECT_NE(Message(shared).find("text index z covers <urn:q>"), std::string::npos) << shared;
  EXPECT_TRUE(absl::IsAlreadyExists(Create("a", R"({"kind": "text"})")));
  EXPECT_EQ(Create("m", R"({"kind": "text", "predicates": ["urn:r"]})"), OkStatus());
  EXPECT_EQ(Create("a", R"({"kind": "geo"})"), OkStatus());
  EXPECT_TRUE(absl::IsAlreadyExists(Create("b", R"({"kind": "geo", "predicates": ["urn:x"]})")));
  EXPECT_EQ(Names(), "z m a ");
  ASSERT_EQ(table_.Apply(IndexRemoval(table_, "z")), OkStatus());
  ASSERT_EQ(Create("z", R"({"kind": "text", "predicates": ["urn:p"]})"), OkStatus());
  EXPECT_EQ(Names(), "m a z ");
}

TEST_F(IndexRecordsTest, ChangesThatWereCheckedAgainstOlderRecordsAreAborted) {
  const IndexRecords empty(table_);
  ASSERT_EQ(Create("a", R"({"kind": "geo"})"), OkStatus());
  EXPECT_TRUE(absl::IsAborted(table_.Apply(empty.Creation(Defined("b", R"({"kind": "geo"})")))));
  const std::vector<txn::RecordChange> removal = IndexRemoval(table_, "a");
  ASSERT_EQ(table_.Apply(removal), OkStatus());
  ASSERT_EQ(Create("a", R"({"kind": "geo"})"), OkStatus());
  EXPECT_TRUE(absl::IsAborted(table_.Apply(removal)));
}

TEST_F(IndexRecordsTest, AnUnreadableRecordKeepsItsNameAndCounts) {
  ASSERT_EQ(table_.Apply({{"index/named/odd", "\x01\x7f"}}), OkStatus());
  EXPECT_TRUE(absl::IsAlreadyExists(Create("odd", R"({"kind": "geo"})")));
  const auto create = [this](size_t i) {
    return Create(StrCat("i", i), StrCat(R"({"kind": "geo", "predicates": ["urn:p)", i, "\"]}"));
  };
  for (size_t i = 1; i < search::kIndexesMax; ++i) ASSERT_EQ(create(i), OkStatus());
  EXPECT_TRUE(absl::IsResourceExhausted(create(0)));
  ASSERT_EQ(table_.Apply(IndexRemoval(table_, "odd")), OkStatus());
  EXPECT_EQ(create(0), OkStatus());
}

TEST_F(IndexRecordsTest, ProgressIsOneOnlyWhenEveryAnsweringNodeHasCoveredEveryRow) {
  const std::vector<StoredIndex> indexes = {{7, Defined("a", R"({"kind": "geo"})")}};
  proto::IndexesReply reply;
  proto::IndexFigures& figures = *reply.add_figures();
  figures.set_number(7);
  figures.set_rows(uint64_t{1} << 60);
  figures.set_indexed_rows(figures.rows());
  figures.set_bytes(5);
  IndexReplies replies = {{NodeId{1}, reply}, {NodeId{2}, reply}, {NodeId{3}, Unavailable("no")}};
  const auto page = [&] { return nlohmann::json::parse(IndexListJson(indexes, &replies)).at(0); };
  EXPECT_EQ(page()["progress"], 1);
  EXPECT_EQ(page()["bytes"], 10);
  EXPECT_EQ(page()["unknown"].dump(), R"([{"error":"no","node":3}])");
  // This node does not know the index yet.
  replies[NodeId{3}] = proto::IndexesReply();
  EXPECT_EQ(page()["progress"], 0.9999);
  EXPECT_EQ(page()["nodes"][2]["progress"], 0);
}

}  // namespace
}  // namespace quadraft::node
