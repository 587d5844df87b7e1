// Erases an IRI from the cluster's data, in one transaction that does all of this:
//
// 1. It deletes the selected quads (core/privacy/selection.h), and for a graph drops that graph.
// 2. It deletes the IRI's expiry rules.
// 3. It adds an entry to the erasure list. So a state has the entry exactly if it lacks the quads.
// 4. It does what each holder of users' terms adds to it (node/feature/term_holder.h).
//
// The transaction reads the selection's patterns, and begins again if a match has changed. No
// pattern covers the inside of triple terms, so the eraser afterwards reads the changes up to its
// commit, and makes a further erasure if such a quad has slipped in.
//
// The old versions stay until a compaction erases them. No error of this class names a term.
#ifndef QUADRAFT_NODE_PRIVACY_ERASER_H_
#define QUADRAFT_NODE_PRIVACY_ERASER_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/privacy/erasure_list.h"
#include "core/privacy/selection.h"
#include "node/privacy/privacy_store.h"

namespace quadraft::node {

class ClusterQuads;

struct EraseRequest {
  privacy::ErasureKind kind = privacy::ErasureKind::kSubject;
  // The caller has checked that this is a valid IRI.
  std::string iri;
  // Unfinished sagas that name the IRI are then cancelled, and neither they nor shapes block the
  // erasure.
  bool force = false;
  // Each attempt waits this long for such sagas, and for triggers that are behind.
  Duration saga_wait = seconds(10);
  // Nothing is changed, and the outcome has only the counts.
  bool dry_run = false;
  // If this is set, the erasure fails with NotFound unless the graph has exactly this rule.
  std::optional<ExpiryRule> rule = std::nullopt;
  // The erasure stops before its commit once this returns true. It may be null.
  std::function<bool()> given_up = nullptr;
  // If this is set, the request repeats that erasure for the terms in `found`. They may all be
  // blank nodes, in which case `iri` is empty.
  const privacy::Erasure* repeats = nullptr;
  // For a dry run, these are further IRIs that count as erased together with `iri`.
  privacy::TermSet found = {};
  // If `repeats` concerns only a mergeable graph, the first transaction marks these pending entries
  // of that graph as performed. It fails with NotFound if another node was first.
  privacy::ErasureList performs = {};
  // A repetition has the limit of its original instead.
  privacy::DatasetLimit dataset = std::nullopt;
};

// The shapes of one dataset that an erasure violates.
struct ViolatedShapes {
  std::string dataset;
  // An ordinary update would get this error (sparql/protocol/shape_refusal.h). It may name terms.
  Status refusal;
};

struct EraseOutcome {
  // This is the first entry that was added to the list.
  privacy::Erasure entry;
  Timestamp committed;
  uint64_t quads = 0, blank_nodes = 0, sagas = 0;
  // A graph's erasure in all datasets drops only the graph of `ds`. This many of `quads` lay in the
  // graphs of that name in the other datasets.
  uint64_t in_graph = 0;
  // Only a dry run and an erasure with `force` can have any.
  std::vector<ViolatedShapes> violations = {};
  // The paths of the stored prefixes whose namespaces show the IRI. An erasure leaves them, because
  // queries depend on them.
  std::vector<std::string> prefixes = {};
  // The work that `force` has destroyed, or would destroy after a dry run (see ReportLoss).
  std::vector<std::string> losses = {};
};

// Returns InvalidArgument for the name of a mergeable graph.
Status CheckNotMergeable(std::string_view iri);

class Eraser {
 public:
  // This bounds the attempts after conflicts, and also the further erasures.
  static constexpr int kAttemptsMax = 8;
  static constexpr Duration kConflictPause = milliseconds(50);

  explicit Eraser(PrivacyStore& store) : store_(store) {}

  // Returns Aborted if sagas or conflicts prevent the erasure, and DeadlineExceeded if its outcome
  // is unknown. An erasure may always be repeated. An error names the work that `force` had ended.
  Task<StatusOr<EraseOutcome>> Erase(EraseRequest request);
  // Returns what the erasure of a subject would delete now, and sets `at` to that timestamp.
  Task<StatusOr<privacy::Selected>> Select(std::string iri, std::function<bool()> given_up,
                                           Timestamp* at,
                                           privacy::DatasetLimit limit = std::nullopt);

 private:
  struct Round;
  // What this node last knew of the list, whose numbers have no new gaps within one epoch.
  struct ListEnd {
    std::string epoch;
    uint64_t last_number = 0, entries = 0;
  };
  // The node reads this many newer entries singly before it reads the whole list.
  static constexpr int kProbesMax = 16;

  Task<Status> RunRound(const EraseRequest& request, ClusterQuads& source, Round* round);
  Task<Status> Attempt(const EraseRequest& request, ClusterQuads& source, Round* round);
  Task<Status> FindViolations(const EraseRequest& request, Round* round);
  Task<Status> AddRule(const EraseRequest& request, const std::string& dataset,
                       OptimisticCommit* commit);
  Task<StatusOr<ListEnd>> FindListEnd(Timestamp at);
  Task<Status> AddEntry(const EraseRequest& request, Round* round, OptimisticCommit* commit);

  PrivacyStore& store_;
  ListEnd known_end_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_PRIVACY_ERASER_H_
