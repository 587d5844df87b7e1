// The service of erasures and expiring graphs (docs/privacy.md). It owns the parts of this room.
#ifndef QUADRAFT_NODE_PRIVACY_PRIVACY_H_
#define QUADRAFT_NODE_PRIVACY_PRIVACY_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/base/service.h"
#include "node/feature/feature.h"
#include "node/privacy/eraser.h"
#include "node/privacy/expiry.h"
#include "node/privacy/pages.h"
#include "node/privacy/places.h"
#include "node/privacy/privacy_store.h"
#include "node/privacy/undone_erasures.h"

namespace quadraft::node {

extern const Feature kPrivacyFeature;

class Privacy : public Service {
 public:
  // A node runs at most this many erasures and exports at once, because each reads all quads.
  static constexpr size_t kRunningMax = 4;

  explicit Privacy(const FeatureContext& context);

  void Start() override { OnRecordsChanged(); }
  void OnRecordsChanged() override { expiry_.Review(); }
  void AddGauges(std::vector<Gauge>* out) const override;
  void AddStatus(JsonObject* status) const override;

  // These call the eraser. They return ResourceExhausted while kRunningMax others run.
  Task<StatusOr<EraseOutcome>> Erase(EraseRequest request);
  Task<StatusOr<privacy::Selected>> Select(std::string iri, std::function<bool()> given_up,
                                           Timestamp* at,
                                           privacy::DatasetLimit limit = std::nullopt);

  // Returns the whole list, which is empty in a cluster that has never had an erasure.
  Task<StatusOr<StoredErasures>> ReadErasures();
  // Returns the list that a backup place must keep, or nullopt if it needs none. With `known`, it
  // also returns nullopt if the list has no entry after that number. That form does not wake a
  // cluster that has neither erasures nor rules.
  Task<StatusOr<std::optional<privacy::ErasureList>>> ListForPlace(std::optional<uint64_t> known);

  Task<Status> NotePlace(PlaceReport report);
  // Returns NotFound if the cluster knows no such place.
  Task<Status> ForgetPlace(std::string name);

  // The service of mergeable graphs knows which other sites still lack erasures.
  using SiteSurvey = std::function<Task<StatusOr<std::vector<UnconfirmedSite>>>()>;
  void AskForSitesWith(SiteSurvey survey) { sites_ = std::move(survey); }
  Task<StatusOr<std::vector<UnconfirmedSite>>> UnconfirmedSites() const { return sites_(); }

  PrivacyStore& store() { return store_; }
  Eraser& eraser() { return eraser_; }
  Expiry& expiry() { return expiry_; }

 private:
  Status CheckMayRun() const;
  Task<Status> OnCompactionBegins();
  Task<Status> OnCompactionSucceeded();

  PrivacyStore store_;
  Eraser eraser_{store_};
  Expiry expiry_{store_, eraser_};
  UndoneErasures undone_{store_, eraser_};
  SiteSurvey sites_;
  size_t running_ = 0;
  // The numbers of the erasures whose traces the running compaction removes, and the epoch in which
  // it began.
  std::vector<uint64_t> compacting_;
  std::string compacting_in_;
  // The records with the copies of those erasures (erasure_copies.h).
  std::vector<std::string> compacting_copies_;
  uint64_t erased_ = 0;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_PRIVACY_PRIVACY_H_
