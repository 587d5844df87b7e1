#include "node/shard/sessions.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"

namespace quadraft::node {
namespace {

constexpr auto kPayloadFormat = static_cast<uint32_t>(PayloadFormat::kTripleTerms);
constexpr Duration kDescribeTimeout = seconds(2);  // Of one member.

std::string_view NameOf(PayloadFormat format) {
  return format == PayloadFormat::kTripleTerms ? "triple terms" : "sessions";
}

}  // namespace

txn::SessionCommand Sessions::Decoded(const proto::SessionRequest& request) {
  txn::SessionCommand command;
  command.kind = static_cast<txn::SessionCommand::Kind>(request.kind());
  command.session = {LogIndex{request.number()}, request.key()};
  command.sequence = request.sequence();
  command.kept_from = request.kept_from();
  command.fingerprint = request.fingerprint();
  if (request.kind() == proto::SessionRequest::ENROL) command.buckets = {request.first_bucket(), request.end_bucket()};
  return command;
}

Sessions::Sessions(Env& env, NodeId self, GroupId group, const replica::ReplicaHost& replicas,
                   const store::GraphState& state, RpcEndpoint& rpc, const SessionOptions& options)
    : env_(env),
      self_(self),
      group_(group),
      replicas_(replicas),
      state_(state),
      rpc_(rpc),
      options_(options),
      random_(env.random("session/key")) {
  if (!options_.known) return;
  rpc_.Handle(RpcMethod::kDescribe, [](NodeId, std::string_view, RpcEndpoint::Reply reply) {
    proto::Description description;
    description.set_payload_format(kPayloadFormat);
    reply(description.SerializeAsString());
  });
}

uint64_t Sessions::TimeMs() {
  const RaftTerm term = replicas_.raft(group_).term();
  const MonotonicTime now = env_.clock().Now();
  if (term != term_) {
    term_ = term;
    base_ = now;
    base_ms_ = state_.sessions().summary().clock_ms;
  }
  // From 1, so that a table with a session in it is never that of before.
  return std::max<uint64_t>(1, base_ms_ + static_cast<uint64_t>((now - base_) / milliseconds(1)));
}

txn::SessionCommand Sessions::CommandOf(const proto::SessionRequest& request) {
  txn::SessionCommand command = Decoded(request);
  command.time_ms = TimeMs();
  if (command.kind == txn::SessionCommand::Kind::kRegister) {
    command.session = {LogIndex{}, random_.Next()};
    command.timeout_ms = static_cast<uint64_t>(options_.timeout / milliseconds(1));
    command.sessions_max = std::max<size_t>(options_.sessions_max, 1);
  }
  return command;
}

void Sessions::SetTime(std::string* command) {
  if (command->empty()) return;
  auto decoded = txn::DecodeSessionCommand(*command);
  if (!decoded.ok()) return;
  decoded->time_ms = TimeMs();
  *command = txn::EncodeSessionCommand(*decoded);
}

std::optional<txn::SessionResult> Sessions::KnownAnswer(const proto::SessionRequest& update) const {
  return state_.sessions().KnownAnswer(Decoded(update), state_.applied_index());
}

std::optional<txn::SessionResult> Sessions::FreshAnswer(const txn::SessionCommand& update) const {
  const bool waits_for_log = QR_MUTANT("unknown-session-commits");
  return state_.sessions().KnownAnswer(
      update, waits_for_log ? state_.applied_index() : update.session.index);
}

std::optional<std::string> Sessions::ExpiryEntry(const txn::SessionId& session) {
  txn::SessionCommand command;
  command.time_ms = TimeMs();
  if (!state_.sessions().ExpiresBy(session, command.time_ms)) return std::nullopt;
  // No session has this key, so the entry closes none. The real key would also close a session
  // that an earlier entry has used in the meantime.
  command.kind = txn::SessionCommand::Kind::kClose;
  command.session = {session.index, ~session.key};
  return txn::EncodeSessionCommand(command);
}

proto::MutationResponse Sessions::ResponseOf(const txn::SessionCommand& command, const txn::SessionResult& result) {
  proto::MutationResponse response;
  response.set_log_index(result.outcome.index.value());
  response.set_inserted(result.outcome.inserted);
  response.set_deleted(result.outcome.deleted);
  response.set_session_verdict(static_cast<uint32_t>(result.verdict));
  response.set_code(result.outcome.code);
  response.set_message(result.outcome.message);
  response.set_kept_from(result.kept_from);
  response.set_session_row(result.row);
  if (command.kind != txn::SessionCommand::Kind::kRegister) return response;
  response.set_session_key(command.session.key);
  response.set_session_timeout_ms(command.timeout_ms);
  return response;
}

std::optional<txn::SessionResult> Sessions::KnownResultIn(const proto::MutationResponse& response) {
  if (response.session_verdict() == 0) return std::nullopt;
  return txn::SessionResult{.verdict = static_cast<txn::SessionVerdict>(response.session_verdict()),
                            .kept_from = response.kept_from(),
                            .outcome = {.index = LogIndex(response.log_index()),
                                        .code = response.code(),
                                        .inserted = response.inserted(),
                                        .deleted = response.deleted(),
                                        .message = response.message()}};
}

// Whether the state has entries of that format already.
StatusOr<bool> Sessions::IsInUse(PayloadFormat format) const {
  if (format == PayloadFormat::kSessions) return state_.sessions().summary() != txn::SessionSummary{};
  // The last triple term may have been deleted. Every program that reads these formats knows them.
  if (replicas_.formats() >= replica::kWireVersionRecords) return true;
  const auto scan = state_.LatestView()->Scan({store::Permutation::kOspg, {}});
  QR_RETURN_IF_ERROR(scan->SeekTo({store::MakeTermId(store::IdTag::kTriple, 0)}));
  store::ColumnBatch batch;
  QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
  return rows > 0 && store::TagOf(batch.columns[0][0]) == store::IdTag::kTriple;
}

Task<Status> Sessions::CheckMembers(PayloadFormat format, MonotonicTime deadline) {
  const auto needed = static_cast<uint32_t>(format);
  const raft::NodeSet members = replicas_.raft(group_).configuration().Members();
  const auto knows = [&](NodeId node) { return node == self_ || formats_[node] >= needed; };
  if (std::all_of(members.begin(), members.end(), knows)) co_return OkStatus();
  QR_CO_ASSIGN_OR_RETURN(const bool in_use, IsInUse(format));
  if (in_use) co_return OkStatus();
  for (const NodeId node : members) {
    if (knows(node)) continue;
    const Duration left = std::min(kDescribeTimeout, Duration(deadline - env_.clock().Now()));
    if (left <= Duration(0)) co_return Unavailable("nothing was done: there was no time to ask node ", node);
    const auto answer = co_await Callback<StatusOr<std::string>>([&](auto done) {
      rpc_.Call(node, RpcMethod::kDescribe, {}, left, std::move(done));
    });
    proto::Description description;
    const bool older = absl::IsUnimplemented(answer.status()) ||
                       (answer.ok() && (!description.ParseFromString(*answer) || description.payload_format() < needed));
    if (older) {
      co_return FailedPrecondition("node ", node, " runs a release that predates ", NameOf(format), ": upgrade it first");
    }
    if (!answer.ok()) {
      SIM_SOMETIMES(true, "session-gate-closed");
      co_return Unavailable("nothing was done: before a cluster's first ", NameOf(format).substr(0, NameOf(format).size() - 1),
                            " every member must say that it knows them, and node ", node, " did not answer (", answer.status().message(), "); start it or remove it");
    }
    formats_[node] = description.payload_format();
  }
  co_return OkStatus();
}

}  // namespace quadraft::node
