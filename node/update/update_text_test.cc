// A long text of data is read in parts, which must not change what it writes.
#include "node/update/update_text.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <utility>

#include "core/rdf/syntax.h"
#include "sparql/engine.h"
#include "sparql/parser/parser.h"
#include "sparql/testing/memory_view.h"

namespace quadraft::node {
namespace {

constexpr char kUpdateUrl[] = "http://localhost/update";

// Each # in `piece` becomes a running number.
std::string Numbered(std::string_view piece, int count) {
  std::string text;
  for (int i = 0; i < count; ++i) {
    for (const char c : piece) text += c == '#' ? StrCat(i) : std::string(1, c);
  }
  return text;
}

UpdateText ReadUpdateText(std::string update, rdf::ReadLimits limits = {}) {
  UpdateText text;
  text.request.text = std::move(update);
  text.url = kUpdateUrl;
  text.blank_prefix = "b";
  text.view = sparql::MemoryView::Of({});
  text.wants_graphs = true;
  text.limits = std::move(limits);
  text.Read();
  return text;
}

TEST(UpdateTextTest, PartsHaveTheEffectOfTheWhole) {
  const std::string update = StrCat(
      "INSERT DATA { ", Numbered("_:n <a:p> # , [ <a:q> ( # ) ] . <a:s> <a:p> # . ", 2000),
      "GRAPH <a:g> { ", Numbered("<a:s> <a:p> # {| <a:by> _:n |} . [ <a:p> # ] . ", 2000), "} }",
      "; DELETE DATA { ", Numbered("<a:s> <a:p> #0 . ", 5000), "}",
      Numbered("; INSERT DATA { <a:s> <a:p> #00 }", 5000), "; INSERT DATA { <relative> a 1 }");
  const UpdateText text = ReadUpdateText(update);
  ASSERT_TRUE(text.status.ok()) << text.status;
  const txn::WriteSet in_parts = txn::DecodeWriteSet(text.write_set).value();
  const sparql::Update parsed = sparql::ParseUpdate(update, {.base = kUpdateUrl}).value();
  txn::WriteSet whole = sparql::EvaluateUpdate(parsed, text.view, "b", {}).value().writes;
  for (const auto side : {&txn::WriteSet::inserts, &txn::WriteSet::deletes}) {
    std::vector<rdf::Quad> quads = in_parts.*side;
    std::ranges::sort(quads);
    std::ranges::sort(whole.*side);
    EXPECT_TRUE(quads == whole.*side);
  }
  // The 499 multiples of 100 are inserted again.
  EXPECT_EQ(whole.deletes.size(), 5000u - 499u);
  EXPECT_EQ(text.graphs, ReadUpdateText("INSERT DATA { [] a 1 GRAPH <a:g> { [] a 1 } }").graphs);
}

TEST(UpdateTextTest, DataBeforeAnotherOperationGoesOnAsText) {
  const std::string data =
      StrCat("INSERT DATA { GRAPH <a:g> { ", Numbered("[] a # . ", 9000), "} }");
  const UpdateText text = ReadUpdateText(data + "; DELETE WHERE { ?s a 1 }");
  ASSERT_TRUE(text.status.ok()) << text.status;
  EXPECT_EQ(text.write_set, "");
  EXPECT_TRUE(text.matches_only_default_graph);
  EXPECT_TRUE(absl::IsInvalidArgument(ReadUpdateText(data + "; nonsense").status));
}

TEST(UpdateTextTest, OnlyDataThatIsKeptAsAlgebraCountsAsSuch) {
  const std::string data = StrCat("INSERT DATA { [] a ", Numbered("1, ", 400'000), "2 }");
  const rdf::ReadLimits small{.memory_bytes_max = 1u << 20};
  EXPECT_EQ(txn::DecodeWriteSet(ReadUpdateText(data, small).write_set).value().inserts.size(), 2u);
  EXPECT_TRUE(absl::IsResourceExhausted(ReadUpdateText("CLEAR ALL; " + data, small).status));
}

TEST(UpdateTextTest, EveryKindOfTextCanBeInterrupted) {
  Status late = Aborted("too late");
  for (const std::string& update : {StrCat("INSERT DATA { ", Numbered("<a:s> a # . ", 9000), "}"),
                                    StrCat("INSERT DATA { <a:s> a (", Numbered("# ", 9000), ") }"),
                                    Numbered("CLEAR ALL;", 9000)})
    EXPECT_EQ(ReadUpdateText(update, {.check_interrupted = [&late] { return late; }}).status, late);
}

TEST(UpdateTextTest, DocumentsCanBeInterruptedBeforeTheirFirstQuad) {
  const std::string name = "urn:" + std::string(10'000, 'x') + "/";
  const std::pair<rdf::Syntax, std::string> documents[] = {
      {rdf::Syntax::kJsonLd, StrCat("[", Numbered("#,", 9000), "1]")},
      {rdf::Syntax::kJsonLd,
       StrCat(R"({"@context": {"p": ")", name, "\"}", Numbered(R"(, "p:#": 1)", 100), "}")},
      {rdf::Syntax::kRdfXml,
       StrCat("<p:a xmlns:p='", name, "' ", Numbered("p:a#='' ", 100), "/>")}};
  for (const auto& [syntax, text] : documents) {
    const auto reader =
        rdf::NewReader(syntax, {.check_interrupted = [] { return Aborted("late"); }});
    reader->OnQuad([](rdf::Quad&&) { return Internal("the reader has gone on"); });
    Status read = reader->Feed(text);
    if (read.ok()) read = reader->Finish();
    EXPECT_TRUE(absl::IsAborted(read)) << read;
  }
}

}  // namespace
}  // namespace quadraft::node
