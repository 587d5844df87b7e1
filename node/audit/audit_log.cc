#include "node/audit/audit_log.h"

#include <algorithm>
#include <utility>

#include "core/audit/verify.h"
#include "core/base/check.h"

namespace quadraft::node {
namespace {

// How often an idle log reads the clock, to find files that have become too old.
constexpr Duration kIdlePollInterval = seconds(600);
// A server that takes longer does not delay the shutdown, and the files have its records.
constexpr Duration kLastCopiesTimeout = seconds(2);
constexpr uint64_t kSliceBytes = 1u << 20;  // Read in one go by a worker.
constexpr int64_t kDayUs = int64_t{24} * 3600 * 1'000'000;

std::string DayText(WallTime time) { return audit::TimeText(time).substr(0, audit::kDayDigits); }

// Reads the log from a record on, to see whether it is the one that the cluster knows.
struct Comparison {
  audit::Verifier verifier;
  std::vector<AuditFiles::Part> parts;
  size_t part = 0;
  uint64_t at = 0;
  Status failed;

  bool done() const { return !failed.ok() || part == parts.size(); }
  void ReadSlice() {
    const AuditFiles::Part& now = parts[part];
    if (at == 0) verifier.BeginFile(now.name);
    const auto bytes = now.file->Read(at, std::min(kSliceBytes, now.bytes - at));
    if (!bytes.ok()) {
      failed = bytes.status();
      return;
    }
    verifier.Feed(*bytes);
    at += bytes->size();
    if (at < now.bytes && !bytes->empty()) return;
    ++part;
    at = 0;
  }
};

}  // namespace

StatusOr<std::unique_ptr<AuditLog>> AuditLog::Create(Env& env, NodeId self, AuditOptions options,
                                                     HeadKeeper* keeper) {
  std::unique_ptr<AuditSink> webhook;
  if (!options.webhook.empty()) {
    QR_ASSIGN_OR_RETURN(webhook, MakeWebhookSink(env, options.webhook));
  }
  std::unique_ptr<AuditLog> log(new AuditLog(env, self, std::move(options), keeper));
  if (webhook != nullptr) log->sinks_.push_back(std::move(webhook));
  return log;
}

AuditLog::AuditLog(Env& env, NodeId self, AuditOptions options, HeadKeeper* keeper)
    : env_(env),
      self_(self),
      options_(std::move(options)),
      keeper_(keeper),
      files_(env),
      queued_(env),
      durable_(env) {
  if (!options_.syslog.empty())
    sinks_.push_back(
        MakeSyslogSink(env, options_.syslog, options_.host, options_.syslog_bytes_max));
}

void AuditLog::Start() {
  tasks_.Spawn(Run());
  if (keeper_ != nullptr) tasks_.Spawn(SignHeads());
  for (const auto& sink : sinks_) tasks_.Spawn(sink->Run());
}

// ---- What requests call

Status AuditLog::CheckRoom() const {
  if (!options_.must) return OkStatus();
  const Status room = stats_.trouble.ok() ? files_.CheckRoom(queue_bytes_) : stats_.trouble;
  if (!room.ok())
    return ResourceExhausted("node ", self_, " cannot write its audit log (", Message(room),
                             "), and does nothing without a record: make space on its disk, or "
                             "ask another node");
  if (queue_bytes_ > kAuditQueueBytesMax)
    return ResourceExhausted("more than ", kAuditQueueBytesMax >> 20,
                             " MB of audit records wait for the disk of node ", self_,
                             ": ask again later, or another node");
  return OkStatus();
}

Task<Status> AuditLog::Record(audit::Record record, MonotonicTime deadline) {
  const uint64_t entries = Queue({.members = audit::Members(record).text(), .of_request = true});
  if (!options_.must) co_return OkStatus();
  if (entries == 0)
    co_return ResourceExhausted("this was done, but the audit log of node ", self_,
                                " has no room for its record");
  co_return co_await WaitDurable(entries, deadline);
}

void AuditLog::Write(const audit::Record& record) {
  Queue({.members = audit::Members(record).text(), .of_request = true});
}

Task<void> AuditLog::Flush(MonotonicTime deadline) {
  flushed_ = true;
  const Status durable = co_await WaitDurable(entries_queued_, deadline);
  deadline = std::min(deadline, env_.clock().Now() + kLastCopiesTimeout);
  for (const auto& sink : sinks_) co_await sink->Flush(deadline);
  if (durable.ok()) co_return;
  env_.Log(LogLevel::kError,
           StrCat("the node ends, and ", entries_queued_ - entries_durable_ + missing_.requests,
                  " audit records that its disk has not taken are lost; with --audit-must it does "
                  "nothing without a record"));
}

AuditLog::Stats AuditLog::stats() const {
  Stats stats = stats_;
  stats.waiting_bytes = queue_bytes_;
  return stats;
}

uint64_t AuditLog::Queue(Entry entry) {
  const size_t bytes_max = options_.must ? kAuditQueueBytesLimit : kAuditQueueBytesMax;
  if (entry.of_request && queue_bytes_ + entry.members.size() > bytes_max) {
    const WallTime now = env_.clock().WallNow();
    if (missing_.requests++ == 0) missing_.since = now;
    missing_.until = now;
    ++stats_.missing;
    return 0;
  }
  queue_bytes_ += entry.members.size();
  queue_.push_back(std::move(entry));
  queued_.Notify();
  return ++entries_queued_;
}

void AuditLog::QueueEvent(std::string_view event, std::string_view reason, std::string_view name,
                          uint64_t number) {
  audit::Members members(event, env_.clock().WallNow(), self_);
  members.Add("reason", reason);
  members.Add(name, number);
  Queue({.members = members.text()});
}

Task<Status> AuditLog::WaitDurable(uint64_t entries, MonotonicTime deadline) {
  while (entries_durable_ < entries) {
    if (env_.clock().Now() >= deadline)
      co_return DeadlineExceeded("this was done, but its record in the audit log of node ", self_,
                                 " is not durable yet");
    co_await durable_.After(durable_.count(), deadline);
  }
  co_return OkStatus();
}

// ---- From the queue to the disk

Task<void> AuditLog::Run() {
  co_await Open();
  while (true) {
    if (!HasLines())
      co_await queued_.After(queued_.count(), env_.clock().Now() + kIdlePollInterval);
    if (HasLines()) co_await WriteBatch();
    co_await RemoveOldFiles();
  }
}

Task<void> AuditLog::Open() {
  for (Status opened = files_.Open(); !opened.ok(); opened = files_.Open()) {
    NoteTrouble(opened);
    co_await Sleep(env_.executor(), kAuditRetryInterval);
  }
  NoteTrouble(OkStatus());
  end_ = files_.end();
  if (const auto& mend = files_.mend()) {
    audit::Members members(audit::kMendedEvent, env_.clock().WallNow(), self_);
    members.Add("reason", StrCat("a crash had left no whole record behind record ", end_.n, " in ",
                                 mend->file, "; what it left stands in ", mend->file, ".torn"));
    members.Add("bytes", mend->bytes);
    mended_ = members.text();
  }
  open_ = true;
  durable_.Notify();
}

Task<void> AuditLog::WriteBatch() {
  const std::string day = DayText(env_.clock().WallNow());
  const Batch batch = TakeBatch();
  Status written = co_await files_.Append(batch.lines, batch.first, day);
  while (!written.ok()) {
    NoteTrouble(written);
    co_await Sleep(env_.executor(), kAuditRetryInterval);
    written = co_await files_.Append(batch.lines, batch.first, day);
  }
  NoteTrouble(OkStatus());
  entries_durable_ += batch.entries;
  stats_.records += batch.requests;
  durable_.Notify();
  SendCopies(batch.lines);
}

AuditLog::Batch AuditLog::TakeBatch() {
  Batch batch{.first = end_.n + 1};
  if (!mended_.empty()) AppendLine(&batch, std::exchange(mended_, {}));
  while (!queue_.empty() && batch.lines.size() < kAuditBatchBytesMax) {
    const bool is_head = queue_.front().members.empty();
    if (is_head && !batch.lines.empty()) break;  // What is before it has to be durable first.
    Entry entry = std::move(queue_.front());
    queue_.pop_front();
    queue_bytes_ -= entry.members.size();
    if (is_head) entry.members = audit::HeadMembers(end_, env_.clock().WallNow(), self_, *key_);
    AppendLine(&batch, entry.members);
    ++batch.entries;
    batch.requests += entry.of_request;
    if (!is_head) continue;
    head_ = batch.lines.substr(0, batch.lines.size() - 1);
    head_n_ = end_.n;
  }
  if (queue_.empty() && missing_.requests > 0) AppendMissing(&batch);
  return batch;
}

void AuditLog::AppendMissing(Batch* batch) {
  audit::Members members(audit::kMissingEvent, env_.clock().WallNow(), self_);
  members.Add("reason", "too many records waited for the disk");
  members.Add("requests", missing_.requests);
  members.Add("since", audit::TimeText(missing_.since));
  members.Add("until", audit::TimeText(missing_.until));
  AppendLine(batch, members.text());
  missing_ = {};
}

void AuditLog::AppendLine(Batch* batch, std::string_view members) {
  StrAppend(&batch->lines, audit::NextLine(&end_, members), "\n");
}

void AuditLog::NoteTrouble(const Status& trouble) {
  if (trouble.ok() == stats_.trouble.ok()) return;
  stats_.trouble = trouble;
  if (trouble.ok()) return env_.Log(LogLevel::kInfo, "the audit log is written again");
  env_.Log(LogLevel::kError,
           StrCat("the audit log cannot be written: ", Message(trouble),
                  options_.must ? ". Requests that need a record are refused until it can"
                                : ". Records wait in memory, and then some will be missing"));
}

void AuditLog::SendCopies(std::string_view lines) {
  while (!sinks_.empty() && !lines.empty()) {
    const size_t end = lines.find('\n');
    for (const auto& sink : sinks_) sink->Offer(lines.substr(0, end));
    lines.remove_prefix(end + 1);
  }
}

Task<void> AuditLog::RemoveOldFiles() {
  const WallTime today = env_.clock().WallNow();
  const MonotonicTime now = env_.clock().Now();
  if (std::string day = DayText(today); day != day_) {
    day_ = std::move(day);
    remove_at_ = now + kAuditRemovalDelay;
  }
  if (now < remove_at_) co_return;
  remove_at_ = now + kAuditRemovalDelay;
  const WallTime first_kept{today.unix_us - (int64_t{options_.keep_days} - 1) * kDayUs};
  const auto old = files_.FindBefore(DayText(first_kept), end_.n);
  Status removed = old.status();
  if (old.ok()) {
    if (old->files.empty()) co_return;
    QueueEvent(audit::kRemovedEvent, StrCat("files are kept for ", options_.keep_days, " days"),
               "through", old->through);
    const uint64_t entries = entries_queued_;
    while (entries_durable_ < entries) co_await WriteBatch();
    removed = files_.Remove(old->files);
  }
  if (!removed.ok())
    env_.Log(LogLevel::kWarning,
             StrCat("old files of the audit log are not removed yet: ", Message(removed)));
}

// ---- Heads

Task<void> AuditLog::SignHeads() {
  while (!open_) co_await durable_.After(durable_.count(), env_.clock().Now() + kIdlePollInterval);
  const HeadKeeper::Kept kept = co_await AskKeeper();
  if (!key_) co_return;
  if (!kept.newest.empty()) {
    const auto newest = audit::Head::Parse(kept.newest);
    if (newest.ok()) {
      co_await CompareWithNewest(*newest);
      if (!stats_.broken) head_n_ = newest->n;
    } else {
      env_.Log(LogLevel::kError,
               StrCat("what the cluster keeps of this node's audit log cannot be read: ",
                      Message(newest.status())));
    }
  }
  while (true) {
    co_await Sleep(env_.executor(), options_.head_interval);
    if (flushed_) co_return;
    co_await SignHead();
  }
}

Task<HeadKeeper::Kept> AuditLog::AskKeeper() {
  StatusOr<HeadKeeper::Kept> kept = co_await keeper_->Read();
  while (!kept.ok()) {
    co_await Sleep(env_.executor(), kAuditRetryInterval);
    kept = co_await keeper_->Read();
  }
  auto key = audit::SigningKey::FromSeed(kept->seed);
  if (key.ok()) {
    key_ = *std::move(key);
  } else {
    env_.Log(LogLevel::kError,
             StrCat("this node's audit log is not being signed: ", Message(key.status())));
  }
  co_return *std::move(kept);
}

Task<void> AuditLog::CompareWithNewest(audit::Head newest) {
  audit::Verifier::Report report;
  while (true) {
    auto parts = files_.PartsFrom(newest.n);
    Status failed = parts.status();
    if (parts.ok()) {
      const auto comparison = std::make_shared<Comparison>(
          Comparison{.verifier = audit::Verifier({.known = {newest}, .first = newest.n}),
                     .parts = *std::move(parts)});
      while (!comparison->done()) {
        Closure read = [comparison] { comparison->ReadSlice(); };
        co_await RunOffloaded(env_.executor(), std::move(read));
      }
      failed = comparison->failed;
      if (failed.ok()) report = comparison->verifier.Finish();
    }
    if (failed.ok()) break;
    env_.Log(LogLevel::kWarning, StrCat("the audit log cannot be compared with what the cluster "
                                        "knows of it: ",
                                        Message(failed)));
    co_await Sleep(env_.executor(), kAuditHeadInterval);
  }
  if (!report.bad) co_return;
  stats_.broken = true;
  env_.Log(LogLevel::kError,
           StrCat("the audit log of this node was altered while the node was stopped: ",
                  report.bad->Text(), ". `quadraft audit verify` shows more"));
  QueueEvent(audit::kBrokenEvent, report.bad->Text(), "known", newest.n);
}

Task<void> AuditLog::SignHead() {
  if (end_.n > head_n_ || !queue_.empty()) {
    const uint64_t entries = Queue({});
    while (entries_durable_ < entries)
      co_await durable_.After(durable_.count(), env_.clock().Now() + kIdlePollInterval);
  }
  if (head_.empty()) co_return;
  const Status kept = co_await keeper_->Keep(head_);
  if (!kept.ok()) co_return;  // The next head will be.
  head_.clear();
  ++stats_.heads;
}

}  // namespace quadraft::node
