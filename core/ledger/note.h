// Checkpoints, and the signed notes that carry them. Keys and notes have the form of Go's package
// golang.org/x/mod/sumdb/note, with Ed25519:
//
//   quadraft/books/5c1e07aa90b3d2f4/9f3c2a1b7e5d4c60         the origin
//   1041                                                     the size
//   hmy3...=                                                 the root
//
//   — quadraft/books/5c1e07aa90b3d2f4 Az3g...=               the key's name, its id and signature
//
// A parser returns InvalidArgument, and a failed check returns DataLoss.
#ifndef QUADRAFT_CORE_LEDGER_NOTE_H_
#define QUADRAFT_CORE_LEDGER_NOTE_H_

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/crypto/aead.h"
#include "core/ledger/merkle.h"

namespace quadraft::ledger {

// Go's package has the same bound.
inline constexpr size_t kSignaturesMax = 100;

struct Checkpoint {
  // The origin names one log that only grows. It is the name of the ledger's key, a slash and more.
  std::string origin;
  TreeHead tree;

  // Returns the three lines that are signed.
  std::string Text() const;
  friend bool operator==(const Checkpoint&, const Checkpoint&) = default;
};

struct Signature {
  std::string key_name;
  // The four bytes of the key's id come first.
  std::string bytes;
  friend bool operator==(const Signature&, const Signature&) = default;
};

// Parsing a note checks no signature.
struct Note {
  Checkpoint checkpoint;
  std::vector<Signature> signatures;

  static StatusOr<Note> Parse(std::string_view text);
  std::string Text() const;
  friend bool operator==(const Note&, const Note&) = default;
};

class PublicKey {
 public:
  // Reads "NAME+ID+BASE64", which Text returns.
  static StatusOr<PublicKey> Parse(std::string_view text);
  std::string Text() const;
  const std::string& name() const { return name_; }

  // Returns this key's signature among those of the note, or an error if it is missing or wrong.
  StatusOr<Signature> SignatureIn(const Note& note) const;
  // Returns OK if this key has signed the note, and the note's origin belongs to this key. The key
  // of a cosigner therefore never passes for that of the ledger.
  Status CheckOwnNote(const Note& note) const;
  bool Owns(std::string_view origin) const;

 private:
  friend class PrivateKey;
  PublicKey(std::string name, std::string bytes);

  std::string name_, bytes_, id_;
};

class PrivateKey {
 public:
  // `name` must be a word (words.h) without '+'.
  PrivateKey(std::string name, const crypto::Key& seed);

  const PublicKey& public_key() const { return public_; }
  Signature Sign(const Checkpoint& checkpoint) const;

 private:
  crypto::Key seed_;
  PublicKey public_;
};

}  // namespace quadraft::ledger

#endif  // QUADRAFT_CORE_LEDGER_NOTE_H_
