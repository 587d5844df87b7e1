#include "node/http/query_relay.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/ascii.h"
#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "node/auth/access.h"
#include "node/base/errors.h"
#include "node/http/cors.h"
#include "node/query/read_set.h"
#include "sparql/distributed/gathered_query.h"
#include "sparql/federation/federation.h"
#include "sparql/planner/query_traits.h"
#include "sparql/protocol/errors.h"
#include "sparql/protocol/vendor_errors.h"

namespace quadraft::node {
namespace {

struct OfferedRequest : http::RequestScope {
  explicit OfferedRequest(http::Request copied) : request(std::move(copied)) {}
  http::Request request;
};

// This spares most requests their copy, before they are parsed.
bool MayBePage(const http::Request& request) {
  const auto lower = [](char c) { return absl::ascii_tolower(static_cast<unsigned char>(c)); };
  for (const std::string* const text : {&request.query, &request.body}) {
    for (const std::string_view keyword : {"limit", "offset"}) {
      if (!std::ranges::search(*text, keyword, {}, lower).empty()) return true;
    }
  }
  return false;
}

// Returns the key of a page whose rows depend on the node that runs it, and otherwise zero. Each
// node has its own ids, and so its own order of rows.
uint64_t PagingKeyOf(const sparql::Query& query) {
  if (query.pattern == nullptr || query.form == sparql::QueryForm::kAsk) return 0;
  // A query for a single row is far more often a test than a first page.
  if (query.pattern->limit == 1 && query.pattern->offset == 0) return 0;
  const sparql::QueryTraits traits = sparql::TraitsOfQuery(*query.pattern, query.dataset);
  return traits.pins_plan ? traits.paging_key : 0;
}

}  // namespace

std::vector<NodeId> QueryRelay::Candidates() const {
  if (!node_.shards.holders_of_all().empty()) return node_.shards.holders_of_all();
  std::vector<NodeId> nodes;
  for (const auto& [node, row] : node_.shards.directory().nodes) {
    if (!row.decommissioning) nodes.push_back(node);
  }
  return nodes;
}

bool QueryRelay::HasOtherHolder() const {
  const std::vector<NodeId>& holders = node_.shards.holders_of_all();
  return !holders.empty() && std::ranges::count(holders, node_.self) == 0;
}

void QueryRelay::Offer(const http::Request& request, http::ResponseWriter& writer) const {
  // The relay would give the head of a stream the length of its missing body.
  if (request.method == "HEAD") return;
  if (node_.shards.directory().nodes.size() < 2 || request.body.size() > kBodyBytesMax ||
      node_.system.formats() < replica::kWireVersionRelayedQueries ||
      http::Find(request.headers, "content-type").starts_with("application/sparql-update"))
    return;
  if (!HasOtherHolder() && !MayBePage(request)) return;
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
  if (PagingKeyOf(query) != 0) return true;
  // A stream from the shards survives the death of a replica, and a copy takes fewer messages.
  return HasOtherHolder() && !sparql::IsStreamed(query) &&
         SelectivePatternsOf(query, PatternsReadBy(query)).empty();
}

Task<void> QueryRelay::Serve(sparql::Query query, QueryRequest run, http::ResponseWriter writer) {
  const auto offered = std::static_pointer_cast<OfferedRequest>(writer.notes().scope);
  if (QR_MUTANT("relay-without-rights")) offered->request.by = nullptr;
  const auto holder = remote_shards_.ChooseHealthy(Candidates(), PagingKeyOf(query));
  if (holder && *holder != node_.self) {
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
