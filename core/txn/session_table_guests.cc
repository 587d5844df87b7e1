// The part of SessionTable for enrolled sessions (docs/adr/0063-enrolled-sessions.md).
#include <algorithm>
#include <memory>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/mutant.h"
#include "core/txn/session_table.h"

namespace quadraft::txn {
namespace {

// The ranges stay ascending and apart, so a session that is enrolled in every shard needs only one.
void AddRange(BucketRange added, std::vector<BucketRange>* ranges) {
  std::erase_if(*ranges, [&added](const BucketRange& range) {
    if (range.end < added.begin || added.end < range.begin) return false;
    added = {std::min(added.begin, range.begin), std::max(added.end, range.end)};
    return true;
  });
  ranges->insert(std::ranges::upper_bound(*ranges, added), added);
}

}  // namespace

Hash128 SessionTable::Session::Print() const {
  Hash128 print = SessionFingerprint(id, timeout_ms, deadline_ms, kept_from);
  if (!IsEnrolled(id.index)) return print;
  std::string bytes;
  PutVarint(&bytes, id.index.value());
  PutEnrolment(&bytes);
  print.Add(Fingerprint(bytes));
  return print;
}

void SessionTable::Session::PutEnrolment(std::string* out) const {
  out->push_back(is_guest ? 1 : 0);
  for (const BucketRange& range : enrolled_in) PutBucketRange(out, range);
}

bool SessionTable::Session::GetEnrolment(std::string_view* in) {
  uint64_t role = 0;
  if (!GetVarint(in, &role) || role > 1) return false;
  is_guest = role == 1;
  for (BucketRange range; !in->empty(); enrolled_in.push_back(range)) {
    if (!GetBucketRange(in, &range)) return false;
    if (!enrolled_in.empty() && range.begin <= enrolled_in.back().end) return false;
  }
  return true;
}

SessionResult SessionTable::Enrol(const SessionCommand& command, LogIndex index) {
  if (command.buckets == BucketRange()) return {SessionVerdict::kDone, 0, {.index = index}};
  Use(command);
  ++counters_.enrolments;
  Session& session = Mutable(command.session.index);
  summary_.digest.Subtract(session.Print());
  AddRange(command.buckets, &session.enrolled_in);
  summary_.digest.Add(session.Print());
  return {SessionVerdict::kDone, session.kept_from, {.index = index}, Encode(session.id.index)};
}

SessionResult SessionTable::BeginForGuest(const SessionCommand& command, LogIndex index) {
  const LogIndex number = command.session.index;
  if (command.kind == SessionCommand::Kind::kRelease) {
    const Session* const row = FindRow(command.session);
    if (row != nullptr && row->is_guest) Remove(number);
    return {SessionVerdict::kDone, 0, {.index = index}};
  }
  if (!sessions_.contains(number))
    Add(std::make_shared<Session>(Session{.id = command.session, .is_guest = true}));
  if (FindRow(command.session) == nullptr) return {SessionVerdict::kUnknownSession, 0, {}};
  return BeginUpdate(command);
}

// The outcomes of each row lie within a window from its own `kept_from`, so those that remain lie
// within the window from the higher one.
void SessionTable::Unite(const Session& other) {
  const Session& own = *sessions_.at(other.id.index);
  const bool keeps_own = other.is_guest || !own.is_guest;
  const auto united = std::make_shared<Session>(keeps_own ? own : other);
  const Session& added = keeps_own ? other : own;
  united->kept_from = std::max(own.kept_from, other.kept_from);
  if (!QR_MUTANT("merge-drops-guest-outcomes"))
    united->outcomes.insert(added.outcomes.begin(), added.outcomes.end());
  united->outcomes.erase(united->outcomes.begin(), united->outcomes.lower_bound(united->kept_from));
  Remove(other.id.index);
  Add(united);
}

void SessionTable::AddAsGuests(const SessionTable& other) {
  for (const auto& [number, row] : other.sessions_) {
    const bool is_unused = row->outcomes.empty() && row->kept_from == 1;
    if (!IsEnrolled(number) || is_unused || sessions_.contains(number)) continue;
    changed_.insert(number);
    Add(std::make_shared<Session>(Session{
        .id = row->id, .kept_from = row->kept_from, .outcomes = row->outcomes, .is_guest = true}));
  }
}

std::vector<BucketRange> SessionTable::EnrolledBuckets(const SessionId& id) const {
  const Session* const session = Find(id);
  return session != nullptr ? session->enrolled_in : std::vector<BucketRange>();
}

uint64_t SessionTable::TimeoutMs(const SessionId& id) const {
  const Session* const session = Find(id);
  return session != nullptr ? session->timeout_ms : 0;
}

std::optional<SessionId> SessionTable::GuestAfter(LogIndex number) const {
  if (guests_.empty()) return std::nullopt;
  const auto next = guests_.upper_bound(number);
  return sessions_.at(next != guests_.end() ? *next : *guests_.begin())->id;
}

}  // namespace quadraft::txn
