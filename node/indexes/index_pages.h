// Writes the answers of /indexes (docs/indexes.md).
#ifndef QUADRAFT_NODE_INDEXES_INDEX_PAGES_H_
#define QUADRAFT_NODE_INDEXES_INDEX_PAGES_H_

#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "core/proto/indexes.pb.h"
#include "node/base/dry_run.h"
#include "node/indexes/index_records.h"

namespace quadraft::node {

using IndexReply = StatusOr<proto::IndexesReply>;
using IndexReplies = std::map<NodeId, IndexReply>;

// Returns a share from 0 to 1, which is 1 only if no row is left.
double IndexProgress(const proto::IndexFigures& figures);

// `figures` has the answers to FIGURES, or is null if the page is to have only the definitions.
std::string IndexListJson(std::span<const StoredIndex> indexes, const IndexReplies* figures);
// Also shows how far the key indexes are built. `key_progress` gives nullopt for an unused one.
std::string IndexListJsonWithKeys(
    std::span<const StoredIndex> indexes, const IndexReplies* figures,
    const std::function<std::optional<double>(uint64_t number)>& key_progress);
// `followed` has the answers to FOLLOW.
std::string IndexChangeJson(const search::IndexDefinition& definition,
                            const IndexReplies& followed);
std::string IndexDropJson(std::string_view name, const IndexReplies& followed);
std::string IndexVerificationJson(std::string_view name, const IndexReplies& verified);

DryRunReport DryRunOfIndexCreation(const search::IndexDefinition& definition, bool exists);
// `dropped` is null if the definition cannot be read.
DryRunReport DryRunOfIndexDrop(std::string_view name, const search::IndexDefinition* dropped);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_INDEXES_INDEX_PAGES_H_
