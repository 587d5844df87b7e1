#include "core/txn/session.h"

#include <charconv>

#include "core/base/bytes.h"

namespace quadraft::txn {
namespace {

constexpr char kFormat = 2;  // Of a payload; a write set's is 1.
constexpr char kImportFormat = 7;
constexpr char kEnrolledMark = 1;  // Ends the registration of an enrolled session.
constexpr size_t kKeyDigits = 16;
constexpr uint64_t kCodeMax = 16;  // absl::StatusCode's last.

bool GetId(std::string_view* in, SessionId* id) {
  uint64_t index = 0;
  if (!GetVarint(in, &index) || !GetFixed(in, &id->key)) return false;
  id->index = LogIndex{index};
  return true;
}

void PutId(std::string* out, const SessionId& id) {
  PutVarint(out, id.index.value());
  PutFixed<uint64_t>(out, id.key);
}

bool GetCode(std::string_view* in, uint32_t* code) {
  uint64_t number = 0;
  if (!GetVarint(in, &number) || number > kCodeMax) return false;
  *code = static_cast<uint32_t>(number);
  return true;
}

bool GetUpdate(std::string_view* in, SessionCommand* command, std::string_view* writes) {
  std::string_view message;
  if (!GetId(in, &command->session) || !GetVarint(in, &command->sequence) || !GetVarint(in, &command->kept_from) ||
      !GetFixed(in, &command->fingerprint) || !GetCode(in, &command->code) || !GetLengthPrefixed(in, &message) ||
      message.size() > kOutcomeMessageBytesMax || !GetLengthPrefixed(in, writes)) {
    return false;
  }
  command->message = message;
  return command->sequence > 0 && command->kept_from > 0;
}

bool GetRegistration(std::string_view* in, SessionCommand* command) {
  if (!GetFixed(in, &command->session.key) || !GetVarint(in, &command->timeout_ms) || !GetVarint(in, &command->sessions_max))
    return false;
  if (in->starts_with(kEnrolledMark)) {
    in->remove_prefix(1);
    command->session.index = LogIndex(kEnrolledSessionBit);
  }
  return command->sessions_max > 0;
}

bool GetEnrolment(std::string_view* in, SessionCommand* command) {
  return GetId(in, &command->session) && GetVarint(in, &command->kept_from) &&
         (in->empty() || GetBucketRange(in, &command->buckets));
}

bool GetBody(std::string_view* in, SessionCommand* command, std::string_view* writes) {
  switch (command->kind) {
    case SessionCommand::Kind::kRegister:
      return GetRegistration(in, command);
    case SessionCommand::Kind::kUpdate:
      return GetUpdate(in, command, writes);
    case SessionCommand::Kind::kGuestUpdate:
      return GetUpdate(in, command, writes) && IsEnrolled(command->session.index);
    case SessionCommand::Kind::kEnrol:
      return GetEnrolment(in, command) && IsEnrolled(command->session.index);
    case SessionCommand::Kind::kClose:
    case SessionCommand::Kind::kRelease:
      return GetId(in, &command->session);
    case SessionCommand::Kind::kRemoveMessages:
      return true;
  }
  return false;
}

}  // namespace

std::string FormatSessionId(const SessionId& id) {
  std::string key;
  PutBigEndian64(&key, id.key);
  return StrCat(id.index, "-", HexEncode(key));
}

std::optional<SessionId> ParseSessionId(std::string_view text) {
  const size_t dash = text.find('-');
  if (dash == text.npos || dash == 0 || text[0] == '0' || text.size() - dash - 1 != kKeyDigits) return std::nullopt;
  SessionId id;
  uint64_t index = 0;
  const char* const middle = text.data() + dash;
  const auto number = std::from_chars(text.data(), middle, index);
  const auto key = std::from_chars(middle + 1, text.data() + text.size(), id.key, 16);
  if (number.ec != std::errc{} || number.ptr != middle || key.ptr != text.data() + text.size()) return std::nullopt;
  id.index = LogIndex{index};
  return FormatSessionId(id) == text ? std::optional(id) : std::nullopt;
}

bool IsSessionCommand(std::string_view payload) { return !payload.empty() && payload.front() == kFormat; }

std::string EncodeSessionCommand(const SessionCommand& command) {
  std::string out;
  out.reserve(command.writes.size() + command.message.size() + 64);
  out.push_back(kFormat);
  out.push_back(static_cast<char>(command.kind));
  PutVarint(&out, command.time_ms);
  switch (command.kind) {
    case SessionCommand::Kind::kRegister:
      PutFixed<uint64_t>(&out, command.session.key);
      PutVarint(&out, command.timeout_ms);
      PutVarint(&out, command.sessions_max);
      if (IsEnrolled(command.session.index)) out.push_back(kEnrolledMark);
      break;
    case SessionCommand::Kind::kUpdate:
    case SessionCommand::Kind::kGuestUpdate:
      PutId(&out, command.session);
      PutVarint(&out, command.sequence);
      PutVarint(&out, command.kept_from);
      PutFixed<uint64_t>(&out, command.fingerprint);
      PutVarint(&out, command.code);
      PutLengthPrefixed(&out, std::string_view(command.message).substr(0, kOutcomeMessageBytesMax));
      PutLengthPrefixed(&out, command.writes);
      break;
    case SessionCommand::Kind::kEnrol:
      PutId(&out, command.session);
      PutVarint(&out, command.kept_from);
      if (command.buckets != BucketRange()) PutBucketRange(&out, command.buckets);
      break;
    case SessionCommand::Kind::kClose:
    case SessionCommand::Kind::kRelease:
      PutId(&out, command.session);
      break;
    case SessionCommand::Kind::kRemoveMessages:
      break;
  }
  return out;
}

StatusOr<SessionCommand> DecodeSessionCommand(std::string_view payload) {
  std::string_view writes;
  auto command = DecodeSessionCommand(payload, &writes);
  if (command.ok()) command->writes = writes;
  return command;
}

StatusOr<SessionCommand> DecodeSessionCommand(std::string_view payload, std::string_view* writes) {
  if (!IsSessionCommand(payload) || payload.size() < 2) return DataLoss("session command: unknown format");
  SessionCommand command;
  const auto kind = static_cast<uint8_t>(payload[1]);
  payload.remove_prefix(2);
  if (kind < 1 || kind > static_cast<uint8_t>(SessionCommand::Kind::kRelease))
    return DataLoss("session command: kind ", kind);
  command.kind = static_cast<SessionCommand::Kind>(kind);
  if (!GetVarint(&payload, &command.time_ms) || !GetBody(&payload, &command, writes) || !payload.empty())
    return DataLoss("session command: malformed");
  return command;
}

bool IsSessionImport(std::string_view payload) { return payload.starts_with(kImportFormat); }

std::string EncodeSessionImport(const std::vector<std::string>& encoded, uint64_t source_clock_ms) {
  std::string out(1, kImportFormat);
  PutVarint(&out, source_clock_ms);
  for (const std::string& session : encoded) PutLengthPrefixed(&out, session);
  return out;
}

StatusOr<SessionImport> DecodeSessionImport(std::string_view payload) {
  if (!IsSessionImport(payload)) return DataLoss("session import: unknown format");
  payload.remove_prefix(1);
  SessionImport sessions;
  if (!GetVarint(&payload, &sessions.source_clock_ms)) return DataLoss("session import: malformed");
  while (!payload.empty()) {
    if (!GetLengthPrefixed(&payload, &sessions.encoded.emplace_back()))
      return DataLoss("session import: session ", sessions.encoded.size(), " is cut short");
  }
  return sessions;
}

void PutOutcome(std::string* out, const SessionOutcome& outcome) {
  PutVarint(out, outcome.index.value());
  PutFixed<uint64_t>(out, outcome.fingerprint);
  PutVarint(out, outcome.code);
  PutVarint(out, outcome.inserted);
  PutVarint(out, outcome.deleted);
  PutLengthPrefixed(out, outcome.message);
}

bool GetOutcome(std::string_view* in, SessionOutcome* outcome) {
  uint64_t index = 0;
  std::string_view message;
  if (!GetVarint(in, &index) || !GetFixed(in, &outcome->fingerprint) || !GetCode(in, &outcome->code) ||
      !GetVarint(in, &outcome->inserted) || !GetVarint(in, &outcome->deleted) || !GetLengthPrefixed(in, &message)) {
    return false;
  }
  outcome->index = LogIndex{index};
  outcome->message = message;
  return true;
}

std::string EncodeSessionResult(const SessionResult& result) {
  std::string out(1, static_cast<char>(result.verdict));
  PutVarint(&out, result.kept_from);
  PutOutcome(&out, result.outcome);
  if (!result.row.empty()) PutLengthPrefixed(&out, result.row);
  return out;
}

StatusOr<SessionResult> DecodeSessionResult(std::string_view bytes) {
  SessionResult result;
  if (bytes.empty() || bytes[0] < 1 || bytes[0] > static_cast<char>(SessionVerdict::kOtherRequest))
    return DataLoss("session result: malformed");
  result.verdict = static_cast<SessionVerdict>(bytes[0]);
  bytes.remove_prefix(1);
  std::string_view row;
  if (!GetVarint(&bytes, &result.kept_from) || !GetOutcome(&bytes, &result.outcome) ||
      (!bytes.empty() && (!GetLengthPrefixed(&bytes, &row) || row.empty())) || !bytes.empty())
    return DataLoss("session result: malformed");
  result.row = row;
  return result;
}

Hash128 SessionFingerprint(const SessionId& id, uint64_t timeout_ms, uint64_t deadline_ms, uint64_t kept_from) {
  std::string bytes = "session";
  for (const uint64_t number : {id.index.value(), id.key, timeout_ms, deadline_ms, kept_from})
    PutFixed<uint64_t>(&bytes, number);
  return Fingerprint(bytes);
}

Hash128 OutcomeFingerprint(const SessionId& id, uint64_t sequence, const SessionOutcome& outcome) {
  std::string bytes = "outcome";
  for (const uint64_t number : {id.index.value(), id.key, sequence}) PutFixed<uint64_t>(&bytes, number);
  PutOutcome(&bytes, outcome);
  return Fingerprint(bytes);
}

}  // namespace quadraft::txn
