#include "node/http/query_relay.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "node/auth/access.h"
#include "node/base/errors.h"
#include "node/http/cors.h"
#include "node/query/read_set.h"
#include "sparql/algebra/search_vocabulary.h"
#include "sparql/distributed/gathered_query.h"
#include "sparql/federation/federation.h"
#include "sparql/fragment/demand.h"
#include "sparql/planner/query_traits.h"
#include "sparql/protocol/errors.h"
#include "sparql/protocol/vendor_errors.h"

namespace quadraft::node {
namespace {

struct OfferedRequest : http::RequestScope {
  explicit OfferedRequest(http::Request copied) : request(std::move(copied)) {}
  http::Request request;
};

}  // namespace

void QueryRelay::Offer(const http::Request& request, http::ResponseWriter& writer) const {
  const std::vector<NodeId>& holders = node_.shards.holders_of_all();
  // The relay would give the head of a stream the length of its missing body.
  if (request.method == "HEAD") return;
  if (holders.empty() || std::ranges::count(holders, node_.self) > 0 ||
      request.body.size() > kBodyBytesMax ||
      node_.system.formats() < replica::kWireVersionRelayedQueries ||
      http::Find(request.headers, "content-type").starts_with("application/sparql-update"))
    return;
  LiveSettings& settings = node_.settings;
  if (!settings.Switch("query-relay") || !settings.Switch("query-pushdown") ||
      settings.Value("query-joins").front() != "auto")
    return;
  if (enabled_ || SIM_MAYBE("query-relayed") || QR_MUTANT("relay-without-rights"))
    writer.notes().scope = std::make_shared<OfferedRequest>(request);
}

bool QueryRelay::Takes(const sparql::Query& query, const QueryRequest& run,
                       http::ResponseWriter& writer) const {
  if (std::dynamic_pointer_cast<OfferedRequest>(writer.notes().scope) == nullptr) return false;
  // Only such a request is nothing but its query.
  if (run.reading == nullptr) return false;
  // The freshness of a stale read is this node's, and each node has its own list of services.
  if (run.freshness.consistency != sparql::Consistency::kLinearizable ||
      (query.pattern != nullptr && sparql::HasService(*query.pattern)))
    return false;
  // Each node counts a user's queries by itself.
  if (node_.access.LimitsOf(run.by).queries != 0) return false;
  // A stream from the shards survives the death of a replica, and a copy takes fewer messages.
  return !sparql::IsStreamed(query) && SelectivePatternsOf(query, PatternsReadBy(query)).empty();
}

void QueryRelay::BreakTiesIfRelayed(http::ResponseWriter& writer, sparql::Query* query) const {
  if (std::dynamic_pointer_cast<Received>(writer.notes().scope) == nullptr) return;
  // A search breaks its own ties, and further sort keys would keep the LIMIT from reaching it.
  if (query->pattern == nullptr || sparql::MaySearch(*query->pattern)) return;
  if (sparql::BreakTies(node_.shards.map().partitioner(), query)) sparql::SortByAllVariables(query);
}

Task<void> QueryRelay::Serve(sparql::Query query, QueryRequest run, http::ResponseWriter writer) {
  const auto offered = std::static_pointer_cast<OfferedRequest>(writer.notes().scope);
  if (QR_MUTANT("relay-without-rights")) offered->request.by = nullptr;
  // Each holder has its own ids, and so its own order of rows. All pages go to the same one.
  const uint64_t key = query.pattern == nullptr
                           ? 0
                           : sparql::TraitsOfQuery(*query.pattern, query.dataset).paging_key;
  if (const auto holder = remote_shards_.ChooseHealthy(node_.shards.holders_of_all(), key)) {
    Queries::Forward forward = [&](const std::atomic<bool>& cancelled) {
      http::Headers common = CommonHeaders(offered->request, node_.settings.Now().cors_origins);
      return sender_.ForwardQuery(*holder, offered->request, run.deadline, cancelled,
                                  std::move(common), writer);
    };
    Status sent = co_await node_.queries.ListWhile(run, std::move(forward));
    if (sent.ok()) {
      node_.metrics.queries_relayed_total.Add();
      co_return;
    }
    if (absl::IsDeadlineExceeded(sent)) remote_shards_.Avoid(*holder);
    const bool is_late = node_.env.clock().Now() >= run.deadline;
    if (is_late) {
      sent =
          sparql::WithAdvice(DeadlineExceeded("the query has not ended in time on node ", *holder),
                             MoreTimeAdvice(run.vendor));
    }
    if (is_late || absl::IsCancelled(sent))
      co_return RespondError(writer, sparql::AsReadError(run.vendor, sent), run.accept);
    node_.metrics.query_relay_failures_total.Add();
  }
  co_await node_.queries.Serve(std::move(query), std::move(run), std::move(writer));
}

}  // namespace quadraft::node
