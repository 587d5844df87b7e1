// Cuts N-Triples and N-Quads into pieces of whole lines, which threads can parse independently.
//
//   QR_RETURN_IF_ERROR(ReadWholeLines(file, &rest, &text));                 // In the file's order.
//   ParsedLines parsed = ParseLines(text, is_first, syntax, options, &quads);  // On any thread.
//   QR_RETURN_IF_ERROR(ReportLines(parsed, lines_before, file));            // In the file's order.
//
// The quads, errors and notes are those of one reader that is given the whole file.
#ifndef QUADRAFT_TOOLS_CLI_DATA_LOAD_LINES_H_
#define QUADRAFT_TOOLS_CLI_DATA_LOAD_LINES_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/txn/write_set_builder.h"
#include "tools/cli/common/rdf_file.h"

namespace quadraft::cli {

// Makes `reader` insert its quads into `quads`.
void AddQuadsTo(txn::WriteSetBuilder* quads, rdf::Reader* reader);

// Sets `*text` to about half a megabyte of whole lines, or to all that is left of the file. `*rest`
// keeps the beginning of the next line between calls. After an error, `*text` has the whole lines
// before it.
Status ReadWholeLines(RdfFile* file, std::string* rest, std::string* text);

// The messages in it begin with "line N", where the piece's first line has the number 1.
struct ParsedLines {
  // The number of line ends in the piece.
  uint64_t count = 0;
  Status status;
  // The number of bad lines that were skipped, and what was wrong with the first few.
  uint64_t bad_count = 0;
  std::vector<std::string> bad;
};
// `is_first` says that the piece begins the file, and so may begin with a byte order mark.
ParsedLines ParseLines(std::string_view text, bool is_first, rdf::Syntax syntax,
                       const FileOptions& options, txn::WriteSetBuilder* quads);

// Adds the skipped lines to the notes of `file`, and returns the error with the file's name and its
// own line number.
Status ReportLines(const ParsedLines& parsed, uint64_t lines_before, RdfFile* file);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_DATA_LOAD_LINES_H_
