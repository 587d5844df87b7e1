#include "node/merge/inspection.h"

#include <algorithm>
#include <array>
#include <functional>
#include <iterator>
#include <map>
#include <memory>
#include <numeric>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/escaping.h"
#include "core/auth/secrets.h"
#include "core/merge/limits.h"
#include "core/rdf/patch.h"
#include "core/rdf/portable_labels.h"
#include "core/rdf/syntax.h"
#include "node/merge/comparison.h"
#include "node/merge/erasure_exchange.h"
#include "node/txn/oracle.h"
#include "node/update/dot_reads.h"
#include "sparql/own_limit.h"

namespace quadraft::node::merging {
namespace {

// Conflicts are looked for in this many dots at a time, or in those of one subject.
constexpr uint64_t kInspectedDots = 20'000, kInspectedDotsMax = 4'000'000;

bool IsConflict(std::span<const merge::Dot> dots) {
  const merge::Dot& first = dots.front();
  return std::ranges::any_of(dots, [&](const merge::Dot& dot) { return dot.site != first.site; }) &&
         dots.back().object != first.object;
}

class ConflictFinder {
 public:
  ConflictFinder(const SiteStore& store, Timestamp at, size_t listed_max)
      : store_(store), at_(at), listed_max_(listed_max) {}

  Task<Status> Add(const Survey::Page& page) {
    uint64_t dots = 0;
    std::vector<rdf::Term> subjects;
    for (const SubjectSum& sum : page.subjects) {
      if (sum.only_site != 0) continue;
      QR_CO_ASSIGN_OR_RETURN(subjects.emplace_back(), rdf::DecodeTerm(sum.subject));
      if ((dots += sum.dots) < kInspectedDots) continue;
      QR_CO_RETURN_IF_ERROR(co_await Inspect(std::exchange(subjects, std::vector<rdf::Term>())));
      dots = 0;
    }
    co_return co_await Inspect(std::move(subjects));
  }

  Conflicts Take() { return std::move(conflicts_); }

 private:
  Task<Status> Inspect(std::vector<rdf::Term> subjects) {
    const merge::Definition& definition = store_.graph()->shared;
    const std::vector<txn::ReadPattern> patterns = PatternsOfDots(subjects, store_.dot_family());
    QR_CO_ASSIGN_OR_RETURN(auto quads, co_await store_.ReadDots(patterns, at_, kInspectedDotsMax));
    QR_CO_ASSIGN_OR_RETURN(std::vector<merge::Dot> dots,
                           DotsOf(std::move(quads), definition.dot_family));
    std::ranges::sort(dots);
    for (std::span<const merge::Dot> rest = dots; !rest.empty();) {
      const std::span<const merge::Dot> property = merge::TakeProperty(&rest);
      const merge::Policy policy = definition.policies.Of(property.front().predicate);
      if (policy == merge::Policy::kSum || !IsConflict(property)) continue;
      ++conflicts_.total;
      values_ += property.size();
      if (conflicts_.listed.size() == listed_max_ || values_ > kConflictValuesMax) continue;
      conflicts_.listed.push_back({policy,
                                   {property.begin(), property.end()},
                                   merge::ShownBy(property, definition).front().object});
    }
    co_return OkStatus();
  }

  const SiteStore& store_;
  const Timestamp at_;
  const size_t listed_max_;
  size_t values_ = 0;
  Conflicts conflicts_;
};

Task<Status> ListAllSubjects(Surveys& surveys, Surveys::Wish wish, const Clock& clock,
                             MonotonicTime deadline, ConflictFinder& finder) {
  for (uint32_t first = 0; first < merge::kLeaves;) {
    if (clock.Now() >= deadline)
      co_return DeadlineExceeded("the conflicts were not found in time; raise `timeout`");
    std::vector<uint32_t> leaves(merge::kLeaves - first);
    std::iota(leaves.begin(), leaves.end(), first);
    QR_CO_ASSIGN_OR_RETURN(const std::optional<Survey::Page> page,
                           co_await surveys.Subjects(wish, std::move(leaves)));
    if (!page) continue;
    first += page->leaves;
    QR_CO_RETURN_IF_ERROR(co_await finder.Add(*page));
  }
  co_return OkStatus();
}

Hash128 DigestOfTriple(rdf::Quad quad) {
  quad.graph = rdf::Term::DefaultGraph();
  rdf::MakeLabelsPortable(&quad.subject);
  rdf::MakeLabelsPortable(&quad.object);
  std::string line;
  rdf::AppendNQuad(&line, quad);
  const std::string bytes =
      absl::HexStringToBytes(auth::Sha256Hex(line).substr(0, 2 * sizeof(Hash128)));
  return merge::DecodeHashes(bytes, 1)->front();
}

// Returns the number of quads in `graph`, and adds their hashes to `sum`.
Task<StatusOr<uint64_t>> AddUp(const SiteStore& store, rdf::Term graph, Timestamp at,
                               Hash128 (*hash)(rdf::Quad), Hash128* sum) {
  uint64_t count = 0;
  SiteStore::BatchVisitor visit = [&](std::vector<Toggle> toggles) -> Task<StatusOr<bool>> {
    count += toggles.size();
    std::function<Hash128()> add = [hash, toggles = std::move(toggles)]() mutable {
      Hash128 part;
      for (Toggle& toggle : toggles) part.Add(hash(std::move(toggle.quad)));
      return part;
    };
    sum->Add(co_await OnWorker(store.context().env, std::move(add)));
    co_return true;
  };
  QR_CO_RETURN_IF_ERROR(
      (co_await store.VisitShared(SiteStore::AllOf(graph, at), std::move(visit))).status());
  co_return count;
}

// A total does not show what this site has added since the peer last heard of it, and may even
// equal the peer's. So a comment gives both shares, and the total is listed in any case.
void AppendShares(const MergeableGraph& graph, const std::vector<merge::Dot>& there,
                  const std::vector<merge::Dot>& here, std::set<rdf::Quad>* added,
                  std::string* patch) {
  using Property = std::pair<rdf::Term, rdf::Term>;
  std::map<Property, std::array<std::vector<merge::Dot>, 2>> shares;
  for (const bool is_here : {false, true}) {
    for (const merge::Dot& dot : is_here ? here : there) {
      if (dot.site == graph.site() &&
          graph.shared.policies.Of(dot.predicate) == merge::Policy::kSum)
        shares[{dot.subject, dot.predicate}][is_here ? 1 : 0].push_back(dot);
    }
  }
  std::erase_if(shares, [](const auto& one) { return one.second[0] == one.second[1]; });
  for (const auto& [property, dots] : shares) {
    patch->append("# ");
    rdf::AppendNTerm(patch, property.first);
    StrAppend(patch, " <", property.second.value, ">: this site's share is ",
              merge::IntegerTerm(merge::SumOf(dots[1])).value, " here, and ",
              merge::IntegerTerm(merge::SumOf(dots[0])).value, " by another write at the peer\n");
  }
  if (shares.empty()) return;
  for (rdf::Quad& quad : merge::ShownBy(here, graph.shared)) {
    if (shares.contains({quad.subject, quad.predicate})) added->insert(std::move(quad));
  }
}

// The patch leaves out what either site has erased and the other has not, or applying it would
// bring that back.
StatusOr<std::string> PatchBetween(const MergeableGraph& graph,
                                   const std::array<std::string, 2>& encoded,
                                   const privacy::ErasedTerms& erased) {
  const merge::Definition& definition = graph.shared;
  std::array<std::vector<merge::Dot>, 2> dots;
  for (size_t i = 0; i < dots.size(); ++i) {
    QR_ASSIGN_OR_RETURN(const std::string kept, WithoutErased(encoded[i], definition, erased));
    QR_ASSIGN_OR_RETURN(dots[i], merge::DecodeDots(kept, definition.dot_family));
  }
  const std::vector<rdf::Quad> before = merge::ShownBy(dots[0], definition),
                               after = merge::ShownBy(dots[1], definition);
  std::string patch;
  std::set<rdf::Quad> added;
  std::ranges::set_difference(after, before, std::inserter(added, added.end()));
  AppendShares(graph, dots[0], dots[1], &added, &patch);
  for (const rdf::Quad& quad : before) {
    if (!std::ranges::binary_search(after, quad))
      rdf::AppendPatchChange(&patch, /*added=*/false, quad);
  }
  for (const rdf::Quad& quad : added) rdf::AppendPatchChange(&patch, /*added=*/true, quad);
  return patch;
}

// A `recovered` site may have lost the deletions of any erasure that it lists.
Task<StatusOr<privacy::ErasureList>> ErasuresOfOnlyOne(Endpoint& own, Endpoint& peer,
                                                       bool recovered) {
  QR_CO_ASSIGN_OR_RETURN(const ErasureIds here, co_await ErasureIdsOf(own));
  QR_CO_ASSIGN_OR_RETURN(const ErasureIds there, co_await ErasureIdsOf(peer));
  const ErasureIds doubtful = recovered ? here : IdsMissingFrom(here, there);
  QR_CO_ASSIGN_OR_RETURN(privacy::ErasureList erasures, co_await FetchErasures(own, doubtful));
  QR_CO_ASSIGN_OR_RETURN(const privacy::ErasureList more,
                         co_await FetchErasures(peer, IdsMissingFrom(there, here)));
  erasures.insert(erasures.end(), more.begin(), more.end());
  co_return erasures;
}

Task<Status> AppendDifferences(const SiteStore& store, Endpoint& own, Endpoint& peer,
                               std::string* patch) {
  for (Endpoint* const site : std::array{&own, &peer}) {
    QR_CO_ASSIGN_OR_RETURN(const proto::MergeAnswer looked,
                           co_await site->Ask(StepOf(proto::MergeRequest::LOOK)));
    site->ReadAt(looked);
  }
  const bool recovered = store.graph()->record.state() == GraphRecord::STOPPED &&
                         LastRecoveryIn(store.context().records()) != Timestamp();
  QR_CO_ASSIGN_OR_RETURN(const privacy::ErasureList erasures,
                         co_await ErasuresOfOnlyOne(own, peer, recovered));
  const auto erased = std::make_shared<const privacy::ErasedTerms>(erasures);
  Comparison comparison(own, peer);
  QR_CO_RETURN_IF_ERROR(co_await comparison.ByTree());
  while (!comparison.done()) {
    QR_CO_ASSIGN_OR_RETURN(const Batch batch, co_await comparison.Next());
    if (batch.subjects.empty()) continue;
    std::array<std::string, 2> dots;
    QR_CO_ASSIGN_OR_RETURN(dots[0], co_await FetchDots(peer, batch));
    QR_CO_ASSIGN_OR_RETURN(dots[1], co_await FetchDots(own, batch));
    std::function<StatusOr<std::string>()> compare = [graph = store.graph(), dots = std::move(dots),
                                                      erased] {
      return PatchBetween(*graph, dots, *erased);
    };
    const StatusOr<std::string> rows = co_await OnWorker(store.context().env, std::move(compare));
    if (!rows.ok()) co_return peer.Malformed(Message(rows.status()));
    if (patch->append(*rows).size() <= kDifferenceBytesMax) continue;
    co_return sparql::OverOwnLimit(
        "the differences take more than ", kDifferenceBytesMax,
        " bytes; save the graph with `quadraft export`, and rejoin with --discard");
  }
  co_return OkStatus();
}

}  // namespace

Task<StatusOr<Conflicts>> FindConflicts(const SiteStore& store, Surveys& surveys, size_t listed_max,
                                        MonotonicTime deadline) {
  QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await store.Now());
  const Surveys::Wish wish{store.graph(), now, DrawName(store.context())};
  ConflictFinder finder(store, now, listed_max);
  const Status listed =
      co_await ListAllSubjects(surveys, wish, store.context().env.clock(), deadline, finder);
  surveys.Release(store.graph()->site(), wish.caller);
  QR_CO_RETURN_IF_ERROR(listed);
  co_return finder.Take();
}

void AppendConflictTriples(const rdf::Term& graph, const Conflicts& conflicts,
                           std::vector<rdf::Quad>* triples) {
  for (const ValuesInConflict& conflict : conflicts.listed) {
    for (const merge::Dot& dot : conflict.dots) {
      const rdf::Term value = rdf::Term::Blank(StrCat("conflict", triples->size()));
      const auto add = [&](std::string_view name, rdf::Term object) {
        triples->push_back(
            {value, rdf::Term::Iri(StrCat("urn:quadraft:", name)), std::move(object), rdf::Term()});
      };
      add("graph", graph);
      add("subject", dot.subject);
      add("predicate", dot.predicate);
      add("object", dot.object);
      add("site", rdf::Term::Literal(merge::HexOf(dot.site)));
      add("shown", rdf::Term::Literal(conflict.Shows(dot) ? "true" : "false", rdf::kXsdBoolean));
    }
  }
}

Task<StatusOr<ContentDigest>> DigestOf(const SiteStore& store) {
  QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await store.Now());
  ContentDigest content;
  Hash128 (*const of_dot)(rdf::Quad) = [](rdf::Quad dot) { return rdf::QuadFingerprint(dot); };
  QR_CO_ASSIGN_OR_RETURN(content.quads, co_await AddUp(store, store.graph()->definition.graph, now,
                                                       DigestOfTriple, &content.digest));
  QR_CO_ASSIGN_OR_RETURN(content.dots,
                         co_await AddUp(store, store.dot_family(), now, of_dot, &content.root));
  co_return content;
}

Task<StatusOr<std::string>> PatchOfDifferences(const SiteStore& store, Endpoint& own,
                                               Endpoint& peer) {
  std::string patch(rdf::kPatchBegin);
  const Status compared = co_await AppendDifferences(store, own, peer, &patch);
  for (Endpoint* const site : std::array{&own, &peer}) {
    if (!site->is_unreachable())
      (co_await site->Ask(StepOf(proto::MergeRequest::END))).IgnoreError();
  }
  QR_CO_RETURN_IF_ERROR(compared);
  co_return patch.append(rdf::kPatchCommit);
}

}  // namespace quadraft::node::merging
