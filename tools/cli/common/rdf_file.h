// An RDF file read piece by piece, whatever its endings say: "x.ttl", "x.nt.gz", "x.rdf.zst". Of `quadraft load` and `quadraft convert`.
// "-" is standard input. Compressed content is known by its first bytes, too.
//
//   QR_ASSIGN_OR_RETURN(auto file, RdfFile::Open("x.nt.gz", options));
//   file->reader().OnQuad(...);
//   while (!file->done()) QR_RETURN_IF_ERROR(file->Step());
#ifndef QUADRAFT_TOOLS_CLI_COMMON_RDF_FILE_H_
#define QUADRAFT_TOOLS_CLI_COMMON_RDF_FILE_H_

#include <fstream>
#include <istream>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/hash.h"
#include "core/base/status.h"
#include "core/http/content_coding.h"
#include "core/rdf/jsonld/reader.h"
#include "core/rdf/syntax.h"

namespace quadraft::cli {

inline constexpr std::string_view kRdfEndings = ".nt .nq .ttl .turtle .trig .rdf .owl .jsonld .brf, each also with .gz, .zst, .bz2 or .xz behind it";
inline constexpr std::string_view kStandardInput = "-";

// By the name's endings, without those of compressed files.
std::optional<rdf::Syntax> SyntaxOfFile(std::string_view name);

// The contexts that --context names, for JSON-LD: "IRI=FILE".
class FileContexts : public rdf::ContextSource {
 public:
  static StatusOr<FileContexts> Of(const std::vector<std::string>& pairs);
  StatusOr<std::string> Load(const std::string& iri) const override;
  // Returns a hash of the IRIs and their documents.
  Hash128 Digest() const;

 private:
  std::map<std::string, std::string> texts_;
};

struct FileOptions {
  std::optional<rdf::Syntax> syntax;  // None: as the name ends.
  rdf::ReaderOptions reader;          // An empty base: the file's own IRI.
  bool skip_bad_lines = false;        // Also the statements of Turtle and TriG (core/rdf/skipping_reader.h); the others end at a fault as always.
};

// Returns the syntax in which RdfFile would read `path`, without opening it. InvalidArgument: there is no such file, or nothing says its syntax.
StatusOr<rdf::Syntax> SyntaxOfInput(const std::string& path, const FileOptions& options);

class RdfFile {
 public:
  static constexpr size_t kShownBadLinesMax = 5;

  // InvalidArgument: there is no such file, it is not readable, or nothing says its syntax.
  static StatusOr<std::unique_ptr<RdfFile>> Open(const std::string& path, FileOptions options);

  rdf::Reader& reader() { return *reader_; }
  // Gives the reader about 256 KiB more; at the end finishes it. Errors name the file and show the line.
  Status Step();
  bool done() const { return done_; }
  uint64_t bytes_total() const { return bytes_total_; }  // On the disk; 0: not known.
  uint64_t bytes_read() const { return bytes_read_; }
  // What is worth a word, for people: lines and triples that were left out. Empty when nothing was.
  std::string Notes() const;

  // These three are for a caller that parses the text itself, and so does not call Step. One thread may call NextText while another calls
  // the other two, once NextText has returned for the first time.
  //
  // Returns the next decompressed bytes, which are valid until the next call. They are empty at the end of the file.
  StatusOr<std::string_view> NextText();
  // Adds the file's name to an error, and the text of the line that the error names.
  Status Explain(const Status& status) const;
  // Counts a line that was left out, for Notes.
  void NoteBadLine(std::string_view what);

 private:
  RdfFile(std::string path, const FileOptions& options, rdf::Syntax syntax, http::ContentCoding coding);
  Status Read();  // The next bytes, into `buffer_`.
  Status Feed();
  std::string Quote(std::string_view message) const;

  const std::string path_;
  http::ContentCoding coding_;
  std::unique_ptr<rdf::Reader> reader_;
  const rdf::jsonld::JsonLdReader* json_ld_ = nullptr;  // `reader_`, when it is one.
  std::unique_ptr<http::ContentDecoder> decoder_;       // From the first bytes on.
  std::ifstream file_;
  std::istream* in_;  // That file, or standard input.
  std::string buffer_;
  std::string_view rest_;  // Of buffer_: read and not decoded yet.
  uint64_t bytes_total_ = 0, bytes_read_ = 0;
  uint64_t bad_lines_ = 0;
  std::string shown_bad_lines_;
  bool done_ = false;
  const rdf::Syntax syntax_;
  const bool skips_;  // The user has asked to skip what is bad.
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_COMMON_RDF_FILE_H_
