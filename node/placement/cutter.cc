#include "node/placement/cutter.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "core/env/executor.h"
#include "core/placement/placer.h"
#include "node/base/parallel_steps.h"

namespace quadraft::node {
namespace {

using placement::ShardRow;
using StepRequest = proto::ReplicaStep;

StepRequest RequestOf(StepRequest::Kind kind, const ShardRow& source, const placement::Cut& cut) {
  StepRequest request;
  request.set_kind(kind);
  request.set_group(source.group.value());
  request.set_bucket(cut.bucket);
  request.set_attempt(cut.attempt);
  return request;
}

// Returns true if the decision waits until `voter` holds `source` frozen.
bool AwaitsFreeze(const placement::Cut& cut, const ShardRow& source, NodeId voter) {
  if (QR_MUTANT("child-has-one-copy") && cut.is_split()) return voter == source.voters.front();
  return !(QR_MUTANT("absorbed-before-all-froze") && source.id == cut.upper);
}

}  // namespace

// Drives one cut for as long as this node leads in one term.
class Cutter::Driver {
 public:
  static Task<void> Run(Cutter& cutter, uint64_t id) {
    Driver driver(cutter, id);
    co_await driver.Drive();
    cutter.driven_.erase(id);
    cutter.context_.wake_leader.Notify();
  }

 private:
  Driver(Cutter& cutter, uint64_t id)
      : cutter_(cutter),
        context_(cutter.context_),
        id_(id),
        term_(context_.system().term()),
        progress_(cutter.driven_[id]),
        advanced_at_(context_.Now()) {}

  // Copies the cut's rows. Returns false if the cut has ended, or this node no longer leads.
  bool Refresh() {
    if (!context_.LeadsIn(term_)) return false;
    sources_.clear();
    for (const ShardRow* row : placement::SourcesOf(id_, context_.shards.directory()))
      sources_.push_back(*row);
    if (sources_.empty()) return false;
    cut_ = sources_.front().cut.value_or(placement::Cut());
    return true;
  }

  Task<void> Drive() {
    Duration pause = kPauseMin;
    while (Refresh()) {
      const std::string_view stage = progress_.stage;
      const StatusOr<bool> advanced = co_await Advance();
      progress_.error = Message(advanced.status());
      if (advanced.ok()) advanced_at_ = context_.Now();
      if (!advanced.ok() && failure_.empty() && context_.Now() >= advanced_at_ + kStalledMax)
        failure_ = progress_.error;
      if (progress_.stage != stage) pause = kPauseMin;
      if (advanced.value_or(false)) continue;
      co_await Sleep(context_.env.executor(), pause);
      pause = std::min(2 * pause, kPauseMax);
    }
  }

  // Returns true if the next step can follow at once.
  Task<StatusOr<bool>> Advance() {
    if (cut_.thawing) return Thaw();
    if (cut_.attempt != 0) return Switch();
    if (cut_.cancelled || !failure_.empty()) return Drop();
    const auto moves = [](const ShardRow& row) { return row.move.has_value(); };
    if (std::ranges::any_of(sources_, moves) || sources_.front().voters != sources_.back().voters)
      return Align(std::ranges::any_of(sources_, moves));
    return Prepare();
  }

  // Brings the upper shard of a merge onto the nodes of the lower one, one replica at a time.
  Task<StatusOr<bool>> Align(bool moving) {
    progress_.stage = "moving";
    if (moving) co_return false;
    if (voters_before_move_ == sources_.back().voters) {
      failure_ = StrCat("the move of shard ", sources_.back().id, " was cancelled");
      co_return true;
    }
    QR_CO_RETURN_IF_ERROR(CheckVotersLive());
    auto begin = [this](placement::Directory& directory) {
      return placement::BeginAligningMove(id_, context_.UnixSeconds(), &directory);
    };
    QR_CO_RETURN_IF_ERROR(co_await context_.Edit(begin));
    voters_before_move_ = sources_.back().voters;
    co_return false;
  }

  Status CheckVotersLive() const {
    for (const ShardRow& source : sources_) {
      for (const NodeId voter : source.voters) {
        if (cutter_.reports_.IsOverdue(voter))
          return Unavailable("node ", voter, ", which holds shard ", source.id, ", is silent");
      }
    }
    return OkStatus();
  }

  // Does everything slow while the sources still serve, and then begins an attempt.
  Task<StatusOr<bool>> Prepare() {
    if (context_.Now() < next_attempt_at_) co_return false;
    progress_.stage = cut_.is_split() ? "counting" : "starting";
    for (const ShardRow& source : sources_) {
      const StepRequest request = RequestOf(StepRequest::PREPARE_CUT, source, cut_);
      QR_CO_ASSIGN_OR_RETURN(const auto reply, co_await cutter_.steps_.Send(source.id, request));
      progress_.share = reply.share_counted();
      if (!reply.ready()) co_return false;
    }
    ParallelSteps steps(context_.env, context_.tasks);
    for (const ShardRow& source : sources_) {
      for (const NodeId voter : source.voters)
        steps.Add(cutter_.steps_.SendTo(voter, RequestOf(StepRequest::FOLD, source, cut_)));
    }
    QR_CO_RETURN_IF_ERROR(co_await steps.Await(context_.Now() + kFreezeTimeout));
    auto begin = [this](placement::Directory& directory) {
      return placement::BeginAttempt(id_, &directory);
    };
    QR_CO_RETURN_IF_ERROR(co_await context_.Edit(begin));
    co_return true;
  }

  // Returns OK once every voter holds every source durably and frozen.
  Task<Status> FreezeSources() {
    const MonotonicTime deadline = context_.Now() + kFreezeTimeout;
    ParallelSteps steps(context_.env, context_.tasks);
    // A transaction that is prepared in one source may need a refusal in the other one's log.
    if (sources_.size() > 1) {
      for (const ShardRow& source : sources_)
        steps.Add(cutter_.steps_.Send(source.id, RequestOf(StepRequest::DRAIN, source, cut_)));
      QR_CO_RETURN_IF_ERROR(co_await steps.Await(deadline));
    }
    for (const ShardRow& source : sources_) {
      steps.Add(cutter_.steps_.Send(source.id, RequestOf(StepRequest::FREEZE, source, cut_)));
      for (const NodeId voter : source.voters) {
        if (!AwaitsFreeze(cut_, source, voter)) continue;
        steps.Add(cutter_.steps_.SendTo(voter, RequestOf(StepRequest::AWAIT_FROZEN, source, cut_)));
      }
    }
    co_return co_await steps.Await(deadline);
  }

  // Freezes the sources, and logs either the decision or that there will be none.
  Task<StatusOr<bool>> Switch() {
    progress_.stage = "switching";
    Status decided = co_await FreezeSources();
    if (decided.ok()) decided = co_await Decide();
    if (decided.ok()) co_return true;

    SIM_SOMETIMES(true, "cut-attempt-abandoned");
    if (++attempts_ >= kAttemptsMax) failure_ = Message(decided);
    // This fails if the decision was logged after all.
    auto abandon = [this](placement::Directory& directory) {
      return placement::AbandonAttempt(id_, cut_.attempt, &directory);
    };
    QR_CO_RETURN_IF_ERROR(co_await context_.Edit(abandon));
    context_.Log(StrCat(placement::DescribeCut(sources_.front()), " is put off, because ",
                        Message(decided)));
    co_return true;
  }

  Task<Status> Decide() {
    std::vector<ShardId> targets;
    auto decide = [&](placement::Directory& directory) -> Status {
      QR_RETURN_IF_ERROR(placement::DecideCut(id_, cut_.attempt, sources_.front().voters,
                                              context_.UnixSeconds(), &directory));
      for (ShardRow& row : directory.shards) {
        if (!row.origin || row.origin->cut != id_) continue;
        targets.push_back(row.id);
        if (QR_MUTANT("newest-configuration-copied"))
          row.configuration_index = sources_.back().configuration_index;
      }
      return OkStatus();
    };
    QR_CO_RETURN_IF_ERROR(co_await context_.Edit(decide));
    SIM_SOMETIMES(cut_.is_split(), "shard-split");
    SIM_SOMETIMES(!cut_.is_split(), "shards-merged");
    End(std::move(targets));
    co_return OkStatus();
  }

  // One source without a leader must not keep the other frozen, so both are asked at once.
  Task<StatusOr<bool>> Thaw() {
    progress_.stage = "thawing";
    ParallelSteps steps(context_.env, context_.tasks);
    for (const ShardRow& source : sources_)
      steps.Add(cutter_.steps_.Send(source.id, RequestOf(StepRequest::THAW, source, cut_)));
    QR_CO_RETURN_IF_ERROR(co_await steps.Await(context_.Now() + kStalledMax));
    auto end = [this](placement::Directory& directory) {
      return placement::EndAttempt(id_, cut_.attempt, &directory);
    };
    QR_CO_RETURN_IF_ERROR(co_await context_.Edit(end));
    next_attempt_at_ = context_.Now() + kAttemptPause;
    co_return true;
  }

  Task<StatusOr<bool>> Drop() {
    auto drop = [this](placement::Directory& directory) {
      return placement::DropCut(id_, &directory);
    };
    QR_CO_RETURN_IF_ERROR(co_await context_.Edit(drop));
    End({});
    co_return true;
  }

  // A cut without targets has failed or was cancelled.
  void End(std::vector<ShardId> targets) {
    const bool done = !targets.empty();
    if (done || cut_.cancelled) failure_.clear();
    std::string outcome = done ? " is done" : " is cancelled";
    if (!failure_.empty()) outcome = StrCat(" has failed, because ", failure_);
    context_.Log(StrCat(placement::DescribeCut(sources_.front()), outcome));
    if (cutter_.ended_.size() == kEndedMax) cutter_.ended_.pop_front();
    cutter_.ended_.push_back(
        {sources_.front().id, cut_, done, std::move(targets), failure_, context_.UnixSeconds()});
  }

  Cutter& cutter_;
  PlacementContext& context_;
  const uint64_t id_;
  const RaftTerm term_;
  Progress& progress_;
  // These two are as of the last Refresh.
  std::vector<ShardRow> sources_;
  placement::Cut cut_;
  MonotonicTime advanced_at_, next_attempt_at_;
  int attempts_ = 0;
  // The upper shard's voters when this driver last began a move.
  std::vector<NodeId> voters_before_move_;
  // If this is not empty, the cut is dropped as soon as its sources have thawed.
  std::string failure_;
};

void Cutter::DriveAll() {
  std::vector<uint64_t> fresh;
  for (const ShardRow& row : context_.shards.directory().shards) {
    if (row.cut && driven_.try_emplace(row.cut->id).second) fresh.push_back(row.cut->id);
  }
  for (const uint64_t id : fresh) context_.tasks.Spawn(Driver::Run(*this, id));
}

Cutter::Progress Cutter::ProgressOf(uint64_t cut) const {
  const auto found = driven_.find(cut);
  return found == driven_.end() ? Progress() : found->second;
}

}  // namespace quadraft::node
