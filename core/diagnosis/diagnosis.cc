#include "core/diagnosis/diagnosis.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <utility>

#include "core/base/strings.h"
#include "core/diagnosis/rules.h"

namespace quadraft::diagnosis {
namespace {

struct CauseRow {
  std::string_view name;
  Finding (*find)(const ClusterSigns&);
};
// The rows are in the order of Cause.
constexpr std::array<CauseRow, 21> kCauses = {{{"silent-node", FindSilentNodes},
                                               {"full-disk", FindFullDisks},
                                               {"cut-link", FindCutLinks},
                                               {"slow-disk", FindSlowDisks},
                                               {"runaway-query", FindRunawayQueries},
                                               {"skewed-clock", FindSkewedClocks},
                                               {"hot-shard", FindHotShard},
                                               {"low-memory", FindLowMemory},
                                               {"unavailable", FindUnavailableData},
                                               {"busy-processor", FindBusyProcessors},
                                               {"surge", FindSurges},
                                               {"elections", FindElections},
                                               {"errors", FindErrors},
                                               {"slow-requests", FindSlowRequests},
                                               {"failing-master-key", FindFailingMasterKeys},
                                               {"too-few-voters", FindTooFewVoters},
                                               {"degraded", FindDegradation},
                                               {"stopped-feature", FindStoppedFeatures},
                                               {"stalled-job", FindStalledJobs},
                                               {"filling-disk", FindFillingDisks},
                                               {"unenforced-shapes", FindUnenforcedShapes}}};

void LimitEvidence(std::vector<std::string>* evidence) {
  if (evidence->size() <= kEvidenceMax) return;
  const size_t omitted = evidence->size() - (kEvidenceMax - 1);
  evidence->resize(kEvidenceMax - 1);
  evidence->push_back(StrCat(omitted, " more observations are left out."));
}

}  // namespace

std::string_view NameOf(Cause cause) { return kCauses.at(static_cast<size_t>(cause)).name; }

std::vector<Finding> Diagnose(const ClusterSigns& signs) {
  std::vector<Finding> findings;
  for (size_t i = 0; i < kCauses.size(); ++i) {
    Finding finding = kCauses.at(i).find(signs);
    if (finding.evidence.empty()) continue;
    finding.cause = static_cast<Cause>(i);
    // A wrong clock slows nothing down, so it explains no symptom.
    const auto cause = std::ranges::find_if(
        findings, [](const Finding& one) { return one.cause != Cause::kSkewedClock; });
    const bool is_symptom =
        finding.cause == Cause::kDegraded ||
        (finding.cause >= Cause::kUnavailable && finding.cause <= Cause::kSlowRequests);
    if (!is_symptom || cause == findings.end()) {
      findings.push_back(std::move(finding));
    } else {
      std::ranges::move(finding.evidence, std::back_inserter(cause->evidence));
    }
  }
  for (Finding& finding : findings) LimitEvidence(&finding.evidence);
  return findings;
}

}  // namespace quadraft::diagnosis
