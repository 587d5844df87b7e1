// A running elastic cluster as the target of a restore. This is the client's side of the steps in
// node/backup/cluster_restore.h.
//
//   QR_CO_RETURN_IF_ERROR(co_await target.Begin(content));
//   for (stream of the backup) {
//     QR_CO_RETURN_IF_ERROR(co_await target.EndStream());   // The previous one, if there is any.
//     for (chunk of the stream) QR_CO_RETURN_IF_ERROR(co_await target.AddChunk(chunk));
//   }
//   co_return co_await target.Finish();
#ifndef QUADRAFT_TOOLS_CLI_BACKUP_CLUSTER_TARGET_H_
#define QUADRAFT_TOOLS_CLI_BACKUP_CLUSTER_TARGET_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/backup/cluster_restore.h"
#include "node/backup/restore_batches.h"
#include "tools/cli/common/interrupt.h"
#include "tools/cli/common/request_pool.h"

namespace quadraft::cli {

class ClusterTarget {
 public:
  static constexpr uint64_t kBatchesInFlight = 8;

  // A request is repeated for `timeout` before the restore fails.
  ClusterTarget(Env& env, const std::vector<std::string>& endpoints, Duration timeout,
                bool shows_progress, bool checks_disk = true);

  // Returns FailedPrecondition unless the cluster writes at least those formats.
  Task<Status> CheckFormats(uint32_t needed, std::string_view feature);

  // The following methods may be called only after this one has succeeded.
  Task<Status> Begin(node::RestoredContent content);
  Task<Status> AddChunk(std::string_view chunk);
  // Returns once the cluster has written all quads so far.
  Task<Status> EndStream();
  // Sends the rest, and opens the cluster. Returns the description of the restored state.
  Task<StatusOr<store::SnapshotEnd>> Finish();

  // Returns true if the cluster is closed for this restore, as far as this client knows.
  bool has_begun() const { return batches_ != nullptr; }

 private:
  http::Request RequestFor(std::string_view step, std::string body) const;
  // Sends one request, and waits for it and for all earlier ones.
  Task<StatusOr<std::string>> Call(std::string_view step, std::string body);
  Task<StatusOr<std::string>> Call(http::Request request);
  Task<Status> SendReady();
  void ShowProgress();

  Env& env_;
  const std::vector<std::string> endpoints_;
  const bool shows_progress_, checks_disk_;
  node::RestoredContent content_;
  std::unique_ptr<node::RestoreBatches> batches_;
  // An earlier attempt has written and verified all quads.
  bool verified_ = false;
  std::atomic<uint64_t> written_ = 0;
  // From the first request on, a signal that ends the command says that the cluster stays closed.
  std::optional<InterruptNotice> notice_;
  MonotonicTime begun_, shown_;
  RequestPool pool_;
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_BACKUP_CLUSTER_TARGET_H_
