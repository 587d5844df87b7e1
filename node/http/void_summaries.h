// Serves /.well-known/void and the summary in the service description, and caches the answers of
// the queries behind them (void_document.h).
//
// The queries run like those of the caller, on one snapshot, so rights, limits and remote shards
// need no code here. Every request takes a snapshot, and uses a cached summary only if that was
// made under the same rights to read. Use this on the event loop only.
#ifndef QUADRAFT_NODE_HTTP_VOID_SUMMARIES_H_
#define QUADRAFT_NODE_HTTP_VOID_SUMMARIES_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "node/base/service.h"
#include "node/http/handlers.h"
#include "node/http/void_document.h"
#include "node/shard/content_tag.h"

namespace quadraft::node {

class VoidSummaries : public Service {
 public:
  // The answers behind one summary may have this many bytes. Usual IRIs take a third of that when
  // every kind of partition reaches kVoidPartitionsMax.
  static constexpr size_t kSummaryBytesMax = size_t{16} << 20;
  // Beyond one of these, the cache drops the summary that was computed first.
  static constexpr size_t kCachedMax = 256, kCachedBytesMax = size_t{32} << 20;

  // Some clients read the service description before each query, so it must stay cheap. It has at
  // most this many partitions of each kind, and waits only for this first part of a computation.
  static constexpr size_t kDescribedPartitionsMax = 2000;
  static constexpr Duration kDescriptionWait = seconds(1);
  // Descriptions start no computation for this many times as long as the last one took, which
  // bounds the share of time in which they keep the node busy.
  static constexpr int kDescriptionPauseFactor = 20;

  explicit VoidSummaries(const Front& node) : node_(node) {}

  HttpAnswer Serve(const Call& call);
  // Writes the triples of a service description, with the stored prefixes and the summary as far
  // as they are at hand. So it also answers without a quorum.
  HttpAnswer Describe(const http::Request& request, std::vector<rdf::Quad> description,
                      sparql::ResultFormat format);
  void ForgetErased() override;

 private:
  struct Summary {
    // The dataset and the grants that decide what its reader sees (ReadGrantsText).
    std::string readers;
    // This changes whenever the content does.
    Hash128 version;
    Timestamp at;
    // The summary has every change that was acknowledged before this time.
    MonotonicTime taken;
    std::vector<std::string> answers;
    size_t bytes = 0;
  };
  using SummaryPtr = std::shared_ptr<const Summary>;
  // What the computation of a summary needs, which may outlive the request.
  struct Order {
    PrincipalPtr by;
    std::string accept;
    MonotonicTime deadline;
    uint64_t erasures = 0;
    DatasetView content;
    // This lacks its answers.
    Summary wanted;
  };

  Task<StatusOr<Order>> TakeSnapshot(const http::Request& request, MonotonicTime deadline);
  // Sets `*summary`, or returns the response of a query that has failed.
  HttpAnswer Compute(const Order& order, SummaryPtr* summary);
  Task<void> ComputeForDescriptions(Order order);
  // Returns null if no summary is at hand in time.
  Task<SummaryPtr> SummaryForDescription(Order order);
  // Runs one query, and collects at most `bytes_max` of its response.
  HttpAnswer RunQuery(const Order& order, std::string text, size_t bytes_max);
  // `summary` may be null.
  HttpAnswer Write(const http::Request& request, SummaryPtr summary, VoidFacts facts,
                   sparql::Agreed agreed);
  // Returns a summary of the same content, or one that was taken less than `staleness` earlier.
  SummaryPtr FindCached(const Summary& wanted, Duration staleness) const;
  void Keep(SummaryPtr summary);

  const Front& node_;
  // It has at most one summary for the same readers.
  std::deque<SummaryPtr> cached_;
  // The readers whose summary is being computed, and since when. Their further requests wait.
  std::map<std::string, MonotonicTime> under_way_;
  // The last computation for the descriptions of each reader, while its pause lasts.
  struct Pause {
    MonotonicTime taken, until;
  };
  std::map<std::string, Pause> pauses_;
  uint64_t erasures_ = 0;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_VOID_SUMMARIES_H_
