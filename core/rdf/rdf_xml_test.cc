// What the W3C's tests of RDF/XML (w3c_test.cc) leave open: where errors are, entities, and input
// made to hurt.
#include "core/rdf/testing.h"
#include "core/rdf/xml_document.h"
#include "gtest/gtest.h"

namespace quadraft::rdf {
namespace {

constexpr std::string_view kHead =
    "<rdf:RDF xmlns:rdf=\"http://www.w3.org/1999/02/22-rdf-syntax-ns#\" xmlns:e=\"http://e/\">";

std::string Document(std::string_view inside, std::string_view doctype = "") {
  return StrCat(doctype, kHead, inside, "</rdf:RDF>");
}

// The same quads and status however the text is cut.
Parsed ParseCut(std::string_view text, const ReaderOptions& options = {}) {
  const Parsed whole = Parse(text, Syntax::kRdfXml, options);
  for (size_t piece : {1, 5}) {
    const Parsed cut = Parse(text, Syntax::kRdfXml, options, piece);
    EXPECT_EQ(cut.status, whole.status) << "in pieces of " << piece;
    EXPECT_EQ(cut.quads, whole.quads) << "in pieces of " << piece;
  }
  return whole;
}

TEST(RdfXmlTest, ErrorsSayWhere) {
  const std::pair<std::string_view, std::string_view> cases[] = {
      {"<a/>", "line 1, column 1: found 'a', expected an absolute IRI, as there is no base"},
      {"<e:a xmlns:e='http://e/'><e:b></e:a>",
       "line 1, column 33: not well-formed XML: mismatched tag"},
      {"<e:a xmlns:e='http://e/'>\n  text</e:a>",
       "line 2, column 3: found 't', expected an element"},
      {"<e:a xmlns:e='http://e/' x='1'/>",
       "line 1, column 1: found the attribute x without a namespace, expected a prefix before it"},
      {"<e:a xmlns:e='http://e/' about='rel'/>",
       "line 1, column 1: found 'rel', expected an absolute IRI, as there is no base"},
      {"<e:a xmlns:e='http://e/' about='http://a b'/>",
       "line 1, column 1: found ' ' in 'http://a b', expected an IRI"},
      {"<e:a xmlns:e='http://e/'><e:p resource='http://x'>no</e:p></e:a>",
       "line 1, column 51: found 'n', expected the end of the property"},
      {"<e:a xmlns:e='http://e/'><e:p xml:lang='a b'>no</e:p></e:a>",
       "line 1, column 48: found 'a b', expected a language tag as xml:lang"},
      {"", "line 1, column 1: not well-formed XML: no element found"},
      {"<e:a xmlns:e='http://e/'>\xFF</e:a>",
       "line 1, column 26: found byte 0xff (not UTF-8), expected UTF-8: save it as UTF-8, or declare its encoding"},
  };
  for (const auto& [text, message] : cases) {
    const Parsed parsed = ParseCut(text);
    EXPECT_EQ(parsed.status.code(), absl::StatusCode::kInvalidArgument) << text;
    EXPECT_EQ(Message(parsed.status), message) << text;
  }
}

TEST(RdfXmlTest, EntitiesOfTheDocument) {
  const std::string text =
      Document("<e:a rdf:about=\"&base;x\"><e:p>1 &amp; &two;</e:p></e:a>",
               "<!DOCTYPE rdf:RDF [<!ENTITY base \"http://b/\"><!ENTITY two \"<!-- c -->2\">]>");
  const Parsed parsed = ParseCut(text);
  ASSERT_TRUE(parsed.status.ok()) << ToString(parsed.status);
  ASSERT_EQ(parsed.quads.size(), 2u);
  EXPECT_EQ(parsed.quads[1],
            (Quad{Term::Iri("http://b/x"), Term::Iri("http://e/p"), Term::Literal("1 & 2"), {}}));
}

TEST(RdfXmlTest, OtherEncodings) {
  const std::string text =
      Document("<e:a e:p=\"&x;&lt;\xE9\"/>", "<!DOCTYPE a [<!ENTITY x \"y\">]>");
  std::string utf16 = "\xFF\xFE";
  for (const char c : text) utf16.append({c, '\0'});
  const std::string latin1 = "<?xml version='1.0' encoding='ISO-8859-1'?>" + text;
  for (const std::string& encoded : {utf16, latin1}) {
    const Parsed parsed = ParseCut(encoded);
    ASSERT_TRUE(parsed.status.ok()) << ToString(parsed.status);
    EXPECT_EQ(parsed.quads.back().object, Term::Literal("y<\xC3\xA9"));
  }
}

TEST(RdfXmlTest, NothingComesFromOutside) {
  const std::pair<std::string, std::string_view> cases[] = {
      {Document("<e:a><e:p>&x;</e:p></e:a>",
                "<!DOCTYPE a [<!ENTITY x SYSTEM \"file:///etc/passwd\">]>"),
       "an external entity at"},
      {Document("<e:a><e:p>&x;</e:p></e:a>", "<!DOCTYPE a SYSTEM \"http://h/a.dtd\">"),
       "declared outside"},
      {Document("<e:a e:p=\"&x;\"/>", "<!DOCTYPE a SYSTEM \"http://h/a.dtd\">"),
       "declared outside"},
      {Document("<e:a e:p=\"&y;\"/>", "<!DOCTYPE a [<!ENTITY % x SYSTEM \"http://h/a.dtd\"> %x;]>"),
       "declared outside"},
      {Document("<e:a e:p=\"&y;\"/>", "<!DOCTYPE a [<!ENTITY y \"&z;\"> %x;]>"),
       "declared outside"},
      {Document("<e:a><e:p>&x;</e:p></e:a>"), "undefined entity"}};
  for (const auto& [text, message] : cases) {
    const Parsed parsed = ParseCut(text);
    EXPECT_EQ(parsed.status.code(), absl::StatusCode::kInvalidArgument) << text;
    EXPECT_NE(Message(parsed.status).find(message), std::string::npos) << ToString(parsed.status);
  }
  EXPECT_TRUE(
      ParseCut(Document("<e:a e:p=\"&lt;&#65;\"/>", "<!DOCTYPE a SYSTEM \"http://h/a.dtd\">"))
          .status.ok());
}

TEST(RdfXmlTest, BillionLaughs) {
  std::string doctype = "<!DOCTYPE a [<!ENTITY l0 \"lol\">";
  for (int i = 1; i < 10; ++i) {
    StrAppend(&doctype, "<!ENTITY l", i, " \"");
    for (int j = 0; j < 10; ++j) StrAppend(&doctype, "&l", i - 1, ";");
    doctype += "\">";
  }
  doctype += "]>";
  for (const char* inside : {"<e:a><e:p>&l9;</e:p></e:a>", "<e:a e:p=\"&l9;\"/>"}) {
    const Parsed parsed = Parse(Document(inside, doctype), Syntax::kRdfXml, {});
    EXPECT_EQ(parsed.status.code(), absl::StatusCode::kResourceExhausted)
        << ToString(parsed.status);
    EXPECT_NE(Message(parsed.status).find("entities make the document more than 20 times as long"),
              std::string::npos);
  }
}

TEST(RdfXmlTest, EntitiesEachInTheNext) {
  std::string doctype = "<!DOCTYPE a [<!ENTITY l0 \"x\">";
  for (int i = 1; i < 100'000; ++i) StrAppend(&doctype, "<!ENTITY l", i, " \"&l", i - 1, ";\">");
  const Parsed parsed =
      Parse(Document("<e:a e:p=\"&l99999;\"/>", doctype + "]>"), Syntax::kRdfXml, {});
  EXPECT_EQ(parsed.status.code(), absl::StatusCode::kResourceExhausted) << ToString(parsed.status);
  // As many as there may be.
  doctype = "<!DOCTYPE a [<!ENTITY l0 \"x\">";
  for (size_t i = 1; i < kXmlEntitiesMax; ++i)
    StrAppend(&doctype, "<!ENTITY l", i, " \"&l", i - 1, ";\">");
  const std::string last = StrCat("&l", kXmlEntitiesMax - 1, ";");
  const Parsed deep =
      Parse(Document(StrCat("<e:a e:p=\"", last, "\"/>"), doctype + "]>"), Syntax::kRdfXml, {});
  ASSERT_TRUE(deep.status.ok()) << ToString(deep.status);
  EXPECT_EQ(deep.quads.back().object, Term::Literal("x"));
}

TEST(RdfXmlTest, TooDeep) {
  for (const std::string_view pair : {"<e:a><e:p>", "<e:a><e:p rdf:parseType=\"Literal\">"}) {
    std::string text(kHead);
    for (int i = 0; i < 10'000; ++i) text += pair;
    const Parsed parsed = Parse(text, Syntax::kRdfXml, {});
    EXPECT_EQ(parsed.status.code(), absl::StatusCode::kResourceExhausted);
    EXPECT_NE(Message(parsed.status).find("more than 4096 elements inside each other"),
              std::string::npos)
        << ToString(parsed.status);
  }
}

TEST(RdfXmlTest, TripleTermsThatAreNone) {
  const auto triple = [](std::string_view inside) {
    return Document(
        StrCat("<e:a rdf:version='1.2'><e:p rdf:parseType='Triple'>", inside, "</e:p></e:a>"));
  };
  constexpr std::string_view kNode = "<rdf:Description rdf:about='http://e/x'>",
                             kEnd = "</rdf:Description>";
  const std::pair<std::string, std::string_view> cases[] = {
      {triple(""), "a triple term without a statement"},
      {triple(StrCat(kNode, "<e:p/>", kEnd, kNode, kEnd)), "a second node"},
      {triple(StrCat(kNode, "<e:p/><e:p>2</e:p>", kEnd)), "a second statement"},
      {triple(StrCat(kNode, "<e:p rdf:annotation='http://e/r'/>", kEnd)), "a second statement"},
      {triple(StrCat("<e:a>", "<e:p/></e:a>")), "a second statement"},
      {triple("text"), "expected an element"},
      {Document("<e:a><e:p rdf:annotation='http://e/x' rdf:annotationNodeID='x'/></e:a>"),
       "expected one of them"},
      {Document("<e:a rdf:annotation='http://e/x'/>"), "expected a node"},
      {Document("<e:a><e:p rdf:annotationNodeID='1'/></e:a>"),
       "an XML name as rdf:annotationNodeID"},
      {Document("<e:a xml:lang='ar' rdf:version='1.2' xmlns:its='http://www.w3.org/2005/11/its' "
                "its:dir='up' e:p='x'/>"),
       "expected ltr or rtl as its:dir"}};
  for (const auto& [text, message] : cases) {
    const Parsed parsed = ParseCut(text);
    EXPECT_EQ(parsed.status.code(), absl::StatusCode::kInvalidArgument) << text;
    EXPECT_NE(Message(parsed.status).find(message), std::string::npos) << ToString(parsed.status);
  }
}

TEST(RdfXmlTest, TripleTermsTooDeep) {
  for (const int depth : {kTripleDepthMax, kTripleDepthMax + 1}) {
    std::string begin, end;
    for (int i = 0; i < depth; ++i) {
      begin += "<e:p rdf:parseType='Triple'><rdf:Description rdf:about='http://e/x'>";
      end += "</rdf:Description></e:p>";
    }
    const Parsed parsed =
        ParseCut(Document(StrCat("<e:a rdf:version='1.2'>", begin, "<e:p/>", end, "</e:a>")));
    EXPECT_EQ(parsed.status.code(), depth <= kTripleDepthMax ? absl::StatusCode::kOk
                                                             : absl::StatusCode::kResourceExhausted)
        << ToString(parsed.status);
  }
}

// A literal, and a tag, that never end.
TEST(RdfXmlTest, TooLong) {
  const std::string piece(1u << 20, 'x');
  for (const std::string_view begin :
       {"<e:a><e:p>", "<e:a><e:p rdf:parseType=\"Literal\">", "<e:a e:p=\"", "<!-- "}) {
    const auto reader = NewReader(Syntax::kRdfXml, {});
    Status status = reader->Feed(StrCat(kHead, begin));
    size_t pieces = 0;
    for (; status.ok() && pieces < 200; ++pieces) status = reader->Feed(piece);
    EXPECT_EQ(status.code(), absl::StatusCode::kResourceExhausted) << begin << ToString(status);
    EXPECT_LT(pieces, 130u) << begin;
    EXPECT_EQ(reader->Finish(), status);
  }
}

TEST(RdfXmlTest, XmlLiteralsAreCanonical) {
  const std::pair<std::string_view, std::string_view> cases[] = {
      {R"(<b z="1" a="&lt;&quot;&#9;&#13;'&gt;" xmlns="u:" xmlns:k="k:" xmlns:unused="v:" k:c="2">x &gt; &amp;&#13;<k:d/></b><!-- c --><?p i?>)",
       R"(<b xmlns="u:" xmlns:k="k:" a="&lt;&quot;&#x9;&#xD;'>" z="1" k:c="2">x &gt; &amp;&#xD;<k:d></k:d></b><!-- c --><?p i?>)"},
      {R"(<a xmlns="u:"><b xmlns=""><c/></b><d/></a><f/>)",
       R"(<a xmlns="u:"><b xmlns=""><c></c></b><d></d></a><f></f>)"},
      {R"(<e:x xml:lang="en"><e:y xmlns:e="other:"/><e:z/></e:x>)",
       R"(<e:x xmlns:e="http://e/" xml:lang="en"><e:y xmlns:e="other:"></e:y><e:z></e:z></e:x>)"},
      {"<![CDATA[<&>]]>", "&lt;&amp;&gt;"}};
  for (const auto& [inside, text] : cases) {
    const Parsed parsed =
        ParseCut(Document(StrCat("<e:a><e:p rdf:parseType=\"Literal\">", inside, "</e:p></e:a>")));
    ASSERT_TRUE(parsed.status.ok()) << ToString(parsed.status);
    EXPECT_EQ(parsed.quads.back().object.value, text);
  }
}

TEST(RdfXmlTest, LabelsThatNQuadsDoesNotHave) {
  const Parsed parsed = ParseCut(
      Document("<e:a rdf:nodeID=\"a.\"><e:p rdf:nodeID=\"anon1\"/><e:p><e:b/></e:p></e:a>"),
      {.blank_prefix = "d."});
  ASSERT_TRUE(parsed.status.ok());
  const Parsed back = Parse(Write(parsed.quads), Syntax::kNQuads, {});
  ASSERT_TRUE(back.status.ok()) << ToString(back.status);
  EXPECT_EQ(back.quads, parsed.quads);
  EXPECT_EQ(parsed.quads[1].object, Term::Blank("d.anon-1"));
  EXPECT_EQ(parsed.quads[2].object, Term::Blank("d.anon1"));
}

}  // namespace
}  // namespace quadraft::rdf
