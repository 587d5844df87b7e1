// The leaves of a ledger, and the commitments to quads. A leaf is one line:
//
//   change TIMESTAMP TIME COUNT ROOT     the quads that came and went at that timestamp
//   state TIMESTAMP TIME COUNT ROOT      the quads that existed at that timestamp
//   gap SINCE TIMESTAMP                  the changes after SINCE and up to TIMESTAMP are unknown
//   continues ORIGIN SIZE ROOT           the last checkpoint of the previous origin
//
// In the first two, ROOT belongs to a tree whose COUNT leaves are the commitments, in any order.
#ifndef QUADRAFT_CORE_LEDGER_LEAF_H_
#define QUADRAFT_CORE_LEDGER_LEAF_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/ledger/merkle.h"
#include "core/rdf/term.h"

namespace quadraft::ledger {

inline constexpr size_t kSaltBytes = 16;

// Returns the quad as a line of canonical N-Quads, with its line end. Blank nodes have the labels
// that clients see.
std::string CanonicalLine(const rdf::Quad& quad);
// Reads one quad as a client writes it, with or without the final dot. The result has the stored
// labels. The error is InvalidArgument.
StatusOr<rdf::Quad> ParseQuadLine(std::string_view text);

// Returns the hash of the salt, 'A' or 'D', and the result of CanonicalLine.
Digest CommitmentOf(std::string_view salt, bool added, std::string_view line);

struct Leaf {
  enum class Kind : uint8_t { kChange, kState, kGap, kContinues };

  Kind kind = Kind::kChange;
  // Each kind uses only the members that its line has.
  Timestamp at = {}, since = {};
  // This is in UTC, as in RFC 3339.
  std::string time = {};
  std::string origin = {};
  TreeHead tree = {};

  // Both have the line end. The error is InvalidArgument.
  static StatusOr<Leaf> Parse(std::string_view line);
  std::string Text() const;
  bool has_quads() const { return kind == Kind::kChange || kind == Kind::kState; }
  friend bool operator==(const Leaf&, const Leaf&) = default;
};

}  // namespace quadraft::ledger

#endif  // QUADRAFT_CORE_LEDGER_LEAF_H_
