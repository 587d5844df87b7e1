// The change feed of one node (docs/feeds.md). It owns the shared rounds, the named feeds and the
// consumers, and connects them to the node's hooks.
#ifndef QUADRAFT_NODE_FEED_FEEDS_H_
#define QUADRAFT_NODE_FEED_FEEDS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "net/http/server.h"
#include "node/base/service.h"
#include "node/feature/feature.h"
#include "node/feature/write_hints.h"
#include "node/feed/parts.h"

namespace quadraft::sparql {
struct Query;
}  // namespace quadraft::sparql

namespace quadraft::node {

class Consumer;
struct FeedCounts;
struct FeedRequest;
class NamedFeeds;
struct QueryRequest;
class Rounds;

extern const Feature kFeedFeature;

class Feeds : public Service {
 public:
  explicit Feeds(const FeatureContext& context);
  ~Feeds() override;

  NamedFeeds& named() { return *named_; }
  void CheckLoginsWith(FeedLoginCheck check) { check_login_ = std::move(check); }

  // Both answer through `writer`, at once or for as long as the client listens.
  void ServeChanges(FeedRequest request, std::shared_ptr<const auth::Principal> by,
                    http::ResponseWriter writer);
  void ServeLiveQuery(sparql::Query query, const QueryRequest& request,
                      http::ResponseWriter writer);
  // See FeedErasure::AwaitFeeds.
  Task<StatusOr<Timestamp>> AwaitFeeds(ErasureRequest request);

  void OnRecordsChanged() override;
  std::optional<Timestamp> HeldFrom() override;
  void ForgetErased() override;
  Task<void> Drain(MonotonicTime until) override;
  void AddGauges(std::vector<Gauge>* out) const override;
  void AddStatus(JsonObject* status) const override;

 private:
  Status Admit(const Consumer& consumer) const;
  Task<void> Serve(std::unique_ptr<Consumer> consumer);

  const FeatureContext& context_;
  FeedLoginCheck check_login_;
  WriteHints& hints_;
  const std::unique_ptr<Rounds> rounds_;
  const std::unique_ptr<NamedFeeds> named_;
  const std::unique_ptr<FeedCounts> counts_;
  // The task of each consumer owns it. The keys are in the order of arrival.
  std::map<uint64_t, Consumer*> consumers_;
  uint64_t last_consumer_ = 0;
  // What the cluster metadata said about rights and the epoch when the consumers were last woken.
  Hash128 accounts_;
  uint64_t epoch_ = 0;
  bool stopping_ = false;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_FEED_FEEDS_H_
