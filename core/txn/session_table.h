// The sessions of one group (session.h), as its replicated state holds them.
//
//   SessionResult result = table.Begin(command, index);         // kDone: nothing speaks against it;
//   if (result.verdict == SessionVerdict::kDone) table.Record(command, outcome);   // of an update: once it is applied
//
// Deterministic: what it holds follows from the commands alone. Invariants: 1. of the sequences of a session from `kept_from` on
// exactly those that were applied have an outcome; 2. they lie within kSessionWindow; 3. `summary` is of what is there.
// Bounded: sessions by what their registrations say, outcomes by the window, both named in errors.
//
// The table also has the guests, which are the rows of enrolled sessions whose home is elsewhere
// (session_table_guests.cc). They never expire here, and leave only with kRelease. Of an enrolled
// session, invariant 1 holds only for the updates whose place is in this shard.
#ifndef QUADRAFT_CORE_TXN_SESSION_TABLE_H_
#define QUADRAFT_CORE_TXN_SESSION_TABLE_H_

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/txn/session.h"

namespace quadraft::txn {

// Of this process, for metrics: what it applied itself, a replay after a restart too.
struct SessionCounters {
  uint64_t registered = 0;
  uint64_t expired = 0;      // Not used for their timeout.
  uint64_t evicted = 0;      // To make room.
  uint64_t closed = 0;       // By their clients.
  uint64_t deduplicated = 0;  // Updates that had an outcome already.
  uint64_t refused = 0;      // Updates of unknown sessions, too old, too far ahead or of another request.
  uint64_t enrolments = 0;   // Granted or renewed as the home.
};

class SessionTable {
 public:
  // What the command of the entry at `index` comes to, and all of it but the outcome of an update: that one is Record's.
  SessionResult Begin(const SessionCommand& command, LogIndex index);
  // After Begin of the same update said kDone.
  void Record(const SessionCommand& command, const SessionOutcome& outcome);

  // Replaces Begin for a registration that brings its own number. If another session has that
  // number, the verdict is kOtherRequest and the proposer needs a new one. A second copy of the
  // same registration is kDone as well. Neither evicts a session. A new registration evicts at most
  // one, even if a merge of shards has left the table above its limit.
  SessionResult RegisterAs(const SessionCommand& registration, LogIndex number);

  // Adds the sessions of `other` with their outcomes. This table keeps its clock, and each session
  // keeps the time that it had left. A number that is taken here stays with its session, except that
  // two rows of one enrolled session are united. Returns DataLoss, and changes nothing, if a
  // deadline does not fit this table's clock.
  Status Merge(const SessionTable& other);
  // Returns a table with this clock and the sessions that `wanted` accepts. They count as changed.
  SessionTable Select(const std::function<bool(const SessionId&)>& wanted) const;
  // Adds the outcomes of the enrolled sessions in `other` that this table lacks, as guests.
  void AddAsGuests(const SessionTable& other);
  // Merges the sessions of an import. Returns DataLoss, and changes nothing, if one is malformed.
  Status Import(const SessionImport& sessions);

  // What no later entry can change, asked before an update is evaluated; `applied` is the state's index. kRepeated,
  // kUnknownSession, kSequenceTooOld, kOtherRequest; kWindowFull as things are now. nullopt: ask the log.
  // A missing session counts as unknown only if its number is at most `applied`. Where numbers are
  // not log indexes, pass zero unless the table is known to include the registration.
  std::optional<SessionResult> KnownAnswer(const SessionCommand& update, LogIndex applied) const;

  // Whether the session is open, and a command with the time `time_ms` would expire it.
  bool ExpiresBy(const SessionId& id, uint64_t time_ms) const;

  // Returns true if a command of the kind kRemoveMessages would change anything.
  bool HasMessages() const;

  // Returns the buckets that the home has enrolled the session in, as ascending ranges.
  std::vector<BucketRange> EnrolledBuckets(const SessionId& id) const;
  // Returns zero if the table is not the home of that session.
  uint64_t TimeoutMs(const SessionId& id) const;
  // Returns the guest with the next higher number, or else the first. Returns nullopt without any.
  std::optional<SessionId> GuestAfter(LogIndex number) const;

  // The summary counts both kinds of rows.
  size_t open() const { return by_deadline_.size(); }
  size_t guests() const { return guests_.size(); }
  const SessionSummary& summary() const { return summary_; }
  const SessionCounters& counters() const { return counters_; }
  size_t outcomes() const { return outcomes_; }  // Of all sessions.

  // ---- For the store. A copy shares all sessions until one of them changes.
  std::vector<LogIndex> Numbers() const;
  std::string Encode(LogIndex number) const;  // Empty: there is none.
  // DataLoss: malformed, or there already. Sessions may come in any order; then SetClock. They count as changed.
  Status Restore(std::string_view encoded);
  // Removes all sessions, which then count as changed.
  void Clear();
  void SetClock(uint64_t clock_ms) { summary_.clock_ms = clock_ms; }
  void InheritCounters(const SessionTable& other) { counters_ = other.counters_; }
  static StatusOr<LogIndex> NumberOf(std::string_view encoded);
  // Which ones changed, came or went since this was last called. At most one per entry that was applied meanwhile, and those
  // that it drove out.
  std::set<LogIndex> TakeChanged() { return std::exchange(changed_, {}); }

 private:
  struct Session {
    SessionId id;
    uint64_t timeout_ms = 0;
    uint64_t deadline_ms = 0;  // Later than this it is forgotten.
    uint64_t kept_from = 1;
    std::map<uint64_t, SessionOutcome> outcomes;  // By sequence.
    // A guest has neither a timeout nor a deadline.
    bool is_guest = false;
    std::vector<BucketRange> enrolled_in = {};
    // Returns how much longer than its timeout the session lasts.
    uint64_t TermMs() const { return IsEnrolled(id.index) ? EnrolmentTermMs(timeout_ms) : 0; }
    std::pair<uint64_t, LogIndex> IdlenessKey() const { return {deadline_ms - std::min(deadline_ms, TermMs()), id.index}; }
    Hash128 Print() const;
    // These two handle the fields that only the row of an enrolled session has.
    void PutEnrolment(std::string* out) const;
    bool GetEnrolment(std::string_view* in);
  };
  void Advance(uint64_t time_ms);
  void Register(const SessionCommand& command, LogIndex index);
  void Remove(LogIndex number);
  void RemoveMessages();
  void Add(std::shared_ptr<Session> session);
  void Use(const SessionCommand& command);
  SessionResult BeginForGuest(const SessionCommand& command, LogIndex index);
  SessionResult BeginUpdate(const SessionCommand& update);
  SessionResult Enrol(const SessionCommand& command, LogIndex index);
  void Unite(const Session& other);
  // Find returns null for a guest, and FindRow does not.
  const Session* Find(const SessionId& id) const;
  const Session* FindRow(const SessionId& id) const;
  Session& Mutable(LogIndex number);
  static SessionResult Judge(const Session& session, const SessionCommand& update);

  std::map<LogIndex, std::shared_ptr<Session>> sessions_;
  std::set<std::pair<uint64_t, LogIndex>> by_deadline_;
  // This is the order of eviction. It leaves out the terms of enrolled sessions, by which abandoned
  // ones would outlast all others.
  std::set<std::pair<uint64_t, LogIndex>> by_idleness_;
  std::set<LogIndex> guests_;
  std::set<LogIndex> changed_;
  SessionSummary summary_;
  SessionCounters counters_;
  size_t outcomes_ = 0;
};

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_SESSION_TABLE_H_
