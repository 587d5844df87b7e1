#include "core/txn/transaction.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <iterator>
#include <optional>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/hash.h"
#include "core/txn/read_patterns.h"

namespace quadraft::txn {
namespace {

constexpr char kFormat = 5;  // Of a payload: see the head of transaction.h.
enum class Kind : uint8_t { kPrepare = 1, kDecide = 2, kRefuse = 3, kForget = 4 };
// This stands in the place of the CommitMode in an abridged head.
constexpr char kAbridgedMode = 3;
// Enough for the head, the reads and the session of all but unusual prepares.
constexpr size_t kPrepareRestBytes = 16u << 10;

template <typename Id>
bool GetNumber(std::string_view* in, Id* id) {
  uint64_t value = 0;
  if (!GetVarint(in, &value)) return false;
  *id = Id{value};
  return true;
}

void PutHead(std::string* out, const TransactionHead& head) {
  PutTransactionId(out, head.id);
  out->push_back(head.abridged ? kAbridgedMode : static_cast<char>(head.mode));
  PutBucketRange(out, head.anchor);
  PutVarint(out, head.participants.size());
  for (const BucketRange& range : head.participants) PutBucketRange(out, range);
}

bool GetHead(std::string_view* in, TransactionHead* head) {
  if (!GetTransactionId(in, &head->id) || in->empty()) return false;
  head->abridged = in->front() == kAbridgedMode;
  head->mode = head->abridged ? CommitMode::kByDecision : static_cast<CommitMode>(in->front());
  if (head->mode != CommitMode::kByDecision && head->mode != CommitMode::kParallel) return false;
  in->remove_prefix(1);
  uint64_t count = 0;
  if (!GetBucketRange(in, &head->anchor) || !GetVarint(in, &count) || count > kParticipantsMax)
    return false;
  uint32_t end = 0;
  bool anchored = false;
  for (uint64_t i = 0; i < count; ++i) {
    BucketRange range;
    if (!GetBucketRange(in, &range) || range.begin < end) return false;
    end = range.end;
    anchored |= range == head->anchor;
    head->participants.push_back(range);
  }
  return anchored;
}

StatusOr<TransactionEntry> DecodeBody(Kind kind, std::string_view* in) {
  switch (kind) {
    case Kind::kPrepare: {
      Prepare prepare;
      QR_RETURN_IF_ERROR(GetPrepare(in, &prepare));
      return prepare;
    }
    case Kind::kDecide: {
      Decide decide;
      if (!GetTransactionId(in, &decide.id) || in->empty() || (in->front() & ~1) != 0)
        return DataLoss("decision: malformed");
      decide.commit = in->front() == 1;
      in->remove_prefix(1);
      if (!GetNumber(in, &decide.timestamp) || decide.commit != (decide.timestamp != Timestamp{}))
        return DataLoss("decision on ", FormatTransactionId(decide.id), ": malformed timestamp");
      return decide;
    }
    case Kind::kRefuse: {
      Refuse refuse;
      if (!GetTransactionId(in, &refuse.id)) return DataLoss("refusal: malformed");
      return refuse;
    }
    case Kind::kForget: {
      Forget forget;
      uint64_t count = 0;
      if (!GetNumber(in, &forget.oldest_grant) || !GetVarint(in, &count) || count > in->size())
        return DataLoss("old transactions: malformed");
      forget.settled.resize(count);
      for (TransactionId& id : forget.settled) {
        if (!GetTransactionId(in, &id)) return DataLoss("old transactions: malformed");
      }
      return forget;
    }
  }
  return DataLoss("transaction: kind ", static_cast<int>(kind));
}

}  // namespace

void TransactionHead::Unite(const TransactionHead& other) {
  if (!abridged) return;
  std::vector<BucketRange> both;
  std::ranges::set_union(participants, other.participants, std::back_inserter(both));
  participants = std::move(both);
  abridged = other.abridged;
}

std::string FormatTransactionId(const TransactionId& id) {
  char digits[16];
  const auto end = std::to_chars(digits, digits + sizeof(digits), id.incarnation, 16).ptr;
  return StrCat(id.first_grant, ".", id.snapshot, ".", std::string_view(digits, end - digits), ".",
                id.number);
}

std::string_view NameOf(TransactionStatus status) {
  static constexpr std::string_view kNames[] = {"unknown", "prepared", "committed",
                                                "aborted", "refused",  "forgotten"};
  return kNames[static_cast<size_t>(status)];
}

void PutTransactionId(std::string* out, const TransactionId& id) {
  PutVarint(out, id.first_grant.value());
  PutVarint(out, id.snapshot.value());
  PutFixed<uint64_t>(out, id.incarnation);
  PutVarint(out, id.number);
}

bool GetTransactionId(std::string_view* in, TransactionId* id) {
  return GetNumber(in, &id->first_grant) && GetNumber(in, &id->snapshot) &&
         GetFixed(in, &id->incarnation) && GetVarint(in, &id->number);
}

void PutPrepare(std::string* out, const Prepare& prepare) {
  // Without room for what follows long writes, the string would grow and copy them once more.
  if (prepare.writes.size() > kPrepareRestBytes)
    out->reserve(out->size() + prepare.writes.size() + kPrepareRestBytes);
  PutHead(out, prepare.head);
  PutBucketRange(out, prepare.range);
  PutVarint(out, prepare.timestamp.value());
  PutLengthPrefixed(out, prepare.writes);
  PutVarint(out, prepare.reads.size());
  for (const ReadPattern& pattern : prepare.reads) PutReadPattern(out, pattern);
  PutLengthPrefixed(out, prepare.session);
  if (prepare.session.empty()) return;
  PutVarint(out, prepare.inserted);
  PutVarint(out, prepare.deleted);
}

Status GetPrepare(std::string_view* in, Prepare* prepare, bool logged) {
  std::string_view writes;
  uint64_t count = 0;
  if (!GetHead(in, &prepare->head) || !GetBucketRange(in, &prepare->range) ||
      !GetNumber(in, &prepare->timestamp) || !GetLengthPrefixed(in, &writes) ||
      !GetVarint(in, &count) || count > in->size()) {
    return DataLoss("prepare: malformed");
  }
  const auto& participants = prepare->head.participants;
  const bool takes_part =
      std::find(participants.begin(), participants.end(), prepare->range) != participants.end();
  if (takes_part != logged)
    return DataLoss("prepare of ", FormatTransactionId(prepare->head.id),
                    ": for a shard that does not fit");
  prepare->writes = writes;
  prepare->reads.resize(count);
  for (ReadPattern& pattern : prepare->reads) QR_RETURN_IF_ERROR(GetReadPattern(in, &pattern));
  std::string_view session;
  if (!GetLengthPrefixed(in, &session) ||
      (!session.empty() &&
       (!GetVarint(in, &prepare->inserted) || !GetVarint(in, &prepare->deleted)))) {
    return DataLoss("prepare of ", FormatTransactionId(prepare->head.id), ": malformed session");
  }
  prepare->session = session;
  return prepare->SetLocks();
}

Footprint::Terms LockOf(const SessionCommand& update) {
  return {Fingerprint64("session"), update.session.index.value(), update.session.key,
          update.sequence};
}

Status Prepare::SetLocks() {
  auto footprint = std::make_shared<Footprint>();
  if (!writes.empty()) QR_RETURN_IF_ERROR(footprint->AddEncodedWrites(writes));
  footprint->AddReads(reads);
  if (!session.empty()) {
    QR_ASSIGN_OR_RETURN(const SessionCommand command, DecodeSessionCommand(session));
    footprint->writes.push_back(LockOf(command));
  }
  locks = std::move(footprint);
  return OkStatus();
}

std::optional<Decide> DecisionOf(std::string_view payload) {
  const bool decides = IsTransactionEntry(payload) && payload.size() > 1 &&
                       static_cast<Kind>(payload[1]) == Kind::kDecide;
  if (!decides) return std::nullopt;
  const auto entry = DecodeTransactionEntry(payload);
  return entry.ok() ? std::optional(std::get<Decide>(*entry)) : std::nullopt;
}

std::optional<TransactionHead> HeadOfPrepare(std::string_view payload) {
  const bool prepares = IsTransactionEntry(payload) && payload.size() > 1 &&
                        static_cast<Kind>(payload[1]) == Kind::kPrepare;
  if (!prepares) return std::nullopt;
  payload.remove_prefix(2);
  TransactionHead head;
  return GetHead(&payload, &head) ? std::optional(std::move(head)) : std::nullopt;
}

bool IsTransactionEntry(std::string_view payload) { return payload.starts_with(kFormat); }

std::string EncodeTransactionEntry(const TransactionEntry& entry) {
  std::string out(1, kFormat);
  out.push_back(static_cast<char>(entry.index() + 1));
  if (const auto* prepare = std::get_if<Prepare>(&entry)) {
    PutPrepare(&out, *prepare);
  } else if (const auto* decide = std::get_if<Decide>(&entry)) {
    PutTransactionId(&out, decide->id);
    out.push_back(decide->commit ? 1 : 0);
    PutVarint(&out, decide->timestamp.value());
  } else if (const auto* refuse = std::get_if<Refuse>(&entry)) {
    PutTransactionId(&out, refuse->id);
  } else {
    const auto& forget = std::get<Forget>(entry);
    PutVarint(&out, forget.oldest_grant.value());
    PutVarint(&out, forget.settled.size());
    for (const TransactionId& id : forget.settled) PutTransactionId(&out, id);
  }
  return out;
}

StatusOr<TransactionEntry> DecodeTransactionEntry(std::string_view payload) {
  if (!IsTransactionEntry(payload) || payload.size() < 2)
    return DataLoss("transaction: unknown format");
  const auto kind = static_cast<Kind>(payload[1]);
  payload.remove_prefix(2);
  QR_ASSIGN_OR_RETURN(TransactionEntry entry, DecodeBody(kind, &payload));
  if (!payload.empty()) return DataLoss("transaction: ", payload.size(), " bytes too many");
  return entry;
}

}  // namespace quadraft::txn
