// A ledger's record "ledger/KEY" in the cluster metadata. It has the definition, the private key,
// and the hold that keeps the versions which the ledger still has to read. The key of the record
// names the dataset and the ledger (core/rdf/dataset_state.h).
#ifndef QUADRAFT_NODE_LEDGER_RECORDS_H_
#define QUADRAFT_NODE_LEDGER_RECORDS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/env/time.h"
#include "core/ledger/note.h"
#include "core/rdf/dataset_state.h"

namespace quadraft::node {

inline constexpr std::string_view kLedgerRecords = "ledger/";
// Any change of this record asks the drivers to store their positions at once.
inline constexpr std::string_view kLedgerRenewalRecord = "ledger-renewal";
inline constexpr size_t kLedgersMax = 64, kLedgerNameBytesMax = 64;
inline constexpr size_t kLedgerPrefixesMax = 32, kLedgerPrefixBytesMax = 1024;
inline constexpr size_t kLedgerCosignersMax = 8;

// Returns InvalidArgument unless the name can stand in a path, in an origin and in a key.
Status CheckLedgerName(std::string_view name);

// The graphs whose changes a ledger logs.
struct LedgerScope {
  // These are beginnings of IRIs, sorted and distinct.
  std::vector<std::string> prefixes;
  bool default_graph = false, all_graphs = false;

  // Reads the JSON that creates a ledger. The error is InvalidArgument.
  static StatusOr<LedgerScope> Parse(std::string_view json);
  // This takes the name that the graph has in its dataset.
  bool Covers(const rdf::Term& graph) const;
  friend bool operator==(const LedgerScope&, const LedgerScope&) = default;
};

struct LedgerRecord {
  std::string name;
  // This is random, so a later ledger of the same name shares nothing with this one.
  std::string id;
  crypto::Key seed;
  LedgerScope scope;
  // The ledger's quads are being deleted, and then this record is.
  bool dropping = false;
  // In this epoch (node/feature/held_cursor.h), every change up to `hold` has its leaf.
  std::string epoch;
  Timestamp hold;
  // This grows whenever the driver has made progress, and so renews the hold.
  uint64_t renewals = 0;
  // This is the BaselineText (stored_forms.h) for which an erasure has examined all entries.
  std::string swept;
  // Each is the newest note of one cosigner, with the ledger's signature and then the cosigner's.
  std::vector<ledger::Note> cosigned;
  // The time of the last renewal. An older program skips this field, and omits it when it writes.
  WallTime renewed = {};
  // This is the id of the dataset, which is empty for `ds`.
  std::string dataset = {};

  // The error is DataLoss.
  static StatusOr<LedgerRecord> Decode(std::string_view key, std::string_view value);
  std::string Encode() const;

  std::string RecordKey() const { return rdf::KeyInDataset(dataset, name); }
  bool CoversStored(const rdf::Term& graph) const;

  ledger::PrivateKey Key() const { return {KeyName(), seed}; }
  std::string KeyName() const { return StrCat("quadraft/", name, "/", id); }
  std::string OriginIn(std::string_view an_epoch) const { return StrCat(KeyName(), "/", an_epoch); }
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_LEDGER_RECORDS_H_
