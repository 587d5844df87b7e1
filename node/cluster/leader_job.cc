#include "node/cluster/leader_job.h"

#include <algorithm>

#include "core/proto/rpc.pb.h"
#include "core/rdf/dataset_state.h"
#include "node/cluster/dataset_records.h"

namespace quadraft::node {
namespace {

// The copy of a Wakeup shares its state, so the run need not exist any more.
Task<void> WakeRunAfter(Task<void> event, Wakeup wakeup) {
  co_await std::move(event);
  wakeup.Wake();
}

// A key may begin with the name of a record or a graph as it is stored, with its dataset's id.
// Operators know a dataset only by its name.
std::string ShownJobKey(const std::string& key, const txn::RecordTable& records) {
  const rdf::Term graph = rdf::Term::Iri(key), own = rdf::OwnGraphName(graph);
  rdf::NameInDataset split{rdf::DatasetOfGraph(graph), own.value};
  if (split.dataset.empty()) split = rdf::SplitDatasetKey(key);
  if (split.dataset.empty()) return key;
  const std::map<std::string, std::string> names = DatasetNamesIn(records);
  const auto name = names.find(std::string(split.dataset));
  return name == names.end() ? key : StrCat(split.name, " in dataset ", name->second);
}

}  // namespace

JobRun::JobRun(LeaderJobs& jobs, JobWork work)
    : jobs_(jobs), work_(std::move(work)), term_(jobs.LedTerm(work_.group)), wakeup_(jobs.env_) {
  QR_CHECK(term_ != RaftTerm()) << "a job runs in group " << work_.group << " without leading it";
}

bool JobRun::lasts() const { return listed_ && jobs_.LedTerm(work_.group) == term_; }

bool JobRun::goes_on() const {
  BeginPart();
  return lasts();
}

void JobRun::BeginPart(Duration time) const {
  hangs_at_ = std::max(hangs_at_, jobs_.env_.clock().Now() + time);
}

void JobRun::WakeAfter(Task<void> event) {
  jobs_.tasks_.Spawn(WakeRunAfter(std::move(event), wakeup_));
}

void LeaderJob::Review() {
  // Most jobs belong to the system group, and so cost its followers nothing.
  if (definition_.wanted && runs_.empty() && !jobs_.shards_.system().leads()) return;
  if (jobs_.running_ && !std::exchange(review_due_, true)) jobs_.tasks_.Spawn(ReconcileLater());
}

void LeaderJob::Wake() {
  Review();
  for (auto& [key, run] : runs_) run.Wake();
}

void LeaderJob::Wake(std::string_view key) {
  const auto run = runs_.find(key);
  if (run == runs_.end()) return Review();
  run->second.Wake();
}

const JobRun* LeaderJob::Find(std::string_view key) const {
  const auto run = runs_.find(key);
  return run != runs_.end() && run->second.lasts() ? &run->second : nullptr;
}

Task<void> LeaderJob::ReconcileLater() {
  co_await Sleep(jobs_.env_.executor(), Duration(0));
  Reconcile();
}

void LeaderJob::Reconcile() {
  if (!std::exchange(review_due_, false)) return;
  std::map<std::string, GroupId> listed;
  if (definition_.work) {
    for (JobWork& work : definition_.work()) listed.emplace(std::move(work.key), work.group);
  } else if (definition_.wanted()) {
    listed.emplace("", kSystemGroup);
  }
  for (auto& [key, run] : runs_) {
    const auto work = listed.find(key);
    run.listed_ &= work != listed.end() && work->second == run.group();
    if (!run.lasts()) run.Wake();
  }
  for (const auto& [key, group] : listed) {
    if (jobs_.LedTerm(group) == RaftTerm()) continue;
    const auto [run, is_new] = runs_.try_emplace(key, jobs_, JobWork{key, group});
    if (is_new) jobs_.tasks_.Spawn(Run(run->second));
  }
}

bool LeaderJob::Continues(JobRun& run) {
  // A step must not begin for work that has just gone.
  Reconcile();
  return run.lasts() && (!definition_.wanted || definition_.wanted());
}

Task<void> LeaderJob::Run(JobRun& run) {
  Env& env = jobs_.env_;
  Duration retry = definition_.retry_min;
  co_await Sleep(env.executor(), Duration(0));
  while (Continues(run)) {
    StatusOr<Duration> pause = kUntilWoken;
    run.excused_ = false;
    if (jobs_.injected_.ok()) {
      run.hangs_at_ = env.clock().Now() + JobRun::kPartTime;
      pause = co_await definition_.step(run);
      run.hangs_at_ = MonotonicTime::max();
    } else {
      pause = jobs_.injected_;
    }
    // A step may end while its entry is applied, or without ever having waited.
    co_await Sleep(env.executor(), Duration(0));
    // The failure of a step whose term or work has ended says nothing about the job.
    if (!Continues(run)) break;
    const MonotonicTime now = env.clock().Now();
    if (pause.ok()) {
      run.failures_ = 0;
      run.error_.clear();
      retry = definition_.retry_min;
      if (*pause <= Duration(0)) continue;
      const MonotonicTime due = *pause == kUntilWoken ? MonotonicTime::max() : now + *pause;
      co_await run.wakeup_.Until(due);
      continue;
    }
    NoteFailure(run, pause.status());
    while (run.lasts() && env.clock().Now() < now + retry) co_await run.wakeup_.Until(now + retry);
    retry = std::min(2 * retry, definition_.retry_max);
  }
  runs_.erase(runs_.find(run.key()));
  // The work may have come back, or this node may lead in a later term.
  Review();
}

void LeaderJob::NoteFailure(JobRun& run, const Status& failure) {
  Env& env = jobs_.env_;
  ++failures_;
  last_key_ = run.key();
  last_error_ = run.error_ = Message(failure);
  last_failed_ = env.clock().WallNow();
  const MonotonicTime now = env.clock().Now();
  run.failed_at_ = now;
  if (run.failures_++ == 0 || run.excused_) run.failing_since_ = MonotonicTime::max();
  if (run.excused_) return;
  run.failing_since_ = std::min(run.failing_since_, now);
  if (now < std::max(run.failing_since_ + LeaderJobs::kLogAfter, run.next_log_)) return;
  run.next_log_ = now + LeaderJobs::kLogInterval;
  // The key and the message may have users' terms, which no erasure would remove from the log.
  env.Log(LogLevel::kWarning,
          StrCat("the job that ", what(), " fails with ", absl::StatusCodeToString(failure.code()),
                 "; `quadraft tasks --jobs` shows the error"));
}

void LeaderJob::AddReport(proto::NodeReport* report) const {
  if (runs_.empty() && failures_ == 0) return;
  proto::JobReport& out = *report->add_jobs();
  // The run that has failed for the longest time matters more than the latest failure of another.
  const JobRun* worst = nullptr;
  const JobRun* hanging = nullptr;
  for (const auto& [key, run] : runs_) {
    // A step of an earlier term counts too, because it keeps the next run from beginning.
    const bool hangs = jobs_.env_.clock().Now() >= run.hangs_at_;
    if (hangs) hanging = &run;
    if (!hangs && !run.lasts()) continue;
    out.set_runs(out.runs() + 1);
    if (!hangs && run.failures_ == 0) continue;
    out.set_failing(out.failing() + 1);
    if (hangs || run.failed_at_ - run.failing_since_ >= JobRun::kStallsAfter)
      out.set_stalled(out.stalled() + 1);
    if (worst == nullptr || run.failing_since_ < worst->failing_since_) worst = &run;
  }
  if (hanging != nullptr) worst = hanging;
  out.set_name(std::string(name()));
  out.set_what(std::string(what()));
  out.set_failures(failures_);
  out.set_failed(last_failed_.unix_us / 1'000'000);
  constexpr size_t kBytes = LeaderJobs::kReportedBytesMax;
  const std::string& key = worst == nullptr ? last_key_ : worst->key();
  out.set_key(ShownJobKey(key, jobs_.shards_.system().state().records()).substr(0, kBytes));
  out.set_error((worst == nullptr ? last_error_ : worst->error_).substr(0, kBytes));
  if (hanging != nullptr)
    out.set_error("a step has shown no progress for an hour or more; restart this node to end it");
}

LeaderJob& LeaderJobs::Add(LeaderJob::Definition definition) {
  QR_CHECK(!definition.wanted != !definition.work) << definition.name << " needs one kind of work";
  QR_CHECK(Duration(0) < definition.retry_min && definition.retry_min <= definition.retry_max);
  QR_CHECK(std::ranges::count(jobs_, definition.name, &LeaderJob::name) == 0) << definition.name;
  LeaderJob& job = jobs_.emplace_back(*this, std::move(definition));
  job.Review();
  return job;
}

RaftTerm LeaderJobs::LedTerm(GroupId group) const {
  const Shard* const shard = shards_.OfGroup(group);
  if (!running_ || shard == nullptr || !shard->leads() || shard->retired()) return {};
  // The state may lack entries of earlier terms until the leader has applied one of its own.
  return shard->state().applied_term() == shard->term() ? shard->term() : RaftTerm();
}

std::vector<JobWork> LeaderJobs::LedShards() const {
  std::vector<JobWork> led;
  for (const Shards::Part& part : shards_.all()) {
    const GroupId group = part.shard->group();
    if (part.shard->leads() && part.shard->holds_data()) led.push_back({KeyOf(group), group});
  }
  return led;
}

void LeaderJobs::FailSteps(Status failure) {
  injected_ = std::move(failure);
  for (LeaderJob& job : jobs_) job.Wake();
}

void LeaderJobs::Start() {
  running_ = !shards_.system().is_witness();
  OnShardsChanged();
}

void LeaderJobs::OnRecordsChanged() {
  for (LeaderJob& job : jobs_) job.Review();
}

void LeaderJobs::OnShardsChanged() {
  if (running_) tasks_.Spawn(ObserveShards());
}

Task<void> LeaderJobs::ObserveShards() {
  // The caller may itself be an observer of a shard, whose list must not change meanwhile.
  co_await Sleep(env_.executor(), Duration(0));
  std::erase_if(observed_, [this](GroupId group) { return shards_.OfGroup(group) == nullptr; });
  Observe(shards_.system());
  for (const Shards::Part& part : shards_.all()) Observe(*part.shard);
  OnRecordsChanged();
}

void LeaderJobs::Observe(Shard& shard) {
  if (observed_.insert(shard.group()).second)
    shard.OnChange([this, &shard, seen = RaftTerm()]() mutable { OnApplied(shard, &seen); });
}

// A new leader commits an entry of its own term, so all replicas see each election here.
void LeaderJobs::OnApplied(const Shard& shard, RaftTerm* seen) {
  const store::GraphState& state = shard.state();
  if (std::exchange(*seen, state.applied_term()) != state.applied_term()) OnRecordsChanged();
  if (shard.group() != kSystemGroup || records_ == state.records().summary()) return;
  records_ = state.records().summary();
  for (LeaderJob& job : jobs_) {
    if (!job.definition_.woken_by_records) continue;
    for (auto& [key, run] : job.runs_) run.Wake();
  }
}

void LeaderJobs::ForgetErased() {
  static constexpr std::string_view kForgotten = "an erasure has removed the text of this error";
  for (LeaderJob& job : jobs_) {
    job.last_key_.clear();
    if (job.failures_ > 0) job.last_error_ = kForgotten;
    for (auto& [key, run] : job.runs_) {
      if (run.failures_ > 0) run.error_ = kForgotten;
    }
  }
}

void LeaderJobs::AddGauges(std::vector<Gauge>* out) const {
  proto::NodeReport report;
  AddTasks(&report);
  double stalled = 0, failures = 0;
  for (const proto::JobReport& job : report.jobs()) {
    stalled += job.stalled() > 0 ? 1 : 0;
    failures += static_cast<double>(job.failures());
  }
  out->push_back(GaugeOf("quadraft_job_failures_total",
                         "Steps of background jobs that have failed on this node.", failures));
  out->push_back(
      GaugeOf("quadraft_jobs_stalled", "Background jobs that keep failing on this node.", stalled));
}

void LeaderJobs::AddTasks(proto::NodeReport* report) const {
  for (const LeaderJob& job : jobs_) job.AddReport(report);
}

}  // namespace quadraft::node
