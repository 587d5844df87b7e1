// N-Triples and N-Quads of which some lines may be bad: each is read by itself, what is wrong with
// one is reported, and reading goes on behind it. In Turtle and TriG a bad statement is left out
// as a whole, up to its full stop. An error in a directive or in the braces of a graph still ends
// the reading, because it changes what everything behind it means.
//
//   auto reader = NewSkippingReader(Syntax::kNTriples, options,
//                                   [&](const std::string& what) { ... });
#ifndef QUADRAFT_CORE_RDF_SKIPPING_READER_H_
#define QUADRAFT_CORE_RDF_SKIPPING_READER_H_

#include <functional>
#include <memory>
#include <string>

#include "core/rdf/syntax.h"

namespace quadraft::rdf {

inline bool HasLines(Syntax syntax) {
  return syntax == Syntax::kNTriples || syntax == Syntax::kNQuads;
}

inline bool CanSkipErrors(Syntax syntax) {
  return HasLines(syntax) || syntax == Syntax::kTurtle || syntax == Syntax::kTriG;
}

// `on_bad` is told "line L, column C: what was found, what was expected". Errors of the quad
// handler, and lines longer than kStatementBytesMax, end the reading as they do in NewReader's.
// CanSkipErrors(syntax) must hold.
std::unique_ptr<Reader> NewSkippingReader(Syntax syntax, const ReaderOptions& options,
                                          std::function<void(const std::string& what)> on_bad);

}  // namespace quadraft::rdf

#endif  // QUADRAFT_CORE_RDF_SKIPPING_READER_H_
