// What the cluster metadata says about sagas: the definitions, the triggers, and whether both are
// paused. Reads see what this node has applied, so the handler calls Freshen first.
//
//   saga/definition/NAME   The version and the text. A deleted definition keeps only its version.
//   saga/trigger/NAME      A TriggerRecord.
//   saga/epoch             The epoch in which sagas may run. A restore or a recovery begins another
//                          epoch, which pauses them until an operator resumes them.
//
// In a further dataset, NAME follows its id and a slash. The pause is that of the whole cluster.
#ifndef QUADRAFT_NODE_SAGA_CATALOG_H_
#define QUADRAFT_NODE_SAGA_CATALOG_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/cluster/leader_job.h"
#include "node/feature/catalog.h"
#include "node/feature/held_cursor.h"
#include "node/saga/context.h"
#include "node/saga/definition.h"
#include "node/saga/state.h"

namespace quadraft::node::saga {

inline constexpr size_t kDefinitionsMax = 1000;
inline constexpr size_t kTriggersMax = 100;

struct ParsedDefinition {
  std::string text, digest;
  Definition definition;
};
using DefinitionPtr = std::shared_ptr<const ParsedDefinition>;

struct DefinitionVersion {
  std::string name;
  uint64_t version = 0;
  // Catalog::Definitions leaves this null.
  DefinitionPtr parsed;
  std::string dataset = {};
};

struct TriggerRecord {
  std::string name, saga;
  // The subject, the predicate, the object and the graph in the syntax of N-Triples. An empty text
  // matches anything, and the graph may be "default".
  std::array<std::string, 4> pattern;
  auth::Principal owner;
  // This is drawn anew whenever the trigger begins at a new timestamp. A cursor with another nonce
  // is left over from before.
  std::string nonce;
  // Every match up to `hold` has its saga. The replicas keep the versions from there on, until
  // `feed-hold` after `renewed`. The timestamp means nothing in another epoch.
  std::string epoch;
  Timestamp hold;
  WallTime renewed;
  // The trigger has stopped, because the changes after its cursor are gone.
  bool lost = false;
  // It runs again, but the inserts of some period have started no sagas.
  bool gap = false;
  // It is to start a saga for each present match that has none, which closes the gap.
  bool scan = false;
  // The fingerprint of the record that this was read from, or that of "" for a new trigger.
  Hash128 read_as = Fingerprint("");
  std::string dataset = {};

  std::string key() const { return rdf::KeyInDataset(dataset, name); }
  HeldCursor held() const { return {hold, renewed}; }
  // Returns the parameters that its sagas get, without values.
  Parameters Given() const;
};

struct DefinitionRecord {
  uint64_t version = 0;
  // This is empty if the definition was deleted or has never existed.
  std::string text;
};

class Catalog {
 public:
  // The most parsed definitions that a node caches.
  static constexpr size_t kCachedMax = 256;

  explicit Catalog(const FeatureContext& context);

  Task<Status> Freshen() { return FreshenWithData(context_, "sagas"); }
  CursorHolds& holds() { return holds_; }

  // Returns true if a saga has ever been defined.
  bool used() const;
  bool paused();
  // Returns true if this node may drive sagas and triggers now.
  bool running();
  std::vector<JobWork> DrivenShards() {
    return running() ? context_.jobs.LedShards() : std::vector<JobWork>();
  }
  const std::string& epoch();
  // BeginPause does nothing if the cluster has a record of sagas already.
  Task<Status> BeginPause();
  Task<Status> EndPause();

  bool Exists(std::string_view dataset) const;
  // Returns `ds` and the datasets that have ever had a definition. No other dataset has sagas,
  // unless a restore or a recovery has lost records. So until sagas run, this returns all datasets.
  DatasetIds Datasets();
  // Makes Datasets go on listing the dataset of a saga, even if its definition was lost.
  Task<Status> Remember(const SagaState& state);

  // Returns NotFound if there is no such definition.
  StatusOr<DefinitionVersion> Find(std::string_view dataset, std::string_view name);
  // Without a dataset, this and Triggers cover all that have not been dropped.
  std::vector<DefinitionVersion> Definitions(
      std::optional<std::string_view> dataset = std::nullopt) const;
  // Stores `text` as the next version, unless it is the present one. Sets `*created` if the name
  // had no definition.
  Task<StatusOr<DefinitionVersion>> Define(std::string dataset, std::string name, std::string text,
                                           bool* created);
  Task<Status> Remove(std::string dataset, std::string name);

  StatusOr<DefinitionPtr> Parse(std::string_view text);
  // Returns null unless Parse has seen the text recently.
  DefinitionPtr Cached(const std::string& digest) const;

  // Takes the triggers and sagas from removed accounts, so that no later account inherits them.
  Task<Status> Disown(std::vector<txn::RecordChange>* changes, MonotonicTime) const;
  // Returns how many accounts with this result of OwnerNameOf have been removed.
  uint64_t GenerationOf(std::string_view owner) const;
  // Returns a user without an account if the saga's owner has been removed since its start.
  auth::Principal OwnerOf(const SagaState& state) const;
  // Returns NotFound if there is no such trigger, and DataLoss if its record cannot be decoded.
  StatusOr<TriggerRecord> FindTrigger(std::string_view dataset, std::string_view name) const;
  std::vector<TriggerRecord> Triggers(std::optional<std::string_view> dataset = std::nullopt) const;
  // This also has the records that cannot be decoded.
  const RecordCache<TriggerRecord>::Entries& trigger_records() const { return triggers_.all(); }
  // Both return Aborted if the record has changed since `trigger` was read.
  Task<Status> WriteTrigger(const TriggerRecord& trigger);
  Task<Status> RemoveTrigger(const TriggerRecord& trigger);
  // Removes a record that cannot be decoded. Returns Aborted if it changes meanwhile.
  Task<Status> RemoveUnreadableTrigger(std::string_view dataset, std::string_view name);

 private:
  const txn::RecordTable& records() const { return context_.records(); }
  txn::RecordChange ChangeOf(const TriggerRecord& trigger) const;

  const FeatureContext& context_;
  const node::Catalog<DefinitionRecord> definitions_;
  const node::Catalog<TriggerRecord> triggers_;
  CursorHolds holds_{context_};
  std::map<std::string, DefinitionPtr> cache_;
  // The epoch, and the state of the records from which it was computed.
  std::string epoch_;
  std::optional<txn::RecordSummary> epoch_of_;
};

}  // namespace quadraft::node::saga

#endif  // QUADRAFT_NODE_SAGA_CATALOG_H_
