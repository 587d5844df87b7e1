// Serves /.well-known/void, and caches the answers of the queries behind it (void_document.h).
//
// The queries run like those of the caller, on one snapshot, so rights, limits and remote shards
// need no code here. Every request takes a snapshot, and uses a cached summary only if that was
// made under the same rights to read and from the same content. Use this on the event loop only.
#ifndef QUADRAFT_NODE_HTTP_VOID_SUMMARIES_H_
#define QUADRAFT_NODE_HTTP_VOID_SUMMARIES_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "node/base/service.h"
#include "node/http/handlers.h"
#include "node/shard/content_tag.h"

namespace quadraft::node {

class VoidSummaries : public Service {
 public:
  // The answers behind one summary may have this many bytes. Usual IRIs take a third of that when
  // every kind of partition reaches kVoidPartitionsMax.
  static constexpr size_t kSummaryBytesMax = size_t{16} << 20;
  // Beyond one of these, the cache drops the summary that was computed first.
  static constexpr size_t kCachedMax = 256, kCachedBytesMax = size_t{32} << 20;

  explicit VoidSummaries(const Front& node) : node_(node) {}

  HttpAnswer Serve(const Call& call);
  void ForgetErased() override;

 private:
  struct Summary {
    // The dataset and the grants that decide what its reader sees (ReadGrantsText).
    std::string readers;
    // This changes whenever the content does.
    Hash128 version;
    // The summary has every change that was acknowledged before this time.
    MonotonicTime taken;
    std::vector<std::string> answers;
    size_t bytes = 0;
  };
  using SummaryPtr = std::shared_ptr<const Summary>;
  // The caller's request, with the time limit that covers all steps.
  struct Asked {
    const Call& call;
    sparql::RequestOptions options;
    MonotonicTime deadline;
  };

  // Sets `*summary`, or returns the response of a query that has failed.
  HttpAnswer Summarize(const Asked& asked, SummaryPtr* summary);
  // Runs one query, and collects at most `bytes_max` of its response.
  HttpAnswer RunQuery(const Asked& asked, const DatasetView& content, std::string text,
                      size_t bytes_max);
  SummaryPtr FindCached(const Asked& asked, const Summary& wanted) const;
  void Keep(SummaryPtr summary);

  const Front& node_;
  // It has at most one summary for the same readers.
  std::deque<SummaryPtr> cached_;
  // The readers whose summary is being computed. Further requests of theirs wait for it.
  std::set<std::string> under_way_;
  uint64_t erasures_ = 0;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_VOID_SUMMARIES_H_
