// A source of shards whose reader must see every run through a further view, such as the
// uncommitted writes of its transaction.
//
//   options.shards = std::make_shared<LayeredShards>(shards, [](auto view) { return Wrap(view); });
//   options.pushes = false;
//
// The gatherer applies the layer. Fragments, streams of quads and the counts of shards would bypass
// it, so they must not be used with such a source. The exception is a layer that changes no quads,
// and only has to know what was read. The steps of a plan then tell its recorder.
#ifndef QUADRAFT_SPARQL_GATHER_LAYERED_SHARDS_H_
#define QUADRAFT_SPARQL_GATHER_LAYERED_SHARDS_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/txn/write_set.h"
#include "sparql/gather/shard_source.h"

namespace quadraft::sparql {

class LayeredShards final : public ShardSource {
 public:
  using ViewPtr = std::shared_ptr<const store::ReadView>;
  // Any thread may call it, and it must return at once.
  using Layer = std::function<ViewPtr(ViewPtr)>;

  // This gets patterns that cover the quads on which the rows of a step rest. A worker calls it.
  using Recorder = std::function<void(txn::ReadPattern)>;

  LayeredShards(std::shared_ptr<ShardSource> base, Layer layer, Recorder recorder = nullptr)
      : base_(std::move(base)), layer_(std::move(layer)), recorder_(std::move(recorder)) {}
  // Returns null for null and for any other source.
  static const LayeredShards* Of(const ShardSource* source) {
    return dynamic_cast<const LayeredShards*>(source);
  }

  ViewPtr Cover(ViewPtr view) const { return layer_(std::move(view)); }
  // Returns null unless the source allows fragments.
  const Recorder& recorder() const { return recorder_; }

  Timestamp timestamp() const override { return base_->timestamp(); }
  size_t shard_count() const override { return base_->shard_count(); }
  uint64_t IdOf(size_t shard) const override { return base_->IdOf(shard); }
  const Partitioner& partitioner() const override { return base_->partitioner(); }
  size_t ShardOfBucket(uint32_t bucket) const override { return base_->ShardOfBucket(bucket); }
  const LocatedKeys* located_keys() const override { return base_->located_keys(); }
  ViewPtr LocalView(size_t shard) const override { return base_->LocalView(shard); }
  std::optional<Hash128> VersionOf(size_t shard) const override { return base_->VersionOf(shard); }
  void Ask(size_t shard, std::string question, Done done) override {
    base_->Ask(shard, std::move(question), std::move(done));
  }
  Route LastRoute(size_t shard) override { return base_->LastRoute(shard); }
  std::vector<uint64_t> ChooseNodes(const std::vector<size_t>& shards, bool evenly) override {
    return base_->ChooseNodes(shards, evenly);
  }
  bool SitesExchangeIds() const override { return base_->SitesExchangeIds(); }
  void PinReplicas() override { base_->PinReplicas(); }
  void ForgetFailedSites() override { base_->ForgetFailedSites(); }
  uint64_t BeginJoin() override { return base_->BeginJoin(); }
  void AskSite(const Site& site, const std::string& question, Done done) override {
    base_->AskSite(site, question, std::move(done));
  }
  ViewPtr UnionOfLocalViews(const std::vector<size_t>& shards) override {
    return base_->UnionOfLocalViews(shards);
  }

 private:
  const std::shared_ptr<ShardSource> base_;
  const Layer layer_;
  const Recorder recorder_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_GATHER_LAYERED_SHARDS_H_
