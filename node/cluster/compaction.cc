#include "node/cluster/compaction.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_join.h"
#include "node/cluster/node_calls.h"

namespace quadraft::node {
namespace {

constexpr Duration kMemberPollInterval = milliseconds(200);
constexpr Duration kMemberCallTimeout = seconds(2);
// An erasure that fails anyway gives named feeds this long, to tell which of them are behind.
constexpr Duration kFeedsAfterRefusal = seconds(2);

bool IsNodeDone(const proto::NodeCompaction& node) {
  return node.state() == proto::COMPACTION_DONE;
}

Task<StatusOr<std::string>> CallMember(RpcEndpoint& rpc, NodeId node, std::string request,
                                       Duration timeout = kMemberCallTimeout) {
  return CallNode(rpc, node, RpcMethod::kCompaction, std::move(request), timeout);
}

ErasureRequest ErasureOf(const CompactionOptions& options, const Clock& clock,
                         ReportLoss report_loss) {
  return {.deadline = clock.Now() + Compaction::kSilenceMax,
          .blocked_timeout = options.blocked_timeout,
          .force = options.force,
          .report_loss = std::move(report_loss)};
}

ErasureRequest ErasureWithoutWait(CompactionOptions options, const Clock& clock,
                                  ReportLoss report_loss) {
  options.blocked_timeout = Duration(0);
  return ErasureOf(options, clock, std::move(report_loss));
}

}  // namespace

Compaction::Compaction(const LocalCompaction::Parts& parts, RpcEndpoint& rpc, RedactMetadata redact)
    : parts_(parts), rpc_(rpc), redact_(std::move(redact)), local_(parts) {
  rpc_.Handle(RpcMethod::kCompaction,
              [this](NodeId from, std::string_view bytes, RpcEndpoint::Reply reply) {
                Serve(from, bytes, std::move(reply));
              });
}

void Compaction::Serve(NodeId from, std::string_view bytes, RpcEndpoint::Reply reply) {
  proto::CompactionRequest request;
  if (!request.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
    return reply(InvalidArgument("a request for a compaction is malformed"));
  if (request.kind() == proto::CompactionRequest::REPORT) return reply(report_.SerializeAsString());
  if (request.kind() == proto::CompactionRequest::PREPARE_ERASURE) {
    const CompactionOptions options{
        .erase = true,
        .blocked_timeout = milliseconds(static_cast<uint32_t>(request.blocked_timeout_ms())),
        .force = request.force()};
    return witness_tasks_.Spawn(PrepareForWitness(options, std::move(reply)));
  }
  if (request.kind() == proto::CompactionRequest::BEGIN) coordinator_ = from;
  reply(local_.Serve(request).SerializeAsString());
}

uint64_t Compaction::DrawNumber() {
  // A number is never zero, and JSON carries it exactly.
  return 1 + parts_.env.random("compaction").Below(uint64_t{1} << 52);
}

proto::CompactionReport Compaction::Start(const CompactionOptions& options) {
  tasks_.DestroyAll();
  coordinator_ = parts_.self;
  report_.Clear();
  report_.set_id(DrawNumber());
  report_.set_coordinator(parts_.self.value());
  report_.set_erase(options.erase);
  report_.set_state(proto::COMPACTION_RUNNING);
  report_.set_started(parts_.env.clock().WallNow().unix_us / 1'000'000);
  tasks_.Spawn(Coordinate(options));
  return report_;
}

Task<StatusOr<proto::CompactionReport>> Compaction::Report() {
  const NodeId coordinator = coordinator_;
  if (coordinator == NodeId{} || coordinator == parts_.self) co_return report_;
  proto::CompactionRequest request;
  request.set_kind(proto::CompactionRequest::REPORT);
  const StatusOr<std::string> answer =
      co_await CallMember(rpc_, coordinator, request.SerializeAsString());
  proto::CompactionReport report;
  if (answer.ok() && report.ParseFromString(*answer)) co_return report;
  co_return Unavailable("node ", coordinator, " coordinates the compaction and does not answer");
}

Task<Status> Compaction::AttemptUntilOneCounts(const CompactionOptions& options) {
  for (uint32_t attempt = 1; attempt <= kAttemptsMax; ++attempt) {
    report_.set_attempt(attempt);
    QR_CO_ASSIGN_OR_RETURN(const bool counts, co_await Attempt(options));
    if (counts) co_return OkStatus();
  }
  co_return Aborted(
      "replicas or members kept changing during ", kAttemptsMax,
      " attempts, so old versions may have reached a node that had finished: wait until `quadraft "
      "balance status` shows no moves, splits or merges, and all nodes have caught up");
}

Task<void> Compaction::Coordinate(CompactionOptions options) {
  const bool observed = options.erase && observer_.begins != nullptr;
  Status outcome;
  if (observed) outcome = co_await observer_.begins();
  if (outcome.ok()) outcome = co_await AttemptUntilOneCounts(options);
  if (outcome.ok() && observed) outcome = co_await observer_.succeeded();
  report_.set_state(outcome.ok() ? proto::COMPACTION_DONE : proto::COMPACTION_FAILED);
  report_.clear_step();
  report_.set_error(std::string(Message(outcome)));
  const std::string_view what = options.erase ? "erasure" : "compaction";
  if (outcome.ok()) {
    parts_.env.Log(LogLevel::kInfo, StrCat("the ", what, " has finished on all nodes"));
  } else {
    parts_.env.Log(LogLevel::kWarning, StrCat("the ", what, " has failed: ", Message(outcome)));
  }
}

std::vector<NodeId> Compaction::Members() const {
  return parts_.replicas.raft(kSystemGroup).configuration().Members().nodes();
}

Task<StatusOr<bool>> Compaction::Attempt(const CompactionOptions& options) {
  const std::vector<NodeId> members = Members();
  if (std::ranges::find(members, parts_.self) == members.end() || parts_.shards.awaits_directory())
    co_return Unavailable("node ", parts_.self, " is not a working member: ask another node");
  std::map<NodeId, proto::NodeCompaction> earlier;
  for (const proto::NodeCompaction& node : report_.nodes()) earlier[NodeId(node.node())] = node;
  report_.clear_nodes();
  for (const NodeId member : members) report_.add_nodes()->set_node(member.value());

  proto::CompactionRequest request;
  request.set_job(DrawNumber());
  request.set_erase(options.erase);
  request.set_blocked_timeout_ms(static_cast<uint64_t>(options.blocked_timeout / milliseconds(1)));
  request.set_kind(proto::CompactionRequest::BEGIN);
  QR_CO_RETURN_IF_ERROR(co_await AskAll(request));
  const ReportLoss report_loss = [this](std::string loss) { report_.add_losses(std::move(loss)); };
  if (options.erase) {
    report_.set_step("waits for named feeds and sagas");
    QR_CO_ASSIGN_OR_RETURN(const Timestamp through, co_await PrepareErasure(options, report_loss));
    request.set_erased_through(through.value());
    report_.clear_step();
  }
  QR_CO_RETURN_IF_ERROR(co_await CollectFences(&request, options.blocked_timeout));
  request.set_kind(proto::CompactionRequest::RUN);
  while (!std::ranges::all_of(report_.nodes(), IsNodeDone)) {
    QR_CO_RETURN_IF_ERROR(co_await AskAll(request));
    co_await Sleep(parts_.env.executor(), kMemberPollInterval);
  }
  // Only now is there no node left that could send old versions.
  QR_CO_RETURN_IF_ERROR(co_await AskAll(request));

  bool received = false;
  for (proto::NodeCompaction& node : *report_.mutable_nodes()) {
    received |= node.received_state();
    const auto before = earlier.find(NodeId(node.node()));
    if (before == earlier.end()) continue;
    node.set_bytes_before(before->second.bytes_before());
    node.set_terms_forgotten(node.terms_forgotten() + before->second.terms_forgotten());
  }
  if (!options.erase) co_return true;
  // This node may have lagged when the attempt began, and then missed terms in the metadata.
  const ErasureRequest after = ErasureWithoutWait(options, parts_.env.clock(), report_loss);
  QR_CO_ASSIGN_OR_RETURN(const bool missed, co_await redact_(after));
  co_return !missed && !received && Members() == members;
}

// The first redaction may delete quads, so the timestamp is taken after it. The second lets readers
// inside the cluster, such as triggers, pass that timestamp.
Task<StatusOr<Timestamp>> Compaction::PrepareErasure(const CompactionOptions& options,
                                                     ReportLoss report_loss) {
  if (parts_.storage.is_witness()) co_return co_await PrepareErasureElsewhere(options, report_loss);
  ErasureRequest request = ErasureOf(options, parts_.env.clock(), report_loss);
  const Status redacted = (co_await redact_(request)).status();
  request = ErasureOf(options, parts_.env.clock(), report_loss);
  if (absl::IsAborted(redacted) && await_feeds_ && !options.force) {
    // An operator who adds --force for the first obstacle must know of the feeds too.
    request.blocked_timeout = std::min(request.blocked_timeout, kFeedsAfterRefusal);
    const Status feeds = (co_await await_feeds_(request)).status();
    if (absl::IsAborted(feeds)) co_return Aborted(redacted.message(), ". Also, ", feeds.message());
  }
  QR_CO_RETURN_IF_ERROR(redacted);
  if (!await_feeds_) co_return Timestamp();
  QR_CO_ASSIGN_OR_RETURN(const Timestamp through, co_await await_feeds_(request));
  request = ErasureWithoutWait(options, parts_.env.clock(), report_loss);
  QR_CO_RETURN_IF_ERROR((co_await redact_(request)).status());
  co_return through;
}

// A witness has no cluster metadata, so it asks the first member that has.
Task<StatusOr<Timestamp>> Compaction::PrepareErasureElsewhere(const CompactionOptions& options,
                                                              ReportLoss report_loss) {
  proto::CompactionRequest request;
  request.set_kind(proto::CompactionRequest::PREPARE_ERASURE);
  request.set_blocked_timeout_ms(static_cast<uint64_t>(options.blocked_timeout / milliseconds(1)));
  request.set_force(options.force);
  for (const NodeId member : Members()) {
    if (member == parts_.self) continue;
    const StatusOr<std::string> bytes = co_await CallMember(
        rpc_, member, request.SerializeAsString(), 4 * (options.blocked_timeout + kSilenceMax));
    if (absl::IsNotFound(bytes.status())) continue;
    QR_CO_RETURN_IF_ERROR(Annotate(bytes.status(), StrCat("node ", member)));
    // An older program answers with an error in the message, and its cluster has no feeds.
    proto::NodeCompaction answer;
    if (!answer.ParseFromString(*bytes)) continue;
    for (const std::string& loss : answer.losses()) report_loss(loss);
    co_return Timestamp(answer.erased_through());
  }
  co_return Unavailable("no member with data has answered");
}

Task<void> Compaction::PrepareForWitness(CompactionOptions options, RpcEndpoint::Reply reply) {
  if (parts_.storage.is_witness()) co_return reply(NotFound("this node is a witness too"));
  proto::NodeCompaction answer;
  const ReportLoss report_loss = [&answer](std::string loss) {
    answer.add_losses(std::move(loss));
  };
  const StatusOr<Timestamp> through = co_await PrepareErasure(options, report_loss);
  if (!through.ok() && answer.losses().empty()) co_return reply(through.status());
  if (!through.ok()) {
    co_return reply(Annotate(through.status(), StrCat("after the erasure had destroyed ",
                                                      absl::StrJoin(answer.losses(), " and "))));
  }
  answer.set_erased_through(through->value());
  reply(answer.SerializeAsString());
}

Task<Status> Compaction::CollectFences(proto::CompactionRequest* request, Duration timeout) {
  request->set_kind(proto::CompactionRequest::FENCE);
  // A leader that waits for a transaction gives up first, and has the better message.
  const MonotonicTime deadline = parts_.env.clock().Now() + timeout + kSilenceMax;
  std::map<uint64_t, uint64_t> fences;
  while (true) {
    QR_CO_RETURN_IF_ERROR(co_await AskAll(*request));
    for (const proto::NodeCompaction& node : report_.nodes()) {
      for (const proto::GroupIndex& fence : node.fences())
        fences[fence.group()] = std::max(fences[fence.group()], fence.index());
    }
    std::optional<GroupId> missing;
    for (const Shard* const shard : AllShardsOf(parts_.shards)) {
      if (!fences.contains(shard->group().value())) missing = shard->group();
    }
    if (!missing) break;
    if (parts_.env.clock().Now() >= deadline)
      co_return Unavailable("group ", *missing, " has no working leader: see `quadraft status`");
    co_await Sleep(parts_.env.executor(), kMemberPollInterval);
  }
  for (const auto& [group, index] : fences) {
    proto::GroupIndex& fence = *request->add_fences();
    fence.set_group(group);
    fence.set_index(index);
  }
  co_return OkStatus();
}

Task<Status> Compaction::AskAll(const proto::CompactionRequest& request) {
  for (proto::NodeCompaction& row : *report_.mutable_nodes()) {
    const NodeId node(row.node());
    StatusOr<proto::NodeCompaction> answer = co_await Ask(node, request);
    if (answer.ok()) {
      row = *std::move(answer);
    } else {
      row.set_state(proto::COMPACTION_FAILED);
      row.set_error(std::string(Message(answer.status())));
    }
    row.set_node(node.value());
    if (row.state() == proto::COMPACTION_FAILED)
      co_return FailedPrecondition("node ", node, ": ", row.error());
  }
  co_return OkStatus();
}

Task<StatusOr<proto::NodeCompaction>> Compaction::Ask(NodeId node,
                                                      const proto::CompactionRequest& request) {
  if (node == parts_.self) co_return local_.Serve(request);
  const MonotonicTime deadline = parts_.env.clock().Now() + kSilenceMax;
  while (parts_.env.clock().Now() < deadline) {
    const StatusOr<std::string> bytes =
        co_await CallMember(rpc_, node, request.SerializeAsString());
    proto::NodeCompaction answer;
    if (bytes.ok() && answer.ParseFromString(*bytes)) co_return answer;
    if (absl::IsUnimplemented(bytes.status())) {
      co_return FailedPrecondition(
          "it runs an older program: upgrade it, run `quadraft upgrade finalize`, and restart each "
          "node to convert its store");
    }
    co_await Sleep(parts_.env.executor(), kMemberPollInterval);
  }
  co_return Unavailable("it has not answered for ", kSilenceMax / seconds(1),
                        " s: start it, or remove it from the cluster and destroy its disk");
}

}  // namespace quadraft::node
