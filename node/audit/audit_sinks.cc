#include "node/audit/audit_sinks.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/audit/syslog.h"
#include "core/base/check.h"
#include "net/http/post.h"

namespace quadraft::node {
namespace {

constexpr Duration kIdlePollInterval = seconds(60);
constexpr Duration kSettled = seconds(1);
constexpr Duration kFlushPollInterval = milliseconds(5);

class SyslogSink : public AuditSink {
 public:
  SyslogSink(Env& env, std::string address, std::string host, size_t bytes_max)
      : AuditSink(env, address),
        address_(std::move(address)),
        host_(std::move(host)),
        bytes_max_(bytes_max) {}

  Task<void> Run() override {
    while (true) {
      co_await WaitForLines();
      Callback<StatusOr<std::unique_ptr<Stream>>> connected(
          [this](auto done) { env_.network().Connect(address_, std::move(done)); });
      StatusOr<std::unique_ptr<Stream>> stream = co_await connected;
      Status ended = stream.status();
      if (stream.ok()) ended = co_await Talk(*std::move(stream));
      if (!ended.ok()) co_await Pause(ended);
    }
  }

 private:
  struct Written {
    uint64_t end = 0;  // Of its frame, among all bytes of this connection.
    MonotonicTime at;
    std::string line;
  };

  // The operating system still sends what it has taken after the process has ended.
  bool HasUnsent() const override {
    return !lines_.empty() || (stream_ != nullptr && stream_->unsent_bytes() > 0);
  }

  // Syslog has no answers. A record counts as delivered when the system has taken it, and the
  // connection did not break soon after.
  void NoteTaken(std::deque<Written>* written, uint64_t taken) {
    const MonotonicTime settled = env_.clock().Now() - kSettled;
    for (; !written->empty() && written->front().end <= taken && written->front().at <= settled;
         written->pop_front())
      NoteDelivered(written->front().line);
  }

  // Until the connection ends. OK: nothing was on its way then.
  Task<Status> Talk(std::unique_ptr<Stream> stream) {
    bool closed = false;
    Status why;
    stream->SetHandlers({.on_data = [](std::string_view) {},
                         .on_close =
                             [&](Status status) {
                               closed = true;
                               why = std::move(status);
                               changed_.Notify();
                             },
                         .on_drain = [this] { changed_.Notify(); }});
    std::deque<Written> written;
    uint64_t bytes = 0;
    stream_ = stream.get();
    while (!closed) {
      const uint64_t seen = changed_.count();
      NoteTaken(&written, bytes - stream->unsent_bytes());
      while (!lines_.empty() && stream->unsent_bytes() < kStreamBufferBytes / 2) {
        std::string line = TakeLine();
        std::string frame = audit::SyslogFrame(line, host_, bytes_max_);
        bytes += frame.size();
        written.push_back({.end = bytes, .at = env_.clock().Now(), .line = std::move(line)});
        stream->Write(std::move(frame));
      }
      const Duration poll_interval = written.empty() ? kIdlePollInterval : kSettled;
      co_await changed_.After(seen, env_.clock().Now() + poll_interval);
    }
    stream_ = nullptr;
    if (written.empty()) co_return OkStatus();
    for (; !written.empty(); written.pop_back()) GiveBack(std::move(written.back().line));
    if (why.ok()) why = Unavailable("the server closed the connection");
    co_return why;
  }

  const std::string address_, host_;
  const size_t bytes_max_;
  // The open connection, if there is one.
  const Stream* stream_ = nullptr;
};

class WebhookSink : public AuditSink {
 public:
  WebhookSink(Env& env, http::Url url)
      : AuditSink(env, http::UrlOf(url.address)),
        url_(std::move(url)),
        client_(env, url_.address, {.body_bytes_max = kAnswerBytesMax}) {}

  Task<void> Run() override {
    while (true) {
      co_await WaitForLines();
      std::vector<std::string> lines;
      size_t bytes = 0;
      while (!lines_.empty() && lines.size() < kRecordsMax && bytes < kBytesMax) {
        lines.push_back(TakeLine());
        bytes += lines.back().size();
      }
      const bool delivered = co_await Deliver(lines);
      for (const std::string& line : lines) {
        if (delivered) {
          NoteDelivered(line);
        } else {
          NoteLost(line);
        }
      }
    }
  }

 private:
  static constexpr size_t kRecordsMax = 500;
  static constexpr size_t kBytesMax = 1u << 20;
  static constexpr size_t kAnswerBytesMax = 64u << 10;
  static constexpr Duration kTimeout = seconds(30);

  Task<bool> Deliver(const std::vector<std::string>& lines) {
    std::string body = "[";
    for (const std::string& line : lines) StrAppend(&body, body.size() > 1 ? ",\n" : "", line);
    body += "]";
    for (int attempt = 0; attempt < kWebhookAttemptsMax; ++attempt) {
      const http::Posted posted =
          co_await http::Post(client_, url_, http::Headers(), body, kTimeout);
      if (posted.status.ok()) co_return true;
      co_await Pause(posted.status);
      if (!absl::IsUnavailable(posted.status)) break;
    }
    co_return false;
  }

  const http::Url url_;
  http::HttpClient client_;
};

}  // namespace

void AuditSink::Offer(std::string_view line) {
  if (waiting_bytes_ + line.size() > kAuditSinkBytesMax) {
    ++stats_.lost;
    return;
  }
  ++waiting_;
  waiting_bytes_ += line.size();
  lines_.emplace_back(line);
  changed_.Notify();
}

Task<void> AuditSink::Flush(MonotonicTime deadline) {
  while (HasUnsent() && !in_trouble_ && env_.clock().Now() < deadline)
    co_await Sleep(env_.executor(), kFlushPollInterval);
}

Task<void> AuditSink::WaitForLines() {
  while (lines_.empty())
    co_await changed_.After(changed_.count(), env_.clock().Now() + kIdlePollInterval);
}

std::string AuditSink::TakeLine() {
  QR_CHECK(!lines_.empty());
  std::string line = std::move(lines_.front());
  lines_.pop_front();
  return line;
}

void AuditSink::GiveBack(std::string line) { lines_.push_front(std::move(line)); }

void AuditSink::NoteGone(std::string_view line) {
  --waiting_;
  waiting_bytes_ -= line.size();
}

void AuditSink::NoteDelivered(std::string_view line) {
  NoteGone(line);
  ++stats_.delivered;
  pause_ = kAuditSinkPause;
  if (std::exchange(in_trouble_, false))
    env_.Log(LogLevel::kInfo, StrCat("audit records reach ", name_, " again; ", stats_.lost,
                                     " did not, and are in the files alone"));
}

void AuditSink::NoteLost(std::string_view line) {
  NoteGone(line);
  ++stats_.lost;
}

Task<void> AuditSink::Pause(const Status& trouble) {
  if (!std::exchange(in_trouble_, true))
    env_.Log(LogLevel::kWarning,
             StrCat("audit records do not reach ", name_, ": ", Message(trouble),
                    ". It is tried again; up to ", kAuditSinkBytesMax >> 20, " MB wait for it"));
  const Duration pause = pause_;
  pause_ = std::min(2 * pause_, kAuditSinkPauseMax);
  co_await Sleep(env_.executor(), pause);
}

std::unique_ptr<AuditSink> MakeSyslogSink(Env& env, std::string address, std::string host,
                                          size_t bytes_max) {
  return std::make_unique<SyslogSink>(env, std::move(address), std::move(host), bytes_max);
}

StatusOr<std::unique_ptr<AuditSink>> MakeWebhookSink(Env& env, std::string_view url) {
  QR_ASSIGN_OR_RETURN(http::Url parsed, http::ParseUrl(url));
  return std::make_unique<WebhookSink>(env, std::move(parsed));
}

}  // namespace quadraft::node
