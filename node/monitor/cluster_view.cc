#include "node/monitor/cluster_view.h"

#include <algorithm>
#include <utility>

#include "core/base/build_info.h"
#include "core/proto/placement.pb.h"
#include "net/http/percent.h"
#include "node/base/json_text.h"
#include "node/monitor/long_tasks.h"

namespace quadraft::node {
namespace {

// This request asks the system leader for the reports of all nodes instead of its own.
constexpr std::string_view kAllReportsRequest = "all";

// Where clients reach a node that listens at `bound`. When that is every address of its machine,
// the other nodes' one is taken.
std::string ClientUrl(std::string_view bound, std::string_view peer_address) {
  std::string url = http::UrlOf(bound);
  for (const std::string_view all : {"://0.0.0.0:", "://[::]:"}) {
    const size_t at = url.find(all);
    if (at == std::string::npos || peer_address.empty()) continue;
    url.replace(at, all.size(),
                StrCat("://", peer_address.substr(0, peer_address.rfind(':')), ":"));
  }
  return url;
}

void AppendReport(const proto::NodeReport& report, uint64_t committed, bool reads_all, Json& row) {
  if (!report.http().empty()) row["http"] = report.http();
  row["role"] = report.role();
  row["version"] = report.version();
  if (!report.commit().empty()) row["commit"] = report.commit();
  row["uptime_s"] = report.uptime_s();
  row["term"] = report.term();
  row["commit_index"] = report.commit_index();
  row["applied_index"] = report.applied_index();
  row["lag"] = committed - std::min<uint64_t>(committed, report.applied_index());
  if (reads_all && report.has_quads()) {  // They tell of every quad.
    // A node that holds only a part of the dataset sends no digest.
    const bool whole = !report.digest().empty();
    row[whole ? "quads" : "held_quads"] = report.quads();
    if (whole) row["digest"] = report.digest();
  }
  if (report.has_disk_free_bytes()) {
    row["disk"] = {{"free_bytes", report.disk_free_bytes()},
                   {"total_bytes", report.disk_total_bytes()},
                   {"read_only", report.disk_read_only()}};
  }
  if (report.has_memory_bytes()) row["memory_bytes"] = report.memory_bytes();
  row["queries_running"] = report.queries_running();
  row["draining"] = report.draining();
  for (const auto& certificate : report.certificates())
    row["certificates"].push_back({{"name", certificate.name()}, {"ends", certificate.ends()}});
}

// A client drives the restore, so no node knows how far it is, or whether it still runs.
proto::LongTask RestoreTask() {
  proto::LongTask task;
  task.set_kind("restore");
  task.set_what("serves no data, like all nodes, until `backup restore --into` has finished");
  task.set_unit("quads");
  return task;
}

}  // namespace

ClusterView::ClusterView(WatchedParts parts) : parts_(std::move(parts)), ended_(parts_.env) {
  parts_.rpc.Handle(RpcMethod::kReport,
                    [this](NodeId, std::string_view request, RpcEndpoint::Reply reply) {
                      if (request == kAllReportsRequest)
                        return reply(parts_.placement.RecentNodeReports());
                      reply(Report().SerializeAsString());
                    });
}

proto::NodeReport ClusterView::Report() const {
  proto::NodeReport report;
  const replica::GroupStatus status = parts_.replicas.status(kSystemGroup);
  const std::string& known = status.configuration.ContactOf(parts_.id).address;
  report.set_http(ClientUrl(parts_.server.address(), known.empty() ? parts_.peer_address : known));
  report.set_role(std::string(raft::RoleName(status.role)));
  report.set_version(std::string(ThisBuild().version));
  report.set_commit(std::string(ThisBuild().commit));
  const int64_t uptime_us =
      parts_.env.clock().WallNow().unix_us - parts_.lifecycle.started_at.unix_us;
  report.set_uptime_s(static_cast<uint64_t>(std::max<int64_t>(0, uptime_us) / 1'000'000));
  report.set_term(status.term.value());
  report.set_commit_index(status.commit.value());
  report.set_applied_index(status.applied.value());
  if (!status.witness) {
    report.set_quads(parts_.shards.quad_count());
    if (parts_.shards.coverage() == Shards::Coverage::kWholeDataset)
      report.set_digest(parts_.shards.content_digest().ToHex());
  }
  if (const DiskSpace& disk = parts_.disk_guard.space(); disk.total_bytes > 0) {
    report.set_disk_free_bytes(disk.free_bytes);
    report.set_disk_total_bytes(disk.total_bytes);
    report.set_disk_read_only(parts_.disk_guard.read_only());
  }
  if (parts_.process_memory_bytes) report.set_memory_bytes(parts_.process_memory_bytes());
  report.set_queries_running(parts_.queries.running());
  report.set_draining(parts_.draining.on());
  if (parts_.certificate_ends) {
    for (const auto& [name, ends] : parts_.certificate_ends()) {
      proto::NodeReport::Certificate* const certificate = report.add_certificates();
      certificate->set_name(name);
      certificate->set_ends(ends);
    }
  }
  AddLongTasks({.env = parts_.env,
                .replicas = parts_.replicas,
                .shards = parts_.shards,
                .backups = parts_.backups,
                .scrub = parts_.scrub,
                .compaction = parts_.compaction},
               &report);
  if (parts_.services != nullptr) {
    for (const auto& service : *parts_.services) service->AddTasks(&report);
  }
  return report;
}

Task<ClusterView::RoundPtr> ClusterView::Poll() {
  const MonotonicTime now = parts_.env.clock().Now();
  if (last_ != nullptr && !asking_) {
    const Duration shared_for = std::max(kSharedFor, kSharedForEachNode * last_->asked);
    if (now < last_->ended + shared_for) co_return last_;
  }
  const uint64_t seen = ended_.count();
  if (!asking_) Ask();
  // Every question ends by itself, at kAskTimeout.
  while (asking_ && ended_.count() == seen)
    co_await ended_.After(seen, parts_.env.clock().Now() + 2 * kAskTimeout);
  co_return last_;
}

void ClusterView::Ask() {
  asking_ = true;
  const auto round = std::make_shared<Round>();
  round->begun = parts_.env.clock().Now();
  const NodeId self = parts_.id;
  round->answers[self] = {.answers = true, .report = Report(), .error = {}};
  // AskForVerdict and AskMembers each close one.
  round->open.Add(2);
  parts_.tasks.Spawn(AskForVerdict(round));
  const std::optional<NodeId> leader = parts_.replicas.leader(kSystemGroup);
  if (!leader || !parts_.shards.has_many_nodes()) return AskMembers(round, {});
  if (leader == self) return AskMembers(round, parts_.placement.RecentNodeReports());
  parts_.rpc.Call(
      *leader, RpcMethod::kReport, std::string(kAllReportsRequest), kAskTimeout,
      [this, round](const StatusOr<std::string>& all) { AskMembers(round, all.value_or("")); });
}

Task<void> ClusterView::AskForVerdict(RoundPtr round) {
  if (parts_.shards.has_many_nodes()) {
    if (Verdict reported = VerdictOfReports(parts_); reported.has_leader) {
      round->verdict = std::move(reported);
      co_return CloseOne(round);
    }
  }
  const std::vector<KnownGroup> system = SystemGroups(parts_.shards, parts_.replicas),
                                shards = ShardGroups(parts_.shards, parts_.replicas);
  const raft::NodeSet members = parts_.replicas.raft(kSystemGroup).configuration().Members();
  round->asked += std::ssize(members.nodes());
  const HealthFacts facts = co_await survey_.Ask(members);
  round->verdict = VerdictOfSurvey(parts_, system, shards, facts);
  CloseOne(round);
}

void ClusterView::AskMembers(const RoundPtr& round, const std::string& forwarded) {
  const raft::Configuration& members = parts_.replicas.raft(kSystemGroup).configuration();
  proto::NodeReports all;
  if (!all.ParseFromString(forwarded)) all.Clear();
  for (const proto::NodeReports::Entry& entry : all.entries()) {
    const NodeId node(entry.node());
    proto::NodeReport report;
    // The voters answer for themselves, because the page says whether they have a quorum.
    if (!members.IsMember(node) || members.IsVoter(node) || !report.ParseFromString(entry.report()))
      continue;
    round->answers.emplace(
        node, Answer{.answers = true, .report = std::move(report), .error = {}, .forwarded = true});
    silent_since_.erase(node);
  }
  std::vector<NodeId> others = members.Members().nodes();
  std::erase_if(others, [&round](NodeId node) { return round->answers.contains(node); });
  round->open.Add(others.size());
  round->asked += std::ssize(others);
  for (const NodeId node : others) {
    parts_.rpc.Call(node, RpcMethod::kReport, {}, kAskTimeout,
                    [this, round, node](StatusOr<std::string> answer) {
                      OnAnswer(round, node, std::move(answer));
                    });
  }
  CloseOne(round);
}

void ClusterView::OnAnswer(const RoundPtr& round, NodeId from, StatusOr<std::string> answer) {
  Answer& known = round->answers[from];
  // A program that does not know the question is there all the same.
  known.answers = answer.ok() || absl::IsUnimplemented(answer.status());
  proto::NodeReport report;
  if (answer.ok() && report.ParseFromString(*answer)) known.report = std::move(report);
  if (known.answers) {
    silent_since_.erase(from);
  } else if (absl::IsDeadlineExceeded(answer.status())) {
    known.error = Silence(from, round);
  } else {
    known.error = Message(answer.status());
  }
  CloseOne(round);
}

std::string ClusterView::Silence(NodeId node, const RoundPtr& round) {
  const MonotonicTime now = parts_.env.clock().Now();
  Duration silence = now - silent_since_.try_emplace(node, round->begun).first->second;
  // Only the leader has listened all the time. Any other node counts from its own first question.
  std::string_view bound = " or longer";
  for (const replica::PeerStatus& peer : parts_.replicas.status(kSystemGroup).peers) {
    if (peer.node != node) continue;
    silence = std::max(silence, peer.silent_for);
    bound = {};
  }
  return StrCat("has not answered for ", silence / seconds(1), " s", bound);
}

void ClusterView::CloseOne(const RoundPtr& round) {
  if (!round->open.Finish()) return;
  std::erase_if(silent_since_,
                [&](const auto& silent) { return !round->answers.contains(silent.first); });
  round->ended = parts_.env.clock().Now();
  last_ = round;
  asking_ = false;
  ended_.Notify();
}

std::string ClusterView::ClusterJson(const Round& round, bool reads_all) const {
  const replica::GroupStatus status = parts_.replicas.status(kSystemGroup);
  const raft::Configuration& configuration = status.configuration;
  const auto answers = [&](NodeId node) {
    const auto found = round.answers.find(node);
    return found != round.answers.end() && found->second.answers;
  };
  const auto ballot = [&](NodeId node) {
    return answers(node) ? raft::Ballot::kGranted : raft::Ballot::kRefused;
  };
  const bool quorum =
      !configuration.voters().empty() && configuration.Tally(ballot) == raft::VoteResult::kWon;
  // Who leads says so itself. An old leader that was cut off may still think that it does, in an
  // earlier term.
  NodeId leader = status.leader;
  uint64_t leads_in = 0, committed = status.commit.value();
  if (leader != NodeId{} && !answers(leader)) leader = NodeId{};
  for (const auto& [node, answer] : round.answers) {
    if (!answer.report) continue;
    committed = std::max<uint64_t>(committed, answer.report->commit_index());
    if (answer.report->role() != raft::RoleName(raft::Role::kLeader) ||
        answer.report->term() < leads_in)
      continue;
    leads_in = answer.report->term();
    leader = node;
  }
  Json rows;
  for (const auto& [node, answer] : round.answers) {
    Json row = {{"node", node}, {"answers", answer.answers}};
    if (!answer.error.empty()) row["error"] = answer.error;
    row["votes"] = configuration.IsVoter(node);
    row["witness"] = configuration.IsWitness(node);
    if (const auto& address = configuration.ContactOf(node).address; !address.empty())
      row["address"] = address;
    if (answer.report) {
      AppendReport(*answer.report, answer.forwarded ? answer.report->commit_index() : committed,
                   reads_all, row);
    } else if (answer.answers && node == leader) {
      row["role"] = raft::RoleName(raft::Role::kLeader);
    }
    rows.push_back(std::move(row));
  }
  Json out = {{"node", parts_.id}};
  if (leader != NodeId{}) out["leader"] = leader;
  out["quorum"] = quorum;
  JsonObject page;
  AddMembers(&page, out);
  parts_.placement.DescribeIn(&page);
  AddMembers(&page, {{"health", RawJson(round.verdict.Json())}, {"nodes", JsonLines(rows)}});
  return page.Text();
}

std::string ClusterView::TasksJson(const Round& round, JobsShown jobs) const {
  Json rows, unknown;
  std::map<NodeId, const proto::NodeReport*> reports;
  if (round.verdict.restoring) rows.push_back(RawJson(LongTaskJson(parts_.id, RestoreTask())));
  for (const auto& [node, answer] : round.answers) {
    if (!answer.report) unknown.push_back(node);
    if (!answer.report) continue;
    reports[node] = &*answer.report;
    for (const proto::LongTask& task : answer.report->tasks())
      rows.push_back(RawJson(LongTaskJson(node, task)));
  }
  Json out = {{"tasks", JsonLines(rows)}};
  if (!unknown.empty()) out["unknown"] = unknown;
  if (jobs.which != JobsShown::Which::kNone) out["jobs"] = JobRows(parts_.jobs, reports, jobs);
  return JsonText(out);
}

Task<std::string> ClusterView::JsonFor(PrincipalPtr by) {
  const RoundPtr round = co_await Poll();
  co_return ClusterJson(*round, parts_.access.CheckReadsAll(by).ok());
}

Task<std::string> ClusterView::Tasks(JobsShown jobs) {
  const RoundPtr round = co_await Poll();
  co_return TasksJson(*round, jobs);
}

}  // namespace quadraft::node
