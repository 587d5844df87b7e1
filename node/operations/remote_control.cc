#include "node/operations/remote_control.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "core/diagnosis/texts.h"
#include "node/base/dry_run.h"

namespace quadraft::node {
namespace {

// The queries that one node sends take at most about so many bytes.
constexpr size_t kListedBytesMax = size_t{1} << 20;

}  // namespace

RemoteControl::RemoteControl(const OperationsContext& context, MemberCalls& calls)
    : context_(context), calls_(calls) {
  using Request = MemberCalls::Request;
  for (const Request::Kind kind : {Request::RUNNING_QUERIES, Request::SLOW_QUERIES})
    calls.Serve(kind, [this](const Request& request) { return OwnQueries(request); });
  for (const Request::Kind kind : {Request::DRAIN_STATE, Request::DRAIN, Request::UNDRAIN})
    calls.Serve(kind, [this](const Request& request) { return Drain(request); });
  calls.ServeLater(Request::CHECK_DRAIN, [this](const Request&) { return CheckDrain(); });
  calls.Serve(Request::CANCEL_QUERY, [this](const Request& request) -> MemberCalls::Reply {
    if (context_.queries.Cancel(request.id())) return proto::OperationsReply();
    return NotFound("no query ", request.id(), " is running on node ", context_.id,
                    "; `quadraft queries --all` lists them");
  });
  calls.Serve(Request::LOG, [this](const Request&) -> MemberCalls::Reply {
    if (!context_.recent_log) return NotFound("node ", context_.id, " keeps no lines of its log");
    return MemberCalls::ReplyWith(context_.recent_log());
  });
}

MemberCalls::Reply RemoteControl::OwnQueries(const MemberCalls::Request& request) const {
  std::vector<ListedQuery> queries = request.kind() == MemberCalls::Request::SLOW_QUERIES
                                         ? context_.queries.slow().List(request.reads_all())
                                         : context_.queries.List(request.reads_all());
  std::ranges::stable_sort(queries, std::greater<>(), &ListedQuery::ms);
  proto::OperationsReply reply;
  size_t listed = 0, bytes = 0;
  for (; listed < std::min<size_t>(queries.size(), request.limit()) && bytes < kListedBytesMax;
       ++listed) {
    ListedQuery& query = queries[listed];
    query.json.Add("node", context_.id.value());
    proto::ListedQuery& sent = *reply.add_queries();
    sent.set_ms(query.ms);
    sent.set_json(query.json.Text());
    bytes += sent.json().size();
  }
  reply.set_omitted(queries.size() - listed);
  return reply;
}

Task<StatusOr<std::string>> RemoteControl::ListQueries(MemberCalls::Request::Kind kind,
                                                       uint32_t limit, bool reads_all) {
  MemberCalls::Request request = MemberCalls::RequestOf(kind);
  request.set_limit(limit);
  request.set_reads_all(reads_all);
  QR_CO_ASSIGN_OR_RETURN(const MemberCalls::Replies replies,
                         co_await calls_.AskAll(std::move(request)));
  std::vector<const proto::ListedQuery*> all;
  uint64_t omitted = 0;
  for (const auto& [node, reply] : replies) {
    if (!reply.ok()) continue;
    omitted += reply->omitted();
    for (const proto::ListedQuery& query : reply->queries()) all.push_back(&query);
  }
  std::ranges::stable_sort(all, std::greater<>(), &proto::ListedQuery::ms);
  Json rows;
  for (size_t i = 0; i < std::min<size_t>(all.size(), limit); ++i)
    rows.push_back(RawJson(all[i]->json()));
  co_return JsonText({{"queries", JsonLines(rows)},
                      {"omitted", omitted + all.size() - rows.size()},
                      {"unknown", UnknownNodeRows(replies)}});
}

MemberCalls::Reply RemoteControl::Drain(const MemberCalls::Request& request) const {
  if (request.kind() == MemberCalls::Request::DRAIN) context_.draining.Begin();
  if (request.kind() == MemberCalls::Request::UNDRAIN) context_.draining.End();
  return MemberCalls::ReplyWith(context_.draining.Json());
}

Task<MemberCalls::Reply> RemoteControl::CheckDrain() const {
  const Status can_stop = co_await context_.stop_check.Check(context_.id);
  MemberCalls::Request request = MemberCalls::RequestOf(MemberCalls::Request::DRAIN_STATE);
  QR_CO_ASSIGN_OR_RETURN(const MemberCalls::Replies states,
                         co_await calls_.AskAll(std::move(request)));
  std::vector<NodeId> drained;
  for (const auto& [node, state] : states) {
    if (node != context_.id && state.ok() && state->text().starts_with(R"({"draining": true)"))
      drained.push_back(node);
  }
  const Draining::Leaderships leads = context_.draining.CountLeaderships();
  DryRunReport run;
  run.effects.push_back(
      StrCat("Node ", context_.id, " reports that it is not ready, so load ",
             "balancers send clients elsewhere. It keeps its data and its votes."));
  run.effects.push_back(StrCat("It hands over the leadership of ", leads.all,
                               leads.all == 1 ? " group." : " groups."));
  if (leads.without_successor > 0) {
    run.warnings.push_back(
        StrCat("No other node can lead ", leads.without_successor, " of these groups now."));
  }
  if (!drained.empty()) {
    run.warnings.push_back(StrCat("Some node must lead, and ", diagnosis::NodesText(drained),
                                  drained.size() == 1 ? " is" : " are", " drained already."));
  }
  if (!can_stop.ok())
    run.warnings.push_back(StrCat("Do not stop the node now: ", Message(can_stop), "."));
  co_return MemberCalls::ReplyWith(run.Json());
}

}  // namespace quadraft::node
