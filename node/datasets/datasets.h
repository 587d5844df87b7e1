// Creates, changes, lists and drops the datasets of a cluster (docs/adr/0055-datasets.md). The
// caller has checked that the user may do so. Use this on the event loop only.
//
//   QR_CO_RETURN_IF_ERROR(co_await datasets.Create("books", "rdfs"));
#ifndef QUADRAFT_NODE_DATASETS_DATASETS_H_
#define QUADRAFT_NODE_DATASETS_DATASETS_H_

#include <cstddef>
#include <string>
#include <vector>

#include "node/auth/access.h"
#include "node/datasets/sweeper.h"
#include "node/feature/catalog.h"
#include "node/feature/feature.h"
#include "node/feature/term_holder.h"

namespace quadraft::node {

extern const Feature kDatasetsFeature;

class Datasets : public TermHolder {
 public:
  // This counts `ds` too.
  static constexpr size_t kDatasetsMax = 10'000;
  // A list waits this long for the newest records, and then shows what the node has.
  static constexpr Duration kListTimeout = seconds(1);

  explicit Datasets(const FeatureContext& context);

  void OnRecordsChanged() override { sweeper_.Review(); }
  Task<StatusOr<bool>> BeforeCompaction(ErasureRequest request) override;
  Holder holder() const override { return Holder::kDatasets; }
  void AddGauges(std::vector<Gauge>* out) const override;
  void AddStatusOfData(JsonObject* status) const override;

  struct Listed {
    std::string name, entailment;
    // This is the caller in that dataset.
    PrincipalPtr by;
  };
  // Returns `ds` and then the other datasets by name, as far as `by` may know of them. If `only`
  // is not empty, the result has no dataset with another name.
  Task<StatusOr<std::vector<Listed>>> List(PrincipalPtr by, std::string only = {});

  // `entailment` is a value of that setting, or empty for the cluster's. Returns AlreadyExists if
  // the name is taken, and the errors of ClusterMetadata::Change.
  Task<Status> Create(std::string name, std::string entailment);
  // These two return NotFound for a missing dataset, and InvalidArgument for `ds`.
  Task<Status> SetEntailment(std::string name, std::string entailment);
  Task<Status> Drop(std::string name);

 private:
  Task<Status> Freshen();
  // Makes sure that every node hides the graphs of further datasets before there are any.
  Task<Status> PrepareCluster();
  Task<StatusOr<DatasetRecord>> Find(std::string name);
  uint64_t Count() const { return 1 + catalog_.all().size(); }

  const FeatureContext& context_;
  const Catalog<DatasetRecord> catalog_;
  DatasetSweeper sweeper_{context_};
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_DATASETS_DATASETS_H_
