// The part of ShardReadService that copies a few quads for a selective read.
#include <algorithm>
#include <array>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/sim_points.h"
#include "core/rdf/internal_graph.h"
#include "core/txn/read_patterns.h"
#include "node/txn/range_view.h"
#include "node/txn/shard_read_service.h"
#include "sparql/gather/id_patterns.h"
#include "store/read/term_id.h"

namespace quadraft::node {
namespace {

// Appends four ids for each quad of any graph that matches. Returns false if *ids would then have
// more than `quads_max` quads.
StatusOr<bool> AppendMatches(const store::ReadView& view, const txn::ReadPattern& pattern,
                             size_t quads_max, std::vector<TermId>* ids) {
  sparql::IdQuad quad;
  const std::array terms = {&pattern.subject, &pattern.predicate, &pattern.object};
  for (size_t i = 0; i < terms.size(); ++i) {
    const std::optional<rdf::Term>& term = *terms[i];
    if (!term) continue;
    QR_ASSIGN_OR_RETURN(const std::optional<TermId> id, view.Find(*term));
    if (!id) return true;
    quad[i] = *id;
  }
  store::ScanSpec spec = sparql::ScanOfPattern(quad);
  spec.first_rows = quads_max + 1;
  const auto scan = view.Scan(spec);
  const size_t prefix = spec.prefix.size();
  store::ColumnBatch batch;
  while (true) {
    QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
    if (rows == 0) return true;
    if (ids->size() / quad.size() + rows > quads_max) return false;
    for (size_t row = 0; row < rows; ++row) {
      for (size_t column = prefix; column < quad.size(); ++column)
        quad[sparql::PositionOfColumn(spec.permutation, column)] =
            batch.columns[column - prefix][row];
      ids->insert(ids->end(), quad.begin(), quad.end());
    }
  }
}

Status CopyMatches(const store::ReadView& view, const std::vector<txn::ReadPattern>& patterns,
                   proto::ShardReadAnswer* answer) {
  // The simulator's datasets are so small that few reads would find too many quads.
  const size_t quads_max = SIM_MAYBE("short-copy") ? 2 : ShardReadService::kCopiedQuadsMax;
  std::vector<TermId> ids;
  for (const txn::ReadPattern& pattern : patterns) {
    QR_ASSIGN_OR_RETURN(const bool fits, AppendMatches(view, pattern, quads_max, &ids));
    answer->set_too_many(!fits);
    if (!fits) return OkStatus();
  }
  size_t bytes = 0;
  store::EncodedTerms encoded;
  encoded.bytes_max = ShardReadService::kCopiedBytesMax;
  for (std::span<const TermId> left = ids; !left.empty();
       left = left.subspan(encoded.terms.size())) {
    QR_RETURN_IF_ERROR(view.LookupAll(left, &encoded));
    for (const std::string_view term : encoded.terms) {
      if ((bytes += term.size()) > ShardReadService::kCopiedBytesMax) {
        answer->clear_terms();
        answer->set_too_many(true);
        return OkStatus();
      }
      answer->add_terms(term.data(), term.size());
    }
  }
  return OkStatus();
}

}  // namespace

Task<Status> ShardReadService::CopyQuads(const proto::ShardRead& read,
                                         proto::ShardReadAnswer* answer) {
  QR_CO_ASSIGN_OR_RETURN(const auto patterns, txn::DecodeReadPatterns(read.body()));
  if (read.parts().empty() || read.timestamp() == 0)
    co_return DataLoss("the request for a copy names no shard or no timestamp");
  QR_CO_RETURN_IF_ERROR(shards_.CheckGeneration(read.generation()));
  const Partitioner partitioner = shards_.partitioner();
  std::vector<ShardRef> asked;
  std::vector<RangePart> parts;
  for (const proto::ShardRead& part : read.parts()) {
    const ShardRef ref = asked.emplace_back(ShardRef{ShardId(part.shard()), part.epoch()});
    QR_CO_ASSIGN_OR_RETURN(Shard* const shard, shards_.Find(ref));
    QR_CO_RETURN_IF_ERROR(CheckCurrent(ref.id, *shard));
    parts.push_back({.buckets = shard->buckets()});
    for (const txn::ReadPattern& pattern : patterns) {
      if (!pattern.subject) continue;
      for (const BucketRange& one : shards_.map().BucketsOf(pattern)) shard->CountAccess(one.begin);
    }
  }
  const auto locks = std::make_shared<txn::Footprint>();
  locks->AddReads(patterns);
  const MonotonicTime deadline = env_.clock().Now() + kOpenTimeout;
  QuietIndexOf quiet = QuietIndexesOf(read);
  const bool with_internal = std::ranges::any_of(patterns, [](const txn::ReadPattern& pattern) {
    return pattern.graph && rdf::IsInternalGraph(*pattern.graph);
  });
  QR_CO_ASSIGN_OR_RETURN(
      ShardViews views,
      co_await TakeQuadViews(env_, shards_, transactions_, asked, Timestamp(read.timestamp()),
                             locks, deadline, std::move(quiet), with_internal));
  for (size_t i = 0; i < asked.size(); ++i) parts[i].view = std::move(views[asked[i].id].view);
  const auto view = ViewOfRange(std::move(parts), {0, kShardBucketCount}, partitioner);
  co_return CopyMatches(*view, patterns, answer);
}

}  // namespace quadraft::node
