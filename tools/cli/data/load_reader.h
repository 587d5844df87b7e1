// Parses the files of `quadraft load` on several threads, and hands their quads out in input order.
//
//   QR_ASSIGN_OR_RETURN(std::vector<LoadFile> files, InspectFiles(paths, file_options));
//   LoadReader reader(std::move(files), {.file = file_options, .threads = 8});
//   while (!reader.done()) {
//     ... wait for the call that reader.WhenReady(...) asks for ...
//     LoadChunk chunk = reader.Take();
//   }
//
// N-Triples and N-Quads are cut at line ends. One thread at a time reads and decompresses a piece
// of such a file, and then parses it while the next thread reads. A file of another syntax is
// parsed by one thread at a time, beside the files that follow it.
//
// The threads stop when they are kAheadBytesMax, or a few chunks of the current file, ahead of the
// caller. Call the methods from one thread.
#ifndef QUADRAFT_TOOLS_CLI_DATA_LOAD_READER_H_
#define QUADRAFT_TOOLS_CLI_DATA_LOAD_READER_H_

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "core/base/status.h"
#include "core/txn/write_set_builder.h"
#include "tools/cli/common/rdf_file.h"
#include "tools/cli/data/load_blank_nodes.h"

namespace quadraft::cli {

// Each stored prefix takes a commit and a record of the cluster metadata, and some generated files
// declare thousands.
inline constexpr size_t kLoadedPrefixesMax = 256;

struct LoadFile {
  std::string path;
  rdf::Syntax syntax = rdf::Syntax::kNQuads;
  // The size on the disk. It is empty for a pipe, which can be read only once.
  std::optional<uint64_t> bytes;
};

// Returns InvalidArgument if a file is missing, is not readable, or has no known syntax. It does
// not open pipes.
StatusOr<std::vector<LoadFile>> InspectFiles(const std::vector<std::string>& paths,
                                             const FileOptions& options);

// Consecutive quads of one file. Every file has at least one chunk.
struct LoadChunk {
  // The file's position in the reader's list.
  size_t file = 0;
  // Two files with the same identity have the same quads in the same order. A pipe has none.
  std::optional<uint64_t> identity;
  txn::WriteSetBuilder quads;
  // How many bytes of the file were read for this chunk, before decompression.
  uint64_t bytes_read = 0;
  // An error behind `quads`, which names the file and the line. No further chunk follows it.
  Status status;
  // The file's last chunk says here what was left out, as RdfFile::Notes does.
  std::string notes;
  // Each blank node label of the file stands behind this prefix.
  std::string blank_prefix;
  // The file's first chunk has the warning of BlankNodeNotes::ChoosePrefix here.
  std::string warning;
  // The prefixes that this part of the file declares, up to kLoadedPrefixesMax for the file.
  std::vector<std::pair<std::string, std::string>> prefixes;
};

class LoadReader {
 public:
  static constexpr size_t kAheadBytesMax = 64u << 20;
  static constexpr size_t kAheadFilesMax = 64;

  struct Options {
    FileOptions file;
    size_t threads = 1;
    // If this is false, files are not hashed: blank nodes get no prefix and files no identity.
    bool identifies = true;
    // Whatever else decides how the files are read. It goes into their identities.
    std::string circumstances;
    // A random number that makes the blank nodes of pipes new ones.
    uint64_t pipe_seed = 0;
    BlankNodeNotes blank_nodes;
    // The base takes the place of a file's path in the prefix of its blank nodes, so equal files
    // share them. That gives the labels of the releases before 0c236bb1.
    bool blank_nodes_by_base = false;
  };
  LoadReader(std::vector<LoadFile> files, Options options);
  // Waits for the threads, including one that is reading from a pipe.
  ~LoadReader();
  LoadReader(const LoadReader&) = delete;
  LoadReader& operator=(const LoadReader&) = delete;

  // Returns true once the last chunk, or one with an error, has been taken.
  bool done() const { return done_; }
  // Calls `ready` once, on any thread, as soon as Take may be called. `ready` must not call the
  // reader. The reader must not be done.
  void WhenReady(absl::AnyInvocable<void()> ready);
  LoadChunk Take();

 private:
  struct Slot;
  struct Source;

  void Work();
  // The caller of these three holds `mutex_`.
  Source* FindWork();
  bool IsReady() const;
  void Complete(Slot* slot);
  // These run without the mutex, on the thread that has made `source` busy.
  Status Open(Source* source, std::string* warning) const;
  Status Read(Source* source, Slot* slot, std::string* lines) const;

  const std::vector<LoadFile> files_;
  const Options options_;
  bool done_ = false;
  std::atomic<bool> stopping_ = false;

  std::mutex mutex_;
  std::condition_variable changed_;
  // The files whose last chunk has not been taken yet, as far as they were begun.
  std::deque<std::unique_ptr<Source>> sources_;
  size_t next_file_ = 0;
  // The memory of the chunks that are complete and not taken.
  size_t waiting_bytes_ = 0;
  absl::AnyInvocable<void()> ready_;
  std::vector<std::thread> threads_;
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_DATA_LOAD_READER_H_
