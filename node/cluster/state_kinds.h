// The table of all state that a cluster stores beside its users' quads: one row for each kind of
// record and each internal graph. Updates, backups, restores, erasures and the drop of a dataset
// read it, so a feature declares how its state is treated and cannot forget one of them.
//
//   const StateKinds& kinds = metadata.kinds();
//   if (kinds.OfRecord("login/7").reach == StateKind::kThisCluster) ...
//
// The rows are in state_kinds.cc. core/rdf/dataset_state.h names the state of a further dataset.
#ifndef QUADRAFT_NODE_CLUSTER_STATE_KINDS_H_
#define QUADRAFT_NODE_CLUSTER_STATE_KINDS_H_

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/rdf/dataset_state.h"
#include "core/txn/records.h"

namespace quadraft::node {

// The code that removes users' terms from a kind of state (node/feature/term_holder.h). An erasure
// asks the holders in this order.
enum class Holder : uint8_t {
  // The state has no terms, or only their hashes.
  kNoTerms,
  // Any terms are part of a definition by an administrator, whose meaning an erasure must not
  // change. They stay until the administrator removes it.
  kAdministrator,
  kPlacement,
  kExpiry,
  kFeeds,
  // These two may still write while they end, so they precede the ledgers, which record all writes.
  kBatchedUpdates,
  kSagas,
  kLedgers,
  kDatasets,
  kMergeableGraphs,
  // The internal graph has users' terms as terms of its quads. An erasure deletes those quads, for
  // which the feature needs no code.
  kPlainQuads,
  // A feature from NodeOptions::further_features has a holder of its own.
  kFurtherFeature,
  // This comes last, because the other holders change records.
  kRecordVersions,
};

// No column has a default, so each new row answers every question.
struct StateKind {
  // What a kind of record means to updates.
  enum Updates : uint8_t {
    kUnaffected,
    // It may decide what an update is allowed to do, so updates wait while it changes.
    kRights,
    // It stands for a reader that must see every change, even one that the next update undoes.
    kFollowed,
  };
  // How far the state travels. Each value includes the ones before it.
  enum Reach : uint8_t {
    // No restored cluster has it.
    kThisCluster,
    // It is in backups, and `restore --data` keeps it.
    kNewFolder,
    // It survives `restore --into` too.
    kAnyRestore,
    // Quads depend on it, so a restore to a moment has its value of that very moment.
    kExactMoment,
  };
  // The state of a dataset is removed with it.
  enum Owner : uint8_t { kCluster, kDataset };

  // A name that ends with a slash covers all records below it. The longest name counts.
  static constexpr StateKind Record(std::string_view name, Updates updates, Reach reach,
                                    Owner owner, Holder holder) {
    return {name, false, updates, reach, owner, holder};
  }
  // Internal quads travel with the users' quads. A name such as "dots/{merge/graph/}@" stands for
  // one graph or family for each record below the prefix in braces.
  static constexpr StateKind Graph(std::string_view name, Owner owner, Holder holder) {
    return {name, true, kUnaffected, kExactMoment, owner, holder};
  }

  std::string_view name;
  bool is_graph;
  Updates updates;
  Reach reach;
  Owner owner;
  Holder holder;
};

class StateKinds {
 public:
  // The table begins with the rows of the product.
  StateKinds();
  // Adds the rows of a further feature. Their names must be new, and must outlive this object.
  void Declare(std::span<const StateKind> rows);

  const std::vector<StateKind>& rows() const { return rows_; }

  // A record without a row may come from a later release. It gets a row without a name, by which
  // it affects rights and survives restores.
  const StateKind& OfRecord(std::string_view name) const;
  // Returns null for a user's graph, and for an internal graph without a row.
  const StateKind* OfGraph(const rdf::Term& graph) const;
  // These return an error that names a record or an internal graph without a row.
  Status CheckDeclared(const txn::RecordTable& records) const;
  Status CheckDeclared(const rdf::Term& graph) const;

  // Returns true if a record stands for a reader that must see every change.
  bool HasFollower(const txn::RecordTable& records) const;

  // Returns the names of a dataset's records, without the record that gives it its name.
  std::vector<std::string> RecordsOf(std::string_view dataset,
                                     const txn::RecordTable& records) const;
  // Returns the internal graphs and families that the dataset may have. The records name some of
  // them, so remove the graphs first.
  std::vector<rdf::Term> GraphsOf(std::string_view dataset, const txn::RecordTable& records) const;

 private:
  std::vector<StateKind> rows_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_CLUSTER_STATE_KINDS_H_
