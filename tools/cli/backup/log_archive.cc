#include "tools/cli/backup/log_archive.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>

#include "net/http/client.h"
#include "store/backup/record.h"
#include "tools/cli/backup/catalog.h"
#include "tools/cli/backup/create.h"
#include "tools/cli/common/cluster_client.h"
#include "tools/cli/common/login.h"

namespace quadraft::cli {
namespace {

constexpr Duration kArchiveLook = milliseconds(20), kArchiveRetryPause = seconds(2);
constexpr Duration kCommitIndexTimeout = seconds(3);
// A piece is stored when it is this large, or when its first entry is this old. The age bounds what
// a disaster can take.
constexpr size_t kLogPieceBytes = 8u << 20;
constexpr Duration kLogPieceAge = seconds(10);
constexpr int kEntriesGone = 412;  // A node's answer about entries that it no longer has.

}  // namespace

Task<void> LogArchive::Run() {
  for (bool had_gap = false;; had_gap = has_gap_) {
    const Status status = co_await Follow();
    if (!status.ok() && Message(status) != said_) {
      said_ = Message(status);
      // A node that archives no log adds general advice, which would read like a failed backup.
      const size_t end = absl::IsUnimplemented(status) ? said_.find('\n') : said_.size();
      say_(StrCat("log: ", said_.substr(0, end)));
    }
    ended_ = absl::IsUnimplemented(status);
    if (has_gap_ && !had_gap) continue;  // At once, so that the first backup lies behind the gap.
    has_begun_ = true;
    if (ended_) co_return;
    co_await Sleep(env_.executor(), kArchiveRetryPause);
  }
}

Task<Status> LogArchive::Drain(MonotonicTime deadline) {
  draining_ = true;
  std::optional<LogIndex> committed;
  for (size_t i = 0; i < endpoints_.size() && !ended_; ++i) {
    const auto index = co_await CommitIndexOf(endpoints_[i]);
    if (index.ok()) committed = std::max(committed.value_or(*index), *index);
  }
  const LogIndex wanted = committed.value_or(timed_through_);
  while (!ended_ && stored_through_ < wanted) {
    if (env_.clock().Now() >= deadline) {
      co_return DeadlineExceeded("the entries ", stored_through_.Next(), " to ", wanted,
                                 " could not be archived in time");
    }
    co_await Sleep(env_.executor(), kArchiveLook);
  }
  if (!ended_) {
    say_(StrCat("log: archived up to index ", stored_through_,
                committed ? "" : "; no node answers, so later entries may exist"));
  }
  co_return OkStatus();
}

Task<Status> LogArchive::Follow() {
  QR_CO_ASSIGN_OR_RETURN(const Catalog catalog, co_await ReadCatalog(store_));
  QR_CO_ASSIGN_OR_RETURN(LogEnd end, co_await ReadLogEnd(store_, catalog));
  if (!has_gap_) stored_through_ = std::max(stored_through_, LogIndex(end.index));
  QR_CO_ASSIGN_OR_RETURN(const BackupSources sources,
                         co_await SourcesOf(env_, endpoints_, catalog));
  QR_CO_RETURN_IF_ERROR(CheckProtection(store_, sources));
  const std::string& source = sources.endpoints.front();
  // Pruning deletes a log that ends before the oldest backup, so the archive goes on at the last.
  if (const Backup* const last = catalog.LastWhole(); last != nullptr && catalog.log.empty()) {
    const BackupEnd note = last->end.value_or(BackupEnd());
    if (!note.by_ranges && note.shards == 1) {
      if (stored_through_ == LogIndex{}) stored_through_ = LogIndex(note.index);
      end = {.index = stored_through_.value(), .unix_ms = note.unix_ms};
    }
  }
  // Behind a gap the archive goes on with the newest entry, and the next backup closes the gap.
  if (has_gap_ || stored_through_ == LogIndex{}) {
    QR_CO_ASSIGN_OR_RETURN(stored_through_, co_await CommitIndexOf(source));
  }
  has_gap_ = false;
  interruption_.reset();
  resumed_at_.reset();
  if (end.index != 0 && LogIndex(end.index) == stored_through_) resumed_at_ = end;
  received_through_ = timed_through_ = stored_through_;
  received_.clear();
  records_.clear();
  untimed_.clear();
  const std::string interrupted = store::EncodeBackupTime({store::kArchiveInterrupted, {}});
  store::PutBackupRecord(&untimed_, {store::BackupRecordKind::kTime, interrupted});
  co_return co_await Stream(source);
}

Task<Status> LogArchive::Stream(const std::string& source) {
  int status = 0;
  std::string refusal;
  std::optional<StatusOr<http::Response>> done;
  // The client's destructor calls back, so it is declared after what the callbacks use.
  http::HttpClient client(env_, source, ClientOptionsWithLogin(source));
  http::SendOptions options{.timeout = kNoDeadline};
  options.on_head = [&](const http::Response& head) { status = head.status; };
  options.on_body = [&](std::string_view bytes) { (status == 200 ? received_ : refusal) += bytes; };
  http::Request request{.method = "GET", .path = "/backup/log"};
  request.query = StrCat("from=", stored_through_.Next());
  client.Send(std::move(request), std::move(options),
              [&](StatusOr<http::Response> response) { done = std::move(response); });
  for (bool ended = false; !ended;) {
    co_await Sleep(env_.executor(), kArchiveLook);
    ended = done.has_value();
    has_begun_ |= status == 200;
    QR_CO_RETURN_IF_ERROR(TakeRecords());
    // What a node sent before it died is stored at once: the cluster may not come back.
    const bool due = ended || draining_ || records_.size() >= kLogPieceBytes ||
                     env_.clock().Now() - piece_begun_ >= kLogPieceAge;
    if (records_.empty() || !due) continue;
    client.PauseReading(true);
    QR_CO_RETURN_IF_ERROR(co_await StorePiece());
    client.PauseReading(false);
  }
  StatusOr<http::Response> answer = std::move(done).value_or(Internal("no answer"));
  if (!answer.ok()) co_return answer.status();
  answer->body = refusal;
  has_gap_ = status == kEntriesGone;
  co_return ErrorOf(*answer);
}

Task<StatusOr<LogIndex>> LogArchive::CommitIndexOf(std::string endpoint) {
  http::HttpClient client(env_, endpoint, ClientOptionsWithLogin(endpoint));
  http::Request request{.method = "GET", .path = "/status"};
  const auto response = co_await Callback<StatusOr<http::Response>>([&](auto done) {
    client.Send(std::move(request), {.timeout = kCommitIndexTimeout}, std::move(done));
  });
  if (!response.ok()) co_return response.status();
  const nlohmann::json status =
      nlohmann::json::parse(response->body, nullptr, /*allow_exceptions=*/false);
  if (!status.is_object() || !status.contains("commit_index") ||
      !status["commit_index"].is_number_unsigned())
    co_return DataLoss("/status says no commit_index");
  co_return LogIndex(status["commit_index"].get<uint64_t>());
}

// Entries count only once the time record behind them is there.
Status LogArchive::TakeRecords() {
  std::string_view in = received_;
  while (true) {
    store::BackupRecord record;
    QR_ASSIGN_OR_RETURN(const bool whole, store::GetBackupRecord(&in, &record));
    if (!whole) break;
    store::PutBackupRecord(&untimed_, record);
    if (record.kind == store::BackupRecordKind::kEntry) {
      QR_ASSIGN_OR_RETURN(const store::BackupEntry entry, store::DecodeBackupEntry(record.bytes));
      received_through_ = entry.index;
    }
    if (record.kind != store::BackupRecordKind::kTime) continue;
    if (const auto from = std::exchange(resumed_at_, std::nullopt);
        from && received_through_ > stored_through_) {
      QR_ASSIGN_OR_RETURN(const store::BackupTime time, store::DecodeBackupTime(record.bytes));
      interruption_ = {*from, {received_through_.value(), time.unix_ms}};
    }
    if (records_.empty()) piece_begun_ = env_.clock().Now();
    // A piece begins with an entry: the times of an idle cluster alone are not stored.
    if (received_through_ > stored_through_) records_ += untimed_;
    untimed_.clear();
    timed_through_ = received_through_;
  }
  received_.erase(0, received_.size() - in.size());
  return OkStatus();
}

Task<Status> LogArchive::StorePiece() {
  const uint64_t first = stored_through_.Next().value();
  std::string piece = store::EncodeBackupPiece(first, records_);
  QR_CO_RETURN_IF_ERROR(co_await store_.PutNew(LogPieceName(first), std::move(piece)));
  stored_through_ = timed_through_;
  records_.clear();
  said_.clear();
  const std::optional<LogInterruption> stretch = std::exchange(interruption_, std::nullopt);
  if (!stretch) co_return OkStatus();
  const std::string text = InterruptionText(*stretch);
  say_(StrCat("log: ", text));
  co_return co_await store_.PutNew(InterruptionName(*stretch), text + "\n");
}

}  // namespace quadraft::cli
