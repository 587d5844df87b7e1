// Keeps a write out of a shard if it was validated against shapes that have changed since
// (docs/adr/0053-shapes-at-commit.md).
//
// Every write claims a timestamp at which its node has seen the schema. A change of the schema is a
// transaction on all shards, so each leader knows the timestamp of the last one. A new leader does
// not, and assumes that of its newest row.
#ifndef QUADRAFT_NODE_TXN_SCHEMA_GUARD_H_
#define QUADRAFT_NODE_TXN_SCHEMA_GUARD_H_

#include <cstdint>
#include <string_view>

#include "core/base/ids.h"
#include "core/txn/participant.h"
#include "core/txn/records.h"
#include "core/txn/transaction.h"

namespace quadraft::node {

// This record of the system group is set before the first shapes are stored, and is never removed.
// Without it, writes claim nothing. Its value is random.
inline constexpr std::string_view kShapesRecord = "shapes/enforced";

inline bool EnforcesShapes(const txn::RecordTable& records) {
  return records.Find(kShapesRecord) != nullptr;
}

struct SchemaClaim {
  // Returns the claim of a write that no schema can forbid.
  static SchemaClaim Exempt() { return {.seen_at = Timestamp(UINT64_MAX)}; }
  friend bool operator==(const SchemaClaim&, const SchemaClaim&) = default;

  Timestamp seen_at;
  // The write changes the schema.
  bool changes = false;
};

// A prepare carries its claim as the last of its read patterns. That pattern matches no quad.
txn::ReadPattern PatternOfClaim(const SchemaClaim& claim);
SchemaClaim ClaimOf(const txn::Prepare& prepare);

// Each change of the schema replaces this internal quad by one with a new, random version.
rdf::Quad SchemaVersionQuad(std::string_view version);
txn::ReadPattern SchemaVersionPattern();
// A change also deletes this quad in every shard. It never exists, and only serves as a lock.
rdf::Quad SchemaFence();

// One leadership of a shard has one guard.
class SchemaGuard {
 public:
  // `newest` is the highest timestamp in the shard. `records` are those of the system group. They
  // must outlive the guard, and may be null.
  SchemaGuard(Timestamp newest, const txn::RecordTable* records);

  // Call these for each prepare that arrives, and for each commit that is proposed.
  void OnPrepare(const SchemaClaim& claim) { has_seen_change_ |= claim.changes; }
  void OnCommit(const SchemaClaim& claim, Timestamp at);

  // Returns the lowest timestamp that a write may claim.
  Timestamp floor() const { return floor_; }
  // Returns true while a change of the schema holds its lock in this shard.
  bool IsChanging(const txn::Participant& machine, const txn::TransactionTable& table) const;
  // The answer is final only if this node has applied all records that were committed when the
  // leadership began.
  bool Admits(const SchemaClaim& claim, const txn::Participant& machine,
              const txn::TransactionTable& table) const;

 private:
  // The record may still be on its way to this node when the first change arrives.
  bool IsOn() const {
    return has_seen_change_ || (records_ != nullptr && EnforcesShapes(*records_));
  }

  const txn::RecordTable* const records_;
  Timestamp floor_;
  bool has_seen_change_ = false;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TXN_SCHEMA_GUARD_H_
