#include "core/txn/session_table.h"

#include <algorithm>

#include "core/base/bytes.h"
#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/base/sim_points.h"

namespace quadraft::txn {
namespace {

bool HasOwnMessage(const std::pair<const uint64_t, SessionOutcome>& kept) {
  return !kept.second.message.empty() && kept.second.message != kRemovedMessage;
}

}  // namespace

SessionResult SessionTable::Begin(const SessionCommand& command, LogIndex index) {
  Advance(command.time_ms);
  if (command.kind == SessionCommand::Kind::kRegister) {
    Register(command, index);
    return {SessionVerdict::kDone, 1, {.index = index}};
  }
  if (command.kind == SessionCommand::Kind::kRemoveMessages) {
    if (!QR_MUTANT("session-keeps-erased-message")) RemoveMessages();
    return {SessionVerdict::kDone, 0, {.index = index}};
  }
  if (command.kind == SessionCommand::Kind::kGuestUpdate || command.kind == SessionCommand::Kind::kRelease)
    return BeginForGuest(command, index);
  const Session* const session = Find(command.session);
  if (session == nullptr) {
    // A question without buckets comes from no client.
    counters_.refused += command.kind != SessionCommand::Kind::kEnrol || command.buckets != BucketRange();
    SIM_SOMETIMES(true, "session-unknown");
    return {SessionVerdict::kUnknownSession, 0, {}};
  }
  if (command.kind == SessionCommand::Kind::kClose) {
    std::string row = IsEnrolled(command.session.index) ? Encode(command.session.index) : "";
    Remove(command.session.index);
    ++counters_.closed;
    return {SessionVerdict::kDone, 0, {.index = index}, std::move(row)};
  }
  return command.kind == SessionCommand::Kind::kEnrol ? Enrol(command, index) : BeginUpdate(command);
}

SessionResult SessionTable::BeginUpdate(const SessionCommand& update) {
  Use(update);
  SessionResult result = Judge(*FindRow(update.session), update);
  counters_.deduplicated += result.verdict == SessionVerdict::kRepeated;
  counters_.refused += result.verdict > SessionVerdict::kRepeated;
  SIM_SOMETIMES(result.verdict == SessionVerdict::kRepeated, "session-update-repeated");
  SIM_SOMETIMES(result.verdict == SessionVerdict::kSequenceTooOld, "session-sequence-too-old");
  return result;
}

SessionResult SessionTable::RegisterAs(const SessionCommand& registration, LogIndex number) {
  Advance(registration.time_ms);
  if (IsEnrolled(registration.session.index)) number = LogIndex(number.value() | kEnrolledSessionBit);
  SessionCommand bounded = registration;
  bounded.sessions_max = std::max<uint64_t>(registration.sessions_max, open());
  if (!sessions_.contains(number)) Register(bounded, number);
  const Session* const session = Find({number, registration.session.key});
  if (session == nullptr) return {SessionVerdict::kOtherRequest, 0, {}};
  return {SessionVerdict::kDone, session->kept_from, {.index = number}};
}

Status SessionTable::Merge(const SessionTable& other) {
  const uint64_t their_clock_ms = other.summary_.clock_ms;
  std::vector<std::shared_ptr<Session>> added;
  for (const auto& [number, theirs] : other.sessions_) {
    if (sessions_.contains(number) && !(IsEnrolled(number) && FindRow(theirs->id) != nullptr)) continue;
    if (theirs->is_guest) added.push_back(theirs);
    if (theirs->is_guest || theirs->deadline_ms < their_clock_ms) continue;
    const uint64_t left_ms = theirs->deadline_ms - their_clock_ms;
    if (left_ms > UINT64_MAX - summary_.clock_ms)
      return DataLoss("session ", number, ": its remaining time of ", left_ms, " ms is too long");
    added.push_back(std::make_shared<Session>(*theirs));
    added.back()->deadline_ms = summary_.clock_ms + left_ms;
  }
  for (std::shared_ptr<Session>& session : added) {
    changed_.insert(session->id.index);
    if (sessions_.contains(session->id.index)) {
      Unite(*session);
    } else {
      Add(std::move(session));
    }
  }
  return OkStatus();
}

void SessionTable::Clear() {
  for (const LogIndex number : Numbers()) Remove(number);
}

SessionTable SessionTable::Select(const std::function<bool(const SessionId&)>& wanted) const {
  SessionTable selected;
  selected.SetClock(summary_.clock_ms);
  for (const auto& [number, session] : sessions_) {
    if (!wanted(session->id)) continue;
    selected.changed_.insert(number);
    selected.Add(session);
  }
  return selected;
}

Status SessionTable::Import(const SessionImport& sessions) {
  SessionTable source;
  for (const std::string_view encoded : sessions.encoded) {
    QR_ASSIGN_OR_RETURN(const LogIndex number, NumberOf(encoded));
    if (!source.sessions_.contains(number)) QR_RETURN_IF_ERROR(source.Restore(encoded));
  }
  source.SetClock(sessions.source_clock_ms);
  return Merge(source);
}

SessionResult SessionTable::Judge(const Session& session, const SessionCommand& update) {
  const uint64_t kept_from = std::max(session.kept_from, update.kept_from);
  if (update.sequence < kept_from && !QR_MUTANT("session-old-sequence-applied"))
    return {SessionVerdict::kSequenceTooOld, kept_from, {}};
  const auto found = session.outcomes.find(update.sequence);
  if (found != session.outcomes.end()) {
    const bool same = found->second.fingerprint == update.fingerprint;
    return {same ? SessionVerdict::kRepeated : SessionVerdict::kOtherRequest, kept_from, found->second};
  }
  const bool full = update.sequence >= kept_from && update.sequence - kept_from >= kSessionWindow;
  return {full ? SessionVerdict::kWindowFull : SessionVerdict::kDone, kept_from, {}};
}

std::optional<SessionResult> SessionTable::KnownAnswer(const SessionCommand& update, LogIndex applied) const {
  const bool as_guest = update.kind == SessionCommand::Kind::kGuestUpdate;
  const Session* const session = as_guest ? FindRow(update.session) : Find(update.session);
  // It may be registered and not here yet.
  if (session == nullptr && (as_guest || update.session.index > applied)) return std::nullopt;
  if (session == nullptr) return SessionResult{SessionVerdict::kUnknownSession, 0, {}};
  SessionResult result = Judge(*session, update);
  if (result.verdict == SessionVerdict::kDone) return std::nullopt;
  return result;
}

bool SessionTable::ExpiresBy(const SessionId& id, uint64_t time_ms) const {
  const Session* const session = Find(id);
  return session != nullptr && session->deadline_ms < time_ms;
}

void SessionTable::Record(const SessionCommand& command, const SessionOutcome& outcome) {
  Session& session = Mutable(command.session.index);
  const bool fresh = session.outcomes.emplace(command.sequence, outcome).second;
  if (!fresh) return;
  ++outcomes_;
  summary_.digest.Add(OutcomeFingerprint(session.id, command.sequence, outcome));
}

// Time never goes back, whatever a new leader thinks.
void SessionTable::Advance(uint64_t time_ms) {
  summary_.clock_ms = std::max(summary_.clock_ms, time_ms);
  while (!by_deadline_.empty() && by_deadline_.begin()->first < summary_.clock_ms) {
    SIM_SOMETIMES(true, "session-expired");
    ++counters_.expired;
    Remove(by_deadline_.begin()->second);
  }
}

void SessionTable::Register(const SessionCommand& command, LogIndex index) {
  while (open() >= command.sessions_max && !QR_MUTANT("session-table-not-cut")) {
    SIM_SOMETIMES(true, "session-evicted");
    ++counters_.evicted;
    Remove(by_idleness_.begin()->second);
  }
  // Release eacbf9c began restored logs below the numbers of restored sessions. The restored session
  // keeps its number, as it does on replicas of that release, and the new one is unknown.
  if (sessions_.contains(index) && !QR_MUTANT("restored-log-starts-below-sessions")) return;
  ++counters_.registered;
  changed_.insert(index);
  auto session = std::make_shared<Session>();
  session->id = {index, command.session.key};
  session->timeout_ms = command.timeout_ms;
  session->deadline_ms = summary_.clock_ms + command.timeout_ms + session->TermMs();
  Add(std::move(session));
}

void SessionTable::Add(std::shared_ptr<Session> session) {
  summary_.digest.Add(session->Print());
  for (const auto& [sequence, outcome] : session->outcomes)
    summary_.digest.Add(OutcomeFingerprint(session->id, sequence, outcome));
  outcomes_ += session->outcomes.size();
  ++summary_.count;
  const LogIndex number = session->id.index;
  if (session->is_guest) {
    guests_.insert(number);
  } else {
    by_deadline_.emplace(session->deadline_ms, number);
    by_idleness_.insert(session->IdlenessKey());
  }
  sessions_.emplace(number, std::move(session));
}

void SessionTable::Remove(LogIndex number) {
  const auto found = sessions_.find(number);
  QR_CHECK(found != sessions_.end()) << "no session " << number;
  const Session& session = *found->second;
  for (const auto& [sequence, outcome] : session.outcomes)
    summary_.digest.Subtract(OutcomeFingerprint(session.id, sequence, outcome));
  summary_.digest.Subtract(session.Print());
  outcomes_ -= session.outcomes.size();
  --summary_.count;
  by_deadline_.erase({session.deadline_ms, number});
  by_idleness_.erase(session.IdlenessKey());
  guests_.erase(number);
  changed_.insert(number);
  sessions_.erase(found);
}

bool SessionTable::HasMessages() const {
  return std::ranges::any_of(sessions_, [](const auto& entry) { return std::ranges::any_of(entry.second->outcomes, HasOwnMessage); });
}

void SessionTable::RemoveMessages() {
  for (const auto& [number, shared] : sessions_) {
    if (std::ranges::none_of(shared->outcomes, HasOwnMessage)) continue;
    Session& session = Mutable(number);
    for (auto& kept : session.outcomes) {
      if (!HasOwnMessage(kept)) continue;
      summary_.digest.Subtract(OutcomeFingerprint(session.id, kept.first, kept.second));
      kept.second.message = kRemovedMessage;
      summary_.digest.Add(OutcomeFingerprint(session.id, kept.first, kept.second));
    }
  }
}

// It lives on, and what its client has is dropped.
void SessionTable::Use(const SessionCommand& command) {
  const LogIndex number = command.session.index;
  Session& session = Mutable(number);
  summary_.digest.Subtract(session.Print());
  if (!session.is_guest) {
    by_deadline_.erase({session.deadline_ms, number});
    by_idleness_.erase(session.IdlenessKey());
    session.deadline_ms = summary_.clock_ms + session.timeout_ms + session.TermMs();
    by_deadline_.emplace(session.deadline_ms, number);
    by_idleness_.insert(session.IdlenessKey());
  }
  session.kept_from = std::max(session.kept_from, command.kept_from);
  summary_.digest.Add(session.Print());
  auto& outcomes = session.outcomes;
  while (!outcomes.empty() && outcomes.begin()->first < session.kept_from) {
    summary_.digest.Subtract(OutcomeFingerprint(session.id, outcomes.begin()->first, outcomes.begin()->second));
    outcomes.erase(outcomes.begin());
    --outcomes_;
  }
}

const SessionTable::Session* SessionTable::Find(const SessionId& id) const {
  const Session* const session = FindRow(id);
  return session != nullptr && !session->is_guest ? session : nullptr;
}

const SessionTable::Session* SessionTable::FindRow(const SessionId& id) const {
  const auto found = sessions_.find(id.index);
  return found != sessions_.end() && found->second->id == id ? found->second.get() : nullptr;
}

SessionTable::Session& SessionTable::Mutable(LogIndex number) {
  std::shared_ptr<Session>& session = sessions_.at(number);
  if (session.use_count() > 1) session = std::make_shared<Session>(*session);
  changed_.insert(number);
  return *session;
}

std::vector<LogIndex> SessionTable::Numbers() const {
  std::vector<LogIndex> numbers;
  for (const auto& [number, session] : sessions_) numbers.push_back(number);
  return numbers;
}

std::string SessionTable::Encode(LogIndex number) const {
  std::string out;
  const auto found = sessions_.find(number);
  if (found == sessions_.end()) return out;
  const Session& session = *found->second;
  PutVarint(&out, session.id.index.value());
  PutFixed<uint64_t>(&out, session.id.key);
  for (const uint64_t value : {session.timeout_ms, session.deadline_ms, session.kept_from, uint64_t{session.outcomes.size()}})
    PutVarint(&out, value);
  for (const auto& [sequence, outcome] : session.outcomes) {
    PutVarint(&out, sequence);
    PutOutcome(&out, outcome);
  }
  if (IsEnrolled(number)) session.PutEnrolment(&out);
  return out;
}

StatusOr<LogIndex> SessionTable::NumberOf(std::string_view encoded) {
  uint64_t index = 0;
  if (!GetVarint(&encoded, &index) || index == 0) return DataLoss("session: malformed");
  return LogIndex{index};
}

Status SessionTable::Restore(std::string_view in) {
  auto session = std::make_shared<Session>();
  uint64_t index = 0, count = 0, last = 0;
  if (!GetVarint(&in, &index) || index == 0 || !GetFixed(&in, &session->id.key) || !GetVarint(&in, &session->timeout_ms) ||
      !GetVarint(&in, &session->deadline_ms) || !GetVarint(&in, &session->kept_from) || session->kept_from == 0 ||
      !GetVarint(&in, &count) || count > kSessionWindow) {
    return DataLoss("session: malformed");
  }
  session->id.index = LogIndex{index};
  for (uint64_t i = 0; i < count; ++i) {
    uint64_t sequence = 0;
    SessionOutcome outcome;
    if (!GetVarint(&in, &sequence) || sequence <= last || !GetOutcome(&in, &outcome)) return DataLoss("session ", index, ": malformed");
    session->outcomes.emplace(last = sequence, std::move(outcome));
  }
  if (IsEnrolled(session->id.index) && !session->GetEnrolment(&in)) return DataLoss("session ", index, ": malformed");
  if (!in.empty()) return DataLoss("session ", index, ": ", in.size(), " bytes too many");
  if (sessions_.contains(session->id.index)) return DataLoss("session ", index, " is there twice");
  changed_.insert(LogIndex{index});
  Add(std::move(session));
  return OkStatus();
}

}  // namespace quadraft::txn
