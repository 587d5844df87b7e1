// Reading and writing RDF 1.2 text, streaming.
//
//   auto reader = NewReader(Syntax::kTurtle, {.base = "http://example/", .blank_prefix = "r7x"});
//   reader->OnQuad([&](rdf::Quad&& quad) { ...; return OkStatus(); });
//   QR_RETURN_IF_ERROR(reader->Feed(bytes)); ... QR_RETURN_IF_ERROR(reader->Finish());
//
// Errors are InvalidArgument "line L, column C: what was found, what was expected": the first ends
// the reading. Quads before it were handed out. A line (N-Triples, N-Quads) or token (Turtle, TriG)
// is held in memory until it is whole: at most kStatementBytesMax (ResourceExhausted). Once an
// error was returned, every later call returns it again.
//
// Blank nodes: N-Triples and N-Quads keep each label behind `blank_prefix`. Turtle and TriG name []
// and () nodes prefix + "anon" + number; a label that starts with "anon" gets a '-' behind that, so
// the two never meet. Prefixes of documents that share a store must be such that none followed by a
// label reads like another (end them alike: "d12.").
#ifndef QUADRAFT_CORE_RDF_SYNTAX_H_
#define QUADRAFT_CORE_RDF_SYNTAX_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/functional/any_invocable.h"
#include "core/base/status.h"
#include "core/rdf/interrupt_check.h"
#include "core/rdf/term.h"

namespace quadraft::rdf {

// kBinary is RDF4J's format (binary_reader.h), which has a reader and no writer.
enum class Syntax : uint8_t { kNTriples, kNQuads, kTurtle, kTriG, kRdfXml, kJsonLd, kBinary };

std::optional<Syntax> SyntaxByExtension(
    std::string_view file_name);  // "x.ttl", ".nt", ".nq", ".trig".
std::optional<Syntax> SyntaxByMediaType(
    std::string_view media_type);  // "text/turtle; charset=utf-8" too.
std::string_view MediaType(Syntax syntax);

// Where JSON-LD's remote contexts come from: a document names them, its reader's owner says which
// there are.
class ContextSource {
 public:
  virtual ~ContextSource() = default;
  // The JSON of the document at `iri`; an error that names it when there is none for it.
  virtual StatusOr<std::string> Load(const std::string& iri) const = 0;
};
// What JSON-LD's @direction is in RDF. kLiteral: the base direction of an rdf:dirLangString
// (RDF 1.2), which needs a @language and is left out without one. The others are JSON-LD 1.1's,
// made for an RDF without directions (API, section 9.3, rdfDirection).
enum class JsonLdDirection : uint8_t { kLeftOut, kI18nDatatype, kCompoundLiteral, kLiteral };

struct ReaderOptions {
  std::string base;          // For Turtle, TriG, RDF/XML and JSON-LD.
  std::string blank_prefix;  // Put before every blank node label, so that labels of two documents
                             // never meet.
  Term graph;                // Quads without a graph get this one.
  const ContextSource* contexts = nullptr;  // For JSON-LD; null: none. It must outlive the reader.
  JsonLdDirection direction = JsonLdDirection::kLiteral;
  // JSON-LD's algorithm silently drops what is not RDF. With this option Finish fails when it has
  // dropped a triple, or when none of the document's keys is an IRI.
  bool refuse_losses = false;
  // The readers of JSON-LD and RDF/XML call this, because they can work for long without a quad.
  InterruptCheck::Function check_interrupted = nullptr;
  // Gets each prefix that the document declares, without its colon. In JSON-LD these are the terms
  // of the outermost context whose IRIs end with '/' or '#'. The names are not checked.
  std::function<void(std::string_view prefix, std::string_view iri)> on_prefix = nullptr;
};
inline constexpr size_t kStatementBytesMax = 64u << 20;  // Of an N-Triples line, a Turtle token.
inline constexpr size_t kJsonLdBytesMax = 64u << 20;  // Of a JSON-LD document, which is held whole.
inline constexpr size_t kReaderNestingMax = 4096;  // [ ( {| << <<( inside each other (ResourceExhausted).

class Reader {
 public:
  virtual ~Reader() = default;
  // Called for every quad in document order; an error ends the reading and is returned by Feed or
  // Finish unchanged.
  using QuadHandler = absl::AnyInvocable<Status(Quad&&)>;
  virtual void OnQuad(QuadHandler handler) = 0;
  virtual Status Feed(std::string_view bytes) = 0;  // Any cut, even inside a character.
  virtual Status Finish() = 0;
};
std::unique_ptr<Reader> NewReader(Syntax syntax, const ReaderOptions& options);

// Canonical N-Triples/N-Quads (RDF 1.2 N-Triples, section 3): appends one line with its newline.
void AppendNQuad(std::string* out, const Quad& quad);
void AppendNTerm(std::string* out,
                 const Term& term);  // <iri>, _:label, "text"@en, <<( <s> <p> <o> )>>; nothing for
                                     // the default graph.

}  // namespace quadraft::rdf

#endif  // QUADRAFT_CORE_RDF_SYNTAX_H_
