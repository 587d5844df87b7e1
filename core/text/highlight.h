// Marks the matches in a literal and chooses its best fragments, as Jena does with Lucene's
// Highlighter and SimpleFragmenter.
//
//   Highlight(query, *HighlightOptions::Parse("s:<em> | e:</em>"), literal, meter);
//   // "a <em>fox</em>"
#ifndef QUADRAFT_CORE_TEXT_HIGHLIGHT_H_
#define QUADRAFT_CORE_TEXT_HIGHLIGHT_H_

#include <cstddef>
#include <string>
#include <string_view>

#include "core/base/status.h"
#include "core/rdf/term_view.h"
#include "core/text/query.h"

namespace quadraft::text {

// The marks are repeated for each match, so these two bound how much a literal can grow. Later
// matches stay unmarked.
inline constexpr size_t kHighlightMarkBytesMax = 256;
inline constexpr size_t kMarkedWordsMax = 65536;

struct HighlightOptions {
  // Parses Jena's options, which `|` separates. The comments below name them.
  static StatusOr<HighlightOptions> Parse(std::string_view text);

  std::string start = "\u21a6";      // s:
  std::string end = "\u21a4";        // e:
  std::string separator = "\u2223";  // f:
  size_t fragments_max = 3;          // m:
  size_t fragment_size = 128;        // z:, in units of UTF-16
  bool join_marks = true;            // jh:
  bool join_fragments = true;        // jf:
};

std::string Highlight(const Query& query, const HighlightOptions& options,
                      const rdf::TermView& literal, WorkMeter& meter);

}  // namespace quadraft::text

#endif  // QUADRAFT_CORE_TEXT_HIGHLIGHT_H_
