// An Env whose disk may be written to without a trace: reads see what is there, writes stay in
// memory. To look at a node's folder with the code that would start the node, and change nothing.
//
//   OverlayEnv looking(env);
//   auto storage = node::Storage::Open(looking, ...);
#ifndef QUADRAFT_CORE_ENV_OVERLAY_ENV_H_
#define QUADRAFT_CORE_ENV_OVERLAY_ENV_H_

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/env/disk_room.h"
#include "core/env/env.h"
#include "core/env/framed_disk.h"

namespace quadraft {

class OverlayDisk : public SizedDisk, public FramedDisk {
 public:
  OverlayDisk(Disk& below, Executor& executor) : below_(below), executor_(executor) {}

  StatusOr<std::unique_ptr<File>> Open(std::string_view path, OpenMode mode) override;
  StatusOr<std::unique_ptr<File>> OpenForRecovery(std::string_view path) override;
  size_t frame_bytes() const override { return FrameBytesOf(below_); }
  Status Remove(std::string_view path) override;
  Status Rename(std::string_view from, std::string_view to) override;
  Status Truncate(std::string_view path, uint64_t size) override;
  Status CreateDirectory(std::string_view path) override { return OkStatus(); }
  StatusOr<std::vector<std::string>> List(std::string_view directory) override;
  Status SyncDirectory(std::string_view directory) override { return OkStatus(); }
  StatusOr<uint64_t> FileSize(std::string_view path) override;
  bool Exists(std::string_view path) override;
  StatusOr<DiskSpace> Space() override;
  Status KeepReserve(uint64_t bytes) override { return OkStatus(); }

  // The beginning of a file below, and what was written behind that.
  struct Content {
    std::unique_ptr<File> below;  // Null: there is none.
    uint64_t below_bytes = 0;
    std::string written;
    uint64_t size() const { return below_bytes + written.size(); }
  };

 private:
  // Null: the path is removed, or was never there. Errors are the disk's.
  StatusOr<std::shared_ptr<Content>> Find(std::string_view path);

  Disk& below_;
  Executor& executor_;
  std::map<std::string, std::shared_ptr<Content>, std::less<>> changed_;  // Null: removed.
};

class OverlayEnv : public Env {
 public:
  explicit OverlayEnv(Env& env) : env_(env), disk_(env.disk(), env.executor()) {}

  Clock& clock() override { return env_.clock(); }
  Executor& executor() override { return env_.executor(); }
  Network& network() override { return env_.network(); }
  Disk& disk() override { return disk_; }
  Random& random(std::string_view name) override { return env_.random(name); }
  std::string Secret(size_t bytes) override { return env_.Secret(bytes); }
  void Log(LogLevel level, std::string_view line) override { env_.Log(level, line); }

 private:
  Env& env_;
  OverlayDisk disk_;
};

}  // namespace quadraft

#endif  // QUADRAFT_CORE_ENV_OVERLAY_ENV_H_
