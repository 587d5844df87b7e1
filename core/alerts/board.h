// The alerts that are pending, firing or just resolved, and which receivers know of each. It is a
// pure state machine; node/alerts drives it, delivers from it and keeps it in the cluster's
// records.
//
//   board.Update(rules, findings, now_ms, [](const Alert&) { return false; });
//   for (const auto& [id, alert] : board.alerts())
//     if (IsNews(alert, "mail", repeat_ms, now_ms)) ...
//   board.NoteTold(alert_as_it_was_sent, "mail", now_ms);
//
// Invariants: 1. a receiver is in `told` from when it has heard that the alert fires until it has
// heard that it is resolved; 2. a resolved alert stays while a receiver is in `told`, for
// kResolvedKeptMs at most; 3. `revision` changes with all that a successor must know.
#ifndef QUADRAFT_CORE_ALERTS_BOARD_H_
#define QUADRAFT_CORE_ALERTS_BOARD_H_

#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "core/alerts/rule.h"

namespace quadraft::alerts {

// Times are milliseconds since 1970.
inline constexpr int64_t kNever = -1;
inline constexpr int64_t kResolvedKeptMs = 86'400'000;
inline constexpr size_t kAlertsMax = 2000;

struct Alert : Finding {
  // Since when its rule has found it without a break. A resolved alert may be active again.
  int64_t active_ms = kNever;
  int64_t fired_ms = kNever;
  int64_t missing_ms = kNever;  // Since when only keep_firing_for holds it up.
  int64_t resolved_ms = kNever;
  std::map<std::string, int64_t, std::less<>> told;  // When each receiver last heard that it fires.

  // These two are not encoded.
  uint64_t revision = 0;
  uint64_t saved_revision = 0;

  std::string_view name() const { return promql::ValueOf(labels, kAlertName); }
  bool resolved() const { return resolved_ms != kNever; }
  bool pending() const { return fired_ms == kNever; }
  bool firing() const { return !pending() && !resolved(); }
  bool saved() const { return revision == saved_revision; }
  std::string_view state() const;  // "pending", "firing" or "resolved".

  std::string Encode() const;
  static StatusOr<Alert> Decode(const std::string& bytes);  // DataLoss.
};

// Sixteen hexadecimal digits.
std::string IdOf(const Labels& labels);

// Whether the receiver has something to hear. `repeat_ms` of zero: it is never reminded.
bool IsNews(const Alert& alert, std::string_view receiver, int64_t repeat_ms, int64_t now_ms);

class Board {
 public:
  using Alerts = std::map<std::string, Alert, std::less<>>;  // By IdOf.
  const Alerts& alerts() const { return alerts_; }

  struct Changes {
    std::vector<Alert> fired_or_resolved;
    size_t without_room = 0;  // New alerts beyond kAlertsMax, which were not taken.
  };
  // `findings` has an entry for each rule. An alert that is not found ends, unless its rule has
  // failed or `unknown` says that nothing can be known of it now. One without a rule always ends.
  Changes Update(std::span<const Rule> rules, std::span<const Findings> findings, int64_t now_ms,
                 absl::FunctionRef<bool(const Alert&)> unknown);

  // `sent` may have changed on the board, or have left it, while the message was under way.
  // `reminders_count`: whether a successor must know when the receiver was last reminded.
  void NoteTold(const Alert& sent, const std::string& receiver, int64_t now_ms,
                bool reminders_count = true);
  // Receivers that are `excused` need not hear of the alerts that are resolved.
  void ExcuseFromResolved(absl::FunctionRef<bool(const std::string&)> excused);

  // Takes an alert that the records hold.
  void Restore(Alert alert);
  // Takes what another evaluator knew of an alert and could not save.
  void Merge(const Alert& other);
  void NoteSaved(std::string_view id, uint64_t revision);
  void DropSaved();
  void Clear() { alerts_.clear(); }

 private:
  void Touch(Alert* alert) { alert->revision = ++revisions_; }
  // Each says whether the alert has just fired, or was just resolved.
  bool OnFound(const Rule& rule, const Finding& finding, int64_t now_ms, Alert* alert);
  bool OnMissing(int64_t keep_firing_ms, int64_t now_ms, Alert* alert);

  Alerts alerts_;
  uint64_t revisions_ = 0;
};

}  // namespace quadraft::alerts

#endif  // QUADRAFT_CORE_ALERTS_BOARD_H_
