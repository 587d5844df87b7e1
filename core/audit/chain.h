// The lines of an audit log, each bound to the one before, so that a change shows.
//
//   {"n":17,"event":"request",...,"prev":"9f2c...","hash":"04ab..."}
//
// `hash` is the SHA-256 of the line up to the comma before it, and `prev` the hash of the record
// before: of the first record of a file, that of the last one of the file before. `n` counts from 1
// and goes on over files and restarts.
//
// Somebody who can write the files can also compute hashes. So each minute the log gets a head: a
// record that is signed with a key of the cluster (Ed25519, RFC 8032), and that the cluster keeps
// as well. What stands before a head can neither be rewritten nor cut off unnoticed. A head is
// written once all records before it are durable.
//
//   ChainEnd end;                                        // Or where the log ended (FindTail).
//   std::string line = NextLine(&end, Members(record).text());
//   line = NextLine(&end, HeadMembers(end, now, node, key));
#ifndef QUADRAFT_CORE_AUDIT_CHAIN_H_
#define QUADRAFT_CORE_AUDIT_CHAIN_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/env/time.h"

namespace quadraft::audit {

inline constexpr size_t kHashDigits = 64;
inline constexpr size_t kKeyDigits = 64;  // Of a public key.

// What a record is about: a request of a client, or the log itself.
inline constexpr std::string_view kRequestEvent = "request";
inline constexpr std::string_view kHeadEvent = "head";
// A crash had cut a record short: what was behind the last whole one was taken away.
inline constexpr std::string_view kMendedEvent = "mended";
// `requests` have no record: there was no room for them.
inline constexpr std::string_view kMissingEvent = "missing";
// Files were removed because of their age: all records up to `through`.
inline constexpr std::string_view kRemovedEvent = "removed";
// When the node started, the log was not the one whose head the cluster knew.
inline constexpr std::string_view kBrokenEvent = "broken";

// Where a chain ends: the number and the hash of its last record.
struct ChainEnd {
  uint64_t n = 0;
  std::string hash = std::string(kHashDigits, '0');
  friend bool operator==(const ChainEnd&, const ChainEnd&) = default;
};

// The line of the next record, without a newline. `members` is Members::text.
std::string NextLine(ChainEnd* end, std::string_view members);

// What binds a line; the views are into it.
struct Link {
  uint64_t n = 0;
  std::string_view event, time, prev, hash;
};
// Nothing: it is no whole record, or it does not have its own hash.
std::optional<Link> ReadLink(std::string_view line);

class SigningKey {
 public:
  static constexpr size_t kSeedBytes = 32;

  // InvalidArgument: a seed of another size. It is a secret, from a source of true randomness.
  static StatusOr<SigningKey> FromSeed(std::string_view seed);
  const std::string& public_key() const { return public_key_; }  // In hexadecimal digits.
  std::string Sign(std::string_view text) const;                 // In hexadecimal digits.

 private:
  std::string secret_, public_key_;
};

// `end`: where the chain ends before the head.
std::string HeadMembers(const ChainEnd& end, WallTime time, NodeId node, const SigningKey& key);

struct Head {
  uint64_t n = 0;
  NodeId node;
  std::string time, hash;
  std::string key;  // The public key that it is signed with.

  // DataLoss: the line is no head, or is not signed by the key that it names.
  static StatusOr<Head> Parse(std::string_view line);
};

// ---- Files

// They lie in this folder of the node's data, one for each day that has records.
inline constexpr std::string_view kFolder = "audit";

// "000000000017.2026-12-22.jsonl": the number of its first record, so that names are in the order
// of the chain whatever the clock did, and the day.
struct FileName {
  uint64_t first = 0;
  std::string day;

  std::string text() const;
  static std::optional<FileName> Parse(std::string_view text);
};

// Where a file that a crash may have cut short ends.
struct Tail {
  ChainEnd end;
  size_t bytes = 0;  // Up to here it is whole.
};
// `bytes` is the end of a file; with `whole` set it is all of the file. Damage behind the newest
// head counts as torn, damage before it does not. Nothing: there is no whole record.
std::optional<Tail> FindTail(std::string_view bytes, bool whole);

}  // namespace quadraft::audit

#endif  // QUADRAFT_CORE_AUDIT_CHAIN_H_
