// The service of sagas and triggers (docs/sagas.md). It owns the parts of this room, and does
// nothing until a saga has been defined.
#ifndef QUADRAFT_NODE_SAGA_SAGAS_H_
#define QUADRAFT_NODE_SAGA_SAGAS_H_

#include <optional>
#include <vector>

#include "node/feature/feature.h"
#include "node/saga/catalog.h"
#include "node/saga/driver.h"
#include "node/saga/erasure.h"
#include "node/saga/triggers.h"

namespace quadraft::node {

extern const Feature kSagaFeature;

class Sagas : public TermHolder {
 public:
  explicit Sagas(const FeatureContext& context);

  void Start() override { OnRecordsChanged(); }
  void OnRecordsChanged() override;
  std::optional<Timestamp> HeldFrom() override { return triggers_.HeldFrom(); }
  Task<StatusOr<bool>> BeforeCompaction(ErasureRequest request) override;
  Holder holder() const override { return Holder::kSagas; }
  Task<Status> AddToErasure(ErasureAttempt& attempt) override { return erasure_.AddTo(attempt); }
  void EndStreams() override { stopping_ = true; }
  void AddGauges(std::vector<Gauge>* out) const override;
  void AddStatus(JsonObject* status) const override;

  // A restore to a moment has the quads of that moment, but older cluster metadata. If the first
  // saga was defined in between, no record says that there are sagas. This finds and pauses them.
  Task<Status> PauseUnrecordedSagas();
  // Ends the pause after a restore or a recovery, as Triggers::Resume describes.
  Task<Status> Resume(bool scan);

  const FeatureContext& context() const { return context_; }
  saga::Catalog& catalog() { return catalog_; }
  saga::Commands& commands() { return commands_; }
  saga::Triggers& triggers() { return triggers_; }
  // Returns true once requests should no longer wait for sagas.
  bool stopping() const { return stopping_; }

 private:
  // Finds the further datasets that have sagas, but whose records of definitions were lost.
  Task<Status> RememberDatasets();
  size_t StoppedTriggers() const;

  const FeatureContext& context_;
  // The catalog keeps caches, which the const hooks may fill.
  mutable saga::Catalog catalog_{context_};
  saga::SagaStore store_{context_, catalog_};
  saga::Commands commands_{context_, catalog_, store_};
  saga::Triggers triggers_{context_, catalog_, store_};
  saga::Driver driver_{context_, catalog_, store_};
  saga::Erasure erasure_{context_, catalog_, store_, commands_};
  bool stopping_ = false, was_paused_ = false;
  // The epoch in which PauseUnrecordedSagas has found no saga.
  std::string searched_epoch_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_SAGA_SAGAS_H_
