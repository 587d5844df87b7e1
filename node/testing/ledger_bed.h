// A simulated cluster's client for the ledger "books", which covers the graphs below urn:books.
//
//   LedgerBed bed(&cluster);
//   ASSERT_EQ(bed.Create(), 201);
//   bed.Book(":a :p 1");
//   EXPECT_EQ(bed.Prove("<urn:a> <urn:p> 1"), "added");
#ifndef QUADRAFT_NODE_TESTING_LEDGER_BED_H_
#define QUADRAFT_NODE_TESTING_LEDGER_BED_H_

#include <string>
#include <string_view>
#include <vector>

#include "core/ledger/proof.h"
#include "core/ledger/words.h"
#include "node/shard/disk_space.h"
#include "node/testing/privacy_bed.h"

namespace quadraft::node {

class LedgerBed : public PrivacyBed {
 public:
  explicit LedgerBed(SimCluster* cluster) : PrivacyBed(cluster), nodes_(*cluster) {}

  int Create() {
    const http::Response made =
        Ask("PUT", "/ledgers/books", R"({"graph_prefixes": ["urn:books"]})");
    key = ledger::PublicKey::Parse(Field(made, "key"));
    return made.status;
  }

  // Both take triples of the graph urn:books, and return the update's timestamp.
  std::string Book(std::string_view triples) { return Change("INSERT", triples); }
  std::string Unbook(std::string_view triples) { return Change("DELETE", triples); }
  static std::string Numbered(int count) {
    std::string triples;
    for (int i = 0; i < count; ++i) StrAppend(&triples, ":n", i, " :p 1 . ");
    return triples;
  }

  // Verifies the proof of a triple of urn:books, and keeps it in `proof`. Returns "existed",
  // "added" or "deleted", or else the status of the answer or the error of the verification.
  std::string Prove(std::string_view triple, std::string_view query = {}) {
    const http::Response answer =
        Ask("POST", StrCat("/ledgers/books/proof?", query), StrCat(triple, " <urn:books> ."));
    if (answer.status != 200) return StrCat(answer.status);
    proof = ledger::Proof::Parse(answer.body).value();
    if (const Status verified = proof.Verify(*key); !verified.ok()) return Message(verified);
    if (proof.leaf.kind == ledger::Leaf::Kind::kState) return "existed";
    return proof.quad.value().added ? "added" : "deleted";
  }

  ledger::Checkpoint Checkpoint(std::string_view query = {}) {
    const auto note =
        ledger::Note::Parse(Ask("GET", StrCat("/ledgers/books/checkpoint?", query)).body);
    return note.ok() && key->CheckOwnNote(*note).ok() ? note->checkpoint : ledger::Checkpoint();
  }
  // Returns OK if the newest checkpoint extends `older`.
  Status Extends(const ledger::Checkpoint& older) {
    QR_ASSIGN_OR_RETURN(const auto extension,
                        ledger::Extension::Parse(ExtensionText(older.tree.size)));
    return extension.Verify(*key, older);
  }
  std::string ExtensionText(uint64_t old_size) {
    return Ask("GET", StrCat("/ledgers/books/extension?old=", old_size)).body;
  }

  // Returns the kind of each leaf with the number of its quads, as in "state:0 change:2 gap".
  std::string Leaves() {
    std::string lines = Ask("GET", "/ledgers/books/leaves").body;
    std::string_view rest = lines;
    std::string summary;
    while (const auto line = ledger::TakeUntil('\n', &rest)) {
      const StatusOr<ledger::Leaf> leaf = ledger::Leaf::Parse(StrCat(*line, "\n"));
      if (!leaf.ok()) return lines;
      StrAppend(&summary, summary.empty() ? "" : " ", line->substr(0, line->find(' ')),
                leaf->has_quads() ? StrCat(":", leaf->tree.size) : "");
    }
    return summary;
  }

  // The nodes then refuse inserts, and still take deletions.
  void NearlyFillDisks() {
    for (const NodeId id : nodes_.all_nodes()) {
      sim::SimDisk& disk = nodes_.process(id).disk();
      disk.set_capacity_bytes(disk.used_bytes() + kReserveBytesMax + (32u << 20));
    }
    nodes_.world().RunFor(seconds(3));
  }

  // Runs the world until a node has applied a further commit of internal quads, and restarts all.
  void CrashAfterNextCommit() {
    const auto digests = [this] {
      std::vector<Hash128> all;
      for (const NodeId id : nodes_.all_nodes()) {
        for (const Shards::Part& part : nodes_.node(id)->shards().all()) {
          if (part.shard->holds_data())
            all.push_back(part.shard->state().internal_content().digest);
        }
      }
      return all;
    };
    const std::vector<Hash128> before = digests();
    QR_CHECK(nodes_.world().RunUntilTrue([&] { return digests() != before; }, seconds(10)));
    for (const NodeId id : nodes_.all_nodes()) nodes_.process(id).Crash();
    for (const NodeId id : nodes_.all_nodes()) nodes_.process(id).Start();
    QR_CHECK(nodes_.WaitForLeader());
  }

  StatusOr<ledger::PublicKey> key;
  ledger::Proof proof;

 private:
  std::string Change(std::string_view verb, std::string_view triples) {
    return Field(Update(StrCat(verb, " DATA { GRAPH :books { ", triples, " } }")), "log_index");
  }

  SimCluster& nodes_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TESTING_LEDGER_BED_H_
