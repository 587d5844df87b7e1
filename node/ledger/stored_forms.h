// The quads in which all ledgers keep their state. They lie in the internal graph "ledger" of their
// dataset. The functions here name that of `ds`, and LedgerStore substitutes the right one.
//
// - The *head* has the ledger's cursor and the right edge of its tree. Every commit of a ledger
//   reads and replaces it, so any number of nodes may append at once.
// - An *origin* has the last tree of an epoch that a restore or a recovery has ended.
// - An *entry* has the salt and the place of one commitment. Its subject is a hash of the quad, so
//   the entries of a quad are found together. Only entries are erased.
// - The quads of trees are in stored_tree.h.
#ifndef QUADRAFT_NODE_LEDGER_STORED_FORMS_H_
#define QUADRAFT_NODE_LEDGER_STORED_FORMS_H_

#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/env/time.h"
#include "core/ledger/merkle.h"
#include "core/txn/write_set.h"

namespace quadraft::node {

rdf::Term LedgerGraph();
rdf::Term LedgerGraphIn(std::string_view dataset);

// Each of these has a predicate of its own in each ledger.
enum class LedgerPart : uint8_t { kAdded, kDeleted, kTree, kOrigin };
rdf::Term PredicateOfLedger(std::string_view id, LedgerPart part);
txn::ReadPattern PatternOfLedger(std::string_view id, LedgerPart part);
txn::ReadPattern PatternOfLedgerSubject(rdf::Term subject);

// Orders the leaves of all origins. The first origin has generation 1.
struct LedgerRank {
  uint64_t generation = 0, leaf = 0;
  friend auto operator<=>(const LedgerRank&, const LedgerRank&) = default;
};

// A leaf whose commitments take several transactions.
struct OpenLeaf {
  // It has the quads that exist at `at`, and not a change.
  bool is_state = false;
  Timestamp at;
  ledger::Frontier commitments;
};

struct LedgerHead {
  // The head of a dropped ledger stays, because it stops a node that has not heard of the drop.
  enum class Life : uint8_t { kLive, kDropping, kGone };

  std::string id;
  Life life = Life::kLive;
  std::string epoch;
  uint64_t generation = 0;
  // Every change up to here has its leaf, unless a state is open.
  Timestamp cursor;
  // This is the time of the newest leaf, including an open one.
  WallTime time;
  ledger::Frontier leaves;
  std::optional<OpenLeaf> open;
  // This is the newest leaf with a state. A quad whose last entry is older does not exist.
  LedgerRank baseline;
  uint64_t gaps = 0;

  ledger::TreeHead Tree() const { return {leaves.size(), leaves.Root()}; }
  // Returns true for the leaf that is being written.
  bool IsPending(std::string_view an_epoch, uint64_t leaf) const {
    return an_epoch == epoch && leaf >= leaves.size();
  }
  std::string BaselineText() const {
    return StrCat(epoch, " ", baseline.generation, " ", baseline.leaf);
  }
};
rdf::Quad HeadQuad(const LedgerHead& head);
txn::ReadPattern PatternOfHead(std::string_view id);
txn::ReadPattern PatternOfHeads();
// Each decoder in this file returns DataLoss for a malformed quad.
StatusOr<LedgerHead> DecodeHead(const rdf::Quad& quad);

struct LedgerOrigin {
  std::string epoch;
  uint64_t generation = 0;
  ledger::TreeHead tree;
};
// The key is the epoch.
using LedgerOrigins = std::map<std::string, LedgerOrigin, std::less<>>;
rdf::Quad OriginQuad(std::string_view id, const LedgerOrigin& origin);
StatusOr<LedgerOrigin> DecodeOrigin(const rdf::Quad& quad);

struct LedgerEntry {
  // An entry lists the quad's nodes only if they have at most this many bytes.
  static constexpr size_t kNodeBytesMax = 16u << 10;

  bool added = false;
  std::string epoch;
  uint64_t leaf = 0, position = 0;
  Timestamp at;
  std::string salt;
  // A restore finds the entries of erased quads by these IRIs and blank nodes. No literal is kept.
  std::vector<rdf::Term> nodes;
};
// `line` is the quad's ledger::CanonicalLine.
rdf::Term SubjectOfEntries(std::string_view id, std::string_view line);
// This takes the nodes from `quad`, and ignores those of `entry`.
rdf::Quad EntryQuad(std::string_view id, const LedgerEntry& entry, const rdf::Quad& quad,
                    std::string_view line);
StatusOr<LedgerEntry> DecodeEntry(const rdf::Quad& quad);

// Returns the id of the ledger if the quad is of that part, and otherwise nullopt.
std::optional<std::string> LedgerIdIn(const rdf::Quad& quad, LedgerPart part);

// Tells from a ledger's own entries whether a quad still exists.
class EntryOrder {
 public:
  // `ended` has the origins before that of the head. Both must outlive this object.
  EntryOrder(const LedgerHead& head, const LedgerOrigins& ended) : head_(head), ended_(ended) {}

  LedgerRank RankOf(const LedgerEntry& entry) const;
  // Returns the entry's rank, and whether a quad whose last entry it is exists. The greatest result
  // among the entries of a quad therefore decides.
  std::pair<LedgerRank, bool> Verdict(const LedgerEntry& entry) const {
    const LedgerRank rank = RankOf(entry);
    return {rank, entry.added && rank >= head_.baseline};
  }

 private:
  const LedgerHead& head_;
  const LedgerOrigins& ended_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_LEDGER_STORED_FORMS_H_
