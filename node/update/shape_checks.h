// The stage of an update that enforces SHACL shapes (docs/adr/0053-shapes-at-commit.md). It follows
// the evaluation. It validates the state that the update would leave, adds what it has read to the
// update's reads, and gives the update its claim (node/txn/schema_guard.h).
//
// An update begins on the route and with the snapshot that it needs by itself. If the validation
// reads more than that attempt sees, the stage asks for a new one.
#ifndef QUADRAFT_NODE_UPDATE_SHAPE_CHECKS_H_
#define QUADRAFT_NODE_UPDATE_SHAPE_CHECKS_H_

#include <map>
#include <memory>
#include <string>

#include "core/base/task.h"
#include "node/update/schema_cache.h"
#include "node/update/write_stage.h"

namespace quadraft::node {

class ShapeChecks final : public WriteStage {
 public:
  // The references must outlive this object.
  ShapeChecks(const SchemaCache::Parts& parts, Metrics& metrics);

  bool enabled() const { return EnforcesShapes(parts_.shards.system().state().records()); }

  void BeforeAttempt(PendingUpdate& update) override;
  bool Concerns(const StagedWrite& write) const override;
  // IsShapeRefusal recognizes a violation. A batch gets Aborted unless each of its members is valid
  // by itself.
  Task<StatusOr<Next>> Apply(StagedWrite& write) override;
  StatusOr<bool> StillHolds(const StagedWrite& write) override {
    return write.update.shapes.enforced == enabled();
  }
  // Adds the report to a refusal, or reads the shapes that were just committed, so that their
  // digest is noted.
  Task<void> Finish(StagedWrite& write, StatusOr<proto::MutationResponse>* response) override;

  // Returns the error that Apply would give for the present data, and changes nothing. Here `done`
  // has the own graph names of the dataset of `rights`.
  Task<Status> DryRun(Evaluated done, bool strict, std::shared_ptr<const auth::Rights> rights,
                      MonotonicTime deadline);

  // Returns whether a dataset has KnownSchema::damaged now. It reads only shapes that are in doubt.
  Task<StatusOr<bool>> AnyDamaged(MonotonicTime deadline);

  // Describes an unenforced part for each dataset whose shapes have one or cannot be read.
  Task<std::map<std::string, std::string>> Unenforced(MonotonicTime deadline);

  void ForgetSchema();

 private:
  struct Job;
  using JobPtr = std::shared_ptr<Job>;

  Task<StatusOr<Next>> Enable(const PendingUpdate& update, const auth::Rights* rights);
  // Returns `error`, and keeps its report for Finish.
  Status Refuse(StagedWrite& write, Status error);
  std::shared_ptr<SchemaCache> CacheOf(const std::string& dataset_id);
  // Returns a job without writes, whose view has only that dataset.
  JobPtr NewJob(const std::string& dataset_id, DatasetView dataset,
                std::shared_ptr<const auth::Rights> rights, MonotonicTime deadline);
  // Does Apply for the writes of `job`, which belong to one dataset and have its own names.
  Task<StatusOr<Next>> CheckInDataset(StagedWrite& write, JobPtr job);
  Task<StatusOr<SchemaCache::Ptr>> SchemaFor(const PendingUpdate& update, UpdateAttempt& attempt,
                                             JobPtr job);
  Task<StatusOr<Next>> Judge(StagedWrite& write, JobPtr job);
  // Sets the verdict of the job.
  Task<void> Validate(JobPtr job);
  // Returns true if the job's schema was that of its dataset, which no leader checks for a refusal.
  Task<StatusOr<bool>> HadRightSchema(const PendingUpdate& update, JobPtr job);
  Task<Status> RefusalOf(JobPtr job);
  Task<Evaluated> WithNewVersion(Evaluated done, std::string old_versions,
                                 bool first_dataset_waits);
  sparql::QueryLimits LimitsOf(const Job& job);
  std::string RandomText();

  const SchemaCache::Parts parts_;
  Metrics& metrics_;
  // These are by the id of the dataset.
  std::map<std::string, std::shared_ptr<SchemaCache>> caches_;
  // So many remained when those of dropped datasets were last removed.
  size_t caches_kept_ = 1;
  Random& random_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_SHAPE_CHECKS_H_
