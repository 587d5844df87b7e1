// JSON-LD made to hurt, and what its reader promises beside the specification.
#include "core/rdf/isomorphism.h"
#include "core/rdf/jsonld/context.h"
#include "core/rdf/jsonld/from_rdf.h"
#include "core/rdf/testing.h"
#include "gtest/gtest.h"

namespace quadraft::rdf::jsonld {
namespace {

std::string Repeat(std::string_view text, size_t times) {
  std::string out;
  for (size_t i = 0; i < times; ++i) out.append(text);
  return out;
}

void ExpectError(std::string_view text, absl::StatusCode code, std::string_view message) {
  const Parsed parsed = Parse(text, Syntax::kJsonLd, {.base = "http://e/"});
  EXPECT_EQ(parsed.status.code(), code) << ToString(parsed.status);
  EXPECT_NE(Message(parsed.status).find(message), std::string::npos) << ToString(parsed.status);
}

constexpr auto kInvalid = absl::StatusCode::kInvalidArgument;
constexpr auto kExhausted = absl::StatusCode::kResourceExhausted;

TEST(JsonLdLimitsTest, NotJson) {
  ExpectError("{\n \"a\": tru }", kInvalid, "line 2, column 10: not JSON: syntax error");
  ExpectError("", kInvalid, "line 1, column 1: not JSON");
  ExpectError("[\"\xFF\"]", kInvalid, "line 1, column 3: found byte 0xff (not UTF-8)");
  ExpectError("[1e999]", kInvalid, "not JSON");
  ExpectError("{\"a\": 1, \"a\": 2}", kInvalid, "'a' twice in one object");
}

TEST(JsonLdLimitsTest, ErrorsNameThePlace) {
  ExpectError(R"({"http://e/p": [1, {"@graph": {"@id": 5}}]})", kInvalid,
              "invalid @id value: '5', expected an IRI (at /http://e/p/1/@graph/@id)");
  ExpectError(R"({"@context": "http://schema.org/", "a": 1})", kInvalid, "nothing is fetched");
}

TEST(JsonLdLimitsTest, TooDeep) {
  ExpectError(Repeat("[", 10'000), kExhausted, "inside each other");
  ExpectError(Repeat("{\"http://e/p\":", 10'000), kExhausted, "inside each other");
  // As deep as may be, all the way through.
  const std::string deep =
      Repeat("{\"http://e/p\":", kJsonNestingMax) + "1" + Repeat("}", kJsonNestingMax);
  const Parsed parsed = Parse(deep, Syntax::kJsonLd, {});
  EXPECT_TRUE(parsed.status.ok()) << ToString(parsed.status);
  EXPECT_EQ(parsed.quads.size(), kJsonNestingMax);
}

TEST(JsonLdLimitsTest, TooLarge) {
  const auto reader = NewReader(Syntax::kJsonLd, {});
  const std::string piece(8u << 20, ' ');
  Status status;
  for (int i = 0; i < 20 && status.ok(); ++i) status = reader->Feed(piece);
  EXPECT_EQ(status.code(), kExhausted);
  EXPECT_EQ(reader->Finish(), status);
  ExpectError("[" + Repeat("[],", kJsonValuesMax) + "1]", kExhausted, "JSON values");
}

TEST(JsonLdLimitsTest, ContextsThatGrow) {
  std::string chain = "{\"@context\":{\"t0\":\"http://e/0\"";
  for (int i = 1; i < 10'000; ++i)
    StrAppend(&chain, ",\"a", 10'000 + i, "\":\"a", 10'001 + i, "\"");
  ExpectError(chain + ",\"a20000\":\"t0\"}}", kExhausted, "terms depend on each other in a chain");
  // A thousand terms taken over by each of many inner contexts.
  std::string many = "{\"@context\":{\"t\":\"http://e/t\"";
  for (int i = 0; i < 1000; ++i) StrAppend(&many, ",\"a", i, "\":\"http://e/", i, "\"");
  ExpectError(many + "},\"t\":[" + Repeat("{\"@context\":{}},", 50'000) + "1]}", kExhausted,
              "contexts define more than");
  // Each term's IRI is the one before and a little more; so is each @vocab.
  std::string terms = "{\"@context\":{\"t100000\":\"http://e/\"";
  for (int i = 100'001; i < 200'000; ++i) {
    StrAppend(&terms, ",\"t", i, "\":\"t", i - 1, ":0123456789/\"");
  }
  ExpectError(terms + "}}", kExhausted, "contexts define more than");
  ExpectError("{\"@context\":[{\"@vocab\":\"http://e/\"}" +
                  Repeat(",{\"@vocab\":\"0123456789/\"}", 100'000) + "]}",
              kExhausted, "contexts define more than");
  // A short name for a long IRI.
  const std::string huge =
      StrCat("{\"@context\":{\"t\":\"http://e/", std::string(1u << 20, 'x'), "\"},\"@graph\":[");
  ExpectError(huge + Repeat("{\"t\":1},", 2000) + "{}]}", kExhausted, "when expanded");
  ExpectError(huge + Repeat("{\"@type\":\"t\"},", 2000) + "{}]}", kExhausted, "when expanded");
}

std::vector<Quad> Quads(std::string_view turtle) {
  const Parsed parsed = Parse(turtle, Syntax::kTriG, {});
  EXPECT_TRUE(parsed.status.ok()) << ToString(parsed.status);
  return parsed.quads;
}

TEST(FromRdfTest, ListsGraphsAndTypes) {
  const auto quads = Quads(
      "@prefix e: <http://e/> . e:a a e:T ; e:p ( 1 ( ) ( e:b [ e:q 'x'@en ] ) ) . e:g { e:a e:p "
      "true . }");
  const Json json = *FromRdf(quads, {});
  EXPECT_EQ(
      json.dump(),
      R"([{"@id":"_:anon6","http://e/q":[{"@language":"en","@value":"x"}]},{"@id":"http://e/a","@type":["http://e/T"],"http://e/p":[{"@list":[{"@type":"http://www.w3.org/2001/XMLSchema#integer","@value":"1"},)"
      R"({"@list":[]},{"@list":[{"@id":"http://e/b"},{"@id":"_:anon6"}]}]}]},)"
      R"({"@graph":[{"@id":"http://e/a","http://e/p":[{"@type":"http://www.w3.org/2001/XMLSchema#boolean","@value":"true"}]}],"@id":"http://e/g"}])");
  const Parsed back = Parse(json.dump(), Syntax::kJsonLd, {});
  EXPECT_TRUE(Isomorphic(back.quads, quads)) << Write(back.quads);
  EXPECT_NE(FromRdf(quads, {.native_types = true})->dump().find("{\"@value\":1}"),
            std::string::npos);
  EXPECT_EQ(FromRdf(quads, {.rdf_type = true})->dump().find("\"@type\":[\"http://e/T\"]"),
            std::string::npos);
}

// What looks like a list and is none stays as it is; nothing is lost.
TEST(FromRdfTest, NotQuiteLists) {
  const std::string prefix =
      "@prefix rdf: <http://www.w3.org/1999/02/22-rdf-syntax-ns#> . @prefix e: <http://e/> . ";
  std::string deep = "e:a e:p ";
  for (int i = 0; i < 1000; ++i) deep += "( ";
  for (int i = 0; i < 1000; ++i) deep += ") ";
  for (const std::string& text :
       {std::string("_:l rdf:first 1 ; rdf:rest rdf:nil ."),    // Nobody's.
        std::string("_:l rdf:first _:l ; rdf:rest rdf:nil ."),  // Its own.
        std::string(
            "_:l rdf:first _:m ; rdf:rest rdf:nil . _:m rdf:first _:l ; rdf:rest rdf:nil ."),
        std::string("e:a e:p _:l . e:b e:p _:l . _:l rdf:first 1 ; rdf:rest rdf:nil ."),  // Shared.
        std::string("e:a e:p _:l . _:l rdf:first 1, 2 ; rdf:rest rdf:nil ."),
        std::string("e:a e:p _:l . _:l rdf:first 1 ; rdf:rest _:m . _:m rdf:first 2 ; rdf:rest "
                    "rdf:nil ; e:q 1 ."),
        std::string("e:a e:p _:l . e:g { _:l rdf:first 1 ; rdf:rest rdf:nil . }"),
        std::string("e:a e:p rdf:nil . rdf:nil e:p e:a ."), deep + "."}) {
    const auto quads = Quads(prefix + text);
    const std::string json = FromRdf(quads, {})->dump();
    const Parsed back = Parse(json, Syntax::kJsonLd, {});
    ASSERT_TRUE(back.status.ok()) << ToString(back.status);
    EXPECT_TRUE(Isomorphic(back.quads, quads)) << text.substr(0, 200) << "\n"
                                               << json.substr(0, 500) << "\n"
                                               << Write(back.quads).substr(0, 1000);
  }
}

TEST(FromRdfTest, BaseDirections) {
  for (const JsonLdDirection direction :
       {JsonLdDirection::kI18nDatatype, JsonLdDirection::kCompoundLiteral,
        JsonLdDirection::kLiteral}) {
    const std::string text =
        R"([{"@id":"http://e/a","http://e/p":[{"@direction":"rtl","@language":"ar","@value":"x"}]}])";
    const Parsed parsed = Parse(text, Syntax::kJsonLd, {.direction = direction});
    EXPECT_EQ(FromRdf(parsed.quads, {.direction = direction})->dump(), text);
  }
}

TEST(FromRdfTest, WhatRdf12Adds) {
  const Parsed parsed = Parse(
      R"({"@id":"http://e/a","http://e/p":[{"@direction":"rtl","@language":"ar","@value":"x"},{"@direction":"rtl","@value":"y"}]})",
      Syntax::kJsonLd, {});
  EXPECT_EQ(Write(parsed.quads),
            "<http://e/a> <http://e/p> \"x\"@ar--rtl .\n<http://e/a> <http://e/p> \"y\" .\n");
  const Term a = Term::Iri("http://e/a");
  const auto json = FromRdf({{a, a, Term::Triple(a, a, a), {}}}, {});
  EXPECT_EQ(json.status().code(), absl::StatusCode::kInvalidArgument);
  EXPECT_NE(Message(json.status()).find("no triple terms"), std::string::npos);
}

}  // namespace
}  // namespace quadraft::rdf::jsonld
