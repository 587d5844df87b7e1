#include "node/placement/repartitioner.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "core/base/sim_points.h"
#include "core/placement/partitioner_records.h"
#include "core/placement/repartitions.h"
#include "node/base/parallel_steps.h"
#include "node/txn/oracle.h"

namespace quadraft::node {
namespace {

store::ContentSum ContentInReply(const proto::ReplicaStepReply& reply) {
  return {{reply.digest_high(), reply.digest_low()}, reply.quads()};
}

// Among many shards some step nearly always fails once, which must not abandon the attempt.
Task<Status> InsistOnStep(PlacementContext& context, ReplicaSteps& steps, ShardId shard,
                          proto::ReplicaStep step, MonotonicTime deadline) {
  while (true) {
    const Status sent = (co_await steps.Send(shard, step)).status();
    if (sent.ok() || context.Now() + PlacementContext::kRetryDelay >= deadline) co_return sent;
    co_await Sleep(context.env.executor(), PlacementContext::kRetryDelay);
  }
}

}  // namespace

// Drives one change for as long as this node leads in one term.
class Repartitioner::Driver {
 public:
  Driver(Repartitioner& owner, uint64_t id)
      : context_(owner.context_),
        reports_(owner.reports_),
        steps_(owner.steps_),
        id_(id),
        term_(context_.system().term()) {}

  uint64_t id() const { return id_; }
  const Progress& progress() const { return progress_; }

  // Takes the next step of the directory's change, and returns the pause after it.
  Task<StatusOr<Duration>> Drive() {
    change_ = *context_.shards.directory().repartition;
    sources_ = context_.shards.directory().shards;
    const Progress before = progress_;
    const StatusOr<bool> advanced = co_await Advance();
    const bool has_copied = progress_.share > before.share;
    NoteFailure(advanced, has_copied);
    if (progress_.stage != before.stage) pause_ = kPauseMin;
    if (!advanced.ok() && !has_copied) co_return advanced.status();
    if (advanced.value_or(false)) co_return Duration(0);
    co_return std::exchange(pause_, std::min(2 * pause_, kPauseMax));
  }

 private:
  using Step = proto::ReplicaStep;
  using Row = placement::ShardRow;

  static constexpr Duration kFailureShownAfter = seconds(1);

  // What the driver knows about the copy of one source.
  struct Copy {
    // The voters take turns whenever one has failed.
    size_t failures = 0;
    std::set<NodeId> without_versions;
    proto::ReplicaStepReply last;
  };

  // Operators see a failure once it has lasted, and then until the change advances.
  void NoteFailure(const StatusOr<bool>& advanced, bool has_copied) {
    if (advanced.value_or(false) || has_copied) {
      advanced_at_ = context_.Now();
      progress_.error.clear();
    } else if (!advanced.ok() && context_.Now() >= advanced_at_ + kFailureShownAfter) {
      progress_.error = Message(advanced.status());
    }
  }

  // Returns true if the next step can follow at once.
  Task<StatusOr<bool>> Advance() {
    if (change_.thawing) return Thaw();
    if (change_.cancelled) return Drop();
    if (std::string why = WhyHopeless(); !why.empty()) return Cancel(std::move(why));
    if (change_.attempt != 0) return Switch();
    return change_.base ? CopyAll() : ChooseBase();
  }

  bool IsDead(NodeId node) const {
    return reports_.LivenessOf(node) == placement::Liveness::kDead ||
           !context_.system().configuration().IsMember(node);
  }

  // Returns why the change cannot end, or an empty string.
  std::string WhyHopeless() {
    if (!context_.shards.CheckServesData().ok()) return "a backup is being restored";
    for (const Row& target : change_.targets) {
      for (const NodeId voter : target.voters) {
        const proto::PlacementReport* const report = reports_.Of(voter);
        if (report != nullptr && report->disk_total_bytes() != 0 && report->disk_free_bytes() == 0)
          return StrCat("the disk of node ", voter, " is nearly full");
        if (IsDead(voter)) return StrCat("node ", voter, ", which has a new shard, is lost");
      }
    }
    for (const Row& source : sources_) {
      const std::set<NodeId>& lacking = copies_[source.group].without_versions;
      const auto is_useless = [&](NodeId node) { return lacking.contains(node) || IsDead(node); };
      if (!lacking.empty() && std::ranges::all_of(source.voters, is_useless))
        return StrCat("no replica of shard ", source.id, " has kept the versions that it needs");
    }
    return "";
  }

  Step StepFor(Step::Kind kind, const Row& row) const {
    Step step;
    step.set_kind(kind);
    step.set_group(row.group.value());
    step.set_change(id_);
    step.set_attempt(change_.attempt);
    return step;
  }

  Task<Status> AskOldestKept(NodeId voter, Step step, std::vector<Timestamp>* answers) {
    QR_CO_ASSIGN_OR_RETURN(const auto reply, co_await steps_.SendTo(voter, std::move(step)));
    answers->emplace_back(reply.oldest_kept());
    co_return OkStatus();
  }

  // A replica that knows of the change drops no further version. The base is one that most replicas
  // of each source have, so no reader loses history, and a copy can go on at another replica.
  Task<StatusOr<bool>> ChooseBase() {
    std::vector<std::vector<Timestamp>> answers(sources_.size());
    ParallelSteps questions(context_.env, context_.tasks);
    for (size_t i = 0; i < sources_.size(); ++i) {
      for (const NodeId voter : sources_[i].voters) {
        if (reports_.IsOverdue(voter)) continue;
        questions.Add(AskOldestKept(voter, StepFor(Step::OLDEST_KEPT, sources_[i]), &answers[i]));
      }
    }
    const Status asked = co_await questions.AwaitAll(PlacementContext::kCallTimeout);
    Timestamp base;
    for (size_t i = 0; i < sources_.size(); ++i) {
      const size_t majority = sources_[i].voters.size() / 2 + 1;
      if (answers[i].size() < majority) {
        co_return Unavailable("most replicas of shard ", sources_[i].id, " do not answer",
                              asked.ok() ? "" : ": ", Message(asked));
      }
      std::ranges::sort(answers[i]);
      base = std::max(base, answers[i][majority - 1]);
    }
    auto set = [this, base](placement::Directory& directory) {
      return placement::SetRepartitionBase(id_, base, &directory);
    };
    QR_CO_RETURN_IF_ERROR(co_await context_.Edit(set));
    co_return true;
  }

  Task<Status> AskCopier(const Row& source, Timestamp until) {
    Copy& copy = copies_[source.group];
    copy.last.set_ready(false);
    std::vector<NodeId> voters = source.voters;
    std::erase_if(voters, [this](NodeId node) { return reports_.IsOverdue(node); });
    if (voters.empty()) co_return Unavailable("all nodes of shard ", source.id, " are silent");
    const NodeId node = voters[(source.id.value() + copy.failures) % voters.size()];
    Step step = StepFor(Step::COPY, source);
    step.set_until(until.value());
    const StatusOr<proto::ReplicaStepReply> reply = co_await steps_.SendTo(node, std::move(step));
    if (absl::IsFailedPrecondition(reply.status())) copy.without_versions.insert(node);
    if (reply.ok()) copy.last = *reply;
    if (!reply.ok()) ++copy.failures;
    co_return Annotate(reply.status(), StrCat("the copy of shard ", source.id, " on node ", node));
  }

  // Returns true if all copies have caught up, or are sealed at `until`.
  Task<StatusOr<bool>> AskCopiers(Timestamp until) {
    ParallelSteps questions(context_.env, context_.tasks);
    for (const Row& source : sources_) questions.Add(AskCopier(source, until));
    QR_CO_RETURN_IF_ERROR(co_await questions.AwaitAll(PlacementContext::kCallTimeout));
    co_return std::ranges::all_of(
        sources_, [this](const Row& source) { return copies_[source.group].last.ready(); });
  }

  Task<StatusOr<bool>> CopyAll() {
    progress_.stage = "copying";
    const StatusOr<bool> ready = co_await AskCopiers(Timestamp());
    double shares = 0;
    for (const Row& source : sources_) shares += copies_[source.group].last.share_counted();
    progress_.share = std::max(progress_.share, shares / static_cast<double>(sources_.size()));
    QR_CO_RETURN_IF_ERROR(ready.status());
    if (!*ready || context_.Now() < next_attempt_at_) co_return false;
    // A source without a leader, or a target with a late voter, would keep all frozen in vain.
    ParallelSteps questions(context_.env, context_.tasks);
    for (const Row& row : sources_) questions.Add(steps_.Send(row.id, StepFor(Step::INSPECT, row)));
    for (const Row& row : change_.targets)
      questions.Add(steps_.Send(row.id, StepFor(Step::IMPORT, row)));
    QR_CO_RETURN_IF_ERROR(co_await questions.AwaitAll(PlacementContext::kCallTimeout));
    auto begin = [this](placement::Directory& directory) {
      return placement::BeginRepartitionAttempt(id_, &directory);
    };
    QR_CO_RETURN_IF_ERROR(co_await context_.Edit(begin));
    co_return true;
  }

  // The steps refer to nothing of this object, so they may outlast the wait.
  Task<Status> SendToSources(Step::Kind kind, MonotonicTime deadline) {
    ParallelSteps steps(context_.env, context_.tasks);
    for (const Row& source : sources_)
      steps.Add(InsistOnStep(context_, steps_, source.id, StepFor(kind, source), deadline));
    co_return co_await steps.Await(deadline);
  }

  bool IsAttemptOpen() const {
    const std::optional<placement::Repartition>& now = context_.shards.directory().repartition;
    return context_.LeadsIn(term_) && now && now->attempt == change_.attempt && !now->thawing;
  }

  // Returns the timestamp of the seals, once all sources are frozen and have sent them.
  Task<StatusOr<Timestamp>> FreezeAndSeal(MonotonicTime deadline) {
    // A transaction that is prepared in one source may need a refusal in another one's log.
    QR_CO_RETURN_IF_ERROR(co_await SendToSources(Step::DRAIN, deadline));
    QR_CO_RETURN_IF_ERROR(co_await SendToSources(Step::FREEZE, deadline));
    QR_CO_ASSIGN_OR_RETURN(const Timestamp at,
                           co_await context_.oracle.AllocateTimestamp(deadline));
    // This node is the oracle. While it leads, no other driver has let a source thaw before `at`.
    StatusOr<bool> sealed = false;
    while (IsAttemptOpen() && context_.Now() < deadline) {
      sealed = co_await AskCopiers(at);
      if (sealed.value_or(false)) co_return at;
      co_await Sleep(context_.env.executor(), kPauseMin);
    }
    QR_CO_RETURN_IF_ERROR(sealed.status());
    // The next attempt asks other replicas.
    ShardId late;
    for (const Row& source : sources_) {
      Copy& copy = copies_[source.group];
      if (copy.last.ready()) continue;
      ++copy.failures;
      late = source.id;
    }
    co_return Unavailable("the last changes of shard ", late, " were not copied in time");
  }

  Task<Status> AskTarget(const Row& target, LogIndex* filled_at, store::ContentSum* sum) {
    QR_CO_ASSIGN_OR_RETURN(const auto reply,
                           co_await steps_.Send(target.id, StepFor(Step::IMPORT, target)));
    if (reply.seals() != sources_.size())
      co_return Unavailable("new shard ", target.id, " lacks the last changes of a shard");
    *filled_at = LogIndex(reply.applied());
    sum->Add(ContentInReply(reply));
    co_return OkStatus();
  }

  // Returns DataLoss if the targets together do not have the quads of the sources.
  Task<Status> Decide(Timestamp at) {
    placement::Seals seals{change_.attempt, at, std::vector<LogIndex>(change_.targets.size())};
    store::ContentSum copied, frozen;
    ParallelSteps questions(context_.env, context_.tasks);
    for (size_t i = 0; i < change_.targets.size(); ++i)
      questions.Add(AskTarget(change_.targets[i], &seals.filled_at[i], &copied));
    QR_CO_RETURN_IF_ERROR(co_await questions.AwaitAll(PlacementContext::kCallTimeout));
    for (const Row& source : sources_) frozen.Add(ContentInReply(copies_[source.group].last));
    if (copied != frozen) {
      co_return DataLoss(kCopyDiffers, ": it has ", copied.quads, " quads in place of ",
                         frozen.quads, ", or another digest");
    }
    std::vector<txn::RecordChange> removals;
    auto decide = [&](placement::Directory& directory) {
      removals = placement::RemovalOfPartitioner(directory.generation, context_.records());
      return placement::DecideRepartition(id_, seals, context_.UnixSeconds(), &directory);
    };
    co_return co_await context_.Edit(decide, &removals);
  }

  // Freezes the sources, and logs either the decision or that there will be none.
  Task<StatusOr<bool>> Switch() {
    progress_.stage = "switching";
    const MonotonicTime begun = context_.Now();
    const Duration extra = milliseconds(500) * static_cast<int64_t>(progress_.abandoned_attempts);
    const StatusOr<Timestamp> sealed =
        co_await FreezeAndSeal(begun + std::min(kFreezeTimeout + extra, kFreezeTimeoutMax));
    Status decided = sealed.status();
    if (decided.ok()) decided = co_await Decide(*sealed);
    SIM_SOMETIMES(decided.ok(), "partitioner-changed");
    if (decided.ok()) {
      Log(StrCat("is done, and requests have waited for ",
                 (context_.Now() - begun) / milliseconds(1), " ms"));
      co_return true;
    }
    if (Message(decided).starts_with(kCopyDiffers)) co_return co_await Cancel(Message(decided));
    SIM_SOMETIMES(true, "repartition-attempt-abandoned");
    // This fails if the decision was logged after all.
    auto abandon = [this](placement::Directory& directory) {
      return placement::AbandonRepartitionAttempt(id_, change_.attempt, &directory);
    };
    QR_CO_RETURN_IF_ERROR(co_await context_.Edit(abandon));
    ++progress_.abandoned_attempts;
    Log(StrCat("is put off, because ", Message(decided)));
    co_return true;
  }

  // One source without a leader must not keep the others frozen, so all are asked at once.
  Task<StatusOr<bool>> Thaw() {
    progress_.stage = "thawing";
    QR_CO_RETURN_IF_ERROR(co_await SendToSources(Step::THAW, context_.Now() + kFreezeTimeoutMax));
    auto end = [this](placement::Directory& directory) {
      return placement::EndRepartitionAttempt(id_, change_.attempt, &directory);
    };
    QR_CO_RETURN_IF_ERROR(co_await context_.Edit(end));
    next_attempt_at_ = context_.Now() + attempt_pause_;
    attempt_pause_ = std::min(2 * attempt_pause_, kAttemptPauseMax);
    co_return true;
  }

  Task<StatusOr<bool>> Cancel(std::string why) {
    auto cancel = [&](placement::Directory& directory) -> Status {
      if (!directory.repartition || directory.repartition->id != id_) return OkStatus();
      return placement::CancelRepartition(why, &directory);
    };
    QR_CO_RETURN_IF_ERROR(co_await context_.Edit(cancel));
    co_return true;
  }

  Task<StatusOr<bool>> Drop() {
    const std::vector<txn::RecordChange> removals =
        placement::RemovalOfPartitioner(change_.generation(), context_.records());
    auto drop = [this](placement::Directory& directory) {
      return placement::DropRepartition(id_, context_.UnixSeconds(), &directory);
    };
    QR_CO_RETURN_IF_ERROR(co_await context_.Edit(drop, &removals));
    if (change_.error.empty()) {
      Log("is cancelled");
    } else {
      Log(StrCat("has failed, because ", change_.error), LogLevel::kWarning);
    }
    co_return true;
  }

  void Log(std::string_view what, LogLevel level = LogLevel::kInfo) const {
    context_.env.Log(level, StrCat("placement: change ", id_, " of the partitioner ", what));
  }

  PlacementContext& context_;
  PlacementReports& reports_;
  ReplicaSteps& steps_;
  Progress progress_;
  const uint64_t id_;
  const RaftTerm term_;
  // These two are as of the start of the step.
  placement::Repartition change_;
  std::vector<Row> sources_;
  std::map<GroupId, Copy> copies_;
  MonotonicTime next_attempt_at_;
  MonotonicTime advanced_at_ = context_.Now();
  Duration pause_ = kPauseMin, attempt_pause_ = kAttemptPause;
};

Repartitioner::Repartitioner(PlacementContext& context, PlacementReports& reports,
                             ReplicaSteps& steps)
    : context_(context),
      reports_(reports),
      steps_(steps),
      job_(context.jobs.Add(
          {.name = "repartition",
           .what = "changes the partitioner",
           .wanted = [this] { return context_.shards.directory().repartition.has_value(); },
           .step = [this](JobRun& run) { return Step(run); },
           .retry_min = kPauseMin,
           .retry_max = kPauseMax})) {}

Task<StatusOr<Duration>> Repartitioner::Step(JobRun& run) {
  // By the reports of an earlier term, all nodes may look dead.
  reports_.FollowTerm();
  const uint64_t id = context_.shards.directory().repartition->id;
  auto& driver = run.State<std::optional<Driver>>();
  if (!driver || driver->id() != id) driver.emplace(*this, id);
  return driver->Drive();
}

Repartitioner::Progress Repartitioner::progress() const {
  const JobRun* const run = job_.Find();
  const auto* const driver = run == nullptr ? nullptr : run->FindState<std::optional<Driver>>();
  return driver == nullptr ? Progress() : (*driver)->progress();
}

}  // namespace quadraft::node
