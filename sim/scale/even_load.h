// Clients that give every data node of a MeteredCluster the same number of requests, and every
// shard too. They know nothing of placement, so a request's node and shard are independent.
//
//   EvenLoad load(cluster);
//   QR_RETURN_IF_ERROR(load.Populate());
//   QR_ASSIGN_OR_RETURN(const LoadResult result, load.Run({.kind = LoadKind::kRead, .rate = 500}));
#ifndef QUADRAFT_SIM_SCALE_EVEN_LOAD_H_
#define QUADRAFT_SIM_SCALE_EVEN_LOAD_H_

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "net/http/client.h"
#include "sim/scale/metered_cluster.h"

namespace quadraft::sim {

enum class LoadKind : uint8_t {
  kIdle,
  // A query for one value of one subject. Its answer is checked.
  kRead,
  // An insert of one quad, with a short literal or with one of 8 KB.
  kWrite,
  kLongWrite,
  // An insert of two quads into two shards.
  kTwoShards,
  // Like kWrite, in one session for each node. Their homes are all different, or all the same.
  kSessions,
  kSessionsInOneShard,
};
inline constexpr std::array<std::string_view, 7> kLoadNames = {
    "idle", "read", "write", "long-write", "two-shards", "sessions", "sessions-in-one-shard"};

struct LoadPlan {
  LoadKind kind = LoadKind::kIdle;
  // The requests a second for each data node. A request is left out if all of the node's
  // connections are in use. Zero keeps all connections in use, which saturates the cluster.
  uint64_t rate = 0;
  Duration warm_up = milliseconds(200), length = seconds(2);
};

// What happened after the warm-up.
struct LoadResult {
  // The latencies of the requests that succeeded, ascending.
  std::vector<Duration> latencies;
  // The work of each node. The system leader is the last.
  std::vector<WorkCounts> work;
  // These two include the warm-up.
  uint64_t failed_requests = 0;
  bool had_election = false;
};

class EvenLoad {
 public:
  static constexpr size_t kConnectionsPerNode = 32, kSubjectsPerShard = 60;
  // A load with a given rate may use more connections than a saturating one. Otherwise the nodes
  // with longer latencies would get less than that rate, and the others would seem the bottleneck.
  static constexpr size_t kOpenConnectionsPerNode = 3 * kConnectionsPerNode;

  // The cluster must be founded, and must not run after this object is destroyed.
  explicit EvenLoad(MeteredCluster& cluster);

  // Gives each shard its subjects. Call it once, before Run.
  Status Populate();
  // Returns an error if a node stops or gives a wrong answer.
  StatusOr<LoadResult> Run(const LoadPlan& plan);

 private:
  struct Client {
    NodeId node;
    std::vector<http::HttpClient*> free;
    std::string session;
    uint64_t sequence = 0;
  };
  using OnAnswer = std::function<void(const StatusOr<std::string>& body)>;

  void Send(Client& client, http::Request request, OnAnswer on_answer);
  Status AwaitAnswers();
  Status AwaitQuietShards();
  StatusOr<LoadResult> Measure(const LoadPlan& plan);
  Status LogIn();
  Status RegisterSessions(bool in_one_shard);
  void ScheduleRequest(Client& client, Duration slot);
  void SendNext(Client& client);
  size_t DrawShard();
  uint64_t DrawSubject(size_t shard);
  std::string NewQuadIn(size_t shard);

  MeteredCluster& cluster_;
  World& world_;
  Random& random_;
  // The numbers of each shard's subjects.
  std::vector<std::vector<uint64_t>> subjects_;
  // The shards that have not been drawn in this round.
  std::vector<size_t> undrawn_;
  LoadPlan plan_;
  LoadResult result_;
  // The end of the running plan.
  Duration end_{0};
  size_t unanswered_ = 0;
  uint64_t written_ = 0;
  Status failure_;
  // All requests have this value of `Authorization`, unless it is empty.
  std::string authorization_;
  std::vector<Client> clients_;
  // Destroying a connection answers its request, so these go first.
  std::vector<std::unique_ptr<http::HttpClient>> connections_;
};

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_SCALE_EVEN_LOAD_H_
