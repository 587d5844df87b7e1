#include "node/recovery/torn_transactions.h"

#include <algorithm>
#include <limits>
#include <memory>
#include <optional>
#include <utility>

#include "core/txn/decision_batch.h"
#include "core/txn/stamp.h"
#include "node/shard/piece_joiner.h"

namespace quadraft::node {
namespace {

// What all shards together say about one transaction.
struct OfflineTraces {
  std::vector<std::shared_ptr<const txn::Prepare>> prepares;
  std::map<ShardId, bool> decided;  // True where it is committed.
  std::optional<Timestamp> committed_at;

  void NoteDecision(ShardId shard, bool commit, Timestamp at) {
    const bool first = decided.emplace(shard, commit).second;  // The first decision counts.
    if (first && commit) committed_at = at;
  }
};

class TornTransactionSearch {
 public:
  explicit TornTransactionSearch(std::span<const ShardRemains> shards) : shards_(shards) {
    damage_.whole_below = Timestamp(std::numeric_limits<uint64_t>::max());
  }

  TransactionDamage Run() && {
    for (const ShardRemains& shard : shards_) Replay(shard);
    for (const auto& [id, traces] : traces_) {
      if (traces.prepares.empty()) continue;
      if (traces.committed_at) {
        Complete(id, traces, *traces.committed_at);
      } else if (traces.decided.empty()) {
        NoteForgottenOutcome(id, *traces.prepares.front());
      }
    }
    std::stable_sort(damage_.torn.begin(), damage_.torn.end(),
                     [](const auto& a, const auto& b) { return a.committed_at < b.committed_at; });
    return std::move(damage_);
  }

 private:
  // Brings a copy of the shard's transaction table to the end of its log.
  void Replay(const ShardRemains& shard) {
    txn::TransactionTable& table = tables_.emplace(shard.row.id, *shard.transactions).first->second;
    for (const auto& [id, record] : table.records()) {
      if (record->prepare != nullptr) traces_[id].prepares.push_back(record->prepare);
      if (!record->fact.decided()) continue;
      const bool committed = record->fact.status == txn::TransactionStatus::kCommitted;
      traces_[id].NoteDecision(shard.row.id, committed, record->fact.timestamp);
    }
    PieceJoiner joiner;
    for (const raft::Entry& logged : shard.log) {
      const raft::Entry entry = joiner.Join(logged);
      if (!entry.is_proposal() || entry.payload == nullptr) continue;
      Read(shard.row.id, *entry.payload, entry.index > shard.applied ? &table : nullptr);
    }
    // A prepare that this shard lacks would have got at least the shard's last timestamp.
    damage_.whole_below = std::min(damage_.whole_below, table.summary().last);
    damage_.newest = std::max(damage_.newest, table.summary().last);
    for (const auto& [id, record] : table.records())
      damage_.newest = std::max(damage_.newest, record->fact.timestamp);
  }

  // `table` is null for an entry that the state has applied already.
  void Read(ShardId shard, std::string_view payload, txn::TransactionTable* table) {
    if (!txn::IsTransactionEntry(payload)) {
      const auto stamp = txn::TakeStamp(&payload);
      if (stamp && table != nullptr) table->Wrote(*stamp);
      return;
    }
    auto steps = txn::DecodeTransactionSteps(payload);
    if (!steps.ok()) return;  // The state machine passes over such an entry, too.
    for (txn::TransactionEntry& step : *steps) ReadStep(shard, std::move(step), table);
  }

  void ReadStep(ShardId shard, txn::TransactionEntry step, txn::TransactionTable* table) {
    const bool commits = table != nullptr && table->Apply(step).commit != nullptr;
    if (auto* const prepare = std::get_if<txn::Prepare>(&step)) {
      OfflineTraces& traces = traces_[prepare->head.id];
      traces.prepares.push_back(std::make_shared<const txn::Prepare>(std::move(*prepare)));
    } else if (const auto* const decide = std::get_if<txn::Decide>(&step)) {
      traces_[decide->id].NoteDecision(shard, table != nullptr ? commits : decide->commit,
                                       decide->timestamp);
    }
  }

  void Complete(const txn::TransactionId& id, const OfflineTraces& traces, Timestamp at) {
    TornTransaction torn;
    torn.committed_at = at;
    txn::TransactionHead head = traces.prepares.front()->head;
    for (const auto& prepare : traces.prepares) head.Unite(prepare->head);
    for (const ShardRemains& shard : shards_) {
      // A participant may have been split or merged since.
      const auto overlaps = [&shard](const BucketRange& range) {
        return range.Overlaps(shard.row.buckets);
      };
      if (std::ranges::none_of(head.participants, overlaps)) continue;
      const txn::TransactionStatus status = tables_.at(shard.row.id).Find(id).status;
      if (status == txn::TransactionStatus::kPrepared) {
        End(shard, txn::Decide{.id = id, .commit = true, .timestamp = at});
      } else if (status == txn::TransactionStatus::kUnknown) {
        End(shard, txn::Refuse{id});
      }
      // A shard forgets a transaction only long after it has ended there.
      const bool present = status == txn::TransactionStatus::kPrepared ||
                           status == txn::TransactionStatus::kCommitted ||
                           status == txn::TransactionStatus::kForgotten;
      (present ? torn.present : torn.missing).push_back(shard.row.id);
    }
    if (torn.missing.empty()) return;
    for (const auto& prepare : traces.prepares) AddSubjectsOf(*prepare, &torn.subjects);
    damage_.whole_below = std::min(damage_.whole_below, at);
    damage_.torn.push_back(std::move(torn));
  }

  // A shard that is far behind may hold a prepare whose outcome the others have forgotten. Recovery
  // aborts it, although it may have committed.
  void NoteForgottenOutcome(const txn::TransactionId& id, const txn::Prepare& prepare) {
    bool open = false, forgotten = false;
    for (const auto& [shard, table] : tables_) {
      const txn::TransactionStatus status = table.Find(id).status;
      open |= status == txn::TransactionStatus::kPrepared;
      forgotten |= status == txn::TransactionStatus::kForgotten;
    }
    if (open && forgotten) damage_.whole_below = std::min(damage_.whole_below, prepare.timestamp);
  }

  void End(const ShardRemains& shard, const txn::TransactionEntry& entry) {
    damage_.endings[shard.row.group].push_back(txn::EncodeTransactionEntry(entry));
  }

  const std::span<const ShardRemains> shards_;
  std::map<ShardId, txn::TransactionTable> tables_;
  std::map<txn::TransactionId, OfflineTraces> traces_;
  TransactionDamage damage_;
};

}  // namespace

TransactionDamage FindTornTransactions(std::span<const ShardRemains> shards) {
  return TornTransactionSearch(shards).Run();
}

}  // namespace quadraft::node
