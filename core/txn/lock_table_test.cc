// The table against the plain search that it replaces: every pair of a random history, by
// ReadPattern::Matches and GraphClear::Empties.
#include "core/txn/lock_table.h"

#include <gtest/gtest.h>

#include "core/env/random.h"

namespace quadraft::txn {
namespace {

using rdf::Term;

struct Plain {
  WriteSet writes;
  std::vector<ReadPattern> reads;
  std::optional<GraphClear> clear;

  std::shared_ptr<const Footprint> Print() const {
    auto footprint = std::make_shared<Footprint>();
    footprint->AddWrites(writes);
    footprint->AddReads(reads);
    if (clear) footprint->SetClear(*clear);
    return footprint;
  }
  std::shared_ptr<const Footprint> BulkPrint() const {
    auto footprint = std::make_shared<Footprint>(*Print());
    footprint->writes.clear();
    const std::string encoded = EncodeWriteSet(writes);
    footprint->bulk = std::make_shared<const BulkWrites>(ParseWriteSet(encoded).value());
    return footprint;
  }
};

bool Writes(const Plain& writer, const ReadPattern& pattern) {
  if (writer.clear && (!pattern.graph || writer.clear->Empties(*pattern.graph))) return true;
  for (const auto* quads : {&writer.writes.deletes, &writer.writes.inserts}) {
    for (const rdf::Quad& quad : *quads) {
      if (pattern.Matches(quad)) return true;
    }
  }
  return false;
}

bool WritesWhatIsRead(const Plain& writer, const Plain& reader) {
  for (const ReadPattern& pattern : reader.reads) {
    if (Writes(writer, pattern)) return true;
  }
  return false;
}

// A quad is a pattern with nothing left open; an emptied graph is one of all graphs there are.
bool WriteTheSame(const Plain& a, const Plain& b, const std::vector<Term>& graphs) {
  for (const auto* quads : {&b.writes.deletes, &b.writes.inserts}) {
    for (const rdf::Quad& quad : *quads) {
      if (Writes(a, {quad.subject, quad.predicate, quad.object, quad.graph})) return true;
    }
  }
  if (!b.clear) return false;
  for (const Term& graph : graphs) {
    if (b.clear->Empties(graph) && Writes(a, {.graph = graph})) return true;
  }
  return false;
}

class Maker {
 public:
  explicit Maker(uint64_t seed) : random_(seed, "locks") {}
  const std::vector<Term>& graphs() const { return graphs_; }
  uint64_t Below(uint64_t bound) { return random_.Below(bound); }

  Plain Next() {
    Plain made;
    for (uint64_t i = Below(4); i > 0; --i)
      (Below(2) != 0 ? made.writes.inserts : made.writes.deletes).push_back(NextQuad());
    for (uint64_t i = Below(3); i > 0; --i) {
      const rdf::Quad quad = NextQuad();
      ReadPattern& pattern = made.reads.emplace_back();
      if (Below(3) != 0) pattern.subject = quad.subject;
      if (Below(3) != 0) pattern.predicate = quad.predicate;
      if (Below(3) != 0) pattern.object = quad.object;
      if (Below(2) != 0) pattern.graph = quad.graph;
    }
    if (Below(8) == 0)
      made.clear =
          GraphClear{static_cast<GraphClear::Target>(1 + Below(3)), graphs_[Below(graphs_.size())]};
    return made;
  }

 private:
  rdf::Quad NextQuad() {
    static const Term kObjects[] = {Term::Iri("o"), Term::Literal("o"),
                                    Term::Literal("o", {}, "en"), Term::Blank("o")};
    return {Term::Iri(Below(2) != 0 ? "s" : "t"), Term::Iri(Below(2) != 0 ? "p" : "q"),
            kObjects[Below(4)], graphs_[Below(graphs_.size())]};
  }
  Random random_;
  const std::vector<Term> graphs_ = {Term::DefaultGraph(), Term::Iri("g"), Term::Iri("h")};
};

TEST(LockTableTest, FindsWhatThePlainSearchFinds) {
  size_t found = 0, none = 0;
  for (uint64_t seed = 1; seed <= 60; ++seed) {
    Maker make(seed);
    LockTable table;
    std::map<uint64_t, Plain> held;
    for (uint64_t step = 1; step <= 200; ++step) {
      if (held.size() > 5 || (!held.empty() && make.Below(3) == 0)) {
        const auto gone = std::next(held.begin(), static_cast<int64_t>(make.Below(held.size())));
        table.Release(gone->first);
        held.erase(gone);
      } else {
        const Plain made = make.Next();
        table.Hold(step, made.Print());
        held.emplace(step, made);
      }
      const Plain asks = make.Next();
      const bool odd_only = make.Below(2) != 0;
      const auto counts = [&](uint64_t holder) { return !odd_only || holder % 2 == 1; };
      std::optional<uint64_t> writer, reader, rival, any;
      for (const auto& [holder, plain] : held) {
        if (!counts(holder)) continue;
        if (!writer && WritesWhatIsRead(plain, asks)) writer = holder;
        if (!reader && WritesWhatIsRead(asks, plain)) reader = holder;
        if (!rival && WriteTheSame(plain, asks, make.graphs())) rival = holder;
        if (!any && (writer == holder || reader == holder || rival == holder)) any = holder;
      }
      const auto footprint = asks.Print();
      ASSERT_EQ(table.FindWriter(*footprint, counts), writer)
          << "seed " << seed << " step " << step;
      ASSERT_EQ(table.FindReader(*footprint, counts), reader)
          << "seed " << seed << " step " << step;
      ASSERT_EQ(table.FindRival(*footprint, counts), rival) << "seed " << seed << " step " << step;
      ASSERT_EQ(table.FindConflict(*footprint, counts), any) << "seed " << seed << " step " << step;
      ++(any ? found : none);
    }
  }
  EXPECT_GT(found, 1000u);
  EXPECT_GT(none, 1000u);
}

TEST(LockTableTest, BulkWritesMissNoConflictAndHaveExactlyTheSameRivals) {
  Maker make(/*seed=*/1);
  size_t conflicts = 0, needless = 0;
  for (int round = 0; round < 3000; ++round) {
    const Plain held = make.Next();
    const Plain asks = make.Next();
    LockTable table;
    table.Hold(1, round % 3 == 0 ? held.Print() : held.BulkPrint());
    const auto footprint = round % 3 == 1 ? asks.Print() : asks.BulkPrint();
    ASSERT_EQ(table.FindRival(*footprint).has_value(), WriteTheSame(held, asks, make.graphs()))
        << round;
    for (const auto& [found, exists] :
         {std::pair(table.FindWriter(*footprint), WritesWhatIsRead(held, asks)),
          std::pair(table.FindReader(*footprint), WritesWhatIsRead(asks, held))}) {
      ASSERT_TRUE(found.has_value() || !exists) << round;
      if (exists) ++conflicts;
      if (found.has_value() && !exists) ++needless;
    }
    table.Release(1);
    ASSERT_FALSE(table.FindConflict(*footprint).has_value());
  }
  EXPECT_GT(conflicts, 500u);
  EXPECT_LT(needless, conflicts / 2);
}

TEST(LockTableTest, AnEncodingHasTheFootprintOfWhatItEncodes) {
  Maker make(7);
  for (int i = 0; i < 200; ++i) {
    Plain made = make.Next();
    made.reads.clear();
    const std::string writes = EncodeWriteSet(made.writes);
    Footprint encoded;
    ASSERT_TRUE(
        encoded.AddEncodedWrites(made.clear ? EncodeClear(*made.clear, writes) : writes).ok());
    const auto plain = made.Print();
    EXPECT_EQ(encoded.writes, plain->writes);
    EXPECT_EQ(encoded.clear.has_value(), plain->clear.has_value());
    if (plain->clear && made.clear->target == GraphClear::Target::kGraph) {
      EXPECT_EQ(encoded.clear->graph, plain->clear->graph);
    }
  }
  EXPECT_TRUE(absl::IsDataLoss(Footprint().AddEncodedWrites("nothing of ours")));
}

TEST(InternalLocksTest, OnlyAPatternThatNamesAnInternalGraphMeetsItsQuads) {
  const rdf::Quad quad{Term::Iri("urn:s"), Term::Iri("urn:p"), Term::Iri("urn:o"),
                       rdf::InternalGraph("saga")};
  const Plain writer{.writes = {.inserts = {quad}}};
  const Plain user{.reads = {{}, {.object = quad.object}, {.graph = Term::Iri(quad.graph.value)}},
                   .clear = GraphClear{.target = GraphClear::Target::kAll}};
  const Plain driver{.reads = {{.subject = quad.subject, .graph = quad.graph}}};
  Footprint backup;
  backup.AddReadOfEverything();
  EXPECT_FALSE(WritesWhatIsRead(writer, user));
  for (const auto& written : {writer.Print(), writer.BulkPrint()}) {
    LockTable writers, readers;
    writers.Hold(1, written);
    EXPECT_EQ(writers.FindConflict(*user.Print()), std::nullopt);
    EXPECT_EQ(writers.FindWriter(*driver.Print()), 1u);
    EXPECT_EQ(writers.FindWriter(backup), 1u);
    readers.Hold(1, user.Print());
    EXPECT_EQ(readers.FindConflict(*written), std::nullopt);
    EXPECT_EQ(readers.FindWriter(*driver.Print()), std::nullopt);
    readers.Hold(2, driver.Print());
    EXPECT_EQ(readers.FindReader(*written), 2u);
  }
}

}  // namespace
}  // namespace quadraft::txn
