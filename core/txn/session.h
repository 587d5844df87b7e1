// Exactly-once sessions of clients (Ongaro's thesis, section 6.3): what the log and the state hold of them.
//
// A client registers a session: an entry, whose index is the session's number for ever. It numbers its updates from 1 and may
// send one again as often as it likes: the first copy that is applied counts, and its outcome is kept until the client says that it
// has it, or until kSessionWindow later ones came. A session that is not used for its timeout, in the time that leaders put into
// commands, is forgotten; so is the one that is nearest to that when there are too many. Both bounds stand in the command that
// registers, so all replicas do the same whatever their own settings and clocks say.
//
//   payload of an entry: a write set (write_set.h; first byte 1), or a SessionCommand (first byte 2)
//
// A registration behind a timestamp (stamp.h) gives the session that timestamp as its number. Such
// a number, and that of an imported session, says nothing about a place in the log.
//
// An enrolled session (docs/adr/0063-enrolled-sessions.md) also keeps outcomes in other shards than
// its home, where it is called a guest. Its number is its timestamp plus kEnrolledSessionBit.
#ifndef QUADRAFT_CORE_TXN_SESSION_H_
#define QUADRAFT_CORE_TXN_SESSION_H_

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/hash.h"
#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/shard/bucket.h"

namespace quadraft::txn {

// Sequences of one session that may be under way at once; as many outcomes are kept at most.
inline constexpr uint64_t kSessionWindow = 256;
inline constexpr size_t kOutcomeMessageBytesMax = 512;  // More of an error's text is cut.
inline constexpr std::string_view kRemovedMessage = "the update failed; `quadraft compact --erase` has removed its message";

struct SessionId {
  LogIndex index;    // Of the entry that registered it.
  uint64_t key = 0;  // Drawn by chance, so that a number of another cluster's session, or a wrong one, is not taken for this.
  friend auto operator<=>(const SessionId&, const SessionId&) = default;
};
inline constexpr uint64_t kEnrolledSessionBit = uint64_t{1} << 62;
inline bool IsEnrolled(LogIndex number) { return (number.value() & kEnrolledSessionBit) != 0; }
// Returns the timestamp or the index at which the session with that number was registered.
inline Timestamp RegisteredAt(LogIndex number) { return Timestamp(number.value() & ~kEnrolledSessionBit); }
// A shard's leader renews an enrolment after this time, so the home grants as much beyond the timeout.
inline uint64_t EnrolmentTermMs(uint64_t timeout_ms) { return timeout_ms / 4; }

std::string FormatSessionId(const SessionId& id);                // "17-0123456789abcdef".
std::optional<SessionId> ParseSessionId(std::string_view text);  // Of just that form.

// How one update ended. An error that its evaluation gave is an outcome like any other.
struct SessionOutcome {
  LogIndex index;            // Of its entry.
  uint64_t fingerprint = 0;  // Of the request.
  uint32_t code = 0;         // absl::StatusCode; 0: it was applied.
  uint64_t inserted = 0, deleted = 0;
  std::string message;       // Of an error.
  friend bool operator==(const SessionOutcome&, const SessionOutcome&) = default;
};

struct SessionCommand {
  // kRemoveMessages names no session. It replaces the message of every outcome by kRemovedMessage.
  // The last three are for enrolled sessions:
  // - kEnrol notes at the home that `buckets` serve the session, and renews it. Without buckets, it
  //   only asks whether the session is open.
  // - kGuestUpdate is kUpdate in another shard, whose leader knows that the session is open.
  // - kRelease drops a guest after its session has ended.
  enum class Kind : uint8_t { kRegister = 1, kUpdate = 2, kClose = 3, kRemoveMessages = 4, kEnrol = 5, kGuestUpdate = 6, kRelease = 7 };
  bool is_update() const { return kind == Kind::kUpdate || kind == Kind::kGuestUpdate; }
  Kind kind = Kind::kRegister;
  uint64_t time_ms = 0;  // As the leader counts it, from the time that it found in the state.
  SessionId session;     // A registration sets only the key, and kEnrolledSessionBit if it asks for an enrolled session.
  // kRegister
  uint64_t timeout_ms = 0;
  uint64_t sessions_max = 0;  // With this one; at least 1.
  // kUpdate
  uint64_t sequence = 0;   // From 1.
  uint64_t kept_from = 1;  // The client needs no outcome below this.
  uint64_t fingerprint = 0;
  uint32_t code = 0;  // Not 0: the update is refused, with `message`; else `writes` is what it does.
  std::string message;
  std::string writes;  // EncodeWriteSet.
  // kEnrol has these and `kept_from`.
  BucketRange buckets = {};
  friend bool operator==(const SessionCommand&, const SessionCommand&) = default;
};
bool IsSessionCommand(std::string_view payload);
std::string EncodeSessionCommand(const SessionCommand& command);
StatusOr<SessionCommand> DecodeSessionCommand(std::string_view payload);  // DataLoss when not an encoding.
// The same, but what it writes, which may be long, stays where it is: `writes` is a view of the payload.
StatusOr<SessionCommand> DecodeSessionCommand(std::string_view payload, std::string_view* writes);

// A restore brings sessions into a running shard with an entry of this kind (first byte 7). The
// entry adds them with their outcomes and their remaining time, and skips numbers that are taken.
struct SessionImport {
  // Each is the output of SessionTable::Encode, and a view of the payload.
  std::vector<std::string_view> encoded;
  // The clock of the table that they come from, to which their deadlines refer.
  uint64_t source_clock_ms = 0;
};
bool IsSessionImport(std::string_view payload);
std::string EncodeSessionImport(const std::vector<std::string>& encoded, uint64_t source_clock_ms);
// Returns DataLoss if `payload` is malformed. The sessions themselves are not decoded.
StatusOr<SessionImport> DecodeSessionImport(std::string_view payload);

// What the proposer of a command is told.
enum class SessionVerdict : uint8_t {
  kDone = 1,            // By this entry.
  kRepeated = 2,        // It was done before, with this outcome.
  kUnknownSession = 3,  // Expired, closed, or never registered. From here on: this entry did nothing.
  kSequenceTooOld = 4,  // Its outcome is not kept any more.
  kWindowFull = 5,      // Further than kSessionWindow from the oldest that is kept.
  kOtherRequest = 6,    // The sequence was used for another request.
};
struct SessionResult {
  SessionVerdict verdict = SessionVerdict::kDone;
  uint64_t kept_from = 0;  // Of the session; 0: there is none.
  SessionOutcome outcome;  // kDone, kRepeated.
  // The home's row of an enrolled session (SessionTable::Encode), after kEnrol or before kClose.
  std::string row = {};
  friend bool operator==(const SessionResult&, const SessionResult&) = default;
};
std::string EncodeSessionResult(const SessionResult& result);
StatusOr<SessionResult> DecodeSessionResult(std::string_view bytes);

// What a table comes to. All zero: no session was ever registered.
struct SessionSummary {
  uint64_t clock_ms = 0;
  uint64_t count = 0;
  Hash128 digest;  // The sum of the fingerprints below over all sessions and their outcomes.
  friend bool operator==(const SessionSummary&, const SessionSummary&) = default;
};
Hash128 SessionFingerprint(const SessionId& id, uint64_t timeout_ms, uint64_t deadline_ms, uint64_t kept_from);
Hash128 OutcomeFingerprint(const SessionId& id, uint64_t sequence, const SessionOutcome& outcome);

void PutOutcome(std::string* out, const SessionOutcome& outcome);
bool GetOutcome(std::string_view* in, SessionOutcome* outcome);

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_SESSION_H_
