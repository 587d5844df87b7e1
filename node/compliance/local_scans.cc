#include "node/compliance/local_scans.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/env/framed_disk.h"
#include "node/base/parallel_steps.h"
#include "node/base/signal.h"
#include "node/compliance/log_scan.h"

namespace quadraft::node {

// A worker uses `scan`, `file` and `failed` while the job's task waits for it.
struct LocalScans::Job {
  Job(Env& env, const proto::ScanQuestion& question, NodeId self)
      : only_changes(question.only_changes()), scan(question, self), done(env) {}

  const bool only_changes;
  LogScan scan;
  std::unique_ptr<File> file;
  Status failed;
  MonotonicTime polled;
  std::optional<proto::AuditReport> report;
  Signal done;
};

namespace {

std::vector<AuditPeriod> AuditPeriodsOf(const ComplianceContext& context) {
  if (context.system.is_witness()) return {};
  const bool is_new =
      context.system.term() == RaftTerm() && context.system.state().applied_index() == LogIndex();
  return NoteAuditMode(context.env, context.audit_mode, is_new);
}

// Returns what a report lacks of a period in `mode`, or "" if it lacks nothing.
std::string_view LackOfMode(std::string_view mode, bool only_changes) {
  if (mode == "off") return "it ran without an audit log";
  if (mode == "changes") return only_changes ? "" : "it recorded no reads (--audit changes)";
  return mode == "all" ? "" : "it has no note of what it recorded then";
}

Task<Status> FlushAuditLog(AuditLog& log, MonotonicTime now, size_t* flushes) {
  ++*flushes;
  // At its deadline the log announces that the records are lost, so that must not come.
  constexpr Duration kNever = std::chrono::hours(24 * 365);
  co_await log.Flush(now + kNever);
  --*flushes;
  co_return OkStatus();
}

}  // namespace

LocalScans::LocalScans(const ComplianceContext& context)
    : context_(context), periods_(AuditPeriodsOf(context)) {}

bool LocalScans::chain_is_broken() const {
  return found_broken_ || (context_.audit != nullptr && context_.audit->stats().broken);
}

Task<StatusOr<proto::ScanAnswer>> LocalScans::Poll(uint64_t id, proto::ScanQuestion question) {
  const bool begins = !jobs_.contains(id);
  if (begins && jobs_.size() >= kRunningMax)
    co_return ResourceExhausted("it already works on ", kRunningMax, " reports");
  if (begins) jobs_[id] = std::make_shared<Job>(context_.env, question, context_.self);
  const JobPtr job = jobs_[id];
  job->polled = context_.Now();
  if (begins) context_.tasks.Spawn(Run(id, job));
  if (!job->report) co_await job->done.After(job->done.count(), context_.Now() + kPollWait);
  proto::ScanAnswer answer;
  if (job->report) {
    *answer.mutable_report() = *job->report;
    jobs_.erase(id);
    job->done.Notify();
  }
  co_return answer;
}

Task<void> LocalScans::Run(uint64_t id, JobPtr job) {
  if (context_.under_way) {
    for (const audit::Record& record : context_.under_way()) job->scan.AddUnderWay(record);
  }
  if (const Status flushed = co_await Flush(); !flushed.ok())
    job->scan.AddGap("its newest records are not on its disk yet");
  const Status read = co_await ReadLog(job);
  if (!read.ok()) job->scan.AddGap(StrCat("its log cannot be read: ", Message(read)));
  AddUncoveredPeriods(*job);
  job->report = job->scan.Finish(Describe());
  if (read.ok()) found_broken_ = !job->report->nodes(0).verified();
  job->done.Notify();
  // A poll that takes the report notifies in turn.
  co_await job->done.After(job->done.count(), job->polled + kAbandonedAfter);
  if (const auto kept = jobs_.find(id); kept != jobs_.end() && kept->second == job)
    jobs_.erase(kept);
}

Task<Status> LocalScans::Flush() {
  if (context_.audit == nullptr) co_return OkStatus();
  QR_CO_RETURN_IF_ERROR(context_.audit->stats().trouble);
  if (flushes_ >= kRunningMax) co_return Unavailable("the disk is stalled");
  ParallelSteps steps(context_.env, context_.tasks);
  steps.Add(FlushAuditLog(*context_.audit, context_.Now(), &flushes_));
  co_return co_await steps.Await(context_.Now() + kFlushWait);
}

Task<Status> LocalScans::ReadLog(JobPtr job) {
  Disk& disk = context_.env.disk();
  std::vector<std::string> names;
  if (disk.Exists(audit::kFolder)) {
    QR_CO_ASSIGN_OR_RETURN(names, disk.List(audit::kFolder));
  }
  std::erase_if(names, [](const std::string& name) { return !audit::FileName::Parse(name); });
  // An empty chain passes the verification.
  if (names.empty() && context_.audit != nullptr && context_.audit->stats().records > 0)
    co_return DataLoss("the files that it has written are gone");
  for (const std::string& name : names) QR_CO_RETURN_IF_ERROR(co_await ReadLogFile(job, name));
  co_return OkStatus();
}

Task<Status> LocalScans::ReadLogFile(JobPtr job, std::string name) {
  // Damage to a sealed file then breaks the chain, and the verifier names the place.
  QR_CO_ASSIGN_OR_RETURN(job->file,
                         OpenForRecovery(context_.env.disk(), StrCat(audit::kFolder, "/", name)));
  job->scan.BeginFile(name);
  const uint64_t size = job->file->size();
  for (uint64_t at = 0; at < size && job->failed.ok(); at += kSliceBytes) {
    if (context_.Now() > job->polled + kAbandonedAfter)
      co_return Cancelled("the report was given up");
    Closure read = [job, at, bytes = std::min(kSliceBytes, size - at)] {
      const StatusOr<std::string> slice = job->file->Read(at, bytes);
      job->failed = slice.status();
      if (slice.ok()) job->scan.Feed(*slice);
    };
    co_await RunOffloaded(context_.env.executor(), std::move(read));
  }
  job->file = nullptr;
  co_return job->failed;
}

void LocalScans::AddUncoveredPeriods(Job& job) const {
  // A witness that should have an audit log refuses all changes, and it has no data to read.
  if (context_.system.is_witness() && context_.audit_mode == "off")
    job.scan.AddGap("it is a witness that runs without --audit, and so passes updates on");
  for (size_t i = 0; i < periods_.size(); ++i) {
    const std::string_view lack = LackOfMode(periods_[i].mode, job.only_changes);
    if (lack.empty()) continue;
    job.scan.AddGap(lack, periods_[i].since, i + 1 < periods_.size() ? periods_[i + 1].since : "");
  }
}

proto::AuditReport::Node LocalScans::Describe() const {
  proto::AuditReport::Node node;
  node.set_audit(std::string(context_.system.is_witness() ? "witness" : context_.audit_mode));
  if (!context_.certificate_ends) return node;
  for (const auto& [name, ends] : context_.certificate_ends()) {
    proto::AuditReport::Certificate& certificate = *node.add_certificates();
    certificate.set_name(name);
    certificate.set_ends(auth::UtcText(static_cast<uint64_t>(ends)));
  }
  return node;
}

}  // namespace quadraft::node
