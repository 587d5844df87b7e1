#include "sparql/distributed/step_reads.h"

#include <vector>

#include "sparql/algebra/walk.h"
#include "sparql/distributed/join_keys.h"
#include "sparql/fragment/locality.h"
#include "sparql/gather/layered_shards.h"

namespace quadraft::sparql {
namespace {

// With more keys than this, a step counts as a read of its whole triples.
constexpr double kRecordedKeysMax = 256;

std::optional<rdf::Term> ConstantIn(const VarOrTerm& position) {
  const auto* const term = std::get_if<rdf::Term>(&position);
  return term == nullptr ? std::nullopt : std::optional(*term);
}

}  // namespace

bool RecordsReads(const GatherOptions& options) {
  const LayeredShards* const layered = LayeredShards::Of(options.shards.get());
  return layered != nullptr && layered->recorder() != nullptr;
}

Status RecordReads(const JoinTask& task, const Pattern& pattern, const ReadBounds& bounds) {
  if (!RecordsReads(*task.options)) return OkStatus();
  const ShardSource& shards = *task.options->shards;
  const LayeredShards::Recorder& record = LayeredShards::Of(&shards)->recorder();
  std::optional<VarOrTerm> keyed;
  std::vector<rdf::Term> values;
  if (bounds.subjects) {
    values = *bounds.subjects;
  } else if (const auto& keys = bounds.keys; keys && keys->second.count <= kRecordedKeysMax) {
    keyed = keys->first;
    QR_ASSIGN_OR_RETURN(values, JoinKeys(shards, *task.terms, task.budget).TermsOf(keys->second));
  }
  AnyPattern(pattern, [&](const Pattern& part) {
    // A search reads more than its hits, and GRAPH without a triple asks for any quad.
    const bool tests_graph = part.kind == PatternKind::kGraph && !ReadsQuads(*part.children[0]);
    if (part.search != nullptr || tests_graph) record({});
    for (const TriplePattern& triple : part.triples) {
      txn::ReadPattern read{.subject = ConstantIn(triple.subject),
                            .object = ConstantIn(triple.object)};
      if (triple.path == nullptr) read.predicate = ConstantIn(triple.predicate);
      if (bounds.subjects) keyed = read.subject ? std::nullopt : std::optional(triple.subject);
      if (triple.subject != keyed && triple.object != keyed) {
        record(std::move(read));
        continue;
      }
      for (const rdf::Term& value : values) {
        (triple.subject == keyed ? read.subject : read.object) = value;
        record(read);
      }
    }
    return false;
  });
  return OkStatus();
}

}  // namespace quadraft::sparql
