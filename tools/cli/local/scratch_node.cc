#include "tools/cli/local/scratch_node.h"

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <utility>

#include "net/env/epoll_env.h"
#include "net/env/helper_pool.h"
#include "node/node.h"
#include "tools/cli/common/world.h"
#include "tools/cli/local/scratch_disk.h"
#include "tools/cli/server/memory_limit.h"

namespace quadraft::cli {
namespace {

// A user who reads the answer in a pager may take any time.
constexpr Duration kScratchWriteTimeout = seconds(86'400);

node::NodeOptions ScratchNodeOptions(uint64_t cores) {
  const uint64_t memory = MemoryLimit();
  const MemoryShares shares = ShareMemory(memory, DefaultCacheBytes(memory));
  node::NodeOptions options;
  options.id = NodeId{1};
  options.voters = {options.id};
  options.http_address = "this-process.invalid:1";
  options.http.bodies_bytes_max = shares.request_bodies;
  options.http.write_timeout = kScratchWriteTimeout;
  // There is only one client, so its query may take the memory of all.
  options.queries_memory_bytes_max = options.query_memory_bytes_max = shares.queries;
  options.query_spill_bytes_max = options.spill_bytes_max;
  if (cores > 1) options.query_helpers = std::make_shared<net::HelperPool>(cores);
  options.kv.block_cache_bytes = shares.cache;
  options.kv.write_buffer_bytes =
      std::min<uint64_t>(options.kv.write_buffer_bytes, shares.write_buffer);
  options.kv.background_workers = DefaultBackgroundWorkers(cores);
  // The log is never recovered or sent to another node.
  options.log.compress_from_bytes = SIZE_MAX;
  for (size_t* bound :
       {&options.replica.retained_bytes_max, &options.replica.retained_bytes_per_node_max})
    *bound = std::min<uint64_t>(*bound, shares.log_entries);
  options.on_fatal = [](const Status& failure) { std::_Exit(Complain(failure)); };
  return options;
}

}  // namespace

ScratchNode::ScratchNode() = default;

StatusOr<std::unique_ptr<ScratchNode>> ScratchNode::Start() {
  // New threads inherit the mask, which leaves Ctrl+C to the command's own thread.
  sigset_t all, before;
  sigfillset(&all);
  for (const int fault : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT}) sigdelset(&all, fault);
  pthread_sigmask(SIG_BLOCK, &all, &before);
  std::unique_ptr<ScratchNode> node(new ScratchNode());
  const Status opened = node->Open();
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  QR_RETURN_IF_ERROR(opened);
  return node;
}

Status ScratchNode::Open() {
  TuneAllocator();
  const uint64_t cores = CoreLimit();
  net::EpollOptions options;
  options.log_level = LogLevel::kError;
  options.offload_threads = static_cast<int>(OffloadThreads(cores));
  QR_ASSIGN_OR_RETURN(env_, net::EpollEnv::Create(std::move(options)));
  QR_ASSIGN_OR_RETURN(disk_, NewScratchDisk(env_->loop()));
  link_ = std::make_unique<InnerLink>(*env_, disk_.get());
  node_ = std::make_unique<node::Node>(link_->node_env(), ScratchNodeOptions(cores));
  QR_RETURN_IF_ERROR(node_->Start());
  loop_ = std::thread([this] { env_->Run(); });
  return OkStatus();
}

ScratchNode::~ScratchNode() {
  if (env_ == nullptr) return;
  env_->Stop();
  if (loop_.joinable()) loop_.join();
  // No worker may touch the node while it is destroyed.
  env_->loop().Shutdown();
}

}  // namespace quadraft::cli
