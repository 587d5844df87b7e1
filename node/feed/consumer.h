// What a stream of changes, a page of changes and a live query share: the response, the waits for
// the client and for rounds, the user's rights, and the ways in which a response ends.
#ifndef QUADRAFT_NODE_FEED_CONSUMER_H_
#define QUADRAFT_NODE_FEED_CONSUMER_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "net/http/server.h"
#include "node/auth/request_scope.h"
#include "node/feed/parts.h"
#include "node/feed/rounds.h"

namespace quadraft::node {

// The totals of all consumers of a node.
struct FeedCounts {
  uint64_t changes = 0, quads = 0;
  // How often a consumer has read changes by itself.
  uint64_t own_reads = 0;
  uint64_t resets = 0;
  uint64_t live_runs = 0;
};

class Consumer {
 public:
  // The credentials of a stream are checked again after this time, and when the accounts change.
  static constexpr Duration kLoginCheckInterval = seconds(1);
  // A Kerberos ticket cannot be shown twice, so such a stream ends after this time.
  static constexpr Duration kTicketStreamLife = seconds(600);
  // An event stream asks its client to reconnect after this time.
  static constexpr Duration kReconnectDelay = milliseconds(500);

  struct Context {
    const FeatureContext& parts;
    Rounds& rounds;
    FeedCounts& counts;
    const FeedLoginCheck& check_login;
  };

  Consumer(Context context, PrincipalPtr by, http::ResponseWriter writer);
  Consumer(const Consumer&) = delete;
  Consumer& operator=(const Consumer&) = delete;
  virtual ~Consumer() = default;

  // This is null if no login was required.
  const PrincipalPtr& by() const { return by_; }
  // Returns true if the limit on a user's concurrent queries applies.
  virtual bool is_query() const { return false; }

  // Answers the request, and returns when the response has ended.
  Task<void> Serve();
  // Answers with `why`, in place of Serve.
  void Refuse(const Status& why) { End(why); }
  // Ends the response at its next wait.
  void Interrupt(const Status& why);
  // Drops whatever may hold quads that were deleted up to `through`. If the client has not taken
  // such bytes yet, this breaks the connection.
  virtual void ForgetErased(Timestamp through);

 protected:
  // Returns OK if the response is complete, and otherwise the reason for ending it.
  virtual Task<Status> Run() = 0;
  // Ends the response with an error, whether or not it has begun.
  virtual void End(const Status& why) = 0;

  void Subscribe(std::vector<txn::ReadPattern> patterns);
  const Rounds::Subscription& subscription() const { return *subscription_; }
  // Returns the next round once the client has room for it, or null at `deadline`.
  Task<StatusOr<RoundPtr>> NextRound(MonotonicTime deadline);
  // Returns once at most kStreamBufferBytes are unsent.
  Task<Status> AwaitClient();
  // Returns Unauthenticated if the login has ended, or if one has become necessary.
  Task<Status> CheckLogin();
  // Returns the user's present rights, or null if no login was required.
  Access::RightsPtr PresentRights() const;
  RequestScope PresentScope() const { return RequestScope(PresentRights(), by_); }

  bool begun() const { return begun_; }
  void Begin(http::Headers headers);
  void BeginEventStream();
  // Sends `bytes`, whose quads existed at or after `oldest`.
  void Send(std::string bytes, Timestamp oldest);
  // Ends an event stream with `why` as its last event.
  void EndWithEvent(std::string_view type, const Status& why, std::string_view more = {});

  const Context context_;
  const FeatureContext& parts_;
  const PrincipalPtr by_;
  http::ResponseWriter writer_;
  const std::shared_ptr<Wakeup> wakeup_;

 private:
  Status CheckInterrupted() const;

  std::unique_ptr<Rounds::Subscription> subscription_;
  Status interrupted_;
  bool begun_ = false;
  // The connection was broken, so nothing more may be written.
  bool broken_ = false;
  const bool began_on_draining_node_;
  const MonotonicTime began_at_;
  MonotonicTime login_checked_at_;
  Hash128 accounts_checked_;
  // The unsent bytes have no quads from before this timestamp.
  Timestamp unsent_from_;
};

// Returns a digest of the records that decide on logins and rights.
Hash128 AccountsDigest(const txn::RecordTable& records);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_FEED_CONSUMER_H_
