#include "core/txn/transaction_table.h"

#include <algorithm>

#include "core/base/bytes.h"
#include "core/base/check.h"
#include "core/base/mutant.h"

namespace quadraft::txn {
namespace {

std::shared_ptr<const Prepare> HeadOnly(const Prepare& prepare) {
  auto head = std::make_shared<Prepare>();
  head->head = prepare.head;
  head->range = prepare.range;
  head->timestamp = prepare.timestamp;
  return head;
}

std::shared_ptr<const Footprint> WritesOnly(const Footprint& locks) {
  auto writes = std::make_shared<Footprint>(locks);
  writes->reads.clear();
  return writes;
}

}  // namespace

TransactionFact TransactionTable::Find(const TransactionId& id) const {
  const auto found = records_.find(id);
  if (found != records_.end()) return found->second->fact;
  return {TooOld(id) ? TransactionStatus::kForgotten : TransactionStatus::kUnknown, {}};
}

std::shared_ptr<const Prepare> TransactionTable::FindPrepared(const TransactionId& id) const {
  const auto found = records_.find(id);
  if (found == records_.end() || found->second->fact.status != TransactionStatus::kPrepared)
    return nullptr;
  return found->second->prepare;
}

void TransactionTable::Wrote(Timestamp timestamp) {
  summary_.last = std::max(summary_.last, timestamp);
}

TransactionTable::Applied TransactionTable::Apply(TransactionEntry entry) {
  if (auto* prepare = std::get_if<Prepare>(&entry)) return ApplyPrepare(std::move(*prepare));
  if (const auto* decide = std::get_if<Decide>(&entry)) return ApplyDecide(*decide);
  if (const auto* refuse = std::get_if<Refuse>(&entry)) {
    const TransactionFact known = Find(refuse->id);
    if (known.status != TransactionStatus::kUnknown) return {known, nullptr};
    return {Set(refuse->id, {{TransactionStatus::kRefused, {}}, nullptr, {}}), nullptr};
  }
  const auto& forget = std::get<Forget>(entry);
  summary_.oldest_grant = std::max(summary_.oldest_grant, forget.oldest_grant);
  for (const TransactionId& id : forget.settled) {
    const TransactionFact known = Find(id);
    if (known.status == TransactionStatus::kCommitted) Set(id, {known, nullptr, {}});
  }
  DropOld();
  return {};
}

TransactionTable::Applied TransactionTable::ApplyPrepare(Prepare prepare) {
  const TransactionId id = prepare.head.id;
  const TransactionFact known = Find(id);
  if (known.status != TransactionStatus::kUnknown) return {known, nullptr};
  const TransactionFact prepared{TransactionStatus::kPrepared, prepare.timestamp};
  return {Set(id, {prepared, std::make_shared<const Prepare>(std::move(prepare)), {}}), nullptr};
}

TransactionTable::Applied TransactionTable::ApplyDecide(const Decide& decide) {
  const TransactionFact known = Find(decide.id);
  if (known.status == TransactionStatus::kUnknown && !decide.commit)
    return {Set(decide.id, {{TransactionStatus::kRefused, {}}, nullptr, {}}), nullptr};
  if (known.status != TransactionStatus::kPrepared) return {known, nullptr};
  const std::shared_ptr<const Prepare> prepare = FindPrepared(decide.id);
  if (!decide.commit)
    return {Set(decide.id, {{TransactionStatus::kAborted, {}}, nullptr, {}}), nullptr};
  if (!QR_MUTANT("commit-does-not-raise-last")) Wrote(decide.timestamp);
  Record record{{TransactionStatus::kCommitted, decide.timestamp}, nullptr, {}};
  const bool of_anchor = prepare->OfAnchor();
  if (of_anchor) record.prepare = HeadOnly(*prepare);
  const TransactionFact fact = Set(decide.id, std::move(record));
  if (of_anchor && QR_MUTANT("anchor-forgets-decision")) Remove(decide.id);
  if (!of_anchor && QR_MUTANT("participant-forgets-outcome")) Remove(decide.id);
  return {fact, prepare};
}

TransactionFact TransactionTable::Set(const TransactionId& id, Record record) {
  Remove(id);
  const TransactionFact fact = record.fact;
  if (fact.status == TransactionStatus::kPrepared) {
    prepared_[fact.timestamp].insert(id);
    record.holder = holders_.empty() ? 1 : holders_.rbegin()->first + 1;
    holders_.emplace(record.holder, id);
    locks_.Hold(record.holder, QR_MUTANT("prepare-without-read-locks")
                                   ? WritesOnly(*record.prepare->locks)
                                   : record.prepare->locks);
  } else if (record.prepare == nullptr) {
    forgettable_.emplace(id.snapshot, id);
  }
  if (record.prepare != nullptr) unfinished_.insert(id);
  record.print = Fingerprint(Encode(id, record));
  summary_.digest.Add(record.print);
  ++summary_.count;
  changed_.insert(id);
  records_.emplace(id, std::make_shared<const Record>(std::move(record)));
  return fact;
}

void TransactionTable::Remove(const TransactionId& id) {
  const auto found = records_.find(id);
  if (found == records_.end()) return;
  const Record& record = *found->second;
  if (record.fact.status == TransactionStatus::kPrepared) {
    const auto same_time = prepared_.find(record.fact.timestamp);
    same_time->second.erase(id);
    if (same_time->second.empty()) prepared_.erase(same_time);
    locks_.Release(record.holder);
    holders_.erase(record.holder);
  }
  forgettable_.erase({id.snapshot, id});
  unfinished_.erase(id);
  summary_.digest.Subtract(record.print);
  --summary_.count;
  changed_.insert(id);
  records_.erase(found);
}

void TransactionTable::DropOld() {
  while (!forgettable_.empty() && forgettable_.begin()->first < summary_.oldest_grant) {
    const TransactionId id = forgettable_.begin()->second;
    Remove(id);
  }
}

std::vector<TransactionId> TransactionTable::Writers(const Footprint& reader,
                                                     std::optional<Timestamp> up_to) const {
  std::vector<TransactionId> writers;
  LockTable::Holder last = 0;
  while (true) {
    const auto holder = locks_.FindWriter(reader, [&](LockTable::Holder candidate) {
      return candidate > last && (!up_to || Find(holders_.at(candidate)).timestamp <= *up_to);
    });
    if (!holder) return writers;
    last = *holder;
    writers.push_back(holders_.at(last));
  }
}

std::optional<TransactionId> TransactionTable::FindConflict(const Footprint& other,
                                                            const TransactionId* older_than) const {
  const auto holder = locks_.FindConflict(other, [&](LockTable::Holder candidate) {
    return older_than == nullptr || holders_.at(candidate) < *older_than;
  });
  return holder ? std::optional(holders_.at(*holder)) : std::nullopt;
}

Timestamp TransactionTable::resolved() const {
  Timestamp first_open = summary_.last;
  if (!prepared_.empty()) first_open = std::min(first_open, prepared_.begin()->first);
  if (first_open == Timestamp{} || QR_MUTANT("resolved-counts-the-open-timestamp"))
    return first_open;
  return first_open.Previous();  // An equal timestamp may still be written.
}

std::vector<TransactionHead> TransactionTable::Unfinished() const {
  std::vector<TransactionHead> heads;
  heads.reserve(unfinished_.size());
  for (const TransactionId& id : unfinished_) heads.push_back(records_.at(id)->prepare->head);
  return heads;
}

std::string TransactionTable::Encode(const TransactionId& id, const Record& record) {
  std::string out;
  PutTransactionId(&out, id);
  out.push_back(static_cast<char>(record.fact.status));
  PutVarint(&out, record.fact.timestamp.value());
  out.push_back(record.prepare != nullptr ? 1 : 0);
  if (record.prepare != nullptr) PutPrepare(&out, *record.prepare);
  return out;
}

Status TransactionTable::Restore(std::string_view in) {
  TransactionId id;
  uint64_t timestamp = 0;
  if (!GetTransactionId(&in, &id) || in.empty()) return DataLoss("transaction record: malformed");
  const std::string name = FormatTransactionId(id);
  const auto status = static_cast<TransactionStatus>(in.front());
  in.remove_prefix(1);
  const bool known =
      status >= TransactionStatus::kPrepared && status <= TransactionStatus::kRefused;
  if (!known || !GetVarint(&in, &timestamp) || in.empty() || (in.front() & ~1) != 0)
    return DataLoss("record of transaction ", name, ": malformed");
  const bool has_prepare = in.front() == 1;
  in.remove_prefix(1);
  Record record{{status, Timestamp{timestamp}}, nullptr, {}};
  if (has_prepare) {
    auto prepare = std::make_shared<Prepare>();
    QR_RETURN_IF_ERROR(
        Annotate(GetPrepare(&in, prepare.get()), StrCat("record of transaction ", name)));
    if (prepare->head.id != id)
      return DataLoss("record of transaction ", name, ": the prepare is another's");
    record.prepare = std::move(prepare);
  }
  const bool wants_prepare = status == TransactionStatus::kPrepared,
             may_have_one = wants_prepare || status == TransactionStatus::kCommitted;
  if ((wants_prepare && !has_prepare) || (has_prepare && !may_have_one))
    return DataLoss("record of transaction ", name, ": its prepare does not fit its status");
  if (!in.empty())
    return DataLoss("record of transaction ", name, ": ", in.size(), " bytes too many");
  if (records_.contains(id)) return DataLoss("transaction ", name, " is there twice");
  Set(id, std::move(record));
  return OkStatus();
}

void TransactionTable::Adopt(const TransactionId& id, std::shared_ptr<const Record> record) {
  if (record->prepare != nullptr) {
    Set(id, *record);
    return;
  }
  // Clients wait while a cut copies the outcomes, so this path avoids encoding and hashing them.
  if (!records_.empty() && id <= records_.rbegin()->first) Remove(id);
  summary_.digest.Add(record->print);
  ++summary_.count;
  forgettable_.emplace_hint(forgettable_.end(), id.snapshot, id);
  changed_.emplace_hint(changed_.end(), id);
  records_.emplace_hint(records_.end(), id, std::move(record));
}

void TransactionTable::Clear() {
  while (!records_.empty()) Remove(TransactionId(records_.begin()->first));
}

void TransactionTable::SetTimes(Timestamp last, Timestamp oldest_grant) {
  summary_.last = last;
  summary_.oldest_grant = oldest_grant;
}

}  // namespace quadraft::txn
