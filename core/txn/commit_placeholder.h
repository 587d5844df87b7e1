// A write set can insert into an internal graph whose name contains the commit's timestamp,
// although that is not known when the write set is made. The name then ends with a placeholder,
// which each replica replaces by the timestamp in decimal when it applies the entry.
//
//   writes.inserts.push_back({s, p, o, rdf::InternalGraph("dots/7@a:?")});   // "dots/7@a:41"
//
// Locks need no timestamp, because the placeholder stands after the name of the graph's family.
#ifndef QUADRAFT_CORE_TXN_COMMIT_PLACEHOLDER_H_
#define QUADRAFT_CORE_TXN_COMMIT_PLACEHOLDER_H_

#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "core/rdf/internal_graph.h"
#include "core/txn/lock_hash.h"
#include "core/txn/write_set.h"

namespace quadraft::txn {

inline constexpr char kCommitPlaceholder = '?';

// `graph` is the output of rdf::EncodeTerm.
inline bool HasCommitPlaceholder(std::string_view graph) {
  return IsEncodedInternalGraph(graph) && graph.ends_with(kCommitPlaceholder) &&
         graph.find(rdf::kFamilyMemberMark) != std::string_view::npos;
}

// `name` ends with the placeholder. It may be an encoded term or the text of one.
inline std::string WithCommitTimestamp(std::string_view name, Timestamp at) {
  return std::string(name.substr(0, name.size() - 1)).append(std::to_string(at.value()));
}

// Does to a decoded write set what a replica does when it commits it at `at`.
inline void FillCommitPlaceholders(Timestamp at, WriteSet* writes) {
  for (rdf::Quad& quad : writes->inserts) {
    if (quad.graph.is_literal() && HasCommitPlaceholder(rdf::EncodeTerm(quad.graph)))
      quad.graph.value = WithCommitTimestamp(quad.graph.value, at);
  }
}

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_COMMIT_PLACEHOLDER_H_
