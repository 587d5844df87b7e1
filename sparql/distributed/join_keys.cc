#include "sparql/distributed/join_keys.h"

#include <algorithm>
#include <map>
#include <memory>
#include <span>
#include <utility>

#include "sparql/fragment/numbering.h"

namespace quadraft::sparql {
namespace {

constexpr size_t kBytesPerSeenKey = 20;
constexpr size_t kKeyBatchBytes = 1u << 20;

}  // namespace

Status JoinKeys::ForEach(const KeySource& source, bool once, Visit visit) const {
  Numbering<TermId> seen;
  MemoryCharge charge(budget_);
  Batch batch;
  store::EncodedTerms encoded;
  encoded.bytes_max = kKeyBatchBytes;
  for (const auto& [table, column] : source.columns) {
    for (size_t number = 0; number < table->batch_count(); ++number) {
      QR_RETURN_IF_ERROR(budget_->CheckInterrupted());
      QR_RETURN_IF_ERROR(table->ReadBatch(number, &batch));
      if (!once) seen.Reset(batch.rows);
      std::erase_if(batch.columns[column], [&seen](TermId id) { return !seen.Add(id).second; });
      QR_RETURN_IF_ERROR(charge.Set(seen.size() * kBytesPerSeenKey));
      for (std::span<const TermId> ids = batch.columns[column]; !ids.empty();
           ids = ids.subspan(encoded.terms.size())) {
        QR_RETURN_IF_ERROR(terms_.LookupAll(ids, &encoded));
        for (size_t i = 0; i < encoded.terms.size(); ++i)
          QR_RETURN_IF_ERROR(visit(ids[i], encoded.terms[i]));
      }
    }
  }
  return OkStatus();
}

StatusOr<std::vector<rdf::Term>> JoinKeys::TermsOf(const KeySource& source) const {
  std::vector<rdf::Term> terms;
  MemoryCharge charge(budget_);
  QR_RETURN_IF_ERROR(
      ForEach(source, /*once=*/true, [&](TermId, std::string_view encoded) -> Status {
        QR_ASSIGN_OR_RETURN(terms.emplace_back(), rdf::DecodeTerm(encoded));
        return charge.Add(sizeof(rdf::Term) + encoded.size());
      }));
  return terms;
}

Status JoinKeys::List(const KeySource& source, bool routed, uint32_t family,
                      FragmentTargets* targets) const {
  const Partitioner& partitioner = shards_.partitioner();
  // Keys that all shards get stand under the number 0.
  std::map<size_t, RowPageWriter> lists;
  // A list stands under the first shard that has needed it. These map shards and nodes to that.
  std::map<size_t, size_t> list_of_shard, list_of_node;
  MemoryCharge charge(budget_);
  QR_RETURN_IF_ERROR(
      ForEach(source, /*once=*/true, [&](TermId id, std::string_view encoded) -> Status {
        size_t shard = 0;
        if (routed) {
          const store::IdTag tag = store::TagOf(id);
          if (tag != store::IdTag::kIri && tag != store::IdTag::kBlank) return OkStatus();
          shard = shards_.ShardOfBucket(
              partitioner.BucketAt(partitioner.PositionOfEncoded(encoded), family));
        }
        const auto [place, added] = list_of_shard.try_emplace(shard, shard);
        if (added && routed && !nodes_.empty() && nodes_[shard] != 0)
          place->second = list_of_node.try_emplace(nodes_[shard], shard).first->second;
        RowPageWriter& list = lists.try_emplace(place->second, 1).first->second;
        if (!list.TryAdd(0, id)) list.AddTerm(0, encoded);
        list.EndRow();
        if (list.IsFull(kListBytesMax)) return ResourceExhausted("the keys do not fit into a list");
        return charge.Add(kBytesPerSeenKey + encoded.size());
      }));
  FragmentTargets pages;
  for (const auto& [shard, list] : lists)
    pages[shard] = std::make_shared<const std::string>(list.Finish());
  for (const auto& [shard, list] : list_of_shard) pages[shard] = pages[list];
  for (auto& [shard, keys] : *targets) keys = pages[routed ? shard : 0];
  std::erase_if(*targets, [](const auto& target) { return target.second == nullptr; });
  return OkStatus();
}

StatusOr<bool> JoinKeys::EqualOnlyThemselves(const KeySource& source) const {
  bool all = true;
  QR_RETURN_IF_ERROR(ForEach(source, /*once=*/false, [&all](TermId, std::string_view encoded) {
    rdf::TermView term;
    QR_RETURN_IF_ERROR(rdf::DecodeTermView(encoded, &term));
    const bool is_string = term.is_literal() && term.language.empty() &&
                           (term.datatype.empty() || term.datatype == rdf::kXsdString);
    all = all && (term.is_iri() || term.is_blank() || is_string);
    return OkStatus();
  }));
  return all;
}

StatusOr<FragmentTargets> JoinKeys::AttachTo(const Stage& stage, const std::vector<Var>& columns,
                                             const KeySources& keys, KeyChoice choice,
                                             Fragment* fragment) const {
  FragmentTargets targets = TargetsOf(shards_, stage);
  if (choice.listed) {
    const Var variable = columns[*choice.listed];
    const Status listed =
        List(keys.at(variable), stage.center == variable, stage.family.value_or(0), &targets);
    if (absl::IsResourceExhausted(listed)) {
      choice.filtered.push_back(*choice.listed);
    } else {
      QR_RETURN_IF_ERROR(listed);
      fragment->key_column = choice.listed;
    }
  }
  for (const size_t column : choice.filtered) {
    const KeySource& source = keys.at(columns[column]);
    KeyFilter& filter = fragment->filters.emplace_back(
        KeyFilter::ForKeys(column, static_cast<size_t>(source.count)));
    QR_RETURN_IF_ERROR(ForEach(source, /*once=*/false, [&filter](TermId, std::string_view encoded) {
      filter.Add(encoded);
      return OkStatus();
    }));
  }
  return targets;
}

}  // namespace quadraft::sparql
