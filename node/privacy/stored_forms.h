// The quads and records in which a cluster keeps its erasure list and its expiry rules.
//
// An erasure is one subject of the internal graph "erasures", named by its number. One quad has its
// entry. A second is added once a compaction has removed its traces from all nodes, and has a
// timestamp from which on backups are free of them. An expiry rule is one quad of the internal
// graph "expiry" of its dataset.
#ifndef QUADRAFT_NODE_PRIVACY_STORED_FORMS_H_
#define QUADRAFT_NODE_PRIVACY_STORED_FORMS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/env/time.h"
#include "core/privacy/erasure_list.h"
#include "core/txn/records.h"
#include "core/txn/write_set.h"

namespace quadraft::node {

// This record has the key of the list's hashes. It is written before the first erasure or rule, so
// a cluster without it has neither.
inline constexpr std::string_view kErasureKeyRecord = "privacy/key";
// This record changes with the expiry rules, so that the leader reads them again.
inline constexpr std::string_view kExpiryRecord = "privacy/expiry";
// A further dataset gets this record before its first rule, so that nobody reads all datasets.
std::string ExpiringDatasetRecord(std::string_view dataset);
// Returns the ids of the existing datasets that may have rules, beginning with that of `ds`.
std::vector<std::string> ExpiringDatasetsIn(const txn::RecordTable& records);

inline constexpr size_t kErasuresMax = 200'000;
inline constexpr size_t kExpiryRulesMax = 100'000;

struct StoredErasures {
  // The entries are in the order of their numbers.
  privacy::ErasureList list;
  // The key is the number of an erasure whose traces are gone from the nodes.
  std::map<uint64_t, Timestamp> clean;

  uint64_t last_number() const { return list.empty() ? 0 : list.back().number; }
};

rdf::Quad ErasureQuad(const privacy::Erasure& erasure);
rdf::Quad CleanQuad(uint64_t number, Timestamp from);
txn::ReadPattern PatternOfErasures();
txn::ReadPattern PatternOfErasure(uint64_t number);
// Takes the matches of PatternOfErasures. Returns DataLoss if one is malformed.
StatusOr<StoredErasures> DecodeStoredErasures(const std::vector<rdf::Quad>& quads);

struct ExpiryRule {
  // This is the graph's IRI in its dataset.
  std::string graph;
  WallTime due;
  // The graph is erased, and not only dropped.
  bool erase = false;
  // The id of that dataset.
  std::string dataset = {};
  friend bool operator==(const ExpiryRule&, const ExpiryRule&) = default;
};

rdf::Quad ExpiryQuad(const ExpiryRule& rule);
txn::ReadPattern PatternOfExpiryRules(std::string_view dataset = {});
txn::ReadPattern PatternOfExpiryRule(std::string_view graph, std::string_view dataset = {});
// Returns the rules in the order in which they are due, or DataLoss if one is malformed.
StatusOr<std::vector<ExpiryRule>> DecodeExpiryRules(const std::vector<rdf::Quad>& quads);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_PRIVACY_STORED_FORMS_H_
