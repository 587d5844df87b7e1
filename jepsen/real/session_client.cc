#include "jepsen/real/session_client.h"

#include <algorithm>
#include <optional>
#include <thread>

#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "jepsen/history/json.h"

namespace quadraft::jepsen {
namespace {

// These statuses concern one attempt, and another attempt may succeed.
bool MayBeRepeated(int status) { return status == 409 || status == 429 || status / 100 == 5; }

}  // namespace

std::string ClientStatistics::Summary() const {
  std::string line = StrCat(latencies.size(), " requests, ", errors, " errors");
  if (latencies.empty()) return line;
  std::vector<RealClock::duration> sorted = latencies;
  std::sort(sorted.begin(), sorted.end());
  const auto percentile_ms = [&sorted](size_t percent) {
    const size_t rank = (sorted.size() * percent + 99) / 100;
    return std::chrono::duration<double, std::milli>(sorted[rank - 1]).count();
  };
  return line + absl::StrFormat(", p50 %.1f ms, p99 %.1f ms, max %.1f ms", percentile_ms(50),
                                percentile_ms(99), percentile_ms(100));
}

void ClientPool::SetPorts(std::vector<uint16_t> ports) {
  const std::lock_guard lock(mutex_);
  if (ports != ports_) ++generation_;
  ports_ = std::move(ports);
}

uint64_t ClientPool::generation() const {
  const std::lock_guard lock(mutex_);
  return generation_;
}

uint16_t ClientPool::AnyPort(Random& random) const {
  const std::lock_guard lock(mutex_);
  return ports_[random.Below(ports_.size())];
}

void ClientPool::NoteAnswer(RealClock::duration latency) {
  const std::lock_guard lock(mutex_);
  statistics_.latencies.push_back(latency);
}

void ClientPool::NoteError(std::string message) {
  const std::lock_guard lock(mutex_);
  ++statistics_.errors;
  if (statistics_.examples.size() < ClientStatistics::kExamplesMax)
    statistics_.examples.push_back(std::move(message));
}

size_t ClientPool::answers() const {
  const std::lock_guard lock(mutex_);
  return statistics_.latencies.size();
}

ClientStatistics ClientPool::TakeStatistics() {
  const std::lock_guard lock(mutex_);
  return std::exchange(statistics_, {});
}

StatusOr<http::Response> SessionClient::SendOnce(const http::Request& request) {
  // There may be only one node.
  constexpr int kDrawsMax = 8;
  uint16_t port = pool_.AnyPort(random_);
  for (int draw = 1; draw < kDrawsMax && !transaction_.empty() && port == last_port_; ++draw)
    port = pool_.AnyPort(random_);
  last_port_ = port;
  const uint64_t generation = pool_.generation();
  if (std::exchange(pool_generation_, generation) != generation) connections_.clear();
  return connections_.try_emplace(port, port).first->second.Send(request, kAttemptTimeout);
}

std::string SessionClient::NoteFailure(const StatusOr<http::Response>& response) {
  std::string error = StrCat("port ", last_port_, ": ",
                             response.ok() ? StrCat("HTTP ", response->status, ": ", response->body)
                                           : Message(response.status()));
  pool_.NoteError(error);
  return error;
}

StatusOr<std::string> SessionClient::SendUntilAnswered(const http::Request& request,
                                                       bool may_abort) {
  const RealClock::time_point begun = RealClock::now();
  while (true) {
    StatusOr<http::Response> response = SendOnce(request);
    const bool aborted = may_abort && response.ok() && response->status == 409;
    if (aborted || (response.ok() && response->status / 100 == 2)) {
      pool_.NoteAnswer(RealClock::now() - begun);
      if (aborted) return Aborted(response->body);
      return std::move(response->body);
    }
    const std::string error = NoteFailure(response);
    if (may_abort && response.ok() && response->status == 410 &&
        response->body.find("nothing of it was done") != std::string::npos)
      return Aborted(error);
    if (response.ok() && !MayBeRepeated(response->status))
      return DataLoss("a correct request was refused at ", error, "\n  ", request.body);
    if (RealClock::now() > begun + kRequestTimeout) {
      return DeadlineExceeded("a request had no answer within ", kRequestTimeout.count(),
                              " ms, last at ", error, "\n  ", request.body);
    }
    std::this_thread::sleep_for(kRetryDelay);
  }
}

StatusOr<std::string> SessionClient::SendInTransaction(http::Request request) {
  request.headers.emplace_back("quadraft-transaction", transaction_);
  const RealClock::time_point begun = RealClock::now();
  StatusOr<http::Response> response = SendOnce(request);
  if (response.ok() && response->status / 100 == 2) {
    pool_.NoteAnswer(RealClock::now() - begun);
    return std::move(response->body);
  }
  const std::string error = NoteFailure(response);
  // 410 says that the transaction was lost with its node.
  if (response.ok() && !MayBeRepeated(response->status) && response->status != 410)
    return DataLoss("a correct request was refused at ", error, "\n  ", request.body);
  return Aborted(error);
}

StatusOr<std::string> SessionClient::Open(std::string path, std::string_view member) {
  QR_ASSIGN_OR_RETURN(const std::string body,
                      SendUntilAnswered(PostRequest(path, "text/plain", "")));
  JsonReader reader(body);
  QR_ASSIGN_OR_RETURN(const std::optional<Value> answer, reader.Next());
  const Value* const made = answer.has_value() ? answer->Find(member) : nullptr;
  if (made == nullptr) return DataLoss("POST ", path, " names no ", member, ": ", body);
  return std::string(made->text());
}

Status SessionClient::AddSessionHeaders(http::Request* request) {
  // A session that was opened before an upgrade is not enrolled, so the client changes it at times.
  constexpr uint64_t kUpdatesPerSession = 200;
  if (sequence_ == kUpdatesPerSession) {
    const std::string path = StrCat("/sessions/", std::exchange(session_, ""));
    SendOnce({.method = "DELETE", .path = path}).IgnoreError();
    sequence_ = 0;
  }
  if (session_.empty()) {
    QR_ASSIGN_OR_RETURN(session_, Open("/sessions?enrolled=true", "session"));
  }
  request->headers.emplace_back("quadraft-session", session_);
  request->headers.emplace_back("quadraft-sequence", StrCat(++sequence_));
  return OkStatus();
}

Status SessionClient::TryTransaction(const std::function<Status()>& body) {
  QR_ASSIGN_OR_RETURN(transaction_, Open("/transactions", "transaction"));
  const std::string path = StrCat("/transactions/", transaction_);
  if (Status failed = body(); !failed.ok()) {
    SendOnce({.method = "DELETE", .path = path}).IgnoreError();
    return failed;
  }
  http::Request commit = PostRequest(path + "/commit", "text/plain", "");
  QR_RETURN_IF_ERROR(AddSessionHeaders(&commit));
  return SendUntilAnswered(commit, /*may_abort=*/true).status();
}

Status SessionClient::Transact(const std::function<Status()>& body) {
  const RealClock::time_point begun = RealClock::now();
  while (true) {
    Status done = TryTransaction(body);
    transaction_.clear();
    if (!absl::IsAborted(done)) return done;
    if (RealClock::now() > begun + kRequestTimeout) {
      return DeadlineExceeded("no transaction committed within ", kRequestTimeout.count(),
                              " ms, last: ", Message(done));
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(random_.Between(0, kRetryDelay.count())));
  }
}

Status SessionClient::Update(std::string text) {
  http::Request request = PostRequest("/sparql", "application/sparql-update", std::move(text));
  if (!transaction_.empty()) return SendInTransaction(std::move(request)).status();
  QR_RETURN_IF_ERROR(AddSessionHeaders(&request));
  return SendUntilAnswered(request).status();
}

StatusOr<SessionClient::Rows> SessionClient::Select(std::string text) {
  http::Request request = PostRequest("/sparql", "application/sparql-query", std::move(text));
  request.headers.emplace_back("accept", "text/csv");
  QR_ASSIGN_OR_RETURN(const std::string body, transaction_.empty() ? SendUntilAnswered(request)
                                                                   : SendInTransaction(request));
  if (!body.ends_with("\r\n")) return DataLoss("a CSV answer is cut off: ", body);
  const std::vector<std::string> lines = absl::StrSplit(body, "\r\n");
  Rows rows;
  for (size_t i = 1; i + 1 < lines.size(); ++i) {
    std::vector<std::string> values = absl::StrSplit(lines[i], ',');
    rows.push_back(std::move(values));
  }
  return rows;
}

}  // namespace quadraft::jepsen
