#include "node/txn/read_indexes.h"

#include <algorithm>
#include <optional>
#include <string>

#include "core/base/bytes.h"
#include "core/base/mutant.h"
#include "core/base/task_group.h"

namespace quadraft::node {
namespace {

std::vector<LogIndex> DecodePromisedIndexes(std::string_view answer) {
  std::string copy;
  if (QR_MUTANT("read-indexes-from-freed-memory")) {
    copy.append(answer);
    answer = copy;
    // A short string has no buffer to free, so only an answer for many shards shows the bug.
    if (copy.size() > std::string().capacity()) {
      copy.clear();
      copy.shrink_to_fit();
    }
  }
  std::vector<LogIndex> indexes;
  for (uint64_t index = 0; GetVarint(&answer, &index);) indexes.emplace_back(index);
  return indexes;
}

// The answer of this node for several shards.
struct ClosedShards {
  ClosedShards(size_t shards, absl::AnyInvocable<void(std::vector<LogIndex>)> reply)
      : indexes(shards), done(std::move(reply)) {}

  std::vector<LogIndex> indexes;
  absl::AnyInvocable<void(std::vector<LogIndex>)> done;
  TaskGroup closings;
};

// `leader` is null for a shard that has gone.
Task<void> CloseShard(ShardLeader* leader, Timestamp snapshot, MonotonicTime deadline,
                      std::optional<LogIndex> confirmed, std::shared_ptr<ClosedShards> all,
                      size_t position) {
  if (leader != nullptr) {
    const StatusOr<LogIndex> index = co_await leader->CloseTimestamp(snapshot, deadline, confirmed);
    all->indexes[position] = index.value_or(LogIndex{});
  }
  if (all->closings.Finish()) all->done(std::move(all->indexes));
}

}  // namespace

struct ReadIndexes::Reader {
  struct Answer {
    NodeId leader;
    std::optional<LogIndex> index;
  };

  // A shard that was asked twice counts with its first answer.
  void Set(size_t position, LogIndex index) {
    if (answers[position].index) return;
    answers[position].index = index;
    questions.Finish();
  }

  std::vector<Answer> answers;
  TaskGroup questions;
};

ReadIndexes::ReadIndexes(Parts parts, std::function<ShardLeader*(GroupId)> leader_of)
    : parts_(parts), leader_of_(std::move(leader_of)) {
  for (const RpcMethod method : {RpcMethod::kPromise, RpcMethod::kReadIndexes}) {
    parts_.rpc.Handle(
        method, [this, method](NodeId from, std::string_view bytes, RpcEndpoint::Reply reply) {
          OnRequest(from, bytes, method == RpcMethod::kReadIndexes, std::move(reply));
        });
  }
}

Task<StatusOr<std::vector<LogIndex>>> ReadIndexes::Ask(std::vector<ShardRef> shards,
                                                       Timestamp snapshot, MonotonicTime deadline) {
  std::vector<LogIndex> indexes;
  if (shards.empty()) co_return indexes;
  const auto reader = std::make_shared<Reader>();
  for (const ShardRef ref : shards) {
    QR_CO_ASSIGN_OR_RETURN(const Shard* const shard, parts_.shards.Find(ref));
    const std::optional<NodeId> leader = shard->leader();
    if (!leader) {
      shard->DoubtLeader();
      co_return Unavailable("shard ", ref.id, " has no leader now");
    }
    reader->answers.push_back({*leader});
  }
  if (waiting_.empty()) {
    parts_.env.executor().Post([this, alive = std::weak_ptr(alive_)] {
      if (!alive.expired()) SendWaiting();
    });
  }
  reader->questions.Add(shards.size());
  for (size_t i = 0; i < shards.size(); ++i) {
    Request& request = waiting_[{reader->answers[i].leader, snapshot != Timestamp{}}];
    request.snapshot = std::max(request.snapshot, snapshot);
    request.deadline = std::max(request.deadline, deadline);
    if (std::exchange(request.last_reader, reader.get()) != reader.get()) ++request.readers;
    auto& [group, wanted] = request.shards[parts_.shards.WireNumberOf(shards[i])];
    group = (*parts_.shards.Find(shards[i]))->group();
    wanted.push_back({reader, i});
  }
  co_await reader->questions.Wait();
  Status status;
  for (size_t i = 0; i < shards.size(); ++i) {
    if (indexes.emplace_back(*reader->answers[i].index) != LogIndex{}) continue;
    status.Update(Unavailable("node ", reader->answers[i].leader, " could not answer for shard ",
                              shards[i].id, ", which it led"));
    if (const auto shard = parts_.shards.Find(shards[i]); shard.ok()) (*shard)->DoubtLeader();
  }
  if (!status.ok()) co_return status;
  co_return indexes;
}

void ReadIndexes::SendWaiting() {
  for (auto& [to, request] : std::exchange(waiting_, {})) Send(to.first, std::move(request));
}

void ReadIndexes::SendApart(NodeId leader, const Request& shared) {
  for (const auto& shard : shared.shards) Send(leader, {shared.snapshot, shared.deadline, {shard}});
}

void ReadIndexes::Send(NodeId leader, Request request) {
  Executor& executor = parts_.env.executor();
  const bool has_terms = parts_.replicas.BothSpeak(leader, replica::kWireVersionElastic);
  const auto sent = std::make_shared<const Request>(std::move(request));
  std::vector<AskedShard> asked;
  std::string bytes;
  PutVarint(&bytes, sent->snapshot.value());
  TimerId apart;
  for (const auto& [number, shard] : sent->shards) {
    asked.push_back({shard.first, parts_.replicas.FollowedTerm(shard.first, leader)});
    PutVarint(&bytes, number);
    if (has_terms) PutVarint(&bytes, asked.back().followed.value());
    if (apart != TimerId{} || shard.second.size() >= sent->readers) continue;
    apart = executor.RunAfter(kSharedWaitMax, [this, alive = std::weak_ptr(alive_), leader, sent] {
      if (!alive.expired()) SendApart(leader, *sent);
    });
  }
  auto deliver = [&executor, sent, apart](std::vector<LogIndex> indexes) {
    if (apart != TimerId{}) executor.Cancel(apart);
    indexes.resize(sent->shards.size());
    auto index = indexes.begin();
    for (const auto& [number, shard] : sent->shards) {
      for (const Wanted& wanted : shard.second) wanted.reader->Set(wanted.position, *index);
      ++index;
    }
  };
  if (leader == parts_.self)
    return AnswerHere(leader, asked, sent->snapshot, sent->deadline, deliver);
  if (!has_terms && sent->snapshot == Timestamp{}) return deliver({});
  const Duration timeout =
      std::min(kRequestTimeout, Duration(sent->deadline - parts_.env.clock().Now()));
  parts_.rpc.Call(leader, has_terms ? RpcMethod::kReadIndexes : RpcMethod::kPromise,
                  std::move(bytes), timeout, [deliver](const StatusOr<std::string>& answer) {
                    deliver(answer.ok() ? DecodePromisedIndexes(*answer) : std::vector<LogIndex>());
                  });
}

void ReadIndexes::OnRequest(NodeId from, std::string_view bytes, bool has_terms,
                            RpcEndpoint::Reply reply) {
  const Shards& shards = parts_.shards;
  if (!shards.stamped())
    return reply(Unavailable("this node has not heard yet that the cluster is elastic"));
  uint64_t snapshot = 0, number = 0, term = 0;
  std::vector<AskedShard> asked;
  bool good = GetVarint(&bytes, &snapshot);
  while (good && !bytes.empty()) {
    good = GetVarint(&bytes, &number) && (!has_terms || GetVarint(&bytes, &term));
    const std::optional<ShardRef> ref = shards.FromWireNumber(number);
    if (good && !ref && !has_terms) return reply(shards.WireNumberError(number));
    asked.push_back({ref ? (*shards.Find(*ref))->group() : GroupId{}, RaftTerm(term)});
  }
  if (!good || asked.empty())
    return reply(DataLoss("the request for a promise could not be decoded"));
  AnswerHere(from, asked, Timestamp(snapshot), parts_.env.clock().Now() + kRequestTimeout,
             [reply = std::move(reply)](const std::vector<LogIndex>& indexes) mutable {
               std::string answer;
               for (const LogIndex index : indexes) PutVarint(&answer, index.value());
               reply(std::move(answer));
             });
}

void ReadIndexes::AnswerHere(NodeId from, const std::vector<AskedShard>& shards, Timestamp snapshot,
                             MonotonicTime deadline, Done done) {
  const auto all = std::make_shared<ClosedShards>(shards.size(), std::move(done));
  // A shard may close without a wait, so all are counted before the first one starts.
  all->closings.Add(shards.size());
  for (size_t i = 0; i < shards.size(); ++i) {
    const auto confirmed =
        parts_.replicas.CommitConfirmedBy(shards[i].group, from, shards[i].followed);
    parts_.tasks.Spawn(
        CloseShard(leader_of_(shards[i].group), snapshot, deadline, confirmed, all, i));
  }
}

}  // namespace quadraft::node
