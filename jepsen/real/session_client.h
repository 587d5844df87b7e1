// A client that sends its updates in an exactly-once session (docs/sessions.md), and repeats every
// request at other nodes until it is answered. It therefore knows the outcome of each update.
//
//   ClientPool pool;
//   pool.SetPorts(cluster.http_ports());
//   SessionClient client(pool, Random(seed, "client/1"));
//   QR_RETURN_IF_ERROR(client.Update("INSERT DATA { <urn:a> <urn:b> 1 }"));
#ifndef QUADRAFT_JEPSEN_REAL_SESSION_CLIENT_H_
#define QUADRAFT_JEPSEN_REAL_SESSION_CLIENT_H_

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "core/base/status.h"
#include "core/env/random.h"
#include "jepsen/real/http_client.h"

namespace quadraft::jepsen {

// What all clients saw during one stage of a run.
struct ClientStatistics {
  static constexpr size_t kExamplesMax = 5;

  // The time of each answered request, including its repetitions.
  std::vector<RealClock::duration> latencies;
  // The attempts that got an error or no answer, and the messages of the first ones.
  int64_t errors = 0;
  std::vector<std::string> examples;

  // Returns a line such as "812 requests, 0 errors, p50 3.1 ms, p99 20.4 ms, max 31.0 ms".
  std::string Summary() const;
};

// What the clients share: the nodes that they use, and their statistics. It is thread-safe.
class ClientPool {
 public:
  // `ports` must not be empty. Requests that are under way stay at their nodes.
  void SetPorts(std::vector<uint16_t> ports);
  uint16_t AnyPort(Random& random) const;
  // Counts the changes of the ports. A node that has come back has lost its old connections.
  uint64_t generation() const;

  void NoteAnswer(RealClock::duration latency);
  void NoteError(std::string message);
  size_t answers() const;
  // Returns the statistics since the last call.
  ClientStatistics TakeStatistics();

 private:
  mutable std::mutex mutex_;
  std::vector<uint16_t> ports_;
  uint64_t generation_ = 0;
  ClientStatistics statistics_;
};

class SessionClient {
 public:
  static constexpr std::chrono::milliseconds kAttemptTimeout{10'000}, kRetryDelay{20};
  // A request that has no answer after so long, faults included, shows that the cluster is stuck.
  static constexpr std::chrono::milliseconds kRequestTimeout{90'000};

  using Rows = std::vector<std::vector<std::string>>;

  SessionClient(ClientPool& pool, Random random) : pool_(pool), random_(random) {}

  // Both return DeadlineExceeded after kRequestTimeout, and DataLoss for an answer that a correct
  // request never gets, such as that the session is unknown.
  Status Update(std::string text);
  // Returns the rows of the CSV answer without its header. No value may need quotes.
  StatusOr<Rows> Select(std::string text);

  // Runs `body` in a transaction over several requests, and again in a new one until that has
  // committed. Update and Select belong to the transaction meanwhile, each goes to another node,
  // and returns Aborted if the transaction cannot go on. The commit carries the session.
  Status Transact(const std::function<Status()>& body);

 private:
  // Returns the body of the first successful answer. With `may_abort`, 409 is an answer too.
  StatusOr<std::string> SendUntilAnswered(const http::Request& request, bool may_abort = false);
  StatusOr<std::string> SendInTransaction(http::Request request);
  StatusOr<http::Response> SendOnce(const http::Request& request);
  // Counts a failed attempt as an error, and returns its description.
  std::string NoteFailure(const StatusOr<http::Response>& response);
  // Sends a request that makes something, and returns the member of the answer that names it.
  StatusOr<std::string> Open(std::string path, std::string_view member);
  Status AddSessionHeaders(http::Request* request);
  Status TryTransaction(const std::function<Status()>& body);

  ClientPool& pool_;
  Random random_;
  std::map<uint16_t, HttpClient> connections_;
  uint64_t pool_generation_ = 0;
  std::string session_;
  uint64_t sequence_ = 0;
  // This is empty outside Transact.
  std::string transaction_;
  uint16_t last_port_ = 0;
};

}  // namespace quadraft::jepsen

#endif  // QUADRAFT_JEPSEN_REAL_SESSION_CLIENT_H_
