// A ShardSource over quads in memory, with an executor of its own, for tests of sparql/gather.
//
//   auto shards = std::make_shared<MemoryShards>(quads, ShardLayout{.shards = 4, .local = 1});
//   StatusOr<std::string> json = shards->Answer(std::move(query), shards->Options());
//
// The local shards share a dictionary. Each remote shard has two replicas, whose ids and order of
// rows differ from each other and from those of all other shards.
#ifndef QUADRAFT_SPARQL_TESTING_MEMORY_SHARDS_H_
#define QUADRAFT_SPARQL_TESTING_MEMORY_SHARDS_H_

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/env/random.h"
#include "sim/world/manual_executor.h"
#include "sparql/distributed/gathered_query.h"
#include "sparql/distributed/join_site.h"
#include "sparql/gather/shard_link.h"

namespace quadraft::sparql {

struct ShardLayout {
  size_t shards = 4;
  // The first so many shards are local.
  size_t local = 1;
  uint64_t rows_per_answer = ShardReader::kRowsPerAnswer;
  // One in so many questions goes to a new reader, and as many are asked twice. Zero means none.
  uint64_t fails_one_in = 0;
  uint64_t seed = 1;
  Partitioner partitioner;
  // So many other nodes can serve as sites, each for any shard. With zero there are no sites.
  size_t nodes = 0;
  // If this is false, sites send each other texts, as they do before an upgrade is finalized.
  bool exchanges_ids = true;
  // Shards estimate their different values as a real store does. With sites, they always do.
  bool estimates_values = false;
};

class MemoryShards : public ShardSource, public std::enable_shared_from_this<MemoryShards> {
 public:
  MemoryShards(const std::vector<rdf::Quad>& quads, const ShardLayout& layout);

  Timestamp timestamp() const override { return Timestamp(1); }
  size_t shard_count() const override { return shards_.size(); }
  const Partitioner& partitioner() const override { return layout_.partitioner; }
  size_t ShardOfBucket(uint32_t bucket) const override {
    return bucket * shards_.size() / kShardBucketCount;
  }
  std::shared_ptr<const store::ReadView> LocalView(size_t shard) const override {
    return shards_[shard].local;
  }
  std::optional<Hash128> VersionOf(size_t shard) const override { return shards_[shard].version; }
  void Ask(size_t shard, std::string question, Done done) override;
  std::vector<uint64_t> ChooseNodes(const std::vector<size_t>& shards, bool evenly) override;
  bool SitesExchangeIds() const override { return layout_.exchanges_ids; }
  uint64_t BeginJoin() override { return ++joins_; }
  void AskSite(const Site& site, const std::string& question, Done done) override;
  std::shared_ptr<const store::ReadView> UnionOfLocalViews(
      const std::vector<size_t>& shards) override;

  // Returns options whose reports add to counts().
  GatherOptions Options(QueryLimits limits = {});
  // Runs the executor until the task has ended.
  template <typename T>
  T Await(Task<T> task) {
    std::optional<T> result;
    Spawn(Store(std::move(task), &result));
    while (!result.has_value()) QR_CHECK(executor_.RunOne()) << "the task waits for nothing";
    return *std::move(result);
  }
  // Returns the whole answer of a query.
  StatusOr<std::string> Answer(Query query, GatherOptions options,
                               ResultFormat format = ResultFormat::kJson,
                               std::optional<ExplainForm> explain = std::nullopt);

  // From now on each question gets this error, or no answer at all if it is OK.
  void Break(Status error) { broken_ = std::move(error); }
  sim::ManualExecutor& executor() { return executor_; }
  const GatherCounts& counts() const { return counts_; }
  uint64_t failovers() const { return failovers_; }
  uint64_t questions() const { return questions_; }
  // Returns how many ids all requests for texts have named.
  uint64_t asked_texts() const { return asked_texts_; }
  // Returns how often the sites have searched their dictionaries for a text.
  uint64_t site_finds() const { return site_finds_; }
  // The site that gets the question or the fetch with this number, counted from now, loses all
  // that it holds.
  void FailSiteAt(uint64_t number) { failing_question_ = questions_ + number; }
  // From now on every question of a distributed join fails.
  void FailJoins() { fails_joins_ = true; }
  // Gives the sites a spill space, for example.
  void LimitSites(QueryLimits limits) { site_limits_ = std::move(limits); }

 private:
  struct Shard {
    std::shared_ptr<const store::ReadView> local;
    // The first replica is the one that `reader` reads.
    std::vector<std::shared_ptr<const store::ReadView>> replicas;
    std::unique_ptr<ShardReader> reader;
    Hash128 version;
    bool asked = false;
    std::vector<rdf::Quad> quads;
  };
  struct OpenSite {
    std::shared_ptr<const store::ReadView> view;
    std::unique_ptr<ShardReader> reader;
    SiteDictionary dictionary;
  };
  struct OpenJoin {
    uint64_t number = 0;
    std::shared_ptr<JoinSite> site;
  };

  Task<void> ServeSite(Site site, std::string question, Done done);
  OpenSite& Open(const Site& site);

  template <typename T>
  static Task<void> Store(Task<T> task, std::optional<T>* result) {
    result->emplace(co_await std::move(task));
  }
  bool Fails() { return layout_.fails_one_in != 0 && random_.OneIn(layout_.fails_one_in); }

  const ShardLayout layout_;
  Random random_;
  sim::ManualExecutor executor_;
  std::vector<Shard> shards_;
  std::optional<Status> broken_;
  GatherCounts counts_;
  uint64_t failovers_ = 0;
  // A query meets no more failovers than it must survive.
  uint64_t failovers_max_ = UINT64_MAX;
  uint64_t joins_ = 0, questions_ = 0, failing_question_ = 0, asked_texts_ = 0, site_finds_ = 0;
  QueryLimits site_limits_;
  std::map<std::vector<size_t>, OpenSite> sites_;
  std::map<uint64_t, OpenJoin> joins_by_node_;
  bool fails_joins_ = false;
  TaskScope tasks_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_TESTING_MEMORY_SHARDS_H_
