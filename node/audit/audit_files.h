// The files of a node's audit log, one for each day that has records. core/audit/chain.h describes
// their names and content.
//
//   AuditFiles files(env);
//   QR_RETURN_IF_ERROR(files.Open());  // If the disk is full, call it again later.
//   audit::ChainEnd end = files.end();
//   Status durable = co_await files.Append(lines, first, "2026-12-22");
//
// Lines are appended and synced one batch at a time, so a crash can damage only the last batch. A
// disk error does not end the log: the next call truncates the file to what was durable. Use this
// on the event loop only.
#ifndef QUADRAFT_NODE_AUDIT_AUDIT_FILES_H_
#define QUADRAFT_NODE_AUDIT_AUDIT_FILES_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/audit/chain.h"
#include "core/base/task.h"
#include "core/env/env.h"

namespace quadraft::node {

// Lines are appended together up to this size.
inline constexpr size_t kAuditBatchBytesMax = 1u << 20;

class AuditFiles {
 public:
  explicit AuditFiles(Env& env) : env_(env) {}

  // Finds the end of the log. Whatever a crash left after the last whole record is moved to a
  // separate file whose name ends with .torn. After a disk error, Open may be called again.
  Status Open();

  struct Mend {
    std::string file;
    // The number of bytes that were moved.
    uint64_t bytes = 0;
  };
  // These two return what Open found.
  const audit::ChainEnd& end() const { return end_; }
  const std::optional<Mend>& mend() const { return mend_; }

  // Checks whether records may be written. ResourceExhausted means that the remaining disk space is
  // reserved for deletions and votes (docs/adr/0016).
  Status CheckRoom(uint64_t bytes) const;

  // Makes `lines` durable. Each line ends with a newline, and the first has the record number
  // `first`. A new day begins a new file. After an error none of the lines counts, and the caller
  // calls again with the same arguments.
  Task<Status> Append(std::string lines, uint64_t first, std::string day);

  // The result of FindBefore: the files of the days before `day`, oldest first, and the number of
  // the last record in them. The argument `last` is the number of the log's last record. A day that
  // the clock reached too early counts as the day that follows it in the log.
  struct Old {
    std::vector<std::string> files;
    uint64_t through = 0;
  };
  StatusOr<Old> FindBefore(std::string_view day, uint64_t last) const;
  Status Remove(const std::vector<std::string>& files);

  // An open file, with the size that Open found. A reader needs these to follow the chain from a
  // given record.
  struct Part {
    std::string name;
    std::unique_ptr<File> file;
    uint64_t bytes = 0;
  };
  StatusOr<std::vector<Part>> PartsFrom(uint64_t record) const;

 private:
  StatusOr<std::vector<audit::FileName>> List() const;
  // Returns false if the file has no whole record.
  StatusOr<bool> FindEndIn(const audit::FileName& name, bool newest);
  Status CutOff(const std::string& path, const File& file, uint64_t size);
  Status Prepare(uint64_t first, const std::string& day);

  Env& env_;
  audit::ChainEnd end_;
  std::optional<Mend> mend_;
  // The newest file when Open was called, and its size. The path is empty if there was none.
  std::string newest_;
  uint64_t newest_bytes_ = 0;

  // The file that is being written. It is null before the first write and after an error.
  std::unique_ptr<File> file_;
  std::string path_, day_;
  uint64_t durable_bytes_ = 0;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_AUDIT_AUDIT_FILES_H_
