// The reader of N-Triples and N-Quads. It is internal to core/rdf, where the reader of RDF Patch
// derives from it; other code calls NewReader of syntax.h.
//
// Only whole lines are scanned, and their last byte is CR or LF. Each of the methods that take a
// position `p` returns where it stopped, or null after it has set `error_`.
#ifndef QUADRAFT_CORE_RDF_LINE_READER_H_
#define QUADRAFT_CORE_RDF_LINE_READER_H_

#include <cstddef>
#include <string>
#include <string_view>

#include "core/rdf/reader_base.h"

namespace quadraft::rdf {

class LineReader : public ReaderBase {
 public:
  LineReader(bool quads, const ReaderOptions& options) : ReaderBase(options), quads_(quads) {}

 protected:
  static constexpr bool IsEndOfLine(char c) { return c == '\n' || c == '\r'; }
  static const char* SkipSpace(const char* p) {
    while (*p == ' ' || *p == '\t') ++p;
    return p;
  }

  StatusOr<size_t> Consume(std::string_view text, bool final) override;

  // Reads one line, and returns the position of its CR or LF.
  virtual const char* ReadStatement(const char* p);
  // Reads an object that begins with none of the characters `<`, `_` and `"`. N-Quads has none.
  virtual const char* ReadOtherObject(const char* p, Term* term);
  // Reads a term that begins with `<_`. N-Quads has none.
  virtual const char* ReadBracketedBlank(const char* p, Term* term);

  // Reads the rest of the line from a quad's subject on, and hands the quad out.
  const char* ReadQuad(const char* p);
  const char* ReadIri(const char* p, std::string* out);
  // Reads what stands in quotes.
  const char* ReadText(const char* p, Term* term);
  const char* ReadResource(const char* p, Term* term, std::string_view expected);
  // `depth` is the number of triple terms around the object.
  const char* ReadObject(const char* p, Term* term, int depth);
  const char* SkipComment(const char* p);
  // Two forms of the same error: what was found is the character at `p`, or `found`.
  const char* Fail(const char* p, std::string_view expected);
  const char* Fail(const char* p, std::string_view found, std::string_view expected);

  // The lines that are being read. They end with CR or LF.
  std::string_view lines_;
  Status error_;

 private:
  Status ReadLines(std::string_view lines);
  const char* ReadBlank(const char* p, Term* term);
  const char* ReadLiteral(const char* p, Term* term);
  const char* ReadLiteralType(const char* p, Term* term);
  // Reads from behind `<<(` on.
  const char* ReadTriple(const char* p, Term* term, int depth);
  const char* ReadVersion(const char* p);

  const bool quads_;
  Quad quad_;
};

}  // namespace quadraft::rdf

#endif  // QUADRAFT_CORE_RDF_LINE_READER_H_
