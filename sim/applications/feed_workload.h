// Writers change quads of several subjects and graphs at once, while consumers follow the change
// feed on any node, break off anywhere and resume elsewhere. Each consumer keeps a FeedMirror,
// which must equal the committed dataset at every cursor. One of them uses a named feed, and a
// further client checks the answers of a live query. With logins, an admin keeps changing what the
// consumers may read.
#ifndef QUADRAFT_SIM_APPLICATIONS_FEED_WORKLOAD_H_
#define QUADRAFT_SIM_APPLICATIONS_FEED_WORKLOAD_H_

#include <deque>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "sim/applications/feed_mirror.h"
#include "sim/workloads/client_workload.h"

namespace quadraft::sim {

struct FeedOptions {
  // The first `writers` clients write, the next runs a live query, and all others keep a mirror.
  ClientOptions clients{.clients = 6, .operations_full_speed = 600};
  int writers = 2;
  int subjects = 12;
  bool logins = false;
};

class FeedWorkload : public ClientWorkload {
 public:
  FeedWorkload(WorkloadContext context, const FeedOptions& options);

  void AskOnly(const std::vector<std::string>& addresses) override;
  void OnNewCluster(History* committed, Loss loss) override;
  Status CheckHistory() const override { return OkStatus(); }
  std::string Summary() const override;
  std::string_view history_model() const override { return ""; }

 private:
  using EventHandler = std::function<Status(const http::ServerEvent&)>;

  Task<void> Prepare(Client& client) override;
  Task<void> Operate(Client& client) override;
  Task<void> FinalReads(Client& client) override;

  // Repeats a PUT or a POST until it succeeds, and returns the answer. '#' in the path stands for a
  // number that is new in each attempt.
  Task<std::string> Establish(Client& client, http::Request request);
  Task<void> Write(Client& client);
  Task<void> ChangeRights(Client& client);
  // Returns the response's HTTP status, or zero.
  Task<int> ReadPage(Client& client, size_t mirror, std::string more);
  Task<void> ReadEvents(Client& client, size_t mirror);
  Task<void> FollowLiveQuery(Client& client);
  Status CheckLiveEvent(const http::ServerEvent& event, std::multiset<std::string>* rows);
  // Listens to an event stream for a drawn time or number of events.
  Task<void> Listen(Client& client, http::Request request, EventHandler handle);
  // Returns false if the request must be refused with such a status only by a faulty node.
  bool IsExcused(int status) const;
  std::string QueryOf(size_t mirror) const;

  const FeedOptions options_;
  std::vector<std::string> addresses_;
  FeedTruth truth_;
  // The first belongs to the named feed.
  std::deque<FeedMirror> mirrors_;
  bool finalized_ = false, feed_exists_ = false;
  std::string admin_, reader_;
  // So many changes of rights have finished, and whether one has had an unknown outcome.
  int rights_version_ = 0;
  bool rights_frozen_ = false;
  int next_name_ = 1;
  int live_events_ = 0;
};

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_APPLICATIONS_FEED_WORKLOAD_H_
