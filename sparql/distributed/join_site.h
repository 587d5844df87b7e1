// One node's part in one attempt of a distributed join (join_protocol.h).
//
//   const auto site = std::make_shared<JoinSite>(executor, view, partitioner, node, fetch);
//   reply = co_await site->RunStep(step_request, limits);
//   pages = co_await site->ReadPages(pages_request);
//
// Use it on the event loop, and keep it alive while one of its tasks runs. No worker waits for the
// network, because a step fetches its inputs, or a slice of one, before the engine starts.
#ifndef QUADRAFT_SPARQL_DISTRIBUTED_JOIN_SITE_H_
#define QUADRAFT_SPARQL_DISTRIBUTED_JOIN_SITE_H_

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "core/base/task.h"
#include "core/env/executor.h"
#include "core/shard/partitioner.h"
#include "sparql/distributed/page_translator.h"
#include "sparql/engine.h"
#include "sparql/gather/shard_source.h"

namespace quadraft::sparql {

struct SiteData;

class JoinSite : public std::enable_shared_from_this<JoinSite> {
 public:
  // Has the site of the same attempt on `node`, which may be this one, answer a PagesRequest.
  using Fetch = std::function<void(uint64_t node, std::string request, ShardSource::Done)>;

  // `view` has the site's shards, and hides nothing.
  JoinSite(Executor* executor, std::shared_ptr<const store::ReadView> view, Partitioner partitioner,
           uint64_t node, Fetch fetch, SiteDictionary dictionary = {});

  // Answers a StepRequest, and a repeated one as before. Only one call may run at a time. The step
  // gets the lower of the node's `limits` and the request's. An error is the fault of this node.
  Task<StatusOr<std::string>> RunStep(std::string question, QueryLimits limits);
  // Answers a PagesRequest, even while a step runs.
  Task<StatusOr<std::string>> ReadPages(std::string question);

  // Ends the running step and all later ones.
  void Cancel();

 private:
  struct Step;
  class Call;
  struct TextJob;

  Task<Status> Run(std::shared_ptr<Call> call);
  Task<StatusOr<std::string>> ReadTexts(Hash128 question, std::vector<TermId> ids);
  void WorkAhead(const std::shared_ptr<Step>& step, uint64_t pause_bytes);

  Executor* const executor_;
  const std::shared_ptr<SiteData> data_;
  const Fetch fetch_;
  std::map<uint64_t, std::shared_ptr<Step>> steps_;
  // These are the open requests for texts, by their fingerprints. Each input of a step at each site
  // has at most one.
  std::map<Hash128, std::shared_ptr<TextJob>> text_jobs_;
  uint64_t next_sequence_ = 0;
  std::string last_reply_;
  const std::shared_ptr<std::atomic<bool>> skipped_geometry_ =
      std::make_shared<std::atomic<bool>>();
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_JOIN_SITE_H_
