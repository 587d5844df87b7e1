// Notifies each receiver of the changes on the board that it has not been told yet.
//
//   Notifiers notifiers(env, board, {.may_tell = ..., .on_told = ...});
//   notifiers.Wake(config);  // After each evaluation.
//
// There is no queue, because the board says which notifications are due. A dead receiver therefore
// holds no memory, costs one attempt per kPauseMax, and delays no other receiver. Only follow-ups
// and the pauses after final refusals are kept here. They are in memory, so the next evaluator does
// not know them. Use this on the event loop only.
#ifndef QUADRAFT_NODE_ALERTS_NOTIFIERS_H_
#define QUADRAFT_NODE_ALERTS_NOTIFIERS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/alerts/board.h"
#include "core/base/task.h"
#include "core/env/env.h"
#include "net/http/post.h"
#include "node/alerts/config.h"

namespace quadraft::alerts {

inline int64_t NowMs(Env& env) { return env.clock().WallNow().unix_us / 1000; }

// Makes one attempt to deliver `alerts`. `receiver` must outlive the task. PermissionDenied means
// that the server refuses the login or the address for good, and InvalidArgument that it refuses
// this message for good. A mail goes to `*recipients` unless that is null. After a success,
// `*recipients` holds the recipients to try again.
Task<http::Posted> Deliver(Env& env, const Receiver& receiver, std::vector<Alert> alerts,
                           std::vector<std::string>* recipients = nullptr);

class Notifiers {
 public:
  // The pause after a failed attempt doubles with each further one.
  static constexpr Duration kFirstPause = seconds(1), kPauseMax = seconds(60);
  // The pause after a final refusal. Repeating a wrong password quickly can lock the account.
  static constexpr Duration kRefusedPause = std::chrono::minutes(15);
  // Alertmanager expects a resolved alert to be sent again for this long.
  static constexpr Duration kResolvedResentFor = std::chrono::minutes(5);
  // A recipient that the mail server defers is tried again for this long. The pause doubles.
  static constexpr Duration kDeferredFor = std::chrono::hours(24);
  static constexpr Duration kDeferredFirstPause = seconds(5);
  static constexpr Duration kDeferredPauseMax = std::chrono::minutes(10);

  struct Hooks {
    std::function<bool(const Alert&)> may_tell;
    // Is called after a notification has changed the board.
    std::function<void()> on_told;
    // Whether this node may renew an alert that an Alertmanager knows, even a silenced one.
    // Alertmanager would otherwise announce that it is resolved. If it is null, may_tell decides.
    std::function<bool()> may_renew;
  };
  struct Stats {
    // These count messages.
    uint64_t delivered = 0, failed = 0;
    // The result of the last attempt.
    Status last;
  };

  Notifiers(Env& env, Board& board, Hooks hooks)
      : env_(env), board_(board), hooks_(std::move(hooks)) {}

  void Wake(std::shared_ptr<const Config> config);
  Stats StatsOf(const std::string& receiver) const;

 private:
  // A message that the board counts as told, but that has to be sent again: a resolved alert for
  // an Alertmanager, or a mail for the recipients that the server deferred.
  struct FollowUp {
    Alert alert;
    std::vector<std::string> recipients;
    MonotonicTime due, until;
    Duration pause{0};
  };
  struct Notifier {
    Stats stats;
    bool under_way = false;
    // The next notification starts after this alert, so that a refused alert delays no other.
    std::string last_id;
    // Both maps are keyed by the alert's id, and have at most kAlertsMax entries.
    std::map<std::string, FollowUp> follow_ups;
    std::map<std::string, MonotonicTime> refused_until;
    // The end of the pause after the server refused the login or the address.
    MonotonicTime paused_until;
    // When a failure was last counted.
    MonotonicTime failed_at;
  };

  Task<void> Run(std::string name);
  std::vector<Alert> NewsFor(const Receiver& receiver, Notifier* notifier) const;
  // Returns false if there is no follow-up that is due, or if it could not be sent.
  Task<bool> SendFollowUps(const Receiver& receiver, Notifier* notifier);
  void DropStaleFollowUps(Notifier* notifier) const;
  void NoteDelivered(const Receiver& receiver, const Alert& alert,
                     const std::vector<std::string>& deferred, Notifier* notifier);
  // Returns whether `outcome` was a final refusal, and then holds back what it concerns.
  bool HoldBack(const Receiver& receiver, const std::vector<Alert>& sent, const Status& outcome,
                Notifier* notifier);
  void Count(const Receiver& receiver, const Status& outcome, Notifier* notifier);

  Env& env_;
  Board& board_;
  const Hooks hooks_;
  std::shared_ptr<const Config> config_;
  // The notifiers, by the receiver's name.
  std::map<std::string, Notifier> notifiers_;
  TaskScope tasks_;
};

}  // namespace quadraft::alerts

#endif  // QUADRAFT_NODE_ALERTS_NOTIFIERS_H_
