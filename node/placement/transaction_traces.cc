#include "node/placement/transaction_traces.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/base/mutant.h"
#include "core/rdf/dataset_state.h"
#include "core/rdf/syntax.h"
#include "core/txn/clear.h"
#include "core/txn/session.h"
#include "core/txn/write_set.h"
#include "node/txn/key_entries.h"

namespace quadraft::node {
namespace {

using txn::TransactionStatus;

// The report names subjects for so many torn transactions, which bounds its size.
constexpr int kTornWithSubjectsMax = 1000;

int AdvanceOf(TransactionStatus status) {
  switch (status) {
    case TransactionStatus::kUnknown:
      return 0;
    case TransactionStatus::kPrepared:
      return 1;
    case TransactionStatus::kForgotten:
      return 2;
    case TransactionStatus::kAborted:
    case TransactionStatus::kRefused:
      return 3;
    case TransactionStatus::kCommitted:
      break;
  }
  return 4;
}

bool IsRejection(TransactionStatus status) {
  return status == TransactionStatus::kAborted || status == TransactionStatus::kRefused;
}

void AddSubject(std::string subject, std::vector<std::string>* subjects) {
  if (subjects->size() < kTraceSubjectsMax && subject.size() <= kTraceSubjectBytesMax &&
      std::ranges::count(*subjects, subject) == 0) {
    subjects->push_back(std::move(subject));
  }
}

std::string NameOfResource(const rdf::Term& term) {
  std::string name;
  rdf::AppendNTerm(&name, term);
  return name;
}

// No query shows an internal quad, and its subject could be mistaken for one of the user's. The
// feature is named instead, without the rest of its graph's name, which no operator needs.
std::string NameOfChanged(const rdf::Quad& quad) {
  if (!rdf::IsInternalGraph(quad.graph)) return NameOfResource(quad.subject);
  if (IsGraphOfKeyBuild(quad.graph)) return "KEY-INDEX";
  const std::string_view name = rdf::SplitInternalGraph(quad.graph).name;
  return StrCat("INTERNAL(", name.substr(0, name.find_first_of("/@")), ")");
}

// The subjects that an update removes by emptying graphs are not in the log.
std::string NameOfEmptied(const txn::GraphClear& clear) {
  if (clear.target == txn::GraphClear::Target::kAll) return "CLEAR(ALL)";
  if (clear.target == txn::GraphClear::Target::kNamed) return "CLEAR(NAMED)";
  if (clear.graph.is_default_graph()) return "CLEAR(DEFAULT)";
  return StrCat("CLEAR(", NameOfResource(clear.graph), ")");
}

// Ends the recovered shard's part of a transaction that has committed at `at`. Ordinary recovery
// might abort a prepared part, and would wait for ever for a missing one.
void EndLostPart(const TransactionTrace& trace, const BucketRange& lost, Timestamp at,
                 proto::RecoveryReport* report) {
  const txn::TransactionId& id = trace.head.id;
  const TransactionStatus status = trace.StatusIn(lost);
  const std::string commit =
      txn::EncodeTransactionEntry(txn::Decide{.id = id, .commit = true, .timestamp = at});
  if (status == TransactionStatus::kPrepared && !QR_MUTANT("recovery-aborts-committed-part"))
    report->add_endings(commit);
  if (status != TransactionStatus::kUnknown) return;
  if (trace.head.anchor != lost || !trace.IsPreparedAnywhere()) {
    report->add_endings(txn::EncodeTransactionEntry(txn::Refuse{id}));
    return;
  }
  // The prepared parts follow the anchor, so it commits a part without writes. Its head must
  // count as whole, or the commit would never be settled.
  txn::TransactionHead head = trace.head;
  head.abridged = false;
  report->add_endings(EncodeHead(head));
  report->add_endings(commit);
}

// Returns true if a participant has the transaction's writes, or is going to have them. Nothing is
// returned for a shard that has lost its majority too, and whose replicas know nothing.
std::optional<bool> HasPart(const TransactionTrace& trace, const BucketRange& participant,
                            const BucketRange& lost) {
  const TransactionStatus status = trace.StatusIn(participant);
  if (status == TransactionStatus::kUnknown)
    return participant == lost ? std::optional(false) : std::nullopt;
  if (status != TransactionStatus::kPrepared) return !IsRejection(status);
  if (!trace.CommittedAt()) return false;
  return participant == lost || !IsRejection(trace.StatusIn(trace.head.anchor));
}

// A replica that is far behind may hold a prepare whose outcome the other shards have forgotten.
// It is aborted, although it may have committed.
bool HasForgottenOutcome(const TransactionTrace& trace, const BucketRange& lost) {
  bool forgotten = false;
  for (const auto& [bucket, fact] : trace.facts) {
    if (IsRejection(fact.status)) return false;
    forgotten |= fact.status == TransactionStatus::kForgotten;
  }
  return forgotten && trace.StatusIn(lost) == TransactionStatus::kPrepared;
}

proto::RecoveryReport::Torn PartsOf(const TransactionTrace& trace, const BucketRange& lost,
                                    const placement::Directory& directory) {
  std::set<ShardId> present, missing;
  for (const BucketRange& participant : trace.head.participants) {
    const std::optional<bool> has = HasPart(trace, participant, lost);
    if (!has) continue;
    for (const placement::ShardRow& row : directory.shards) {
      if (row.buckets.Overlaps(participant)) (*has ? present : missing).insert(row.id);
    }
  }
  proto::RecoveryReport::Torn torn;
  torn.set_transaction(txn::FormatTransactionId(trace.head.id));
  torn.set_committed_at(trace.CommittedAt().value_or(Timestamp{}).value());
  for (const ShardId shard : present) torn.add_present(shard.value());
  for (const ShardId shard : missing) torn.add_missing(shard.value());
  return torn;
}

}  // namespace

void TransactionTrace::Note(uint32_t bucket, const txn::TransactionFact& fact) {
  if (fact.status == TransactionStatus::kUnknown) return;
  txn::TransactionFact& known = facts[bucket];
  if (AdvanceOf(fact.status) > AdvanceOf(known.status)) known = fact;
}

TransactionStatus TransactionTrace::StatusIn(const BucketRange& participant) const {
  const auto found = facts.find(participant.begin);
  return found == facts.end() ? TransactionStatus::kUnknown : found->second.status;
}

bool TransactionTrace::Involves(const BucketRange& participant) const {
  return std::ranges::binary_search(head.participants, participant);
}

bool TransactionTrace::IsPreparedAnywhere() const {
  return std::ranges::any_of(
      facts, [](const auto& entry) { return entry.second.status == TransactionStatus::kPrepared; });
}

std::optional<Timestamp> TransactionTrace::CommittedAt() const {
  for (const auto& [bucket, fact] : facts) {
    if (fact.status == TransactionStatus::kCommitted) return fact.timestamp;
  }
  return std::nullopt;
}

TransactionTrace& TraceOf(const txn::TransactionHead& head, TransactionTraces* traces) {
  const auto [place, added] = traces->try_emplace(head.id);
  if (added) place->second.head = head;
  place->second.head.Unite(head);
  return place->second;
}

void AddSubjectsOf(const txn::Prepare& prepare, std::vector<std::string>* subjects) {
  if (subjects->size() >= kTraceSubjectsMax) return;
  std::string_view encoded = prepare.writes;
  if (txn::IsClear(encoded)) {
    const StatusOr<txn::GraphClear> clear = txn::DecodeClear(prepare.writes, &encoded);
    if (clear.ok()) AddSubject(NameOfEmptied(*clear), subjects);
  }
  // Decoding fails for a part without writes.
  const txn::WriteSet writes = txn::DecodeWriteSet(encoded).value_or(txn::WriteSet());
  for (const auto* quads : {&writes.deletes, &writes.inserts}) {
    for (const rdf::Quad& quad : *quads) {
      if (subjects->size() == kTraceSubjectsMax) return;
      AddSubject(NameOfChanged(quad), subjects);
    }
  }
  if (!prepare.writes.empty() || prepare.session.empty()) return;
  if (const auto update = txn::DecodeSessionCommand(prepare.session); update.ok()) {
    AddSubject(
        StrCat("SESSION(", txn::FormatSessionId(update->session), ",", update->sequence, ")"),
        subjects);
  }
}

std::string EncodeHead(const txn::TransactionHead& head) {
  return txn::EncodeTransactionEntry(
      txn::Prepare{.head = head, .range = head.anchor, .timestamp = head.id.snapshot});
}

Status AddHeads(const google::protobuf::RepeatedPtrField<std::string>& heads,
                TransactionTraces* traces) {
  for (const std::string& encoded : heads) {
    const std::optional<txn::TransactionHead> head = txn::HeadOfPrepare(encoded);
    if (!head) return InvalidArgument("the head of a transaction is malformed");
    TraceOf(*head, traces);
  }
  return OkStatus();
}

bool EncodeTraces(const TransactionTraces& traces, EncodedTraces* out) {
  size_t skipped = traces.size() - std::min(traces.size(), kTracesMax);
  for (const auto& [id, trace] : traces) {
    if (skipped > 0) {
      --skipped;
      continue;
    }
    proto::TransactionTrace* const encoded = out->Add();
    encoded->set_head(EncodeHead(trace.head));
    for (const std::string& subject : trace.subjects) encoded->add_subjects(subject);
    for (const auto& [bucket, fact] : trace.facts) {
      proto::TransactionTrace::Fact* const one = encoded->add_facts();
      one->set_bucket(bucket);
      one->set_status(static_cast<uint32_t>(fact.status));
      one->set_timestamp(fact.timestamp.value());
    }
  }
  return traces.size() <= kTracesMax;
}

Status MergeTraces(const EncodedTraces& encoded, TransactionTraces* traces) {
  for (const proto::TransactionTrace& one : encoded) {
    const std::optional<txn::TransactionHead> head = txn::HeadOfPrepare(one.head());
    if (!head) return InvalidArgument("the trace of a transaction has a malformed head");
    TransactionTrace& trace = TraceOf(*head, traces);
    for (const std::string& subject : one.subjects()) AddSubject(subject, &trace.subjects);
    for (const proto::TransactionTrace::Fact& fact : one.facts()) {
      if (fact.status() > static_cast<uint32_t>(TransactionStatus::kForgotten))
        return InvalidArgument("the trace of a transaction has the status ", fact.status());
      trace.Note(fact.bucket(),
                 {static_cast<TransactionStatus>(fact.status()), Timestamp(fact.timestamp())});
    }
  }
  return OkStatus();
}

void JudgeTraces(const TransactionTraces& traces, const placement::ShardRow& row,
                 const placement::Directory& directory, proto::RecoveryReport* report) {
  for (const auto& [id, trace] : traces) {
    if (!trace.Involves(row.buckets)) continue;
    if (trace.IsPreparedAnywhere()) report->add_open(EncodeHead(trace.head));
    const std::optional<Timestamp> at = trace.CommittedAt();
    if (at) EndLostPart(trace, row.buckets, *at, report);
    if (!at && !HasForgottenOutcome(trace, row.buckets)) continue;
    proto::RecoveryReport::Torn torn = PartsOf(trace, row.buckets, directory);
    if (torn.missing().empty()) continue;
    if (report->torn_size() < kTornWithSubjectsMax) {
      for (const std::string& subject : trace.subjects) torn.add_subjects(subject);
    }
    *report->add_torn() = std::move(torn);
  }
  const auto earlier = [](const auto* a, const auto* b) {
    return a->committed_at() < b->committed_at();
  };
  std::stable_sort(report->mutable_torn()->pointer_begin(), report->mutable_torn()->pointer_end(),
                   earlier);
}

}  // namespace quadraft::node
