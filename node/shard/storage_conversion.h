// Converts a node's store to the dense layout (store/conversion/conversion.h) at start-up.
// This happens at the first start after the upgrade was finalized.
//
//   StorageConversion conversion(env, self, storage, options);
//   if (conversion.Begin()) QR_CO_RETURN_IF_ERROR(co_await conversion.Run());
//
// The node takes no part in the cluster meanwhile, and Answer serves its HTTP requests. If the
// store cannot be converted, the node serves in the old layout, and obstacle() says why.
#ifndef QUADRAFT_NODE_SHARD_STORAGE_CONVERSION_H_
#define QUADRAFT_NODE_SHARD_STORAGE_CONVERSION_H_

#include <cstddef>
#include <functional>
#include <string>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/http/message.h"
#include "node/shard/storage.h"
#include "store/conversion/conversion.h"

namespace quadraft::node {

struct ConversionOptions {
  // The setting `convert-storage`.
  bool enabled = true;
  size_t items_per_step = store::Conversion::Options().items_per_step;
  // Is called with each line of progress that is logged. It may be null.
  std::function<void(const std::string&)> on_progress;
  // Is called once a node that has spent its start on a conversion serves. It may be null.
  std::function<void()> on_serving;
};

class StorageConversion {
 public:
  // `storage` is open, has applied nothing since, and outlives this object.
  StorageConversion(Env& env, NodeId self, Storage& storage, ConversionOptions options);

  // Returns true if the store is to be converted now. The states are closed then, and the caller
  // must call Run.
  bool Begin();
  // Returns OK once the states are open again, in either layout. After an error the node must stop.
  // If that error is DataLoss, the next start fetches the states from the other nodes.
  Task<Status> Run();

  // Returns true from a successful Begin until the end of Run.
  bool running() const { return running_; }
  bool enabled() const { return options_.enabled; }
  // Returns why this start has left the store bucketed although the upgrade was finalized, or why
  // the next one will. It is empty if there is no such reason.
  const std::string& obstacle() const { return obstacle_; }

  // Answers /livez with 200, and every other request with 503 and the progress.
  http::Response Answer(const http::Request& request) const;

 private:
  Task<Status> Convert();
  Status Conclude(const Status& converted);
  void StayBucketed(LogLevel level, std::string obstacle);
  std::string ProgressText() const;
  void Report() const;

  Env& env_;
  const NodeId self_;
  Storage& storage_;
  const ConversionOptions options_;
  bool running_ = false;
  MonotonicTime began_;
  store::Conversion::Progress progress_;
  std::string obstacle_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_SHARD_STORAGE_CONVERSION_H_
