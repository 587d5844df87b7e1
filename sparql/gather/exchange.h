// Pulls the rows of one fragment from its shards. A UNIT is the fragment's run on one shard, or on
// several shards of one node together. If that node fails, each of them begins anew on its own.
//
//   while (!exchange.ended()) {
//     QR_RETURN_IF_ERROR(exchange.TakeReplies(co_await link.Ask(exchange.Questions()), &counts));
//     while (auto unit = exchange.TakeUnit()) ... unit->pages ...
//   }
//
// A unit's pages are spooled, and count only once the last has come. So a unit can begin anew on
// another replica without doubling a row. The class waits for nothing, and runs on workers.
#ifndef QUADRAFT_SPARQL_GATHER_EXCHANGE_H_
#define QUADRAFT_SPARQL_GATHER_EXCHANGE_H_

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "sparql/exec/explain.h"
#include "sparql/fragment/protocol.h"
#include "sparql/fragment/stages.h"
#include "sparql/gather/fragment_cache.h"
#include "sparql/gather/page_store.h"
#include "sparql/gather/shard_link.h"

namespace quadraft::sparql {

// The shards that are to run a fragment, each with its page of keys or with null.
using FragmentTargets = std::map<size_t, std::shared_ptr<const std::string>>;

// Does what StageOf does, and adds the buckets that key indexes have located.
Stage LocatedStageOf(const ShardSource& shards, const Pattern& fragment);
// Returns the shards that can have solutions of a stage, without keys.
FragmentTargets TargetsOf(const ShardSource& shards, const Stage& stage);

class Exchange {
 public:
  // So many units may have begun and not been taken. Most units of most queries have one page.
  static constexpr size_t kUnitsBegunMax = 32;
  // Only so many of them go beyond their first page, which bounds what is spooled.
  static constexpr size_t kLongUnitsMax = 8;
  // A query that may need only some units begins with one, and then with so many times more.
  static constexpr size_t kWindowGrowth = 8;

  struct Unit {
    // These are pages of sparql/fragment/row_page.h.
    std::unique_ptr<PageStore> pages;
    uint64_t rows = 0, page_bytes = 0;
    // How long the shard has worked.
    Duration time{0};
    ReportedShard report;
    // These are the ids of the shards that ran together with that of `report`.
    std::vector<uint64_t> further_shards;
    // This is FragmentReply::version of the last page.
    std::optional<Hash128> version;
  };

  // `options` and `budget` must outlive the exchange and its units. If `nodes` has the node of each
  // shard (ShardSource::ChooseNodes), the targets with the same node and keys form one unit.
  Exchange(const GatherOptions& options, ExecContext* budget, const Fragment& fragment,
           const FragmentTargets& targets, bool stops_early, std::span<const uint64_t> nodes = {});

  // Makes the shards of a node begin anew on their own if their rows exceed one page. The longest
  // unit is then that of one shard, and a short answer still takes one question for each node.
  void SeparateLongSites() { separates_long_sites_ = true; }

  bool ended() const { return pending_.empty(); }
  // There is at least one question, unless the exchange has ended or a unit can be taken.
  std::vector<ShardMessage> Questions();
  // Adds to *counts. After an error the exchange must not be used.
  Status TakeReplies(const std::vector<ShardMessage>& replies, GatherCounts* counts);
  // Returns the next unit if it is complete. Those of local shards come first, and the order does
  // not depend on the replies.
  std::optional<Unit> TakeUnit();

  // Returns how many rows have arrived for the units that have not been taken.
  uint64_t SpooledRows() const;
  // Returns the first shard of the longest incomplete unit, and the mean rows of its shards.
  // Without such a unit, the rows are 0.
  std::pair<size_t, uint64_t> LongestOpenUnit() const;
  // Drops the rows of a shard's incomplete unit, which begins anew with the next questions.
  void Rewind(size_t shard);

 private:
  struct Pending {
    size_t shard = 0;
    bool remote = false;
    std::shared_ptr<const std::string> keys;
    uint64_t run = 0, next_page = 0;
    int restarts = 0;
    bool complete = false;
    Hash128 cache_key;
    std::shared_ptr<const FragmentCache::Entry> cached;
    Unit unit;
    // This is null unless the unit has several shards.
    std::shared_ptr<ShardSource::Site> site;

    size_t shard_count() const { return site == nullptr ? 1 : site->shards.size(); }
  };

  // Replaces the unit of a site, which has this first shard, by one for each of its shards.
  void Separate(size_t shard);
  std::string FirstRequest(Pending* pending);
  Status TakeReply(const ShardMessage& message, Pending* pending, GatherCounts* counts);
  Status Restart(Pending* pending) const;
  Status Remember(const Pending& pending, const Hash128& version) const;

  const GatherOptions& options_;
  ExecContext* const budget_;
  const std::string fragment_;
  std::deque<Pending> pending_;
  size_t window_;
  bool separates_long_sites_ = false;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_GATHER_EXCHANGE_H_
