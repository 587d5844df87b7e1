// The ShardSource of a reading, and the requests to the sites that it chooses.
#include <algorithm>
#include <utility>

#include "node/txn/cover_with_nodes.h"
#include "node/txn/range_view.h"
#include "node/txn/remote_read_state.h"
#include "node/txn/spread_over_nodes.h"
#include "sparql/distributed/join_protocol.h"

namespace quadraft::node {

// From this version on, all nodes read the ids of other nodes' dictionaries in the pages of a join.
constexpr uint32_t kFormatsWithIdsInJoins = 17;

class RemoteShards::Source : public sparql::ShardSource {
 public:
  Source(RemoteShards& remote, RemoteReadPtr reading, std::vector<ShardView> local,
         Timestamp written)
      : remote_(remote),
        reading_(std::move(reading)),
        map_(reading_->map.value()),
        local_(std::move(local)),
        written_(written),
        exchanges_ids_(remote.shards_.system().formats() >= kFormatsWithIdsInJoins) {}

  Timestamp timestamp() const override { return written_; }
  size_t shard_count() const override { return local_.size(); }
  uint64_t IdOf(size_t shard) const override { return reading_->refs[shard].id.value(); }
  const Partitioner& partitioner() const override { return map_.partitioner(); }
  size_t ShardOfBucket(uint32_t bucket) const override {
    const std::vector<size_t>& firsts = reading_->positions;
    return static_cast<size_t>(std::ranges::upper_bound(firsts, map_.OfBucket(bucket)) -
                               firsts.begin()) -
           1;
  }
  const sparql::LocatedKeys* located_keys() const override {
    const KeyLocations* const located = reading_->options.located.get();
    const bool fits = located != nullptr && located->generation == partitioner().generation();
    return fits ? &located->buckets : nullptr;
  }
  std::shared_ptr<const store::ReadView> LocalView(size_t shard) const override {
    return local_[shard].view;
  }
  std::optional<Hash128> VersionOf(size_t shard) const override {
    return local_[shard].summary.Version();
  }

  Route LastRoute(size_t shard) override {
    const ShardId id = reading_->refs[shard].id;
    const auto served = reading_->served_by.find(id);
    if (served == reading_->served_by.end()) return {.node = remote_.self_.value()};
    return {.node = served->second.value(), .retries = reading_->retries[id]};
  }

  void Ask(size_t shard, std::string question, Done done) override {
    proto::ShardRead read;
    read.set_kind(proto::ShardRead::QUESTION);
    read.set_body(std::move(question));
    auto unwrap = [done = std::move(done)](Answer answer) mutable {
      if (!answer.ok()) return done(std::move(answer).status());
      done(std::move(*answer->mutable_body()));
    };
    remote_.tasks_.Spawn(
        remote_.Deliver(reading_, AddresseeOf(shard), std::move(read), std::move(unwrap)));
  }

  // Lookups of subjects gain nothing from sites. Without a system leader, a read should depend on
  // as few nodes as it can.
  std::vector<uint64_t> ChooseNodes(const std::vector<size_t>& shards, bool evenly) override {
    std::vector<uint64_t> nodes(shards.size());
    if (!reading_->subjects.empty() || remote_.may_have_older_replicas() ||
        !remote_.shards_.system().leader())
      return nodes;
    std::vector<std::vector<NodeId>> candidates;
    candidates.reserve(shards.size());
    for (const size_t shard : shards)
      candidates.push_back(evenly ? HealthyReplicasOf(shard) : NearestReplicasOf(shard));
    const auto backlog = [this](NodeId node) { return pinned_ ? 0 : remote_.BacklogOf(node); };
    if (evenly) {
      SpreadOverNodes(&candidates);
    } else {
      CoverWithNodes(remote_.self_, backlog, &candidates);
    }
    for (size_t i = 0; i < nodes.size(); ++i) {
      if (candidates[i].empty()) continue;
      nodes[i] = candidates[i].front().value();
      if (!evenly) reading_->cover[reading_->refs[shards[i]].id] = candidates[i].front();
    }
    return nodes;
  }

  bool SitesExchangeIds() const override { return exchanges_ids_; }
  void PinReplicas() override { pinned_ = true; }
  void ForgetFailedSites() override { reading_->failed_sites.clear(); }
  uint64_t BeginJoin() override { return ++reading_->joins; }

  void AskSite(const Site& site, const std::string& question, Done done) override {
    proto::ShardRead read;
    read.set_kind(sparql::IsPagesRequest(question) ? proto::ShardRead::JOIN_PAGES
                                                   : proto::ShardRead::SITE_QUESTION);
    read.set_reader(remote_.self_.value());
    read.set_reading(reading_->number);
    read.set_timestamp(reading_->at.value());
    read.set_join(site.join);
    read.set_generation(map_.partitioner().generation());
    read.set_body(question);
    for (const size_t shard : site.shards)
      remote_.Address(AddresseeOf(shard), reading_->at, read.add_parts());
    remote_.tasks_.Spawn(
        remote_.DeliverToSite(reading_, NodeId(site.node), std::move(read), std::move(done)));
  }

  std::shared_ptr<const store::ReadView> UnionOfLocalViews(
      const std::vector<size_t>& shards) override {
    std::vector<RangePart> parts;
    parts.reserve(shards.size());
    std::optional<Hash128> version = Hash128();
    for (const size_t shard : shards) {
      parts.push_back({.view = local_[shard].view, .buckets = AddresseeOf(shard).buckets});
      version = sparql::AddVersion(version, VersionOf(shard));
    }
    return remote_.service().estimates().Remembering(
        ViewOfRange(std::move(parts), {0, kShardBucketCount}, partitioner()), version);
  }

 private:
  Addressee AddresseeOf(size_t shard) const {
    return {reading_->refs[shard], map_.RangeAt(reading_->positions[shard])};
  }

  std::vector<NodeId> HealthyReplicasOf(size_t shard) const {
    return remote_.HealthyReplicas(*reading_, AddresseeOf(shard));
  }

  // A reading stays with the node that it has chosen or asked, which has the shard's view open.
  std::vector<NodeId> NearestReplicasOf(size_t shard) const {
    if (local_[shard].view != nullptr) return {remote_.self_};
    std::vector<NodeId> nodes = HealthyReplicasOf(shard);
    if (nodes.empty()) return nodes;
    const NodeId first = nodes.front();
    if (first == reading_->NodeFor(reading_->refs[shard].id)) return {first};
    remote_.KeepNearest(&nodes);
    if (pinned_) std::ranges::sort(nodes);
    return nodes;
  }

  RemoteShards& remote_;
  const RemoteReadPtr reading_;
  const ShardMap& map_;
  const std::vector<ShardView> local_;
  const Timestamp written_;
  const bool exchanges_ids_;
  bool pinned_ = false;
};

std::shared_ptr<sparql::ShardSource> RemoteShards::SourceOf(RemoteReadPtr reading,
                                                            std::vector<ShardView> local,
                                                            Timestamp written) {
  auto source = std::make_shared<Source>(*this, reading, std::move(local), written);
  reading->source = source;
  return source;
}

Task<void> RemoteShards::DeliverToSite(RemoteReadPtr reading, NodeId node, proto::ShardRead read,
                                       sparql::ShardSource::Done done) {
  NoteUse(reading, node);
  // To replace the site of a join repeats all its steps, so a slow one gets a second chance.
  const Duration timeout_max = (read.join() != 0 ? 2 : 1) * kFirstAttemptTimeout;
  Answer answer;
  for (Duration timeout = kFirstAttemptTimeout; timeout <= timeout_max && !reading->abandoned();) {
    answer = co_await AskNode(node, read, timeout);
    // An empty answer says that the site is still working.
    const bool works =
        answer.ok() && answer->body().empty() && read.kind() == proto::ShardRead::SITE_QUESTION;
    if (!works && !absl::IsDeadlineExceeded(answer.status())) break;
    if (!works) timeout *= 2;
  }
  if (absl::IsDeadlineExceeded(answer.status()))
    avoided_until_[node] = env_.clock().Now() + kAvoidedFor;
  co_await Sleep(env_.executor(), Duration(0));
  answer = Accept(*reading, std::move(answer));
  if (answer.ok()) co_return done(std::move(*answer->mutable_body()));
  reading->failed_sites.insert(node);
  std::erase_if(reading->cover, [node](const auto& chosen) { return chosen.second == node; });
  done(answer.status());
}

}  // namespace quadraft::node
