#include "tools/cli/backup/dataset_extract.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "core/base/strings.h"
#include "core/rdf/dataset_graph.h"
#include "core/rdf/internal_graph.h"
#include "core/txn/write_set.h"
#include "sparql/shacl/commit/shapes_root.h"

namespace quadraft::cli {
namespace {

constexpr std::string_view kBooksId = "00112233445566ff";
constexpr std::string_view kFilmsId = "ff00112233445566";

rdf::Quad QuadOfDataset(std::string_view id, const rdf::Term& graph) {
  return {rdf::Term::Blank("b"), rdf::Term::Iri("urn:p"), rdf::Term::Literal(id), graph};
}

std::vector<rdf::Quad> QuadsInBuilder(const txn::WriteSetBuilder& builder) {
  return txn::DecodeWriteSet(builder.Encode()).value_or(txn::WriteSet()).inserts;
}

TEST(DatasetExtractTest, TakesOneDatasetUnderItsOwnNamesAndHoldsBackShapes) {
  const rdf::Term shapes = rdf::Term::Iri(sparql::shacl::kShapesRoot);
  const std::vector<rdf::Term> graphs = {rdf::Term::DefaultGraph(), rdf::Term::Iri("urn:g"), shapes,
                                         rdf::Term::Blank("b")};
  txn::WriteSet all;
  all.inserts.push_back(QuadOfDataset("", rdf::InternalGraph("sagas")));
  for (const rdf::Term& graph : graphs) {
    for (const std::string_view id : {std::string_view(), kBooksId, kFilmsId})
      all.inserts.push_back(QuadOfDataset(id, rdf::StoredGraph(id, graph)));
  }
  for (const std::string_view id : {std::string_view(), kBooksId}) {
    DatasetQuads quads{std::string(id)};
    const StatusOr<txn::WriteSetBuilder> data = quads.Take(txn::EncodeWriteSet(all));
    ASSERT_TRUE(data.ok());
    const std::vector<rdf::Quad> expected = {
        QuadOfDataset(id, graphs[0]), QuadOfDataset(id, graphs[1]), QuadOfDataset(id, graphs[3])};
    EXPECT_TRUE(QuadsInBuilder(*data) == expected) << id;
    EXPECT_TRUE(QuadsInBuilder(quads.shapes()) == std::vector{QuadOfDataset(id, shapes)}) << id;
  }
}

TEST(DatasetExtractTest, OmitsAGraphThatWasErasedUnderItsNameInTheCopy) {
  const rdf::Term reserved = rdf::Term::Iri("urn:quadraft:merge:stock");
  const rdf::Term renamed = rdf::Term::Iri(StrCat(kRestoredGraphPrefix, reserved.value));
  privacy::Erasure erasure;
  erasure.terms = {privacy::KeyedHashOfTerm(erasure.key, renamed)};
  erasure.dataset = privacy::ErasedDataset{.name = "copy", .id = std::string(kBooksId)};
  txn::WriteSet all;
  all.inserts.push_back(QuadOfDataset("", reserved));
  for (const std::string_view name : {"copy", "other"}) {
    DatasetQuads quads{std::string()};
    quads.OmitErasedGraphs({erasure}, name);
    const StatusOr<txn::WriteSetBuilder> data = quads.Take(txn::EncodeWriteSet(all));
    ASSERT_TRUE(data.ok());
    EXPECT_EQ(data->inserts().size(), name == "copy" ? 0u : 1u) << name;
  }
}

txn::RecordTable RecordsOfThreeDatasets() {
  const auto index = [](const char* name) {
    search::IndexDefinition definition;
    definition.name = name;
    definition.mean_length = 4;
    return StrCat("\x01", search::EncodeDefinition(definition));
  };
  txn::RecordTable records;
  const Status applied = records.Apply({{"dataset/named/books", StrCat(kBooksId, " rdfs")},
                                        {"dataset/named/films", StrCat(kFilmsId, " ")},
                                        {"prefix/a", "urn:first:"},
                                        {StrCat("dataset/prefix/", kBooksId, "/"), "urn:books:"},
                                        {"index/named/labels", index("labels")},
                                        {StrCat("index/of/", kBooksId, "/titles"), index("titles")},
                                        {StrCat("index/of/", kFilmsId, "/broken"), "\x01"}});
  EXPECT_TRUE(applied.ok());
  return records;
}

TEST(DatasetExtractTest, OutlineHasOnlyTheDefinitionsOfItsDataset) {
  using Prefixes = std::map<std::string, std::string>;
  const StatusOr<DatasetOutline> books = OutlineOfDataset(RecordsOfThreeDatasets(), "books");
  ASSERT_TRUE(books.ok());
  EXPECT_EQ(books->id, kBooksId);
  EXPECT_EQ(books->entailment, "rdfs");
  EXPECT_EQ(books->prefixes, (Prefixes{{"", "urn:books:"}}));
  ASSERT_EQ(books->indexes.size(), 1u);
  EXPECT_EQ(books->indexes[0].name, "titles");

  const StatusOr<DatasetOutline> first = OutlineOfDataset(RecordsOfThreeDatasets(), "ds");
  ASSERT_TRUE(first.ok());
  EXPECT_EQ(first->id, "");
  EXPECT_EQ(first->prefixes, (Prefixes{{"a", "urn:first:"}}));
  ASSERT_EQ(first->indexes.size(), 1u);
  EXPECT_EQ(first->indexes[0].name, "labels");
}

TEST(DatasetExtractTest, ReportsMissingDatasetAndUnreadableIndex) {
  const Status missing = OutlineOfDataset(RecordsOfThreeDatasets(), "songs").status();
  EXPECT_TRUE(absl::IsNotFound(missing));
  EXPECT_NE(std::string(Message(missing)).find("ds, books, films"), std::string::npos);
  EXPECT_TRUE(absl::IsDataLoss(OutlineOfDataset(RecordsOfThreeDatasets(), "films").status()));
}

}  // namespace

}  // namespace quadraft::cli
