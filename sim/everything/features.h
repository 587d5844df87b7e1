// The features that a run of `everything` can draw, and the count of pairs that a swarm has seen
// succeed in one run.
#ifndef QUADRAFT_SIM_EVERYTHING_FEATURES_H_
#define QUADRAFT_SIM_EVERYTHING_FEATURES_H_

#include <bitset>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace quadraft::sim::everything {

enum Feature : uint8_t {
  kLogins,
  kDatasets,
  kSessions,
  kTransactions,
  kBursts,
  kShapes,
  kInference,
  kSearch,
  kPast,
  kFeed,
  kLiveQueries,
  kTriggers,
  kLedger,
  kErasure,
  kExpiry,
  kAudit,
  kBackups,
  kStaleReads,
  kSagas,
  kUpgrade,
  kPurge,
  kMergeable,
  kRecovery,
  kPrefixes,
  kSummaries,
  kBatchedUpdates,
  kKeys,
  // The settings of every cluster scenario turn these on.
  kEncryption,
  kElastic,
  kFeatureCount,
};
using Features = std::bitset<kFeatureCount>;

struct FeatureRow {
  // Without "with.", this is also the feature's name.
  std::string_view setting;
  std::string_view what;
};
const FeatureRow& RowOf(size_t feature);

// These features work in one dataset throughout a run, and the setting moves them out of `ds`. All
// others draw a dataset for each operation.
inline constexpr std::pair<Feature, std::string_view> kHomeSettings[] = {
    {kTriggers, "away.triggers"},
    {kLedger, "away.ledger"},
    {kSagas, "away.sagas"},
    {kMergeable, "away.mergeable"},
    {kAudit, "away.audit"}};

// Returns the end of a run's summary, such as "succeeded: logins feed".
std::string SucceededText(const Features& features);

class PairTally {
 public:
  // A swarm with so many runs fails if a pair is missing.
  static constexpr uint64_t kRunsForAllPairs = 300;

  // Ignores the summary of a run of any other scenario.
  void Add(std::string_view summary);
  uint64_t runs() const { return runs_; }
  // Returns the pairs that have not succeeded in one run, such as "logins+feed".
  std::vector<std::string> Missing() const;

 private:
  uint64_t runs_ = 0;
  std::set<std::pair<std::string, std::string>> pairs_;
};

}  // namespace quadraft::sim::everything

#endif  // QUADRAFT_SIM_EVERYTHING_FEATURES_H_
