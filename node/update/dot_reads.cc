#include "node/update/dot_reads.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "core/rdf/internal_graph.h"
#include "node/shard/quad_lookup.h"
#include "node/txn/changes.h"
#include "store/runs/run.h"

namespace quadraft::node {
namespace {

// One request to the shards has at most this many patterns.
constexpr size_t kDotPatternsPerReadMax = 4096;
// Most triples have one dot, so the first batch of a scan is short.
constexpr size_t kFirstDotRows = 8;

// Returns the ids of the pattern's leading terms, or nullopt if no quad has one of them.
StatusOr<std::optional<std::vector<TermId>>> KeyOfDotPattern(const store::ReadView& view,
                                                             const txn::ReadPattern& pattern) {
  std::optional<std::vector<TermId>> key(std::in_place);
  for (const std::optional<rdf::Term>* term :
       {&pattern.subject, &pattern.predicate, &pattern.object}) {
    if (!*term) break;
    QR_ASSIGN_OR_RETURN(const std::optional<TermId> id, FindTermId(view, **term));
    if (!id) return std::optional<std::vector<TermId>>();
    key->push_back(*id);
  }
  return key;
}

Status AddDotsInView(const store::ReadView& view, const txn::ReadPattern& pattern,
                     std::vector<rdf::Quad>* dots) {
  QR_ASSIGN_OR_RETURN(std::optional<std::vector<TermId>> key, KeyOfDotPattern(view, pattern));
  if (!key || !pattern.graph) return OkStatus();
  const size_t known = key->size();
  const auto scan = view.Scan({.permutation = store::Permutation::kSpog,
                               .prefix = *std::move(key),
                               .first_rows = kFirstDotRows});
  for (store::ColumnBatch batch;;) {
    QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
    if (rows == 0) return OkStatus();
    for (size_t row = 0; row < rows; ++row) {
      if (!store::IsInternalGraphId(batch.columns.back()[row])) continue;
      rdf::Quad quad{pattern.subject.value_or(rdf::Term()), pattern.predicate.value_or(rdf::Term()),
                     pattern.object.value_or(rdf::Term()), rdf::Term()};
      rdf::Term* const terms[] = {&quad.subject, &quad.predicate, &quad.object, &quad.graph};
      for (size_t i = known; i < std::size(terms); ++i) {
        QR_ASSIGN_OR_RETURN(*terms[i], view.Lookup(batch.columns[i - known][row]));
      }
      if (rdf::IsInFamily(quad.graph, *pattern.graph)) dots->push_back(std::move(quad));
    }
  }
}

}  // namespace

StatusOr<std::vector<rdf::Quad>> ReadDotsInView(const store::ReadView& view,
                                                std::span<const txn::ReadPattern> patterns) {
  std::vector<rdf::Quad> dots;
  for (const txn::ReadPattern& pattern : patterns)
    QR_RETURN_IF_ERROR(AddDotsInView(view, pattern, &dots));
  return dots;
}

Task<StatusOr<std::vector<rdf::Quad>>> ReadDotsAt(Changes& changes,
                                                  std::span<const txn::ReadPattern> patterns,
                                                  Timestamp at, size_t dots_max) {
  std::vector<rdf::Quad> dots;
  size_t bytes = 0;
  while (!patterns.empty()) {
    const auto some = patterns.first(std::min(patterns.size(), kDotPatternsPerReadMax));
    patterns = patterns.subspan(some.size());
    ChangesRequest request{.until = at, .from_nothing = true};
    request.patterns.assign(some.begin(), some.end());
    const std::unique_ptr<ChangeStream> stream = changes.Read(std::move(request));
    for (bool more = true; more;) {
      QR_CO_ASSIGN_OR_RETURN(std::vector<Toggle> toggles, co_await stream->Next());
      more = !toggles.empty();
      for (Toggle& toggle : toggles) {
        bytes += toggle.quad.object.value.size();
        dots.push_back(std::move(toggle.quad));
      }
      if (dots.size() > dots_max || bytes > kDotBytesReadMax)
        co_return ResourceExhausted("more than ", dots_max, " dots or ", kDotBytesReadMax,
                                    " bytes would have to be read at once");
    }
  }
  co_return dots;
}

std::vector<txn::ReadPattern> PatternsOfDots(std::span<const rdf::Term> subjects,
                                             const rdf::Term& family) {
  std::vector<txn::ReadPattern> patterns;
  patterns.reserve(subjects.size());
  for (const rdf::Term& subject : subjects)
    patterns.push_back({.subject = subject, .graph = family});
  return patterns;
}

StatusOr<std::vector<merge::Dot>> DotsOf(std::vector<rdf::Quad> quads, const rdf::Term& family) {
  std::vector<merge::Dot> dots;
  dots.reserve(quads.size());
  for (rdf::Quad& quad : quads) {
    QR_ASSIGN_OR_RETURN(dots.emplace_back(), merge::DotOf(std::move(quad), family));
  }
  return dots;
}

}  // namespace quadraft::node
