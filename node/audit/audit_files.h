// The files of a node's audit log, one for each day that has records (core/audit/chain.h says how they are called and what is in them).
//
//   AuditFiles files(env);
//   QR_RETURN_IF_ERROR(files.Open());                       // Again later where the disk has no space now.
//   audit::ChainEnd end = files.end();
//   Status durable = co_await files.Append(lines, first, "2026-12-22");
//
// Lines are appended and synced together, one batch at a time. So a crash harms nothing but the last batch, and a disk that fails does
// not end the log: at the next call the file is cut back to what was durable. Loop only.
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

  // Finds where the log ends. What a crash left behind the last whole record moves into a file of its own, whose name ends with .torn.
  // Errors are the disk's; Open may then be called again.
  Status Open();

  struct Mend {
    std::string file;
    uint64_t bytes = 0;  // How many were moved.
  };
  // What Open found.
  const audit::ChainEnd& end() const { return end_; }
  const std::optional<Mend>& mend() const { return mend_; }

  // Whether records may be written. ResourceExhausted: what is left on the disk is for deletions and votes (docs/adr/0016).
  Status CheckRoom(uint64_t bytes) const;

  // Makes lines durable, each with its newline, the first being record `first`; a new day begins a new file. After an error none of
  // them counts: call again with the same arguments.
  Task<Status> Append(std::string lines, uint64_t first, std::string day);

  // The files of days before `day`, the oldest first, and the number of the last record in them; `last` is that of the log. A day
  // that the clock reached too early counts as the one after it.
  struct Old {
    std::vector<std::string> files;
    uint64_t through = 0;
  };
  StatusOr<Old> FindBefore(std::string_view day, uint64_t last) const;
  Status Remove(const std::vector<std::string>& files);

  // What a reader needs to follow the chain from a record on: open files, up to the sizes that Open found.
  struct Part {
    std::string name;
    std::unique_ptr<File> file;
    uint64_t bytes = 0;
  };
  StatusOr<std::vector<Part>> PartsFrom(uint64_t record) const;

 private:
  StatusOr<std::vector<audit::FileName>> List() const;
  // False: there is no whole record in it.
  StatusOr<bool> FindEndIn(const audit::FileName& name, bool newest);
  Status CutOff(const std::string& path, const File& file, uint64_t size);
  Status Prepare(uint64_t first, const std::string& day);

  Env& env_;
  audit::ChainEnd end_;
  std::optional<Mend> mend_;
  // The newest file when Open was called, and its size; an empty path: there was none.
  std::string newest_;
  uint64_t newest_bytes_ = 0;

  // The file that is written; null before the first write and after an error.
  std::unique_ptr<File> file_;
  std::string path_, day_;
  uint64_t durable_bytes_ = 0;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_AUDIT_AUDIT_FILES_H_
