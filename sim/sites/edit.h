// What the clients of mergeable graphs write. Every object is an integer, and there is one
// predicate for each policy, so a triple is a small value.
#ifndef QUADRAFT_SIM_SITES_EDIT_H_
#define QUADRAFT_SIM_SITES_EDIT_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/env/time.h"
#include "core/rdf/term.h"

namespace quadraft::sim::sites {

enum class Predicate : uint8_t { kAll, kLast, kSum };
inline constexpr std::string_view kPredicateIris[] = {"urn:all", "urn:last", "urn:sum"};

// Each update of mergeable graphs also inserts its number with this predicate into this graph,
// which every site has and no round carries. The logs thus tell which transaction belongs to which
// update.
inline constexpr std::string_view kNumbersGraph = "urn:quadraft:merge:numbers";
inline constexpr std::string_view kNumberPredicate = "urn:update";

// Every erasure is of this subject, because the logs have only its keyed hash.
inline constexpr std::string_view kErasedSubject = "urn:s1";

struct Property {
  std::string subject;
  Predicate predicate = Predicate::kAll;
  friend auto operator<=>(const Property&, const Property&) = default;
};

struct Fact {
  Property property;
  int64_t value = 0;
  friend auto operator<=>(const Fact&, const Fact&) = default;
};

// Returns an error for a triple that no client writes.
StatusOr<Fact> FactOf(const rdf::Quad& quad);
// Returns one line of N-Triples with its newline.
std::string LineOf(const Fact& fact);
// Returns a short form for messages.
std::string TextOf(const Fact& fact);

struct Edit {
  enum class Kind : uint8_t {
    // These two are INSERT DATA and DELETE DATA.
    kInsert,
    kDelete,
    // This deletes the values that the property shows.
    kClear,
    // This does the same, and inserts the value.
    kReplace,
    // This adds the value to the one that a sum shows.
    kAdd,
    // This drops the graph, and has no fact.
    kDrop,
    // The site performs an erasure of kErasedSubject. No client sends this in an update.
    kErase,
  };
  Kind kind = Kind::kInsert;
  std::string graph;
  Fact fact = {};
};

struct Update {
  enum class Kind : uint8_t {
    kMergeable,
    // This has edits and writes an ordinary graph too, so it must be refused.
    kMixed,
    kOrdinary,
    kDropAll,
  };
  enum class Outcome : uint8_t { kUnknown, kDone, kRefused };

  Kind kind = Kind::kMergeable;
  // No two edits have the same graph and property. A kDrop comes first, and only a kReplace may
  // then follow for its graph.
  std::vector<Edit> edits = {};
  // This is the time of the world.
  Duration sent{0};
  Outcome outcome = Outcome::kUnknown;
};

std::string SparqlOf(const Update& update, size_t number);

}  // namespace quadraft::sim::sites

#endif  // QUADRAFT_SIM_SITES_EDIT_H_
