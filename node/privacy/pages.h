// The JSON of the answers about erasures and expiry rules.
#ifndef QUADRAFT_NODE_PRIVACY_PAGES_H_
#define QUADRAFT_NODE_PRIVACY_PAGES_H_

#include <cstddef>
#include <string>
#include <vector>

#include "node/privacy/eraser.h"
#include "node/privacy/places.h"
#include "node/privacy/stored_forms.h"

namespace quadraft::node {

// The report lists at most this many of the oldest unfinished erasures, and as many of the newest
// ones. Its counts cover all.
inline constexpr size_t kListedErasuresMax = 100;

// A site of a mergeable graph that has not confirmed all of the graph's erasures.
struct UnconfirmedSite {
  std::string graph;
  // A peer has a URL, and a visitor only its name.
  std::string url, site;
  uint64_t erasures = 0;
  // This is empty for `ds`.
  std::string dataset = {};
};

std::string ErasuresJson(const StoredErasures& stored, const std::vector<PlaceReport>& places,
                         const std::string& cluster,
                         const std::vector<UnconfirmedSite>& sites = {});
std::string EraseOutcomeJson(const EraseOutcome& outcome);
std::string ExpiryRuleJson(const ExpiryRule& rule);
std::string ExpiryRulesJson(const std::vector<ExpiryRule>& rules);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_PRIVACY_PAGES_H_
