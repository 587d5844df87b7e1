#include "core/txn/testing/cluster.h"

#include <algorithm>

#include "core/base/check.h"

namespace quadraft::txn {
namespace {

constexpr int kRoundsMax = 20;

char ShardOf(const std::string& quad) { return static_cast<char>(quad[0] - 'a' + 'A'); }
BucketRange RangeOf(char shard) {
  return {static_cast<uint32_t>(shard - 'A'), static_cast<uint32_t>(shard - 'A') + 1};
}
char LetterOf(const BucketRange& range) { return static_cast<char>('A' + range.begin); }

Prepare PartOf(char shard, const std::vector<std::string>& reads,
               const std::vector<std::string>& writes) {
  Prepare part{.range = RangeOf(shard)};
  for (const std::string& quad : reads) {
    if (ShardOf(quad) == shard) part.reads.push_back({.subject = rdf::Term::Iri(quad)});
  }
  WriteSet set;
  for (const std::string& quad : writes) {
    if (ShardOf(quad) == shard)
      set.inserts.push_back({rdf::Term::Iri(quad), rdf::Term::Iri("p"), rdf::Term::Iri("o"), {}});
  }
  if (!set.empty()) part.writes = EncodeWriteSet(set);
  QR_CHECK(part.SetLocks().ok());
  return part;
}

std::string Describe(const TransactionFact& fact) {
  return StrCat(NameOf(fact.status),
                fact.timestamp == Timestamp{} ? "" : StrCat(" at ", fact.timestamp));
}

std::string Describe(const ShardRequest& request) {
  switch (request.kind) {
    case ShardRequest::Kind::kPrepare:
      return "prepare";
    case ShardRequest::Kind::kConfirm:
      return StrCat("confirm up to ", request.timestamp);
    case ShardRequest::Kind::kInquire:
      return "what is it";
    case ShardRequest::Kind::kDecide:
      return request.commit ? StrCat("commit at ", request.timestamp) : "abort";
    case ShardRequest::Kind::kSettle:
      return "all have it";
  }
  return "";
}

}  // namespace

std::string Cluster::Message::Describe() const {
  const std::string link = StrCat(from, "->", to, " ");
  if (const auto* request = std::get_if<ShardRequest>(&body)) return link + txn::Describe(*request);
  const auto& answer = std::get<ShardAnswer>(body);
  static constexpr std::string_view kNames[] = {"", "", "conflict", "confirmed", "noted"};
  return link + (answer.kind == ShardAnswer::Kind::kLog
                     ? txn::Describe(answer.fact)
                     : std::string(kNames[static_cast<size_t>(answer.kind)]));
}

Cluster::Cluster(int shards) : shards_(static_cast<size_t>(shards)) {}

Timestamp Cluster::Grant() { return highest_ = highest_.Next(); }

std::string Cluster::ValueAt(const Shard& on, const std::string& quad,
                             std::optional<Timestamp> snapshot) const {
  std::string value = "nothing";
  const auto rows = on.rows.find(quad);
  if (rows == on.rows.end()) return value;
  for (const Row& row : rows->second) {
    if (!snapshot || row.timestamp <= *snapshot) value = row.writer;
  }
  return value;
}

bool Cluster::Changed(const Shard& on, const std::vector<ReadPattern>& reads, Timestamp after,
                      std::optional<Timestamp> up_to) const {
  for (const ReadPattern& pattern : reads) {
    const auto rows = on.rows.find(pattern.subject->value);
    if (rows == on.rows.end()) continue;
    for (const Row& row : rows->second) {
      if (row.timestamp > after && (!up_to || row.timestamp <= *up_to)) return true;
    }
  }
  return false;
}

void Cluster::Begin(const PlanText& plan) {
  const Timestamp grant = Grant();
  // In one statement, compilers differ in whether they add the entry before they count the entries.
  TransactionId& id = ids_[plan.name];
  id = {.first_grant = grant, .snapshot = grant, .number = ids_.size() + 1};
  Say(plan.name, " begins, grant ", grant);
  Snapshot(plan.reads);
  std::vector<Prepare> prepares, confirms;
  std::optional<BucketRange> anchor;
  for (size_t i = 0; i < shards_.size(); ++i) {
    Prepare part = PartOf(static_cast<char>('A' + i), plan.reads, plan.writes);
    if (!part.writes.empty() && !anchor) anchor = part.range;
    if (!part.writes.empty() || (plan.mode == CommitMode::kParallel && !part.reads.empty())) {
      prepares.push_back(std::move(part));
    } else if (!part.reads.empty()) {
      confirms.push_back(std::move(part));
    }
  }
  machines_[plan.name].coordinator.emplace(TransactionPlan::Make(
      ids_[plan.name], plan.mode, *anchor, std::move(prepares), std::move(confirms)));
  Send(plan.name, {});
}

void Cluster::Snapshot(const std::vector<std::string>& quads) {
  for (const std::string& quad : quads) {
    Shard& on = shard(ShardOf(quad));
    const Timestamp snapshot = highest_;
    on.leader.Promise(snapshot);
    ReplicaRead read(PartOf(ShardOf(quad), {quad}, {}).locks, snapshot);
    const auto blocker = read.WaitsFor(on.table);
    Say(quad, " at ", snapshot, ": ",
        blocker ? StrCat("waits for ", FormatTransactionId(*blocker))
                : ValueAt(on, quad, snapshot));
  }
}

void Cluster::Read(const std::string& quad) {
  Shard& on = shard(ShardOf(quad));
  const auto locks = PartOf(ShardOf(quad), {quad}, {}).locks;
  on.leader.BeginLatest(locks);
  const auto blocker = ReplicaRead(locks, std::nullopt).WaitsFor(on.table);
  Say(quad, ": ",
      blocker ? StrCat("waits for ", FormatTransactionId(*blocker))
              : ValueAt(on, quad, std::nullopt));
}

void Cluster::Write(const std::string& name, const std::string& quad) {
  const char letter = ShardOf(quad);
  Shard& on = shard(letter);
  const Timestamp grant = Grant();
  const auto locks = PartOf(letter, {}, {quad}).locks;
  if (on.leader.MustWait(on.table, *locks)) return Say(name, " waits at ", letter);
  const Participant::Ticket ticket = on.leader.Latch(locks);
  std::optional<Timestamp> timestamp = on.leader.Stamp(on.table, ticket, grant);
  if (!timestamp) {
    on.leader.Asked();
    on.leader.Granted(Grant());
    timestamp = on.leader.Stamp(on.table, ticket, grant);
  }
  on.leader.Proposed(ticket, LogIndex{++on.applied});
  on.rows[quad].push_back({*timestamp, name});
  on.table.Wrote(*timestamp);
  on.leader.Ended(ticket);
  Say(name, " writes ", quad, " at ", *timestamp);
}

void Cluster::Send(const std::string& machine, const std::vector<ShardRequest>& asked_before) {
  for (const ShardRequest& request : machines_.at(machine).Requests()) {
    const bool asked =
        std::any_of(asked_before.begin(), asked_before.end(), [&](const ShardRequest& before) {
          return before.kind == request.kind && before.to == request.to;
        });
    if (!asked) bag.push_back({machine, std::string(1, LetterOf(request.to)), request});
  }
}

void Cluster::Resend(const std::string& machine) {
  if (machines_.contains(machine)) Send(machine, {});
}

void Cluster::GiveUp(const std::string& transaction) {
  machines_.at(transaction).coordinator->GiveUp();
  Send(transaction, {});
}

void Cluster::Die(const std::string& machine) {
  machines_.erase(machine);
  std::erase_if(bag, [&](const Message& message) { return message.to == machine; });
}

void Cluster::Recover(const std::string& transaction, char letter) {
  const auto prepare = shard(letter).table.FindPrepared(ids_.at(transaction));
  if (prepare == nullptr) return Say(letter, " has no prepare of ", transaction);
  const std::string machine = StrCat(transaction, "@", letter);
  if (machines_.contains(machine)) return;
  machines_[machine].recovery.emplace(prepare->head);
  Send(machine, {});
}

void Cluster::ChangeLeader(char letter) {
  shard(letter).leader = Participant();
  shard(letter).waiting.clear();
}

void Cluster::Forget(Timestamp oldest_grant) {
  for (size_t i = 0; i < shards_.size(); ++i) {
    const auto forget = shards_[i].leader.TakeForget(shards_[i].table, oldest_grant);
    if (forget) Apply(static_cast<char>('A' + i), *forget, 0);
  }
}

void Cluster::Deliver(size_t message) {
  const Message delivered = bag.at(message);
  bag.erase(bag.begin() + static_cast<int64_t>(message));
  Say("deliver ", delivered.Describe());
  if (std::holds_alternative<ShardAnswer>(delivered.body))
    return Hear(delivered.to, std::get<ShardAnswer>(delivered.body));
  Handle(delivered.to[0], delivered, true);
  HandleWaiting(delivered.to[0]);
}

void Cluster::Handle(char letter, const Message& message, bool first_time) {
  Shard& on = shard(letter);
  const auto& request = std::get<ShardRequest>(message.body);
  const auto changed = [&](const std::vector<ReadPattern>& reads, Timestamp after,
                           std::optional<Timestamp> up_to) {
    return Changed(on, reads, after, up_to);
  };
  Participant::Step step = on.leader.Handle(on.table, request, changed);
  if (on.leader.wants_grant()) {
    on.leader.Asked();
    const Timestamp grant = Grant();
    on.leader.Granted(grant);
    Say("  ", letter, " asks for a grant: ", grant);
    step = on.leader.Handle(on.table, request, changed);
  }
  if (step.propose) {
    on.leader.Proposed(step.ticket, LogIndex{++on.applied});
    Apply(letter, *step.propose, step.ticket);
    step = on.leader.Handle(on.table, request, changed);
  }
  if (step.answer) {
    bag.push_back({message.to, message.from, *step.answer});
  } else {
    if (first_time) Say("  it waits");
    on.waiting.push_back(message);
  }
}

void Cluster::Apply(char letter, const TransactionEntry& entry, Participant::Ticket ticket) {
  Shard& on = shard(letter);
  // Through its encoding, as in a log.
  const StatusOr<TransactionEntry> logged = DecodeTransactionEntry(EncodeTransactionEntry(entry));
  QR_CHECK(logged.ok()) << ToString(logged.status());
  const TransactionTable::Applied applied = on.table.Apply(*logged);
  if (ticket != 0) on.leader.Ended(ticket);
  static constexpr std::string_view kNames[] = {"a prepare", "a decision", "a refusal",
                                                "what is old"};
  Say("  ", letter, " logs ", kNames[entry.index()],
      entry.index() == 3 ? "" : StrCat(": ", txn::Describe(applied.fact)));
  if (applied.commit == nullptr || applied.commit->writes.empty()) return;
  const StatusOr<WriteSet> writes = DecodeWriteSet(applied.commit->writes);
  for (const rdf::Quad& quad : writes->inserts)
    on.rows[quad.subject.value].push_back(
        {applied.fact.timestamp, FormatTransactionId(applied.commit->head.id)});
}

void Cluster::HandleWaiting(char letter) {
  for (const Message& message : std::exchange(shard(letter).waiting, {}))
    Handle(letter, message, false);
}

void Cluster::Hear(const std::string& name, const ShardAnswer& answer) {
  const auto found = machines_.find(name);
  if (found == machines_.end()) return;
  Machine& machine = found->second;
  const std::vector<ShardRequest> before = machine.Requests();
  machine.coordinator ? machine.coordinator->Receive(answer) : machine.recovery->Receive(answer);
  if (machine.coordinator && !told_.contains(name)) {
    const TransactionFact outcome = machine.coordinator->outcome();
    if (outcome.status == TransactionStatus::kForgotten) {
      told_[name] = "outcome unknown";
    } else if (outcome.decided()) {
      told_[name] =
          outcome.status == TransactionStatus::kCommitted ? txn::Describe(outcome) : "aborted";
    }
    if (told_.contains(name)) Say("  ", name, " is answered: ", told_[name]);
  }
  Send(name, before);
}

void Cluster::Settle() {
  for (int round = 0; round < kRoundsMax; ++round) {
    while (!bag.empty()) Deliver(0);
    std::vector<std::string> open;
    for (const auto& [name, machine] : machines_) {
      if (!machine.done()) open.push_back(name);
    }
    for (const std::string& name : open) Resend(name);
    for (const auto& [name, id] : ids_) {
      for (size_t i = 0; i < shards_.size(); ++i) {
        if (open.empty() && shards_[i].table.FindPrepared(id) != nullptr)
          Recover(name, static_cast<char>('A' + i));
      }
    }
    if (bag.empty()) return;
  }
  Say("NOT SETTLED after ", kRoundsMax, " rounds");
}

std::string Cluster::Outcome(const std::string& transaction) const {
  const auto told = told_.find(transaction);
  return told == told_.end() ? "not answered" : told->second;
}

std::string Cluster::Disagreement(const std::string& transaction) const {
  bool committed = false, aborted = false, prepared = false;
  for (const Shard& on : shards_) {
    const TransactionStatus status = on.table.Find(ids_.at(transaction)).status;
    committed |= status == TransactionStatus::kCommitted;
    aborted |= status == TransactionStatus::kAborted || status == TransactionStatus::kRefused;
    prepared |= status == TransactionStatus::kPrepared;
  }
  const std::string outcome = Outcome(transaction);
  if (committed && aborted) return "committed here and aborted there";
  if (prepared) return "locks are left";
  if ((committed && outcome == "aborted") || (aborted && outcome.starts_with("committed")))
    return "its client was told otherwise";
  return {};
}

std::string Cluster::Describe() const {
  std::string text;
  for (size_t i = 0; i < shards_.size(); ++i) {
    const Shard& on = shards_[i];
    StrAppend(&text, static_cast<char>('A' + i), ": last=", on.table.summary().last,
              " resolved=", on.table.resolved(), " read_floor=", on.leader.read_floor());
    for (const auto& [name, id] : ids_)
      StrAppend(&text, " ", name, "=", NameOf(on.table.Find(id).status));
    text += "\n";
  }
  return text;
}

}  // namespace quadraft::txn
