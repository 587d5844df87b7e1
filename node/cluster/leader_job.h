// Runs the background work that belongs to the leader of a group, after CockroachDB's baseQueue.
// A job lists its work and supplies one step. The runner owns leadership, the backoff,
// the log, the last error, the job's row in /tasks, and the gauge behind the alert JobStalled.
//
//   job_(jobs.Add({.name = "ledgers", .what = "appends to ledgers",
//                  .work = [this] { return OneForEachLedger(); },
//                  .step = [this](JobRun& run) { return Step(run); }}))
//
// 1. Each piece of work has one run on the leader of its group. The run begins once the leader has
//    applied an entry of its own term, and ends with that term or when the job stops listing it.
// 2. On one node, the steps for one key never overlap, even across terms. A step is not
//    interrupted, so it may overlap with that of the next leader, and must be safe to repeat.
// 3. No function of a job is called while an entry is applied, before Start, or on a witness.
// 4. No timer runs for a job without work, or for a run that waits until it is woken.
//
// Use these classes on the event loop only.
#ifndef QUADRAFT_NODE_CLUSTER_LEADER_JOB_H_
#define QUADRAFT_NODE_CLUSTER_LEADER_JOB_H_

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/base/service.h"
#include "node/base/wakeup.h"
#include "node/shard/shards.h"

namespace quadraft::node {

class LeaderJobs;

// A step returns this pause if it has nothing to do until LeaderJob::Wake.
inline constexpr Duration kUntilWoken = Duration::max();

struct JobWork {
  // The key is unique within its job. Only operators who may read everything see it.
  std::string key;
  GroupId group = kSystemGroup;
};

// One piece of work during one term of leadership.
class JobRun {
 public:
  // A run is stalled once all of its steps have failed for this long. Elections and moves make
  // steps fail for a few seconds.
  static constexpr Duration kStallsAfter = seconds(60);
  // It is also stalled while one part of a step takes longer than the first of these, which is far
  // above the timeout of a request. The second is for a part whose time grows with the data.
  static constexpr Duration kPartTime = seconds(3600), kLongPartTime = 24 * kPartTime;

  JobRun(LeaderJobs& jobs, JobWork work);

  const std::string& key() const { return work_.key; }
  GroupId group() const { return work_.group; }
  // Returns false once no further step will follow. A long step asks between its parts, so this
  // implies BeginPart.
  bool goes_on() const;
  // Says that the step does not hang, and that its next part may take so long.
  void BeginPart(Duration time = kPartTime) const;
  // If this step fails, its error is shown but does not count towards kStallsAfter.
  void ExcuseFailure() { excused_ = true; }
  // These describe the failures since the last step that succeeded.
  uint32_t failures() const { return failures_; }
  const std::string& error() const { return error_; }

  // Returns what the job keeps for as long as this run lasts, and constructs it at the first call.
  // All calls for one job must name the same type. Its destructor must not use any service.
  template <typename T, typename... Arguments>
  T& State(Arguments&&... arguments) {
    if (state_ == nullptr) state_ = std::make_shared<T>(std::forward<Arguments>(arguments)...);
    return *static_cast<T*>(state_.get());
  }
  // Returns null before the first call of State.
  template <typename T>
  T* FindState() const {
    return static_cast<T*>(state_.get());
  }

  // Ends the pause, or the next one if a step is running. A pause after a failure is not shortened.
  void Wake() { wakeup_.Wake(); }
  // Wakes the run when `event` has ended. The event must end by itself, and may outlast the run.
  void WakeAfter(Task<void> event);

 private:
  friend class LeaderJob;
  friend class LeaderJobs;

  bool lasts() const;

  LeaderJobs& jobs_;
  const JobWork work_;
  const RaftTerm term_;
  Wakeup wakeup_;
  bool listed_ = true, excused_ = false;
  // This is the end of time between steps.
  mutable MonotonicTime hangs_at_ = MonotonicTime::max();
  uint32_t failures_ = 0;
  std::string error_;
  MonotonicTime failing_since_, failed_at_, next_log_;
  std::shared_ptr<void> state_;
};

class LeaderJob {
 public:
  struct Definition {
    // Both are literals, such as "expiry" and "drops expired graphs".
    std::string_view name, what;
    // A job sets one of these two. `wanted` stands for one piece of work in the system group, and
    // `work` may also list what other nodes lead. The runner asks after each change of the cluster
    // metadata or of the shards, after an election, and after Review or Wake. It also asks `wanted`
    // around each step.
    std::function<bool()> wanted;
    std::function<std::vector<JobWork>()> work;
    // Returns the pause before the next step. The first step of a run is due at once.
    std::function<Task<StatusOr<Duration>>(JobRun&)> step;
    // The pause after a failure doubles within these bounds.
    Duration retry_min = milliseconds(200), retry_max = seconds(10);
    // Every change of the cluster metadata wakes the runs, even a mark of the history.
    bool woken_by_records = false;
  };
  using Runs = std::map<std::string, JobRun, std::less<>>;

  LeaderJob(LeaderJobs& jobs, Definition definition)
      : jobs_(jobs), definition_(std::move(definition)) {}

  // These three only take note, so they may be called while an entry is applied. Review says that
  // the list of work may have changed. Wake also wakes all runs, or the one with that key.
  void Review();
  void Wake();
  void Wake(std::string_view key);

  std::string_view name() const { return definition_.name; }
  std::string_view what() const { return definition_.what; }
  // The results are valid until the caller's next wait. Find returns null unless the run goes on.
  const Runs& runs() const { return runs_; }
  const JobRun* Find(std::string_view key = {}) const;

 private:
  friend class LeaderJobs;

  Task<void> ReconcileLater();
  void Reconcile();
  bool Continues(JobRun& run);
  Task<void> Run(JobRun& run);
  void NoteFailure(JobRun& run, const Status& failure);
  void AddReport(proto::NodeReport* report) const;

  LeaderJobs& jobs_;
  const Definition definition_;
  Runs runs_;
  bool review_due_ = false;
  // These outlast the runs, so a former leader still shows why it has failed.
  uint64_t failures_ = 0;
  std::string last_key_, last_error_;
  WallTime last_failed_;
};

class LeaderJobs : public Service {
 public:
  // Failures are usual during an election, so a run logs them only once they have lasted longer,
  // and then once in each interval.
  static constexpr Duration kLogAfter = seconds(3), kLogInterval = seconds(600);
  // The nodes of a large cluster send their reports every second, so these hold only so much of a
  // key or an error.
  static constexpr size_t kReportedBytesMax = 1024;

  // The references outlive this object, and the tasks are destroyed before it.
  LeaderJobs(Env& env, TaskScope& tasks, Shards& shards)
      : env_(env), tasks_(tasks), shards_(shards) {}

  // The result lives as long as this object.
  LeaderJob& Add(LeaderJob::Definition definition);
  const std::list<LeaderJob>& all() const { return jobs_; }
  // Returns one piece of work for each shard with quads that this node leads, with KeyOf its group.
  std::vector<JobWork> LedShards() const;
  static std::string KeyOf(GroupId group) { return StrCat("group ", group); }

  // For tests: unless `failure` is OK, it takes the place of every step.
  void FailSteps(Status failure);

  void Start() override;
  void OnRecordsChanged() override;
  void OnShardsChanged() override;
  void ForgetErased() override;
  // The node has handed over what it could, and begins no further step.
  void EndStreams() override { running_ = false; }
  void AddGauges(std::vector<Gauge>* out) const override;
  void AddTasks(proto::NodeReport* report) const override;

 private:
  friend class JobRun;
  friend class LeaderJob;

  // Returns the term in which this node is the ready leader of the group, or zero.
  RaftTerm LedTerm(GroupId group) const;
  Task<void> ObserveShards();
  void Observe(Shard& shard);
  void OnApplied(const Shard& shard, RaftTerm* seen);

  Env& env_;
  TaskScope& tasks_;
  Shards& shards_;
  std::list<LeaderJob> jobs_;
  std::set<GroupId> observed_;
  txn::RecordSummary records_;
  bool running_ = false;
  Status injected_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_CLUSTER_LEADER_JOB_H_
