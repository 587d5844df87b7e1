// The two files that a ledger hands out, and their offline verification. Each ends with an empty
// line and a signed checkpoint (note.h), and has a line `path` for each hash, the lowest first.
//
//   quadraft ledger proof 1                 quadraft ledger extension 1
//   quad A <urn:s> <urn:p> "o" <urn:g> .    old SIZE
//   salt BASE64                             path HASH
//   position NUMBER
//   path HASH
//   leaf change 1041 ...
//   index NUMBER
//   path HASH
//
// The proof of a leaf alone lacks the lines before `leaf`. All other hashes in a proof stand for
// salted commitments, so it reveals no other quad. A parser returns InvalidArgument with the number
// of a line, and a failed check returns DataLoss.
#ifndef QUADRAFT_CORE_LEDGER_PROOF_H_
#define QUADRAFT_CORE_LEDGER_PROOF_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/ledger/leaf.h"
#include "core/ledger/note.h"

namespace quadraft::ledger {

// No tree has a longer path.
inline constexpr size_t kPathHashesMax = 64;
inline constexpr std::string_view kProofHeading = "quadraft ledger proof 1\n";
inline constexpr std::string_view kExtensionHeading = "quadraft ledger extension 1\n";

// Shows that a leaf has the commitment to a quad.
struct QuadOpening {
  bool added = false;
  // This is a result of CanonicalLine.
  std::string line;
  std::string salt;
  uint64_t position = 0;
  std::vector<Digest> path;
  friend bool operator==(const QuadOpening&, const QuadOpening&) = default;
};

struct Proof {
  std::optional<QuadOpening> quad;
  Leaf leaf;
  uint64_t index = 0;
  std::vector<Digest> path;
  Note note;

  static StatusOr<Proof> Parse(std::string_view text);
  std::string Text() const;
  // Returns OK if the quad is in the leaf, and the leaf in a checkpoint that `key` has signed.
  Status Verify(const PublicKey& key) const;
  friend bool operator==(const Proof&, const Proof&) = default;
};

// Shows that a checkpoint extends the one of the same origin that has `old_size` leaves.
struct Extension {
  uint64_t old_size = 0;
  std::vector<Digest> path;
  Note note;

  static StatusOr<Extension> Parse(std::string_view text);
  std::string Text() const;
  // Returns OK if `key` has signed the note, and it extends `older`. The caller must trust that.
  Status Verify(const PublicKey& key, const Checkpoint& older) const;
  friend bool operator==(const Extension&, const Extension&) = default;
};

// Returns the note of a proof, of an extension, or of a file that has nothing else.
StatusOr<Note> NoteIn(std::string_view text);

}  // namespace quadraft::ledger

#endif  // QUADRAFT_CORE_LEDGER_PROOF_H_
