#include "core/search/definition.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <functional>

#include "core/base/bytes.h"

namespace quadraft::search {
namespace {

template <typename Enum>
bool GetEnum(std::string_view* in, Enum last, Enum* value) {
  return GetFixed(in, value) && *value <= last;
}

bool GetFlag(std::string_view* in, bool* flag) {
  uint8_t byte = 0;
  if (!GetFixed(in, &byte) || byte > 1) return false;
  *flag = byte == 1;
  return true;
}

bool GetPredicates(std::string_view* in, std::vector<std::string>* predicates) {
  uint64_t count = 0;
  if (!GetVarint(in, &count) || count > kIndexPredicatesMax) return false;
  for (std::string_view iri; count > 0; --count) {
    if (!GetLengthPrefixed(in, &iri)) return false;
    predicates->emplace_back(iri);
  }
  return std::ranges::adjacent_find(*predicates, std::greater_equal<>()) == predicates->end();
}

}  // namespace

bool IndexDefinition::Covers(std::string_view predicate) const {
  return predicates.empty() || std::binary_search(predicates.begin(), predicates.end(), predicate);
}

std::string_view NameOf(IndexKind kind) {
  return std::array{"text", "geo", "vector", "key"}[static_cast<size_t>(kind)];
}
std::string_view NameOf(Analyzer analyzer) {
  return std::array{"words", "keyword", "stems"}[static_cast<size_t>(analyzer)];
}
std::string_view NameOf(Metric metric) {
  return std::array{"cosine", "dot", "euclidean"}[static_cast<size_t>(metric)];
}

std::string EncodeDefinition(const IndexDefinition& definition) {
  std::string out;
  // The formats differ only in the analyzer that they mean, so its version serves as their number.
  PutFixed(&out,
           definition.HasVersionedAnalyzer() ? definition.analyzer_version : kFirstAnalyzerVersion);
  PutLengthPrefixed(&out, definition.name);
  PutFixed(&out, definition.kind);
  PutVarint(&out, definition.predicates.size());
  for (const std::string& iri : definition.predicates) PutLengthPrefixed(&out, iri);
  PutFixed(&out, definition.analyzer);
  PutFixed(&out, definition.fold_accents);
  PutFixed(&out, definition.mean_length);
  PutFixed(&out, definition.relations);
  PutFixed(&out, definition.dimensions);
  PutFixed(&out, definition.metric);
  return out;
}

StatusOr<IndexDefinition> DecodeDefinition(std::string_view bytes) {
  IndexDefinition read;
  uint8_t format = 0;
  std::string_view name;
  const bool whole = GetFixed(&bytes, &format) && format >= kFirstAnalyzerVersion &&
                     GetLengthPrefixed(&bytes, &name) &&
                     GetEnum(&bytes, IndexKind::kKey, &read.kind) &&
                     GetPredicates(&bytes, &read.predicates) &&
                     GetEnum(&bytes, Analyzer::kStems, &read.analyzer) &&
                     GetFlag(&bytes, &read.fold_accents) && GetFixed(&bytes, &read.mean_length) &&
                     GetFlag(&bytes, &read.relations) && GetFixed(&bytes, &read.dimensions) &&
                     GetEnum(&bytes, Metric::kEuclidean, &read.metric) && bytes.empty();
  const uint8_t format_max = read.HasVersionedAnalyzer() ? kAnalyzerVersion : kFirstAnalyzerVersion;
  if (!whole || format > format_max || name.size() > kIndexNameBytesMax ||
      !std::isfinite(read.mean_length) || read.mean_length <= 0 ||
      read.dimensions > kDimensionsMax) {
    return DataLoss("the definition of an index is malformed");
  }
  read.name = name;
  if (read.HasVersionedAnalyzer()) read.analyzer_version = format;
  return read;
}

const IndexDefinition* IndexCatalog::Covering(IndexKind kind, std::string_view predicate) const {
  const auto found = std::ranges::find_if(indexes, [&](const IndexDefinition& index) {
    return index.kind == kind && index.Covers(predicate);
  });
  return found == indexes.end() ? nullptr : &*found;
}

const IndexDefinition* IndexCatalog::Oldest(IndexKind kind) const {
  const auto found = std::ranges::find(indexes, kind, &IndexDefinition::kind);
  return found == indexes.end() ? nullptr : &*found;
}

}  // namespace quadraft::search
