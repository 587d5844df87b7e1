// This site's part in passing on the erasures of a mergeable graph
// (node/merge/shared_erasures.h).
//
// An erasure from another site takes two commits. The first adds it as pending, which ends the
// rounds that are under way and holds up new ones. The site then searches its dots for the hashes,
// and the second commit deletes what it has found. So no round brings a dot that the search has
// missed.
#ifndef QUADRAFT_NODE_MERGE_SITE_ERASURES_H_
#define QUADRAFT_NODE_MERGE_SITE_ERASURES_H_

#include <cstddef>
#include <map>
#include <memory>

#include "node/base/signal.h"
#include "node/merge/shared_erasures.h"
#include "node/merge/site_store.h"

namespace quadraft::node::merging {

// One request or answer has at most this many erasures, and ends once they have this size.
inline constexpr size_t kErasuresPerRequestMax = 1024, kErasureBytesPerRequest = 8u << 20;

class SiteErasures {
 public:
  // A call waits this long for the site to perform its pending erasures.
  static constexpr Duration kWait = seconds(5);

  explicit SiteErasures(const FeatureContext& context)
      : context_(context), finished_(context.env) {}

  static Task<StatusOr<proto::MergeErasures>> SummaryAt(const SiteStore& store, Timestamp at);
  // Returns true if no erasure is pending at `at`. Otherwise it performs them in the background,
  // waits for up to kWait, and returns false or the error of that work.
  Task<StatusOr<bool>> ArePerformed(const SiteStore& store, const proto::MergeErasures& summary,
                                    Timestamp at);

  // Makes the summary describe the stored entries, of which a recovery may have lost some.
  static Task<Status> Recount(const SiteStore& store);

  // These answer the steps ERASURE_IDS, GET_ERASURES and ADD_ERASURES.
  using Answer = StatusOr<proto::MergeAnswer>;
  static Task<Answer> ListIds(const SiteStore& store);
  static Task<Answer> Get(const SiteStore& store, const proto::MergeRequest& request);
  Task<Answer> Add(const SiteStore& store, const proto::MergeRequest& request);

 private:
  struct Work {
    bool running = true;
    Status status = {};
  };

  std::shared_ptr<Work> Begin(const GraphPtr& graph);
  Task<void> Run(GraphPtr graph, std::shared_ptr<Work> work);
  // Returns false if nothing was pending.
  Task<StatusOr<bool>> PerformSome(const SiteStore& store);
  Task<Status> Perform(const SiteStore& store, privacy::ErasureList entries,
                       privacy::TermSet found);

  const FeatureContext& context_;
  Signal finished_;
  // The key is the site's name.
  std::map<merge::SiteName, std::shared_ptr<Work>> running_;
};

bool AreEqual(const proto::MergeErasures& a, const proto::MergeErasures& b);

}  // namespace quadraft::node::merging

#endif  // QUADRAFT_NODE_MERGE_SITE_ERASURES_H_
