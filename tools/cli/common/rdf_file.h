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

#include "core/base/status.h"
#include "core/http/content_coding.h"
#include "core/rdf/jsonld/reader.h"
#include "core/rdf/syntax.h"

namespace quadraft::cli {

inline constexpr std::string_view kRdfEndings = ".nt .nq .ttl .turtle .trig .rdf .owl .jsonld .brf, each also with .gz or .zst behind it";
inline constexpr std::string_view kStandardInput = "-";

// By the name's endings, without those of compressed files.
std::optional<rdf::Syntax> SyntaxOfFile(std::string_view name);

// The contexts that --context names, for JSON-LD: "IRI=FILE".
class FileContexts : public rdf::ContextSource {
 public:
  static StatusOr<FileContexts> Of(const std::vector<std::string>& pairs);
  StatusOr<std::string> Load(const std::string& iri) const override;

 private:
  std::map<std::string, std::string> texts_;
};

struct FileOptions {
  std::optional<rdf::Syntax> syntax;  // None: as the name ends.
  rdf::ReaderOptions reader;          // An empty base: the file's own IRI.
  bool skip_bad_lines = false;        // Of N-Triples and N-Quads (core/rdf/skipping_reader.h); the others end at a fault as always.
};

class RdfFile {
 public:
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

 private:
  static constexpr size_t kShownBadLinesMax = 5;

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
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_COMMON_RDF_FILE_H_
