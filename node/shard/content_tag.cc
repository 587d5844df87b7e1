#include "node/shard/content_tag.h"

#include <algorithm>
#include <utility>

#include "core/rdf/term.h"
#include "sparql/protocol/moment.h"
#include "store/read/term_id.h"

namespace quadraft::node {
namespace {

uint64_t BytesOf(const rdf::Quad& quad) {
  return quad.subject.value.size() + quad.predicate.value.size() + quad.object.value.size();
}

// The sum of the fingerprints of a graph's quads, the way the state sums up all of them; nullopt:
// they are too many. `exists`: there is one.
StatusOr<std::optional<Hash128>> DigestOf(const store::ReadView& view, const rdf::Term& graph,
                                          bool* exists) {
  std::optional<TermId> id = store::InlineId(graph);
  if (!id) {
    QR_ASSIGN_OR_RETURN(id, view.Find(graph));
  }
  Hash128 digest;
  if (!id) return std::optional(digest);
  // The loop stops early in a large graph, and the sum does not depend on the order of the rows.
  const auto scan = view.Scan({.permutation = store::Permutation::kGspo,
                               .prefix = {*id},
                               .need = store::ScanNeed::kAnyRows});
  store::ColumnBatch batch;
  uint64_t quads = 0, bytes = 0;
  while (true) {
    QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
    *exists |= rows > 0;
    if (rows == 0) return std::optional(digest);
    quads += rows;
    if (quads > kTaggedQuadsMax) return std::optional<Hash128>();
    for (size_t row = 0; row < rows; ++row) {
      rdf::Quad quad{.graph = graph};
      QR_ASSIGN_OR_RETURN(quad.subject, view.Lookup(batch.columns[0][row]));
      QR_ASSIGN_OR_RETURN(quad.predicate, view.Lookup(batch.columns[1][row]));
      QR_ASSIGN_OR_RETURN(quad.object, view.Lookup(batch.columns[2][row]));
      bytes += BytesOf(quad);
      if (bytes > kTaggedBytesMax) return std::optional<Hash128>();
      digest.Add(rdf::QuadFingerprint(quad));
    }
  }
}

// Returns a tag without a text. If the graph exists, that depends on the quads of one subject.
StatusOr<ContentTag> ExistenceOf(const store::ReadView& view, const rdf::Term& graph) {
  ContentTag tag{.text = {}, .exists = false, .depends = {.graph = graph}};
  std::optional<TermId> id = store::InlineId(graph);
  if (!id) {
    QR_ASSIGN_OR_RETURN(id, view.Find(graph));
  }
  if (!id) return tag;
  const auto scan = view.Scan({.permutation = store::Permutation::kGspo,
                               .prefix = {*id},
                               .first_rows = 1,
                               .need = store::ScanNeed::kAnyRows});
  store::ColumnBatch batch;
  QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
  tag.exists = rows > 0;
  if (tag.exists) {
    QR_ASSIGN_OR_RETURN(tag.depends.subject, view.Lookup(batch.columns[0][0]));
  }
  return tag;
}

}  // namespace

StatusOr<ContentTag> TagOf(const DatasetView& content, const std::optional<rdf::Term>& graph) {
  if (!graph) {
    uint64_t quads = content.quads;
    // That count includes other datasets and hidden graphs.
    if (content.view != nullptr && content.rights != nullptr &&
        !content.rights->graphs.SeesStoreAsItIs()) {
      store::ColumnBatch batch;
      const auto scan = content.view->Scan({.permutation = store::Permutation::kGspo,
                                            .first_rows = 1,
                                            .need = store::ScanNeed::kAnyRows});
      QR_ASSIGN_OR_RETURN(quads, scan->Next(&batch));
    }
    return ContentTag{.text = content.digest.ToHex(), .exists = quads > 0, .depends = {}};
  }
  ContentTag tag{.text = {}, .exists = false, .depends = {.graph = *graph}};
  QR_ASSIGN_OR_RETURN(const auto digest, DigestOf(*content.view, *graph, &tag.exists));
  if (!digest) tag.depends = {};
  tag.text = digest.value_or(content.digest).ToHex();
  return tag;
}

void TagOfQuads::Add(const rdf::Quad& quad, const Hash128& fingerprint) {
  digest_.Add(fingerprint);
  ++quads_;
  bytes_ += BytesOf(quad);
}

std::string TagOfQuads::Text(bool whole_dataset) const {
  const bool known = whole_dataset || (quads_ <= kTaggedQuadsMax && bytes_ <= kTaggedBytesMax);
  return known ? digest_.ToHex() : std::string();
}

std::string EntityTag(std::string_view tag, std::string_view format) {
  return StrCat("\"", tag, format.empty() ? "" : ".", format, "\"");
}

uint64_t FingerprintOf(const sparql::Preconditions& conditions) {
  std::string bytes;
  for (const std::string& tag : conditions.match) StrAppend(&bytes, "match ", tag, "\n");
  for (const std::string& tag : conditions.none_match) StrAppend(&bytes, "none ", tag, "\n");
  return Fingerprint64(bytes);
}

proto::Condition ConditionOf(const sparql::Preconditions& conditions,
                             const std::optional<rdf::Term>& graph) {
  proto::Condition condition;
  condition.set_whole_dataset(!graph);
  if (graph) condition.set_graph(graph->value);
  for (const std::string& tag : conditions.match) condition.add_match(tag);
  for (const std::string& tag : conditions.none_match) condition.add_none_match(tag);
  return condition;
}

bool NeedsDigest(const proto::Condition& condition) {
  const auto is_tag = [](const std::string& tag) { return tag != sparql::kAnyTag; };
  return condition.whole_dataset() || std::ranges::any_of(condition.match(), is_tag) ||
         std::ranges::any_of(condition.none_match(), is_tag);
}

Status CheckCondition(const proto::Condition& condition, const DatasetView& content,
                      std::vector<txn::ReadPattern>* reads) {
  if (condition.match().empty() && condition.none_match().empty()) return OkStatus();
  std::optional<rdf::Term> graph;
  if (!condition.whole_dataset()) {
    graph =
        condition.graph().empty() ? rdf::Term::DefaultGraph() : rdf::Term::Iri(condition.graph());
  }
  const bool asks_existence = graph && !NeedsDigest(condition);
  QR_ASSIGN_OR_RETURN(const ContentTag now,
                      asks_existence ? ExistenceOf(*content.view, *graph) : TagOf(content, graph));
  reads->push_back(now.depends);
  const std::string_view what = !graph                      ? "the dataset"
                                : graph->is_default_graph() ? "the default graph"
                                                            : "the graph";
  const std::vector<std::string> match(condition.match().begin(), condition.match().end());
  const std::vector<std::string> none_match(condition.none_match().begin(),
                                            condition.none_match().end());
  if (!match.empty() && !sparql::AnyMatches(match, now.text, now.exists)) {
    return FailedPrecondition(
        "nothing was done: If-Match does not hold, ", what,
        now.exists ? " has changed since, or is another one; read it again, with its new ETag"
                   : " is empty");
  }
  if (!none_match.empty() && sparql::AnyMatches(none_match, now.text, now.exists)) {
    return FailedPrecondition(
        "nothing was done: If-None-Match does not hold, ", what,
        none_match.front() == sparql::kAnyTag ? " is there already" : " has a matching ETag");
  }
  return OkStatus();
}

void AddMomentHeaders(Timestamp at, const ReadMoment* moment, http::Headers* headers) {
  if (moment != nullptr && moment->highest > at) at = moment->highest;
  headers->emplace_back("quadraft-timestamp", StrCat(at));
  if (moment != nullptr && moment->mark)
    headers->emplace_back("quadraft-mark", sparql::FormatMomentTime(*moment->mark));
}

}  // namespace quadraft::node
