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
  for (const RpcMethod method :
       {RpcMethod::kPromise, RpcMethod::kReadIndexes, RpcMethod::kReadIndexesAndTerms}) {
    parts_.rpc.HandleRepeatable(
        method, [this, method](NodeId from, std::string_view bytes, RpcEndpoint::Reply reply) {
          OnRequest(from, method, bytes, std::move(reply));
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
  Requests& requests = waiting_[snapshot != Timestamp{}];
  ++requests.readers;
  for (size_t i = 0; i < shards.size(); ++i) {
    Request& request = requests.by_leader[reader->answers[i].leader];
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
  const bool asks_for_terms = parts_.replicas.formats() >= replica::kWireVersionQuietMarks;
  for (auto& [stamped, requests] : std::exchange(waiting_, {})) {
    Request own = std::move(requests.by_leader[parts_.self]);
    requests.by_leader.erase(parts_.self);
    for (auto& [leader, request] : requests.by_leader) {
      // No reader may have to wait for a node that it does not need anyway.
      const bool confirms = asks_for_terms && request.readers == requests.readers;
      Send(leader, std::move(request), confirms ? TakeConfirmedBy(leader, &own) : Request());
    }
    if (!own.shards.empty()) Send(parts_.self, std::move(own), Request());
  }
}

ReadIndexes::Request ReadIndexes::TakeConfirmedBy(NodeId follower, Request* own) const {
  const replica::ReplicaHost& replicas = parts_.replicas;
  Request taken{own->snapshot, own->deadline};
  for (auto it = own->shards.begin(); it != own->shards.end();) {
    const auto shard = it++;
    const GroupId group = shard->second.first;
    if (replicas.is_leader(group) &&
        replicas.CommitConfirmedBy(group, follower, replicas.raft(group).term()))
      taken.shards.insert(own->shards.extract(shard));
  }
  return taken;
}

void ReadIndexes::SendApart(NodeId leader, const Request& shared) {
  for (const auto& shard : shared.shards)
    Send(leader, {shared.snapshot, shared.deadline, {shard}}, Request());
}

void ReadIndexes::Deliver(const Request& request, std::vector<LogIndex> indexes) {
  indexes.resize(request.shards.size());
  auto index = indexes.begin();
  for (const auto& [number, shard] : request.shards) {
    for (const Wanted& wanted : shard.second) wanted.reader->Set(wanted.position, *index);
    ++index;
  }
}

void ReadIndexes::CloseOwn(NodeId follower, const std::shared_ptr<const Request>& own,
                           std::string_view* answer) {
  std::vector<AskedShard> asked;
  for (const auto& [number, shard] : own->shards) {
    uint64_t term = 0;
    asked.push_back({shard.first, RaftTerm(GetVarint(answer, &term) ? term : 0)});
  }
  AnswerHere(follower, asked, own->snapshot, own->deadline,
             [own](std::vector<LogIndex> indexes) { Deliver(*own, std::move(indexes)); });
}

void ReadIndexes::Send(NodeId leader, Request request, Request own) {
  Executor& executor = parts_.env.executor();
  RpcMethod method = RpcMethod::kPromise;
  if (parts_.replicas.BothSpeak(leader, replica::kWireVersionElastic))
    method = RpcMethod::kReadIndexes;
  std::string bytes;
  std::shared_ptr<const Request> riding;
  if (!own.shards.empty()) {
    method = RpcMethod::kReadIndexesAndTerms;
    PutVarint(&bytes, own.shards.size());
    for (const auto& [number, shard] : own.shards) PutVarint(&bytes, shard.first.value());
    riding = std::make_shared<const Request>(std::move(own));
  }
  const bool has_terms = method != RpcMethod::kPromise;
  const auto sent = std::make_shared<const Request>(std::move(request));
  std::vector<AskedShard> asked;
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
    Deliver(*sent, std::move(indexes));
  };
  if (leader == parts_.self)
    return AnswerHere(leader, asked, sent->snapshot, sent->deadline, deliver);
  if (!has_terms && sent->snapshot == Timestamp{}) return deliver({});
  const Duration timeout =
      std::min(kRequestTimeout, Duration(sent->deadline - parts_.env.clock().Now()));
  auto receive = [this, alive = std::weak_ptr(alive_), leader, riding,
                  deliver](const StatusOr<std::string>& answer) {
    if (alive.expired()) return;
    std::string_view rest = answer.ok() ? *answer : std::string_view();
    if (riding != nullptr) CloseOwn(leader, riding, &rest);
    deliver(DecodePromisedIndexes(rest));
  };
  parts_.rpc.Call(leader, method, std::move(bytes), timeout, std::move(receive));
}

void ReadIndexes::OnRequest(NodeId from, RpcMethod method, std::string_view bytes,
                            RpcEndpoint::Reply reply) {
  const Shards& shards = parts_.shards;
  if (!shards.stamped())
    return reply(Unavailable("this node has not heard yet that the cluster is elastic"));
  const bool has_terms = method != RpcMethod::kPromise;
  uint64_t groups = 0, snapshot = 0, number = 0, term = 0;
  bool good = method != RpcMethod::kReadIndexesAndTerms || GetVarint(&bytes, &groups);
  std::string answer;
  for (; good && groups > 0; --groups) {
    good = GetVarint(&bytes, &number);
    PutVarint(&answer, parts_.replicas.FollowedTerm(GroupId(number), from).value());
  }
  good = good && GetVarint(&bytes, &snapshot);
  std::vector<AskedShard> asked;
  while (good && !bytes.empty()) {
    good = GetVarint(&bytes, &number) && (!has_terms || GetVarint(&bytes, &term));
    const std::optional<ShardRef> ref = shards.FromWireNumber(number);
    if (good && !ref && !has_terms) return reply(shards.WireNumberError(number));
    Shard* const shard = ref ? *shards.Find(*ref) : nullptr;
    if (shard != nullptr) shard->ExpectReaders();
    asked.push_back({shard != nullptr ? shard->group() : GroupId{}, RaftTerm(term)});
  }
  if (!good || asked.empty())
    return reply(DataLoss("the request for a promise could not be decoded"));
  AnswerHere(from, asked, Timestamp(snapshot), parts_.env.clock().Now() + kRequestTimeout,
             [reply = std::move(reply),
              answer = std::move(answer)](const std::vector<LogIndex>& indexes) mutable {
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
