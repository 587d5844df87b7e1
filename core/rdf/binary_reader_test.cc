#include "core/rdf/binary_reader.h"

#include <gtest/gtest.h>

#include <string>

#include "core/base/bytes.h"
#include "core/rdf/testing.h"

namespace quadraft::rdf {
namespace {

using std::string_literals::operator""s;

// These build documents of version 2. tools/e2e/clients_test.sh sends what RDF4J's own writer
// makes.
std::string BinaryText(std::string_view text) {
  std::string bytes;
  PutLengthPrefixed(&bytes, text);
  return bytes;
}
std::string BinaryIri(std::string_view iri) { return "\1" + BinaryText(iri); }
std::string BinaryDocument(std::string_view records) {
  return StrCat("BRDF\0\0\0\2\5UTF-8"s, records, "\x7f");
}
std::string StatementWithObject(std::string_view object) {
  return StrCat("\1", BinaryIri("urn:s"), BinaryIri("urn:p"), object, '\0');
}

// Returns the quads as N-Quads, or the error's message.
std::string ReadBinary(std::string_view bytes, size_t piece = 1u << 20) {
  ReaderOptions options;
  options.blank_prefix = "d.";
  const Parsed parsed = Parse(bytes, Syntax::kBinary, options, piece);
  return parsed.status.ok() ? Write(parsed.quads) : Message(parsed.status);
}

TEST(BinaryReaderTest, ReadsEveryKindOfRecordAndValueAtEveryCut) {
  const std::string reference = "\6\x80\1";
  const std::string document = BinaryDocument(StrCat(
      '\0', BinaryText("e"), BinaryText("urn:e:"), "\2", BinaryText("a comment"), "\3\x80\1",
      BinaryIri("urn:first"), StatementWithObject(reference), "\3\x80\1", BinaryIri("urn:second"),
      StatementWithObject(StrCat("\7\2", BinaryText("b"), reference, "\3", BinaryText("x"))),
      StatementWithObject(StrCat("\4", BinaryText("chat"), BinaryText("FR"))), "\1", reference,
      reference, "\5", BinaryText("1"), BinaryText("urn:t"), BinaryIri("urn:g")));
  for (size_t piece = 1; piece <= document.size(); ++piece) {
    ASSERT_EQ(ReadBinary(document, piece),
              "<urn:s> <urn:p> <urn:first> .\n"
              "<urn:s> <urn:p> <<( _:d.b <urn:second> \"x\" )>> .\n"
              "<urn:s> <urn:p> \"chat\"@fr .\n"
              "<urn:second> <urn:second> \"1\"^^<urn:t> <urn:g> .\n");
  }
  for (size_t size = 0; size < document.size(); ++size) {
    EXPECT_NE(ReadBinary(document.substr(0, size)).find("found the end of the input"),
              std::string::npos);
  }
}

TEST(BinaryReaderTest, VersionOneHasUtf16) {
  const std::string iri = "\1\0\0\0\3\0a\0:\0b"s;
  const std::string start = StrCat("BRDF\0\0\0\1\1"s, iri, iri, "\3\0\0\0"s);
  EXPECT_EQ(ReadBinary(start + "\3\0\xe9\xd8\x3d\xde\0\0\x7f"s),
            "<a:b> <a:b> \"\u00e9\U0001F600\" .\n");
  EXPECT_EQ(ReadBinary(start + "\1\xd8\x3d\0\x7f"s),
            "byte 8: found half of a surrogate pair in a string");
}

TEST(BinaryReaderTest, ErrorsNameTheRecordAndTheCause) {
  const std::pair<std::string, std::string_view> cases[] = {
      {"<a> <b> <c> .", "byte 0: expected \"BRDF\""},
      {"BRDF\0\0\0\3"s, "byte 0: found version 3"},
      {"BRDF\0\0\0\2\5CP437"s, "expected UTF-8"},
      {BinaryDocument("") + "x", "byte 15: found more bytes"},
      {BinaryDocument("\4"), "byte 14: found the record type 4"},
      {BinaryDocument(StatementWithObject("\10")), "found the value type 8"},
      {BinaryDocument(StatementWithObject("\6\1")), "which is not declared"},
      {BinaryDocument(StatementWithObject("\0"s)), "expected an object"},
      {BinaryDocument(StatementWithObject(BinaryIri("urn:a b"))), "is no IRI"},
      {BinaryDocument(StatementWithObject("\3\1\xff")), "not UTF-8"},
      {BinaryDocument(StatementWithObject("\4\0\1!"s)), "is no language tag"},
      {BinaryDocument("\1\3\0\3\0\3\0\0"s), "as the subject"},
      {BinaryDocument(StrCat("\1\7", BinaryIri("urn:s"), BinaryIri("urn:p"), BinaryIri("urn:o"),
                             BinaryIri("urn:p"), BinaryIri("urn:o"), '\0')),
       "RDF 1.2 allows triple terms only as objects"},
      {BinaryDocument(StatementWithObject("\7\3\0\3\0\3\0"s)), "triple term that RDF 1.2"},
      {BinaryDocument("\2\xff\xff\xff\xff\x7f"), "more than 32 bits"},
      {BinaryDocument("\2\xff\xff\xff\xff\x07"), "a record of more than 64 MiB"},
      {BinaryDocument(StatementWithObject(std::string(1000, '\7'))), "nested triple terms"},
  };
  for (const auto& [bytes, expected] : cases) {
    EXPECT_NE(ReadBinary(bytes).find(expected), std::string::npos) << ReadBinary(bytes);
  }
}

TEST(BinaryReaderTest, ReferencesCannotExpandWithoutBound) {
  std::string records = StrCat("\3\1\3", BinaryText(std::string(1u << 20, 'x')));
  for (int i = 0; i < 200; ++i) records += StatementWithObject("\6\1");
  const Status status = NewBinaryReader({})->Feed(BinaryDocument(records));
  EXPECT_TRUE(absl::IsResourceExhausted(status)) << ToString(status);
}

}  // namespace
}  // namespace quadraft::rdf
