// Which files a command reads, and how: what `quadraft load` and `quadraft convert` share.
//
//   QR_ASSIGN_OR_RETURN(const Inputs inputs, Inputs::Find(options));
//   for (const std::string& path : inputs.files) ... RdfFile::Open(path, inputs.options) ...
#ifndef QUADRAFT_TOOLS_CLI_COMMON_INPUTS_H_
#define QUADRAFT_TOOLS_CLI_COMMON_INPUTS_H_

#include <atomic>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/hash.h"
#include "core/base/status.h"
#include "tools/cli/common/rdf_file.h"

namespace quadraft::cli {

struct InputOptions {
  std::vector<std::string> paths;     // Files, folders, "-".
  std::string syntax;                 // "ttl"; empty: as each name ends.
  std::string base;                   // IRI; empty: each file's own.
  std::vector<std::string> contexts;  // "IRI=FILE", for JSON-LD.
  bool skip_bad_lines = false;        // Also the statements of Turtle and TriG.
};

struct Inputs {
  // Folders are replaced by what is below them, in order of their names.
  std::vector<std::string> files;
  size_t others = 0;    // Left out of folders: their endings say no syntax.
  FileOptions options;  // For all of them; the contexts are in `contexts`.
  FileContexts contexts;
  // A sentence for each other entry of a folder that was left out, with the reason.
  std::vector<std::string> left_out;

  // InvalidArgument names what is wrong: no such file, no such syntax, no IRI.
  static StatusOr<Inputs> Find(const InputOptions& options);
};

// Returns lines that say which entries of the folders were left out. Each begins with `lead`.
std::string NotesOnFolders(const Inputs& inputs, std::string_view lead);

// Reads the files one after the other, and notes on standard error what was left out. Returns
// InvalidArgument if the files have statements and all of them were left out.
Status ReadAllQuads(const Inputs& inputs, rdf::Reader::QuadHandler handler);

// file:///..., of the path as it is or from the working folder on (RFC 8089); of "-" the working
// folder's.
std::string BaseIriOf(const std::string& path);

// For a name that does not end as the syntax: "ttl", "turtle", "text/turtle".
StatusOr<rdf::Syntax> SyntaxByName(std::string_view name);

// Of the bytes as they are on the disk.
StatusOr<Hash128> HashOfFile(const std::string& path);
// The same, but returns Cancelled once another thread has set `stop`.
StatusOr<Hash128> HashOfFile(const std::string& path, const std::atomic<bool>& stop);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_COMMON_INPUTS_H_
