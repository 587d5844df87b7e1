// An event loop of a restore, with the folder that it writes. A restore has up to three: one that
// plans, one for a scratch folder, and one for the new node.
//
//   QR_ASSIGN_OR_RETURN(const auto world, RestoreWorld::Open(folder, request));
//   QR_RETURN_IF_ERROR(world->Protect(RestoreWorld::Use::kScratch));
//   const Status filled = world->Run(Fill(world->env()));
//   world->Shutdown();
#ifndef QUADRAFT_TOOLS_CLI_BACKUP_RESTORE_WORLD_H_
#define QUADRAFT_TOOLS_CLI_BACKUP_RESTORE_WORLD_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "net/env/epoll_env.h"
#include "tools/cli/backup/restore.h"

namespace quadraft::cli {

class RestoreWorld {
 public:
  enum class Use : uint8_t {
    // If the request has any key, the files are sealed under a key that is never stored.
    kScratch,
    // If the request has a master key, the folder gets a keyring, and its files are sealed.
    kNode,
  };

  // Locks the folder, which may be empty for a world without files. `request` outlives the result.
  static StatusOr<std::unique_ptr<RestoreWorld>> Open(const std::string& folder,
                                                      const RestoreRequest& request);
  ~RestoreWorld() { Shutdown(); }

  // The caller calls this once, when the folder holds no data, and before it calls env().
  Status Protect(Use use);

  // All files are written through this Env.
  Env& env() { return sealed_ != nullptr ? *sealed_ : *plain_; }
  // This Env never seals. The place is opened with it, because TLS to a bucket needs the real one.
  Env& plain() { return *plain_; }

  template <typename T>
  T Run(Task<T> flow) {
    std::optional<T> result;
    TaskScope tasks;
    tasks.Spawn(Keep(std::move(flow), &result));
    while (!result) plain_->RunOnce(milliseconds(100));
    return *std::move(result);
  }

  // Waits for the workers. It must come before the destruction of what they use.
  void Shutdown() { plain_->loop().Shutdown(); }

 private:
  RestoreWorld(std::unique_ptr<net::EpollEnv> plain, const RestoreRequest& request)
      : request_(request), plain_(std::move(plain)) {}

  template <typename T>
  static Task<void> Keep(Task<T> flow, std::optional<T>* result) {
    *result = co_await std::move(flow);
  }

  const RestoreRequest& request_;
  const std::unique_ptr<net::EpollEnv> plain_;
  std::unique_ptr<Env> sealed_;
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_BACKUP_RESTORE_WORLD_H_
