// The fast path for plain data must give the bytes of the general path, or decline.
#include "sparql/parser/plain_data.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_split.h"
#include "core/env/random.h"
#include "core/txn/write_set.h"
#include "sparql/engine.h"
#include "sparql/parser/parser.h"
#include "sparql/testing/memory_view.h"

namespace quadraft::sparql {
namespace {

std::optional<std::string> GeneralWriteSet(std::string_view text) {
  const StatusOr<Update> update = ParseUpdate(text, {});
  if (!update.ok()) return std::nullopt;
  const auto effect = EvaluateUpdate(*update, MemoryView::Of({}), "b", {});
  if (!effect.ok() || !effect->reads.empty()) return std::nullopt;
  return txn::EncodeWriteSet(effect->writes);
}

// Their tokens are separated by spaces, so that the random test can move them.
constexpr std::string_view kPlainUpdates[] = {
    "INSERT DATA { <urn:a> <urn:b> <urn:c> }",
    "insert data { graph <urn:g> { <urn:a> a 'x' , \"y\" @EN-gb , 'z\\n' @ar--rtl . } . } ;",
    ("PREFIX : <urn:x:> PREFIX e: <http://e/> DELETE DATA { :a e:p 1 , -2.5 , 1e3 , TRUE ; e:q "
     "false ; . e: :b\\.c e:%41 }"),
    ("PREFIX x: <http://www.w3.org/2001/XMLSchema#> INSERT DATA { <urn:a> <urn:b> '1' ^^ x:integer "
     ", 's' ^^ x:string , '\\u00e9\\t' ^^ <urn:t> GRAPH <urn:g> { } <urn:c> <urn:b> <urn:\\u0061> "
     "}"),
    ("INSERT DATA { <urn:a> <urn:b> 1 GRAPH <urn:g> { <urn:a> <urn:b> 1 } GRAPH <urn:h> { <urn:g> "
     "<urn:b> 2 } } ; PREFIX p: <urn:p> DELETE DATA { p:a p:b '\xc3\xa9' . <urn:a> <urn:b> 2 } #c"),
};

TEST(PlainDataTest, GivesTheBytesOfTheGeneralPath) {
  for (const std::string_view text : kPlainUpdates) {
    const std::optional<std::string> fast = WriteSetOfPlainData(text);
    ASSERT_TRUE(fast.has_value()) << text;
    EXPECT_EQ(fast, GeneralWriteSet(text)) << text;
  }
}

TEST(PlainDataTest, DeclinesWhatItCannotDecide) {
  for (const std::string_view text : {
           "",
           "INSERT DATA { }",
           "INSERT DATA { _:a <urn:b> 1 }",
           "INSERT DATA { <a> <urn:b> 1 }",
           "INSERT DATA { e:a <urn:b> 1 }",
           "INSERT DATA { <urn:a> A 1 }",
           "INSERT DATA { <urn:a> <urn:b> '\xff' }",
           "INSERT DATA { <urn:a> <urn:b> 1 {| <urn:c> 2 |} }",
           "INSERT DATA { <urn:a> <urn:b> 1 <urn:c> <urn:b> 1 }",
           "INSERT DATA { <urn:a> <urn:b> 1 } ; DELETE DATA { <urn:a> <urn:b> 1 }",
           "INSERT DATA { <urn:a> <urn:b> 1 } ; CLEAR ALL",
           ("INSERT DATA { <urn:a> <urn:b> "
            "'x'^^<http://www.w3.org/1999/02/22-rdf-syntax-ns#langString> }"),
           "BASE <urn:x> INSERT DATA { <urn:a> <urn:b> 1 }",
       }) {
    EXPECT_EQ(WriteSetOfPlainData(text), std::nullopt) << text;
  }
}

TEST(PlainDataTest, DeclinesATextThatExpandsTooFar) {
  std::string text = StrCat("PREFIX : <urn:", std::string(100'000, 'x'), "> INSERT DATA {");
  for (int i = 0; i < 1000; ++i) StrAppend(&text, " :a <urn:p> ", i, " .");
  EXPECT_EQ(WriteSetOfPlainData(text + "}"), std::nullopt);
}

TEST(PlainDataTest, AgreesWithTheGeneralPathOnAlteredUpdates) {
  std::vector<std::vector<std::string>> samples;
  std::vector<std::string> pool = {"_:b", "[]", "()", "?x", "<<", "~", "<rel>", "A", "WHERE", "'"};
  for (const std::string_view text : kPlainUpdates) {
    samples.push_back(absl::StrSplit(std::string(text), ' '));
    pool.insert(pool.end(), samples.back().begin(), samples.back().end());
  }
  Random random(1, "plain data");
  int accepted = 0;
  for (int round = 0; round < 40'000; ++round) {
    std::vector<std::string> tokens = samples[random.Below(samples.size())];
    for (int64_t edits = random.Between(1, 2); edits > 0; --edits) {
      const auto at = tokens.begin() + static_cast<ptrdiff_t>(random.Below(tokens.size()));
      const std::string& other = pool[random.Below(pool.size())];
      const uint64_t edit = random.Below(3);
      if (edit == 0) *at = other;
      if (edit == 1) tokens.insert(at, other);
      if (edit == 2) tokens.erase(at);
    }
    std::string text;
    for (const std::string& token : tokens) StrAppend(&text, token, random.OneIn(24) ? "" : " ");
    const std::optional<std::string> fast = WriteSetOfPlainData(text);
    if (!fast) continue;
    ++accepted;
    ASSERT_EQ(fast, GeneralWriteSet(text)) << text;
  }
  EXPECT_GT(accepted, 500);
}

}  // namespace
}  // namespace quadraft::sparql
