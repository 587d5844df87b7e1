#include "node/merge/shared_erasures.h"

#include <optional>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "core/merge/dot.h"
#include "core/rdf/internal_graph.h"
#include "node/privacy/stored_forms.h"

namespace quadraft::node {

SharedErasures::SharedErasures(const MergeableName& name)
    : graph_(rdf::InternalGraphIn(name.dataset,
                                  StrCat("merge/", merge::GraphIdOf(name.iri), "/erasures"))) {}

rdf::Term SharedErasures::NameOf(std::string_view name) const {
  return rdf::Term::Iri(
      StrCat(rdf::kInternalPrefix, rdf::SplitInternalGraph(graph_).name, "/", name));
}

txn::ReadPattern SharedErasures::PatternOfSummary() const {
  return {NameOf("summary"), NameOf("summary"), std::nullopt, graph_};
}

txn::ReadPattern SharedErasures::PatternOfEntries(bool pending) const {
  return {.predicate = NameOf(pending ? "pending" : "performed"), .graph = graph_};
}

txn::ReadPattern SharedErasures::PatternOfEntry(const Hash128& id) const {
  return {.subject = NameOf(id.ToHex()), .graph = graph_};
}

rdf::Quad SharedErasures::QuadOf(const privacy::Erasure& entry, bool pending) const {
  return {NameOf(entry.id.ToHex()), NameOf(pending ? "pending" : "performed"),
          rdf::Term::Literal(privacy::EncodeErasure(entry)), graph_};
}

StatusOr<SharedErasures::Summary> SharedErasures::DecodeSummary(std::vector<rdf::Quad> quads) {
  Summary summary;
  for (const rdf::Quad& quad : quads) {
    const std::string& text = quad.object.value;
    const size_t space = text.find(' ');
    const std::optional<Hash128> digest = privacy::HashOfHex(text.substr(0, space));
    if (!digest || space == std::string::npos ||
        !absl::SimpleAtoi(text.substr(space + 1), &summary.count))
      return DataLoss("the summary of a mergeable graph's erasures is damaged");
    summary.digest = *digest;
  }
  summary.quads = std::move(quads);
  return summary;
}

// The cluster's own key would let a peer test guesses against the audit log and the other graphs.
privacy::Erasure SharedErasures::Share(const privacy::Erasure& erasure,
                                       const privacy::TermSet& terms) const {
  privacy::Erasure shared;
  shared.number = 1;
  shared.id = Fingerprint(erasure.id.ToHex() + graph_.value);
  shared.key =
      crypto::Key::FromBytes(crypto::KeyedHash(erasure.key, graph_.value)).value_or(crypto::Key());
  shared.cluster = "-";
  shared.unix_ms = erasure.unix_ms;
  for (const rdf::Term& term : terms)
    shared.terms.push_back(privacy::KeyedHashOfTerm(shared.key, term));
  return shared;
}

Status SharedErasures::Add(const Summary& summary, const privacy::ErasureList& entries,
                           bool pending, OptimisticCommit* commit) const {
  const uint64_t count = summary.count + entries.size();
  if (count > kErasuresMax) {
    return FailedPrecondition("nothing was erased: a mergeable graph has its ", kErasuresMax,
                              " erasures; copy its quads into a new one, and leave it");
  }
  txn::WriteSet& writes = commit->internal_writes;
  Hash128 digest = summary.digest;
  for (const privacy::Erasure& entry : entries) {
    digest.Add(entry.id);
    writes.inserts.push_back(QuadOf(entry, pending));
  }
  commit->reads.push_back(PatternOfSummary());
  writes.deletes.insert(writes.deletes.end(), summary.quads.begin(), summary.quads.end());
  writes.inserts.push_back({NameOf("summary"), NameOf("summary"),
                            rdf::Term::Literal(StrCat(digest.ToHex(), " ", count)), graph_});
  return OkStatus();
}

}  // namespace quadraft::node
