// The part of Node that wires the change feed.
#include <utility>

#include "node/cluster/compaction.h"
#include "node/feed/feeds.h"
#include "node/http/authorizer.h"
#include "node/http/feed_handler.h"
#include "node/http/forwarded_scheme.h"
#include "node/http/handlers.h"
#include "node/http/query_handler.h"
#include "node/node.h"

namespace quadraft::node {
namespace {

Task<Status> CheckLoginAgain(Authorizer& authorizer, http::Request request) {
  http::Headers unused;
  // A browser's session needs no further header for a request that only reads.
  request.method = "GET";
  co_return co_await authorizer.Authorize(auth::kReadData, &request, &unused);
}

}  // namespace

void Node::MakeFeeds() {
  feeds_ = AddService<Feeds>(
      FeedParts{.env = env_,
                .tasks = tasks_,
                .rpc = *rpc_,
                .shards = *shards_,
                .snapshots = *snapshots_,
                .changes = *changes_,
                .holds = *holds_,
                .metadata = *metadata_,
                .settings = *live_settings_,
                .access = *access_,
                .queries = *queries_,
                .resources = resources_,
                .draining = *draining_,
                .check_login =
                    [this](http::Request request) {
                      TakeForwardedScheme(*live_settings_, &request);
                      return CheckLoginAgain(*authorizer_, std::move(request));
                    },
                .holds_changed = [this] { ConfigureStates(); },
                .erased_through = [this] { return compaction_->local().erased_through(); }},
      services_.Get<WriteHints>());
  compaction_->AwaitFeedsWith(
      [this](ErasureRequest request) { return feeds_->AwaitFeeds(request); });
  services_.Add<FeedHandler>({.tasks = tasks_, .feeds = *feeds_});
  services_.Get<QueryHandler>().ServeLiveQueriesWith(
      [this](sparql::Query query, const QueryRequest& request, http::ResponseWriter writer) {
        feeds_->ServeLiveQuery(std::move(query), request, std::move(writer));
      });
}

}  // namespace quadraft::node
