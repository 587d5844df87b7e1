// Lets a corrected file continue with the blank nodes that its unfinished load has stored.
//
// A file's blank node labels get a prefix that is derived from its content, so every correction
// would give it new blank nodes beside the stored ones. The loader therefore notes, before it sends
// a batch, the prefix and a digest of the quads with blank nodes that it has read. A changed file
// keeps that prefix only if it begins with the same such quads. Otherwise its labels may mean other
// nodes (`[]` is numbered by position), and keeping the prefix would merge unrelated nodes.
//
// Each note is a small checksummed file. A note that cannot be read counts as absent.
#ifndef QUADRAFT_TOOLS_CLI_DATA_LOAD_BLANK_NODES_H_
#define QUADRAFT_TOOLS_CLI_DATA_LOAD_BLANK_NODES_H_

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/status.h"
#include "core/txn/write_set_builder.h"
#include "tools/cli/common/rdf_file.h"

namespace quadraft::cli {

// Describes the first `quads` quads of a file that have a blank node.
struct BlankNodeDigest {
  // Adds the quads of `chunk` that have a blank node, until `quads` has reached `quads_max`.
  void Add(const txn::WriteSetBuilder& chunk, uint64_t quads_max = UINT64_MAX);
  friend bool operator==(const BlankNodeDigest&, const BlankNodeDigest&) = default;

  // Each label of the file stands behind this prefix.
  std::string prefix;
  uint64_t quads = 0;
  uint64_t hash = 0;
};

// The notes about the files that are loaded into one graph. Threads may use it for different files.
class BlankNodeNotes {
 public:
  // With an empty `folder`, no note is kept.
  BlankNodeNotes() = default;
  BlankNodeNotes(std::string folder, std::string graph)
      : folder_(std::move(folder)), graph_(std::move(graph)) {}

  struct Choice {
    std::string prefix;
    // What the user must be told about the choice, or nothing.
    std::string warning;
  };
  // Chooses the prefix for the file at `path`. `options` has the one that its content gives it.
  // Returns the file's error if it has one in the part that an unfinished load has read, and
  // Cancelled once another thread has set `stop`.
  StatusOr<Choice> ChoosePrefix(const std::string& path, const FileOptions& options,
                                const std::atomic<bool>& stop) const;

  // Notes that these quads of the file may be stored. Returns false if the note cannot be written.
  bool Record(const std::string& path, const BlankNodeDigest& digest) const;
  // Notes that the file's load has succeeded, so that its next version gets new blank nodes.
  void Finish(const std::string& path) const;

 private:
  // The note about the unfinished load of the file at `path`.
  std::string UnfinishedNote(const std::string& path) const;
  std::optional<BlankNodeDigest> Read(const std::string& note) const;
  bool Write(const std::string& note, const BlankNodeDigest& digest) const;

  std::string folder_;
  std::string graph_;
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_DATA_LOAD_BLANK_NODES_H_
