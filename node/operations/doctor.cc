#include "node/operations/doctor.h"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <utility>
#include <vector>

#include "core/diagnosis/diagnosis.h"
#include "core/env/executor.h"
#include "node/base/json.h"
#include "node/keys/keys.h"
#include "node/monitor/verdict.h"

namespace quadraft::node {
namespace {

std::string FindingJson(const diagnosis::Finding& finding) {
  JsonObject out;
  out.Add("cause", diagnosis::NameOf(finding.cause));
  out.AddRaw("nodes", JsonIds(finding.nodes));
  if (finding.shard != ShardId()) out.Add("shard", finding.shard.value());
  out.Add("what", finding.what);
  out.AddRaw("evidence", JsonStrings(finding.evidence));
  out.Add("advice", finding.advice);
  out.Add("command", finding.command);
  return out.Text();
}

}  // namespace

Task<StatusOr<std::string>> Doctor::Json() {
  const uint64_t seen = examined_.count();
  if (examining_) {
    co_await examined_.After(seen, context_.Now() + 4 * kTimeout);
    if (examined_.count() == seen) co_return Unavailable("the examination has not ended; retry");
  } else if (seen == 0 || context_.Now() >= shared_until_) {
    examining_ = true;
    StatusOr<std::string> result = co_await Examine();
    result_ = std::move(result);
    examining_ = false;
    examined_.Notify();
  }
  co_return result_;
}

Task<StatusOr<std::string>> Doctor::Examine() {
  // An ordinary election is over within this time.
  constexpr Duration kElectionTime = seconds(1);
  const bool had_leader = context_.replicas.leader(kSystemGroup).has_value();
  if (!had_leader) co_await Sleep(context_.env.executor(), kElectionTime);
  MemberCalls::Request request = MemberCalls::RequestOf(MemberCalls::Request::SIGNS);
  QR_CO_ASSIGN_OR_RETURN(const MemberCalls::Replies replies,
                         co_await calls_.AskAll(std::move(request), kTimeout));
  const Verdict verdict = VerdictOfReports(context_);
  diagnosis::ClusterSigns signs{
      .can_split = !context_.shards.directory().shards.empty(),
      .has_leader = had_leader || context_.replicas.leader(kSystemGroup).has_value(),
      .lost_shards = context_.placement.summary().shards_without_majority,
      .hot_load = static_cast<double>(context_.settings.Number("shard-load")),
      .learners_to_promote = LearnersToPromote(context_),
      .under_replicated_shards = verdict.shards.under_replicated_count,
      .restoring = verdict.restoring};
  std::vector<NodeId> answering;
  int64_t calls = 0, learned_s = std::numeric_limits<int64_t>::max();
  for (const auto& [node, reply] : replies) {
    if (absl::IsDeadlineExceeded(reply.status())) signs.silent.insert(node);
    if (!reply.ok()) continue;
    answering.push_back(node);
    signs.nodes[node] = reply->signs();
    calls += reply->signs().peers_size();
    learned_s = std::min<int64_t>(learned_s, reply->signs().learned_s());
  }
  signs.failing_master_keys = co_await context_.keys.FailingMasterKeys(std::move(answering));
  shared_until_ = context_.Now() + std::max(kSharedFor, calls * kSharedForEachCall);
  std::vector<std::string> findings;
  for (const diagnosis::Finding& finding : diagnosis::Diagnose(signs))
    findings.push_back(FindingJson(finding));
  JsonObject out;
  out.AddRaw("findings", JsonRows(findings));
  out.Add("nodes", uint64_t{signs.nodes.size()});
  out.AddRaw("learned_s", StrCat(learned_s));
  out.AddRaw("unknown", UnknownNodesJson(replies));
  co_return out.Text();
}

}  // namespace quadraft::node
