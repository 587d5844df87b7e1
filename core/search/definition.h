// The definitions of indexes. A definition says what a search of its predicates means, and which
// companions the store keeps for it (docs/adr/0044-companions.md).
//
//   const IndexDefinition* labels = catalog.Covering(IndexKind::kText, predicate_iri);
//   const IndexDefinition used = labels != nullptr ? *labels : IndexDefinition{};
#ifndef QUADRAFT_CORE_SEARCH_DEFINITION_H_
#define QUADRAFT_CORE_SEARCH_DEFINITION_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"

namespace quadraft::search {

inline constexpr size_t kIndexesMax = 64;
inline constexpr size_t kIndexNameBytesMax = 64;
inline constexpr size_t kIndexPredicatesMax = 256;
inline constexpr uint32_t kDimensionsMax = 4096;
// A search of predicates without a text index assumes that a literal has so many words on average.
inline constexpr double kDefaultMeanLength = 10;
// Version 1 of the analyzers `words` and `stems` folds only case and accents. Version 2 also
// normalizes spelling (core/text/spelling.h), and the releases up to 0c236bb1 cannot read it.
inline constexpr uint8_t kFirstAnalyzerVersion = 1, kAnalyzerVersion = 2;

// A key index serves no search. It has no companions, and is in no IndexCatalog.
enum class IndexKind : uint8_t { kText, kGeo, kVector, kKey };
enum class Analyzer : uint8_t { kWords, kKeyword, kStems };
enum class Metric : uint8_t { kCosine, kDot, kEuclidean };

struct IndexDefinition {
  // The name is empty in the definition that stands in for a missing index.
  std::string name;
  IndexKind kind = IndexKind::kText;
  // The IRIs are sorted and distinct. An index without any covers all predicates.
  std::vector<std::string> predicates;

  // These three belong to text indexes. The last is the constant L of BM25, and is above zero.
  Analyzer analyzer = Analyzer::kWords;
  bool fold_accents = false;
  double mean_length = kDefaultMeanLength;

  // With this option of a spatial index, GeoSPARQL's relations also match computed pairs.
  bool relations = false;

  // These two belong to vector indexes.
  uint32_t dimensions = 0;
  Metric metric = Metric::kCosine;

  // This counts only if HasVersionedAnalyzer. An index keeps the version with which it was created.
  uint8_t analyzer_version = kAnalyzerVersion;

  bool HasVersionedAnalyzer() const {
    return kind == IndexKind::kText && analyzer != Analyzer::kKeyword;
  }
  bool Covers(std::string_view predicate) const;
  friend bool operator==(const IndexDefinition&, const IndexDefinition&) = default;
};

// These return the words that users write, such as "text", "keyword" and "cosine".
std::string_view NameOf(IndexKind kind);
std::string_view NameOf(Analyzer analyzer);
std::string_view NameOf(Metric metric);

std::string EncodeDefinition(const IndexDefinition& definition);
// Returns DataLoss for bytes that EncodeDefinition cannot have written for a valid definition.
StatusOr<IndexDefinition> DecodeDefinition(std::string_view bytes);

// The indexes of a dataset. A predicate has at most one index of each kind.
struct IndexCatalog {
  // The oldest index comes first.
  std::vector<IndexDefinition> indexes;
  // This is the dataset's id. The catalog of the first dataset also has those of the others by id.
  std::string dataset = {};
  std::map<std::string, std::shared_ptr<const IndexCatalog>, std::less<>> of_datasets = {};

  // Both return null if there is no such index.
  const IndexDefinition* Covering(IndexKind kind, std::string_view predicate) const;
  const IndexDefinition* Oldest(IndexKind kind) const;
};

}  // namespace quadraft::search

#endif  // QUADRAFT_CORE_SEARCH_DEFINITION_H_
