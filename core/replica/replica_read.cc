// Linearizable reads: those that arrive together share one question to the leader; lost questions
// and refusals are asked again, of whoever leads by then, until read_timeout. Once a quorum has answered, a read waits for nothing but
// its place in the log to be applied here, until its own deadline.
#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "core/base/unavailable_here.h"
#include "core/replica/replica.h"

namespace quadraft::replica {

Status Replica::WitnessHasNoData() const {
  NodeId other = raft_.leader();
  for (const NodeId node : raft_.configuration().voters()) {
    if (other != NodeId{} && !raft_.configuration().IsWitness(other)) break;
    other = node;
  }
  return UnavailableHere("node ", shared_.self, " is a witness and holds no data: ask node ", other);
}

void Replica::ReadBarrier(ReadCallback done, MonotonicTime deadline) {
  ++counters_.reads;
  ++pending_reads_;
  if (state_machine_->witness() && !QR_MUTANT("witness-serves-reads")) {
    return CompleteRead(std::move(done), WitnessHasNoData());
  }
  if (pending_reads_ > shared_.options.pending_reads_max) {
    return CompleteRead(std::move(done), ResourceExhausted("group ", group_, ": ",
                                                           pending_reads_ - 1, " reads wait"));
  }
  deadline = std::min(deadline, shared_.env.clock().Now() + shared_.options.read_patience);
  reads_expire_at_ = std::min(reads_expire_at_, deadline);
  new_reads_.push_back({std::move(done), deadline});
}

// The age of what is here, by a clock that may be slow.
void Replica::ReadStale(MonotonicTime now, Duration bound, ReadCallback done, MonotonicTime deadline) {
  const Duration age = now - fresh_at_;
  const bool known = fresh_at_ != MonotonicTime{} &&
                     age <= raft::LocalBound(bound, shared_.options.raft.clock_drift_ppm_max);
  if (!known && !(QR_MUTANT("stale-bound-ignored") && fresh_at_ != MonotonicTime{})) {
    return ReadBarrier(std::move(done), deadline);
  }
  if (age > bound / 2 && !renewing_) {
    renewing_ = true;
    SIM_SOMETIMES(true, "freshness-renewed");
    ReadBarrier([this](const Status&) { renewing_ = false; }, MonotonicTime::max());
  }
  ++counters_.reads;
  ++counters_.stale_reads;
  ++pending_reads_;
  CompleteRead(std::move(done), OkStatus());
}

// What a node has when it starts, or is about to get in a snapshot, says nothing of how far the others are: it asks as a read does.
void Replica::CheckCaughtUp() {
  if (caught_up_ || checking_ || receiver_ != nullptr || raft_.leader() == NodeId{} || state_machine_->witness()) return;
  checking_ = true;
  ReadBarrier(
      [this](const Status& status) {
        checking_ = false;
        caught_up_ = status.ok() && receiver_ == nullptr;
      },
      MonotonicTime::max());
}

MonotonicTime Replica::Expire(std::vector<PendingRead>* reads, MonotonicTime now, absl::FunctionRef<Status()> why) {
  MonotonicTime next = MonotonicTime::max();
  for (PendingRead& read : *reads) {
    if (now >= read.deadline) {
      SIM_SOMETIMES(true, "read-timed-out");
      CompleteRead(std::exchange(read.done, nullptr), why());
    } else {
      next = std::min(next, read.deadline);
    }
  }
  std::erase_if(*reads, [](const PendingRead& read) { return !read.done; });
  return next;
}

void Replica::ExpireReads(MonotonicTime now) {
  if (now < reads_expire_at_) return;
  const auto unconfirmed = [this] { return Unavailable("group ", group_, ": no quorum confirmed the read in time"); };
  reads_expire_at_ = Expire(&new_reads_, now, unconfirmed);
  for (ReadQuestion& question : questions_) reads_expire_at_ = std::min(reads_expire_at_, Expire(&question.reads, now, unconfirmed));
  std::erase_if(questions_, [](const ReadQuestion& question) { return question.reads.empty(); });
  for (auto& [index, confirmed] : confirmed_reads_) {
    const auto unapplied = [&, wait_for = index] {
      return Unavailable("group ", group_, ": not applied yet: what was committed before the read ends at entry ", wait_for,
                         ", and this node has applied up to ", applied_);
    };
    reads_expire_at_ = std::min(reads_expire_at_, Expire(&confirmed.reads, now, unapplied));
  }
  std::erase_if(confirmed_reads_, [](const auto& entry) { return entry.second.reads.empty(); });
}

MonotonicTime Replica::NextReadDeadline() const {
  MonotonicTime deadline = reads_expire_at_;
  for (const ReadQuestion& question : questions_) deadline = std::min({deadline, question.deadline, question.next_attempt});
  return deadline;
}

void Replica::AskReads(MonotonicTime now) {
  const Options& options = shared_.options;
  CheckCaughtUp();
  ExpireReads(now);
  if (!new_reads_.empty() && questions_.size() < options.read_questions_max) {
    questions_.push_back({.reads = std::exchange(new_reads_, {}),
                          .deadline = now + options.read_timeout,
                          .next_attempt = now});
  }
  const NodeId leader = raft_.leader();
  const bool new_leader = leader != asked_leader_ && leader != NodeId{};
  if (leader != NodeId{}) asked_leader_ = leader;
  for (auto question = questions_.begin(); question != questions_.end();) {
    if (now >= question->deadline) {
      SIM_SOMETIMES(true, "read-timed-out");
      for (PendingRead& read : question->reads) {
        CompleteRead(std::move(read.done),
                     Unavailable("group ", group_, ": no quorum confirmed the read in time"));
      }
      question = questions_.erase(question);
      continue;
    }
    const bool waited = now + options.read_attempt_timeout / 2 >= question->next_attempt;
    if (now >= question->next_attempt || new_leader || (waited && SIM_MAYBE("read-asked-again"))) {
      SIM_SOMETIMES(now > question->next_attempt, "read-index-retried");
      question->id = next_read_id_++;
      question->asked_at = now;
      question->next_attempt = now + options.read_attempt_timeout;
      raft_.ReadIndex(now, question->id);
    }
    ++question;
  }
}

void Replica::OnReadResult(const raft::ReadResult& result) {
  const auto question = std::find_if(questions_.begin(), questions_.end(),
                                     [&](const ReadQuestion& one) { return one.id == result.id; });
  if (question == questions_.end()) return;
  if (!result.ok) {
    question->id = 0;
    // All that are refused meanwhile ask again together: one timer, one batch.
    const MonotonicTime now = shared_.env.clock().Now();
    if (reads_retry_at_ <= now) reads_retry_at_ = now + shared_.options.read_retry_delay;
    question->next_attempt = reads_retry_at_;
    return;
  }
  ConfirmedReads& confirmed = confirmed_reads_[result.index];
  confirmed.asked_at = std::max(confirmed.asked_at, question->asked_at);
  std::move(question->reads.begin(), question->reads.end(), std::back_inserter(confirmed.reads));
  questions_.erase(question);
}

void Replica::AnswerReads() {
  while (!confirmed_reads_.empty()) {
    auto& [index, confirmed] = *confirmed_reads_.begin();
    if (index > applied_ && !QR_MUTANT("read-before-applied")) break;
    fresh_at_ = std::max(fresh_at_, QR_MUTANT("stale-age-from-answer")
                                        ? shared_.env.clock().Now()
                                        : confirmed.asked_at);
    for (PendingRead& read : confirmed.reads) CompleteRead(std::move(read.done), OkStatus());
    confirmed_reads_.erase(confirmed_reads_.begin());
  }
  if (!new_reads_.empty() && questions_.size() < shared_.options.read_questions_max)
    output_again_ = true;
}

}  // namespace quadraft::replica
