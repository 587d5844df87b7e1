#include "node/feed/feeds.h"

#include <algorithm>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "node/cluster/compaction.h"
#include "node/feed/change_events.h"
#include "node/feed/change_page.h"
#include "node/feed/feed_erasure.h"
#include "node/feed/live_query.h"
#include "node/feed/named_feeds.h"
#include "node/feed/rounds.h"

namespace quadraft::node {
namespace {

Status FeedNodeStops() { return Unavailable("this node is stopping; reconnect to another node"); }

}  // namespace

Feeds::Feeds(const FeatureContext& context)
    : context_(context),
      hints_(context.services.Get<WriteHints>()),
      rounds_(std::make_unique<Rounds>(context_, hints_)),
      named_(std::make_unique<NamedFeeds>(context_)),
      counts_(std::make_unique<FeedCounts>()) {
  context.compaction.AwaitFeedsWith(std::bind_front(&Feeds::AwaitFeeds, this));
}

Feeds::~Feeds() = default;

void Feeds::ServeChanges(FeedRequest request, PrincipalPtr by, http::ResponseWriter writer) {
  const Consumer::Context context{context_, *rounds_, *counts_, check_login_};
  if (request.events) {
    context_.tasks.Spawn(Serve(std::make_unique<ChangeEvents>(context, *named_, std::move(request),
                                                              std::move(by), std::move(writer))));
  } else {
    context_.tasks.Spawn(Serve(std::make_unique<ChangePage>(context, *named_, std::move(request),
                                                            std::move(by), std::move(writer))));
  }
}

void Feeds::ServeLiveQuery(sparql::Query query, const QueryRequest& request,
                           http::ResponseWriter writer) {
  const Consumer::Context context{context_, *rounds_, *counts_, check_login_};
  context_.tasks.Spawn(
      Serve(std::make_unique<LiveQuery>(context, std::move(query), request, std::move(writer))));
}

Status Feeds::Admit(const Consumer& consumer) const {
  if (stopping_) return FeedNodeStops();
  if (const uint64_t limit = context_.settings.Number("max-consumers");
      consumers_.size() >= limit) {
    return ResourceExhausted("this node serves as many consumers as max-consumers allows (", limit,
                             "); retry later or elsewhere");
  }
  const uint64_t most = consumer.is_query() ? context_.access.LimitsOf(consumer.by()).queries : 0;
  if (most == 0) return OkStatus();
  const auto own = std::ranges::count_if(consumers_, [&consumer](const auto& one) {
    const Consumer& other = *one.second;
    return other.is_query() && other.by() != nullptr && other.by()->name == consumer.by()->name;
  });
  if (static_cast<uint64_t>(own) < most) return OkStatus();
  return ResourceExhausted("the roles of ", consumer.by()->name, " allow ", most,
                           " live queries at once on a node");
}

Task<void> Feeds::Serve(std::unique_ptr<Consumer> consumer) {
  if (const Status admitted = Admit(*consumer); !admitted.ok())
    co_return consumer->Refuse(admitted);
  const uint64_t id = ++last_consumer_;
  consumers_[id] = consumer.get();
  const absl::Cleanup leave = [this, id] { consumers_.erase(id); };
  co_await consumer->Serve();
}

Task<StatusOr<Timestamp>> Feeds::AwaitFeeds(ErasureRequest request) {
  FeedErasure erasure(context_, *named_);
  co_return co_await erasure.AwaitFeeds(request);
}

void Feeds::OnRecordsChanged() {
  if (consumers_.empty()) return;
  const Hash128 accounts = AccountsDigest(context_.records());
  const uint64_t epoch = EpochOf(context_.records());
  if (accounts == accounts_ && epoch == epoch_) return;
  accounts_ = accounts;
  epoch_ = epoch;
  hints_.Nudge();
}

std::optional<Timestamp> Feeds::HeldFrom() { return named_->HeldFrom(); }

void Feeds::ForgetErased() {
  const Timestamp through = context_.compaction.local().erased_through();
  rounds_->Forget();
  for (const auto& [id, consumer] : consumers_) consumer->ForgetErased(through);
}

Task<void> Feeds::Drain(MonotonicTime) {
  stopping_ = true;
  for (const auto& [id, consumer] : consumers_) consumer->Interrupt(FeedNodeStops());
  co_return;
}

void Feeds::AddGauges(std::vector<Gauge>* out) const {
  const auto add = [out](std::string_view name, std::string_view help, uint64_t value) {
    out->push_back(GaugeOf(name, help, static_cast<double>(value)));
  };
  add("quadraft_feed_consumers", "Streams, pages of changes and live queries being served.",
      consumers_.size());
  add("quadraft_feed_rounds_total", "Rounds in which this node has looked for new changes.",
      rounds_->count());
  add("quadraft_feed_changes_total", "Changes sent to consumers.", counts_->changes);
  add("quadraft_feed_quads_total", "Added and deleted quads sent to consumers.", counts_->quads);
  add("quadraft_feed_own_reads_total", "Reads of changes for one consumer that was behind.",
      counts_->own_reads);
  add("quadraft_feed_resets_total", "Consumers that were told to start again.", counts_->resets);
  add("quadraft_feed_live_runs_total", "Runs of live queries.", counts_->live_runs);
  add("quadraft_feed_named", "Named feeds of the cluster.", named_->all().size());
  out->push_back(GaugeOf("quadraft_feed_hold_used_ratio",
                         "The largest share of feed-hold that a named feed has used.",
                         named_->HoldUsed()));
}

void Feeds::AddStatus(JsonObject* status) const {
  status->Add("feed_consumers", uint64_t{consumers_.size()});
  status->Add("named_feeds", uint64_t{named_->all().size()});
}

}  // namespace quadraft::node
