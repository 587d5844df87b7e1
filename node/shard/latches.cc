#include "node/shard/latches.h"

#include <memory>
#include <utility>

#include "core/base/check.h"
#include "core/base/mutant.h"

namespace quadraft::node {
namespace {

constexpr size_t kLargeQuads = 1000;

}  // namespace

uint64_t Latches::Proposed(txn::WriteSet writes, std::optional<txn::GraphClear> clear,
                           std::optional<std::vector<txn::ReadPattern>> passed_by_others, std::shared_ptr<txn::Footprint> footprint) {
  const uint64_t ticket = next_ticket_++;
  Held& held = held_[ticket];
  held.writes = std::move(writes);
  held.clear = std::move(clear);
  held.footprint = std::move(footprint);
  held.passed_by_others = std::move(passed_by_others);
  if (held.passed_by_others) passed_.insert(ticket);
  return ticket;
}

uint64_t Latches::HoldReads(std::vector<txn::ReadPattern> reads) {
  const uint64_t ticket = Proposed({}, std::nullopt, std::move(reads));
  held_[ticket].proposed = false;
  return ticket;
}

void Latches::Applied(uint64_t ticket, LogIndex index) {
  const auto it = held_.find(ticket);
  if (it == held_.end()) return;
  it->second.applied_at = index;
  passed_.erase(ticket);
  Settle(it->second);
  DropUnneeded();
}

void Latches::Forget(uint64_t ticket) {
  const auto it = held_.find(ticket);
  if (it == held_.end()) return;
  Held held = std::move(it->second);
  held_.erase(it);
  passed_.erase(ticket);
  locks_.Release(ticket);
  Settle(held);
  Drop(std::move(held.writes));
}

void Latches::Drop(txn::WriteSet writes) {
  if (writes.deletes.size() + writes.inserts.size() >= kLargeQuads) dropped_.push_back(std::move(writes));
}

void Latches::Pin(LogIndex index) { pinned_.insert(index); }

void Latches::Unpin(LogIndex index) {
  const auto it = pinned_.find(index);
  QR_CHECK(it != pinned_.end()) << "unpinned " << index << " without a pin";
  pinned_.erase(it);
  DropUnneeded();
}

void Latches::EnterAll() {
  for (auto it = held_.lower_bound(entered_below_); it != held_.end(); ++it) {
    auto& [ticket, held] = *it;
    std::shared_ptr<txn::Footprint> footprint = std::move(held.footprint);
    if (footprint == nullptr) {
      footprint = std::make_shared<txn::Footprint>();
      footprint->AddWrites(held.writes);
    }
    if (held.clear) footprint->SetClear(*held.clear);
    if (held.passed_by_others) footprint->AddReads(*held.passed_by_others);
    Drop(std::exchange(held.writes, {}));
    locks_.Hold(ticket, std::move(footprint));
  }
  entered_below_ = next_ticket_;
}

std::optional<uint64_t> Latches::FindConflict(const std::vector<txn::ReadPattern>& reads, LogIndex index) {
  if (held_.empty() || reads.empty()) return std::nullopt;
  EnterAll();
  txn::Footprint footprint;
  footprint.AddReads(reads);
  return locks_.FindWriter(footprint, [&](uint64_t ticket) {
    const auto& applied_at = held_.at(ticket).applied_at;
    return !applied_at || *applied_at > index;
  });
}

std::optional<uint64_t> Latches::FindReader(const txn::WriteSet& writes, const std::optional<txn::GraphClear>& clear, uint64_t own,
                                            const txn::Footprint* footprint) {
  if (passed_.empty()) return std::nullopt;
  EnterAll();
  txn::Footprint made;
  if (footprint == nullptr) made.AddWrites(writes);
  if (footprint == nullptr && clear) made.SetClear(*clear);
  return locks_.FindReader(footprint == nullptr ? made : *footprint, [&](uint64_t ticket) {
    return passed_.contains(ticket) && (own == 0 || ticket < own || held_.at(ticket).proposed);
  });
}

void Latches::WhenSettled(uint64_t ticket, absl::AnyInvocable<void(bool)> done) {
  const auto it = held_.find(ticket);
  if (it == held_.end() || it->second.applied_at) return done(true);
  it->second.waiting.push_back(std::move(done));
}

void Latches::Settle(Held& held) {
  for (auto& waiting : std::exchange(held.waiting, {})) waiting(true);
}

void Latches::DropUnneeded() {
  for (auto it = held_.begin(); it != held_.end();) {
    const auto& applied_at = it->second.applied_at;
    if (!applied_at && !it->second.passed_by_others) break;  // Entries apply in the order of the proposals: nothing later is applied.
    const bool pinned = applied_at && !pinned_.empty() && *pinned_.begin() < *applied_at && !QR_MUTANT("latch-dropped-under-pin");
    const bool needed = !applied_at || pinned;
    if (needed) {
      ++it;
      continue;
    }
    locks_.Release(it->first);
    Drop(std::move(it->second.writes));
    it = held_.erase(it);
  }
}

}  // namespace quadraft::node
