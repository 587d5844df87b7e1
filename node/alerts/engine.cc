#include "node/alerts/engine.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "node/alerts/notifications.h"

namespace quadraft::alerts {
namespace {

uint64_t FingerprintOfUnsaved(const proto::AlertPollAnswer& answer) {
  uint64_t fingerprint = 0;
  for (const std::string& alert : answer.unsaved()) fingerprint = Fingerprint64(alert, fingerprint);
  return fingerprint;
}

// Nobody while any node knows a leader. Else the node that stands in already, before nodes with the
// records, before those with higher numbers.
std::optional<NodeId> StandInAmong(const Answers& answers) {
  std::set<std::tuple<bool, bool, NodeId>> ranked;
  for (const auto& [node, answer] : answers) {
    if (answer.knows_leader()) return std::nullopt;
    ranked.emplace(!answer.evaluates(), answer.witness(), node);
  }
  return std::get<NodeId>(*ranked.begin());
}

void AddMarks(const store::GraphState& state, proto::AlertPollAnswer::Marks* out) {
  std::vector<store::DigestMark> marks = state.digest_marks().All();
  if (marks.empty()) marks.push_back({state.applied_index(), state.whole_content().digest});
  for (const store::DigestMark& mark : marks) {
    out->add_indexes(mark.index.value());
    out->add_digests(mark.digest.low);
  }
}

}  // namespace

Engine::Engine(NodeParts parts, std::shared_ptr<const Config> config)
    : parts_(std::move(parts)),
      config_(std::move(config)),
      notifiers_(parts_.env, board_,
                 {.may_tell =
                      [this](const Alert& alert) {
                        return evaluates() &&
                               (alert.resolved() ||
                                SilenceOf(silences(), alert.labels, NowMs(parts_.env)).empty());
                      },
                  .on_told = [this] { parts_.tasks.Spawn(Save()); },
                  .may_renew = [this] { return evaluates(); }}) {
  parts_.rpc.Handle(node::RpcMethod::kAlertPoll,
                    [this](NodeId, std::string_view bytes, node::RpcEndpoint::Reply reply) {
                      proto::AlertPoll poll;
                      if (!poll.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
                        return reply(DataLoss("the poll cannot be decoded"));
                      Answer(poll, std::move(reply));
                    });
}

// A witness that leads does not count, because it has no records.
std::optional<NodeId> Engine::Leader() const {
  // Unlike Shard::leader, the status of a learner does not name a leader that has long been silent.
  const replica::GroupStatus status = parts_.replicas.status(parts_.shards.system().group());
  if (status.leader == NodeId{} || status.configuration.IsWitness(status.leader))
    return std::nullopt;
  return status.leader;
}

std::optional<NodeId> Engine::evaluator() const { return Leader() ? Leader() : stand_in_; }

bool Engine::MayHave(Role role, RaftTerm term) const {
  if (role == Role::kLeader || role == Role::kUnreadyLeader)
    return Leader() == parts_.self && parts_.shards.system().term() == term;
  return role == Role::kStandIn && !Leader();
}

bool Engine::evaluates() const { return MayHave(role_, term_); }

Engine::Role Engine::WantedRole() {
  leaderless_rounds_ = Leader() ? 0 : std::min(leaderless_rounds_ + 1, kLeaderlessRounds);
  if (Leader() == parts_.self) return Role::kLeader;
  const replica::GroupStatus status = parts_.replicas.status(parts_.shards.system().group());
  const bool member = !status.removed && status.configuration.Members().Contains(parts_.self);
  return member && leaderless_rounds_ == kLeaderlessRounds ? Role::kStandIn : Role::kNone;
}

void Engine::StepDown() {
  role_ = Role::kNone;
  board_.DropSaved();
}

void Engine::TakeOffice(Role role, RaftTerm term) {
  StepDown();
  const Board::Alerts unsaved = board_.alerts();
  board_.Clear();
  for (Alert& alert : SavedAlerts(records(), parts_.cluster)) board_.Restore(std::move(alert));
  for (const auto& [id, alert] : unsaved) board_.Merge(alert);
  role_ = role;
  term_ = term;
  digests_ = {};
  saving_ = OkStatus();
}

void Engine::Answer(const proto::AlertPoll& poll, node::RpcEndpoint::Reply reply) {
  if (!evaluates() || (role_ == Role::kStandIn && poll.from_leader())) StepDown();
  proto::AlertPollAnswer answer;
  answer.set_knows_leader(Leader().has_value());
  answer.set_evaluates(evaluates());
  answer.set_witness(parts_.shards.system().is_witness());
  for (size_t i = 0; i < parts_.shards.size() && !answer.witness(); ++i) {
    const std::optional<GroupId> group = parts_.shards.WireGroupOf(parts_.shards[i]);
    // A shard that is named by its position needs an entry even if this node lacks its data.
    if (group && !parts_.shards[i].holds_data()) continue;
    auto* const marks = answer.add_shards();
    if (!parts_.shards[i].holds_data()) continue;
    AddMarks(parts_.shards[i].state(), marks);
    if (group) marks->set_group(group->value());
  }
  if (role_ == Role::kNone) {
    for (const auto& [id, alert] : board_.alerts()) answer.add_unsaved(alert.Encode());
    if (FingerprintOfUnsaved(answer) == poll.taken()) {
      answer.clear_unsaved();
      board_.Clear();
    }
  }
  const auto bytes = std::make_shared<std::string>();
  parts_.env.executor().Offload(
      [bytes, poll, self = parts_.self, answer = std::move(answer),
       ranges = RangesFor(parts_.history, poll)]() mutable {
        AddSamples(ranges, &answer);
        WithholdSamples(poll, self, &answer);
        *bytes = answer.SerializeAsString();
      },
      [bytes, reply = std::move(reply)]() mutable { reply(std::move(*bytes)); });
}

Task<std::shared_ptr<Engine::Polled>> Engine::Poll(proto::AlertPoll poll) {
  const auto polled = std::make_shared<Polled>();
  raft::NodeSet members =
      parts_.replicas.raft(parts_.shards.system().group()).configuration().Members();
  members.Insert(parts_.self);
  Callback<bool> all([&](auto done) {
    const auto finish = std::make_shared<Callback<bool>::Done>(std::move(done));
    for (const NodeId member : members) {
      auto take = [polled, finish, member, count = members.size()](StatusOr<std::string> bytes) {
        polled->up[member] = bytes.ok() || absl::IsUnimplemented(bytes.status());
        if (proto::AlertPollAnswer answer; bytes.ok() && answer.ParseFromString(*bytes))
          polled->answers[member] = std::move(answer);
        if (polled->up.size() == count) (*finish)(true);
      };
      poll.set_taken(taken_[member]);
      if (member == parts_.self) {
        Answer(poll, std::move(take));
      } else {
        parts_.rpc.Call(member, node::RpcMethod::kAlertPoll, poll.SerializeAsString(), kPollTimeout,
                        std::move(take));
      }
    }
  });
  co_await all;
  co_return polled;
}

Task<Evaluation> Engine::Evaluate(std::shared_ptr<const Config> config,
                                  std::shared_ptr<Polled> polled, int64_t now_ms) {
  if (up_.Begin(WallTime{now_ms * 1000})) {
    for (const auto& [member, up] : polled->up)
      up_.Add("up", "gauge", promql::LabelsText({{"instance", InstanceOf(member)}}), up ? 1 : 0);
  }
  const auto needed = config->needs.find("up");
  const milliseconds back((needed == config->needs.end() ? 0 : needed->second) + 2 * kIntervalMs);
  const auto evaluation = std::make_shared<Evaluation>();
  Closure work = [evaluation, config, polled, now_ms, up = up_.Range(back, {}),
                  cluster = parts_.cluster] {
    *evaluation = EvaluateRules(config->rules, polled->answers, up, now_ms, {{"cluster", cluster}});
  };
  co_await RunOffloaded(parts_.env.executor(), std::move(work));
  co_return std::move(*evaluation);
}

void Engine::TakeOverUnsaved(const Answers& answers) {
  for (const auto& [member, answer] : answers) {
    if (member == parts_.self) continue;
    taken_[member] = FingerprintOfUnsaved(answer);
    for (const std::string& bytes : answer.unsaved()) {
      if (const StatusOr<Alert> alert = Alert::Decode(bytes); alert.ok()) board_.Merge(*alert);
    }
  }
}

// Nothing is known of a member that does not answer, so its alerts stay as they are. An evaluator
// that does not see all also leaves those that a leader has saved.
void Engine::UpdateBoard(const Polled& polled, bool sees_all) {
  std::set<std::string, std::less<>> silent;
  for (const auto& [member, up] : polled.up) {
    if (!up) silent.insert(InstanceOf(member));
  }
  const Board::Changes changes = board_.Update(
      last_.config->rules, last_.evaluation.findings, last_.at_ms, [&](const Alert& alert) {
        return silent.contains(promql::ValueOf(alert.labels, "instance")) ||
               (!sees_all && records().Find(StrCat(kAlertRecords, IdOf(alert.labels))) != nullptr);
      });
  last_.without_room = changes.without_room;
  for (const Alert& alert : changes.fired_or_resolved)
    parts_.env.Log(alert.resolved() ? LogLevel::kInfo : LogLevel::kWarning,
                   "alert " + TitleOf(alert));
}

Task<void> Engine::Round() {
  Role role = WantedRole();
  if (role != Role::kLeader) unready_rounds_ = 0;
  const RaftTerm term = parts_.shards.system().term();
  if (role != Role::kStandIn) stand_in_.reset();
  if (role == Role::kNone) co_return StepDown();
  if (role == Role::kLeader) {
    // Only then do its records hold all that its predecessor has saved.
    const Status ready =
        co_await parts_.shards.system().WaitUntilReady(parts_.env.clock().Now() + kPollTimeout);
    unready_rounds_ = ready.ok() ? 0 : std::min(unready_rounds_ + 1, kLeaderlessRounds);
    if (!ready.ok() && (unready_rounds_ < kLeaderlessRounds || !MayHave(role, term))) co_return;
    if (!ready.ok()) role = Role::kUnreadyLeader;
  }
  const int64_t now_ms = NowMs(parts_.env) / kIntervalMs * kIntervalMs;
  const std::shared_ptr<const Config> config = config_;
  proto::AlertPoll poll = PollFor(config->needs);
  AddNodeRules(config->rules, now_ms, &poll);
  poll.set_from_leader(role != Role::kStandIn);
  const std::shared_ptr<Polled> polled = co_await Poll(std::move(poll));
  if (role == Role::kStandIn) {
    stand_in_ = StandInAmong(polled->answers);
    if (stand_in_ != parts_.self) co_return StepDown();
  }
  Evaluation evaluation = co_await Evaluate(config, polled, now_ms);
  if (!MayHave(role, term)) co_return StepDown();

  const bool new_in_office = role != role_ || !evaluates();
  if (new_in_office) TakeOffice(role, term);
  TakeOverUnsaved(polled->answers);
  digests_.Compare(parts_.self, polled->answers);
  last_ = {.at_ms = now_ms, .config = config, .evaluation = std::move(evaluation)};
  // A new leader's last sample may lack the metrics that only leaders have.
  UpdateBoard(*polled, /*sees_all=*/role == Role::kLeader && !new_in_office);
  notifiers_.Wake(config);
  parts_.tasks.Spawn(Save());
}

Task<void> Engine::Save() {
  if (std::exchange(saves_, true)) co_return;
  while (evaluates() && !stands_in()) {
    const Saving saving = NextSaving(board_, silences(), records(), NowMs(parts_.env));
    if (saving.changes.empty()) {
      saving_ = OkStatus();
      break;
    }
    saving_ = co_await parts_.records.ChangeAsLeader(saving.changes,
                                                     parts_.env.clock().Now() + kSaveTimeout);
    if (!saving_.ok()) break;  // The next round tries again.
    for (const auto& [id, revision] : saving.revisions) board_.NoteSaved(id, revision);
  }
  saves_ = false;
}

}  // namespace quadraft::alerts
