// Decides which quads belong to an IRI. An erasure deletes them, a restore deletes them again, and
// an export gives them to the person.
//
//   Selection selection({rdf::Term::Iri("http://example/alice")}, kQuadsMax);
//   QR_CO_RETURN_IF_ERROR(co_await CompleteSelection(source, &selection));
//   const Selected selected = selection.Finish();
//
// A quad names a term if it has it in any position, inside a triple term, or as a datatype. The
// selected quads are those that name a root, or a blank node that only the roots reach.
//
// A quad links its subject and its graph to the blank nodes in its object. Inside a triple term,
// the subject of each triple is a further source for that triple's object. A blank node is reached
// if links lead to it from a root. It is shared, and stays, if some link to it has no source among
// the roots and the other selected blank nodes. A blank node that reifies a triple is reached from
// the terms of that triple, and no rdf:reifies makes a blank node shared.
#ifndef QUADRAFT_CORE_PRIVACY_SELECTION_H_
#define QUADRAFT_CORE_PRIVACY_SELECTION_H_

#include <cstddef>
#include <optional>
#include <set>
#include <vector>

#include "absl/functional/function_ref.h"
#include "core/base/status.h"
#include "core/base/task.h"
#include "core/rdf/term.h"
#include "core/txn/write_set.h"

namespace quadraft::privacy {

using TermSet = std::set<rdf::Term>;
// The argument is always an IRI or a blank node.
using NodePredicate = absl::FunctionRef<bool(const rdf::Term&)>;

// Returns true if `matches` holds for the term, for a part of it, or for its datatype.
bool AnyNodeIn(const rdf::Term& term, NodePredicate matches);
bool AnyNodeIn(const rdf::Quad& quad, NodePredicate matches);
// Returns true if the quad names one of `terms` where no pattern finds it, which is inside a triple
// term or as a datatype.
bool NestsAny(const rdf::Quad& quad, const TermSet& terms);

struct Selected {
  // These are the roots and the blank nodes that only they reach.
  TermSet terms;
  // These are sorted.
  std::vector<rdf::Quad> quads;
};

class Selection {
 public:
  // Roots are IRIs or blank nodes. The quads in `dropped_graph` are ignored, because the caller
  // removes that graph as a whole.
  Selection(const TermSet& roots, size_t quads_max,
            std::optional<rdf::Term> dropped_graph = std::nullopt);

  // Returns the roots and the blank nodes that they are known to reach.
  const TermSet& reached() const { return reached_; }
  // Returns the patterns for some reached terms that no earlier call has covered.
  std::vector<txn::ReadPattern> TakeUnreadPatterns();
  // Returns all patterns so far. With the nested quads, their matches decide the result.
  std::vector<txn::ReadPattern> AllPatterns() const;

  // Takes a quad that names a reached term. A quad may come again. Returns ResourceExhausted once
  // there are more than `quads_max`.
  Status Add(rdf::Quad quad);

  Selected Finish() const;

 private:
  void AddPatternsOf(const rdf::Term& term, std::vector<txn::ReadPattern>* patterns) const;

  const TermSet roots_;
  const size_t quads_max_;
  const std::optional<rdf::Term> dropped_graph_;
  TermSet reached_;
  std::vector<rdf::Term> unread_;
  std::set<rdf::Quad> quads_;
};

// The users' quads of a dataset at one moment.
class QuadSource {
 public:
  virtual ~QuadSource() = default;
  // Adds the quads that match any of the patterns, each of which names one position.
  virtual Task<Status> AddMatches(std::vector<txn::ReadPattern> patterns, Selection* selection) = 0;
  // Adds the quads for which NestsAny holds with the reached terms. This may read all quads.
  virtual Task<Status> AddNested(Selection* selection) = 0;
};

// Reads from `source` until the selection reaches no further term.
Task<Status> CompleteSelection(QuadSource& source, Selection* selection);

}  // namespace quadraft::privacy

#endif  // QUADRAFT_CORE_PRIVACY_SELECTION_H_
