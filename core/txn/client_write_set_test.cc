#include "core/txn/client_write_set.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "core/base/bytes.h"
#include "core/rdf/testing.h"
#include "core/txn/write_set.h"

namespace quadraft::txn {
namespace {

using Quads = std::vector<WriteSetParts::Numbers>;

std::string Body(const std::vector<std::string>& terms, const Quads& inserts) {
  std::string body(1, kWriteSetFormat);
  PutVarint(&body, terms.size());
  for (const std::string& term : terms) PutLengthPrefixed(&body, term);
  PutVarint(&body, 0);
  PutVarint(&body, inserts.size());
  for (const WriteSetParts::Numbers& quad : inserts) {
    for (const uint32_t number : quad) PutVarint(&body, number);
  }
  return body;
}

std::string Part(std::string_view bytes) {
  std::string part;
  PutLengthPrefixed(&part, bytes);
  return part;
}

std::string Iri(std::string_view iri) { return StrCat("\x01", iri); }
std::string Blank(std::string_view label) { return StrCat("\x02", label); }
std::string Typed(std::string_view type) { return StrCat("\x13", Part(type), "1"); }
std::string Tagged(std::string_view tag) { return StrCat("\x23", Part(tag), "x"); }
std::string Triple(std::string_view subject, std::string_view predicate, std::string_view object) {
  return StrCat("\x04", Part(subject), Part(predicate), object);
}
std::string NoGraph() { return rdf::EncodeTerm(rdf::Term::DefaultGraph()); }

std::string RefusalOf(std::string body) {
  const Status status = AcceptClientWriteSet(std::move(body), "p").status();
  EXPECT_TRUE(status.ok() || absl::IsInvalidArgument(status)) << ToString(status);
  return Message(status);
}
std::string RefusalOfObject(const std::string& object) {
  return RefusalOf(Body({Iri("a:s"), object, NoGraph()}, {{0, 0, 1, 2}}));
}

TEST(ClientWriteSetTest, GivesTheBytesThatTheSameQuadsGiveAsNQuads) {
  const std::string text =
      "<a:s> <a:p> \"x\"@en-GB--rtl <a:g> .\n"
      "_:b.1 <a:p> \"1\"^^<a:t> _:g .\n"
      "<a:\xC3\xA9> <a:q> \"\\u0000\\n\" .\n"
      "<a:s> <a:q> <<( _:b.1 <a:p> <<( <a:s> <a:q> _:c )>> )>> .\n";
  const auto encode = [&](const std::string& prefix) {
    const rdf::Parsed parsed = rdf::Parse(text, rdf::Syntax::kNQuads, {.blank_prefix = prefix});
    EXPECT_EQ(parsed.quads.size(), 4u) << ToString(parsed.status);
    return EncodeWriteSet({.inserts = parsed.quads});
  };
  EXPECT_EQ(AcceptClientWriteSet(encode(""), "sfilex").value_or(""), encode("sfilex"));
  const std::string empty = EncodeWriteSet({});
  EXPECT_EQ(AcceptClientWriteSet(empty, "sfilex").value_or(""), empty);
}

TEST(ClientWriteSetTest, RefusesTermsThatNoParserMakes) {
  const std::pair<std::string, std::string_view> cases[] = {
      {"", "without bytes"},
      {"\x05x", "unknown kind"},
      {NoGraph() + "x", "unknown kind"},
      {Iri("relative"), "not absolute"},
      {Iri("a:b c"), "an IRI with a space"},
      {Iri("a:\xC0\x80"), "not UTF-8"},
      {Iri("a:s"), "a copy of an earlier term"},
      {Blank(""), "label"},
      {Blank("a."), "label"},
      {Blank("-a"), "label"},
      {Blank("a b"), "label"},
      {"\x03\xED\xA0\x80", "not UTF-8"},
      {Typed(""), "is empty"},
      {Typed("t"), "not absolute"},
      {Typed(rdf::kXsdString), "implied"},
      {Typed(rdf::kRdfLangString), "implied"},
      {StrCat("\x13\x83", NoGraph(), "a:t1"), "padded length"},
      {Tagged("EN"), "lower case"},
      {Tagged("en--up"), "malformed language"},
      {Tagged("en-"), "malformed language"},
      {Tagged("e n"), "malformed language"},
      {Triple("\x03x", Iri("a:p"), Iri("a:o")), "wrong kind"},
      {Triple(Iri("a:s"), Blank("p"), Iri("a:o")), "wrong kind"},
      {Triple(Iri("a:s"), Iri("a:p"), NoGraph()), "unknown kind"},
      {Triple(Iri("a:s"), Iri("a:p"), Iri("o")), "not absolute"},
      {Triple(Iri("a:s"), Iri("a:p"), ""), "without bytes"}};
  for (const auto& [object, reason] : cases) {
    const std::string refusal = RefusalOfObject(object);
    EXPECT_TRUE(refusal.starts_with("write set, term 1: found ")) << reason << ": " << refusal;
    EXPECT_NE(refusal.find(reason), std::string::npos) << reason << ": " << refusal;
  }
}

TEST(ClientWriteSetTest, TripleTermsNestAsDeeplyAsInText) {
  std::string object = Iri("a:o");
  for (int i = 0; i < rdf::kTripleDepthMax; ++i) object = Triple(Blank("b"), Iri("a:p"), object);
  EXPECT_EQ(RefusalOfObject(object), "");
  EXPECT_NE(RefusalOfObject(Triple(Blank("b"), Iri("a:p"), object)).find("more than 64"),
            std::string::npos);
}

TEST(ClientWriteSetTest, RefusesTermsAtTheWrongPosition) {
  const std::vector<std::string> terms = {Iri("a:s"), Blank("b"), "\x03x", NoGraph()};
  const std::pair<WriteSetParts::Numbers, std::string_view> cases[] = {
      {{2, 0, 0, 0}, "quad 1: found term 2 as the subject"},
      {{0, 1, 0, 0}, "quad 1: found term 1 as the predicate"},
      {{0, 0, 3, 0}, "quad 1: found term 3 as the object"},
      {{0, 0, 0, 2}, "quad 1: found term 2 as the graph"},
      {{0, 0, 0, 4}, "bad term number"}};
  for (const auto& [quad, reason] : cases)
    EXPECT_NE(RefusalOf(Body(terms, {{1, 0, 2, 3}, quad})).find(reason), std::string::npos)
        << reason;
  EXPECT_EQ(RefusalOf(Body(terms, {{0, 0, 2, 3}})), "write set, term 1: no quad uses it");
}

TEST(ClientWriteSetTest, RefusesMalformedBodiesAndDeletes) {
  const std::string body = Body({Iri("a:s")}, {{0, 0, 0, 0}});
  EXPECT_EQ(RefusalOf(body), "");
  for (size_t length = 0; length < body.size(); ++length)
    EXPECT_NE(RefusalOf(body.substr(0, length)), "") << length;
  EXPECT_NE(RefusalOf(body + "x"), "");
  EXPECT_EQ(RefusalOf(StrCat(body.substr(0, body.size() - 1), "\x80", NoGraph())),
            "write set: a number is not written in the fewest bytes");
  const rdf::Term iri = rdf::Term::Iri("a:s");
  EXPECT_EQ(RefusalOf(EncodeWriteSet({.deletes = {{iri, iri, iri, iri}}})),
            "write set: it deletes quads, but a POST can only insert");
}

TEST(ClientWriteSetTest, BoundsWhatAShortBodyStandsFor) {
  const std::string iri = Iri(StrCat("a:", std::string((size_t{64} << 10) - 3, 'x')));
  const size_t fitting = kClientExpandedBytesMax / (4 * iri.size());
  EXPECT_EQ(RefusalOf(Body({iri}, Quads(fitting))), "");
  for (const std::string& body :
       {Body({iri}, Quads(fitting + 1)), Body({Iri("a:")}, Quads(kClientQuadsMax + 1))})
    EXPECT_TRUE(absl::IsResourceExhausted(AcceptClientWriteSet(body, "p").status()));
}

}  // namespace
}  // namespace quadraft::txn
