// The shards of a dataset at one timestamp, for a reader on a node that holds only some of them.
// The node implements this interface (node/txn/remote_shards.h), and the gatherer consumes it.
#ifndef QUADRAFT_SPARQL_GATHER_SHARD_SOURCE_H_
#define QUADRAFT_SPARQL_GATHER_SHARD_SOURCE_H_

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "core/base/hash.h"
#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/rdf/term.h"
#include "core/shard/partitioner.h"
#include "store/read/read_view.h"

namespace quadraft::sparql {

// What key indexes have said about the constants of a query. For a predicate and an object, this
// has the bucket of each quad with both, and perhaps further buckets.
using LocatedKeys = std::map<std::pair<rdf::Term, rdf::Term>, std::vector<uint32_t>>;

// Shards are numbered from zero, in the order of their buckets. The const methods may be called
// from any thread, and their results never change.
class ShardSource {
 public:
  using Done = absl::AnyInvocable<void(StatusOr<std::string>)>;

  virtual ~ShardSource() = default;

  // Returns what ReadView::timestamp reports for the whole dataset.
  virtual Timestamp timestamp() const = 0;
  virtual size_t shard_count() const = 0;
  // Returns the number by which operators know a shard, for error messages.
  virtual uint64_t IdOf(size_t shard) const { return shard + 1; }
  virtual const Partitioner& partitioner() const = 0;
  virtual size_t ShardOfBucket(uint32_t bucket) const = 0;
  // Returns the ascending shards that can have quads of a subject in a family. Nullopt means any.
  std::vector<size_t> ShardsOf(const std::optional<rdf::Term>& subject,
                               std::optional<uint32_t> family) const {
    if (subject && !subject->is_iri() && !subject->is_blank()) return {};
    return ShardsOverlapping(partitioner().BucketsOf(subject, family),
                             [this](uint32_t bucket) { return ShardOfBucket(bucket); });
  }

  // Returns null if no key index was asked.
  virtual const LocatedKeys* located_keys() const { return nullptr; }

  // Returns the view of a shard that this node reads itself, or null for any other shard. All these
  // views share one dictionary, which may learn terms at any time.
  virtual std::shared_ptr<const store::ReadView> LocalView(size_t shard) const = 0;
  // Returns the version of a local view, if it is known. Views with one version have equal quads.
  virtual std::optional<Hash128> VersionOf(size_t shard) const { return std::nullopt; }

  // Has a ShardReader (shard_reader.h) of `shard` answer `question`. Call it on the event loop, for
  // a shard without a local view, and with at most one open question for each shard. `done` runs
  // later on the event loop, or never if the node stops.
  //
  // The source retries. So a reader may get a question twice, and a question may go to a new reader
  // of the same timestamp on another replica, whose ids and order of rows differ. An error means
  // that no replica could answer in time, and ends the read.
  virtual void Ask(size_t shard, std::string question, Done done) = 0;

  struct Route {
    uint64_t node = 0;
    // The number of attempts that failed before that node answered.
    uint64_t retries = 0;
  };
  // Returns how the last question to a shard was answered, or this node for a local shard. Call it
  // on the event loop.
  virtual Route LastRoute(size_t shard) { return {}; }

  // A SITE is a node that evaluates some of its shards together, as one dataset. A source without
  // sites overrides none of the methods below. Call them on the event loop.
  struct Site {
    uint64_t node = 0;
    // These ascend.
    std::vector<size_t> shards;
    // With a result of BeginJoin, the site is a JoinSite (sparql/distributed/join_site.h). With
    // zero, it is a ShardReader.
    uint64_t join = 0;
  };

  // Returns a node for each of `shards`, or zero for a shard that must be asked on its own. The
  // nodes are few and near, and Ask then tries them first. With `evenly` they are instead as many
  // different ones as possible. A node that has failed AskSite is not chosen again.
  virtual std::vector<uint64_t> ChooseNodes(const std::vector<size_t>& shards, bool evenly) {
    return std::vector<uint64_t>(shards.size());
  }
  // Returns true if all sites can exchange ids in place of terms, and can follow their own edges
  // (Fragment::follows_edges). Any thread may call it.
  virtual bool SitesExchangeIds() const { return false; }
  // Makes ChooseNodes disregard the load of the nodes, so that the pages of one answer come from
  // the same replicas. Call it before ChooseNodes.
  virtual void PinReplicas() {}
  // Lets ChooseNodes choose the nodes again that have failed AskSite.
  virtual void ForgetFailedSites() {}
  // Returns a higher number at each call. A site forgets a join when it learns of a later one.
  virtual uint64_t BeginJoin() { return 0; }
  // This works like Ask, but tries no other node, and an error does not end the read.
  virtual void AskSite(const Site& site, const std::string& question, Done done) {
    done(Unimplemented("the source has no sites"));
  }
  // Returns the union of several local views.
  virtual std::shared_ptr<const store::ReadView> UnionOfLocalViews(
      const std::vector<size_t>& shards) {
    return nullptr;
  }
};

// Adds the version of the next shard to that of a site, which starts as zero.
inline std::optional<Hash128> AddVersion(const std::optional<Hash128>& site,
                                         const std::optional<Hash128>& shard) {
  if (!site || !shard) return std::nullopt;
  return Fingerprint(site->ToHex() + shard->ToHex());
}

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_GATHER_SHARD_SOURCE_H_
