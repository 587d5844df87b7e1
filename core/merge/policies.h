// What concurrent writes of one subject and predicate come to. The quads that a mergeable graph
// shows are a pure function of its dots, so sites with equal dots show equal quads.
#ifndef QUADRAFT_CORE_MERGE_POLICIES_H_
#define QUADRAFT_CORE_MERGE_POLICIES_H_

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/numeric/int128.h"
#include "core/base/status.h"
#include "core/merge/dot.h"
#include "core/rdf/term.h"

namespace quadraft::merge {

enum class Policy : uint8_t {
  // Every object that has a dot shows.
  kAll,
  // The object shows whose dot has the latest wall time, and then the highest site.
  kLast,
  // Each site has one dot with its share, and the sum shows unless it is zero.
  kSum,
};

class Policies {
 public:
  // Every predicate has the policy kAll.
  Policies() = default;
  // Takes the IRIs of the predicates in any order. Returns InvalidArgument if one is no IRI or is
  // in both lists, or if they are too many.
  static StatusOr<Policies> Make(std::vector<std::string> last, std::vector<std::string> sum);

  Policy Of(const rdf::Term& predicate) const;
  // Both are sorted.
  const std::vector<std::string>& last() const { return last_; }
  const std::vector<std::string>& sum() const { return sum_; }
  uint64_t fingerprint() const;
  // Returns a short description for messages, such as "last <a>, sum <b>".
  std::string Text() const;
  friend bool operator==(const Policies&, const Policies&) = default;

 private:
  std::vector<std::string> last_, sum_;
};

// What all sites of a mergeable graph agree on.
struct Definition {
  // Returns InvalidArgument unless `iri` is a valid name for a mergeable graph.
  static StatusOr<Definition> Make(std::string_view iri, Policies policies);

  rdf::Term graph;
  rdf::Term dot_family;
  Policies policies;
};

// Returns nullopt unless `term` is an xsd:integer of at most kSumDigitsMax digits.
std::optional<absl::int128> SummandOf(const rdf::Term& term);
// Returns the canonical xsd:integer.
rdf::Term IntegerTerm(absl::int128 number);
// The dots must have passed SummandOf.
absl::int128 SumOf(std::span<const Dot> dots);

// Returns the sorted quads that sorted `dots` show. If a predicate's policy is not kAll, they must
// have either all or none of the dots that a subject has with it.
std::vector<rdf::Quad> ShownBy(std::span<const Dot> dots, const Definition& definition);

// Removes the dots with the first one's subject and predicate from the front of sorted `dots`, and
// returns them.
std::span<const Dot> TakeProperty(std::span<const Dot>* dots);

}  // namespace quadraft::merge

#endif  // QUADRAFT_CORE_MERGE_POLICIES_H_
