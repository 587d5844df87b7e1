// Compares the validation of random updates with a full validation of the states that they leave.
#include <algorithm>
#include <cstdlib>
#include <iterator>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/rdf/syntax.h"
#include "gtest/gtest.h"
#include "sim/oracle/knowledge/knowledge_bed.h"
#include "sim/oracle/knowledge/shape_generator.h"
#include "sparql/shacl/vocabulary.h"

namespace quadraft::sim::oracle {
namespace {

using sparql::shacl::CommitVerdict;
using Quads = std::set<rdf::Quad>;

constexpr int kUpdatesPerSeed = 40;
constexpr std::string_view kQueryShapes[] = {
    ":S sh:targetClass :C0 ; sh:sparql [ sh:select "
    "'SELECT $this { $this <urn:q:p0> ?a . FILTER NOT EXISTS { $this <urn:q:p1> ?b } }' ] .",
    ":S sh:targetSubjectsOf :p0 ; sh:sparql [ sh:select "
    "'SELECT $this { $this <urn:q:p0> ?a . ?b <urn:q:p1> ?a }' ] .",
    ":S sh:target [ a sh:SPARQLTarget ; sh:select 'SELECT ?this { ?a <urn:q:p0> ?this }' ] ; "
    "sh:property [ sh:path :p1 ; sh:maxCount 1 ] .",
    ":Has a sh:ConstraintComponent ; sh:parameter [ sh:path :has ] ; sh:validator [ sh:ask "
    "'ASK { $value <urn:q:p2> ?any }' ] . "
    ":S sh:targetClass :C1 ; sh:property [ sh:path :p0 ; :has true ] .",
};

struct DrawnUpdate {
  void ApplyTo(Quads* quads) const {
    std::erase_if(*quads, [this](const auto& quad) { return clear && clear->Empties(quad.graph); });
    for (const rdf::Quad& quad : writes.deletes) quads->erase(quad);
    quads->insert(writes.inserts.begin(), writes.inserts.end());
  }
  bool Touches(const std::vector<txn::ReadPattern>& reads) const {
    return std::ranges::any_of(reads, [this](const txn::ReadPattern& read) {
      const auto matches = [&read](const rdf::Quad& quad) { return read.Matches(quad); };
      return (clear && (!read.graph || clear->Empties(*read.graph))) ||
             std::ranges::any_of(writes.inserts, matches) ||
             std::ranges::any_of(writes.deletes, matches);
    });
  }

  txn::WriteSet writes;
  std::optional<txn::GraphClear> clear;
};

// A store that begins empty, and takes those of many random updates that conform.
class GeneratedStore {
 public:
  explicit GeneratedStore(uint64_t seed)
      : seed_(seed), random_(seed, "commits"), generator_(seed, /*portable=*/false) {
    pool_ = Trig(generator_.Data() + ":C3 rdfs:subClassOf :C0 . :n1 a :C1 . :n2 a :C3 .");
  }

  // Returns the first fault that the seed shows, or an empty text.
  std::string Run() {
    for (int step = 0; step < kUpdatesPerSeed && fault_.empty(); ++step) {
      const DrawnUpdate update = step % 25 == 0 ? NewShapes() : Draw(), rival = Draw();
      const std::optional<CommitVerdict> verdict = Judge(update);
      if (!verdict) continue;
      if (const std::optional<CommitVerdict> other = Judge(rival))
        CheckRace(update, *verdict, rival, *other);
      update.ApplyTo(&quads_);
      CheckBatch(Draw(), Draw());
    }
    return fault_.empty() ? "" : StrCat("seed ", seed_, ": ", fault_);
  }
  int refusals() const { return refusals_; }

 private:
  static rdf::Term Root() { return rdf::Term::Iri(sparql::shacl::kShapesRoot); }

  DrawnUpdate NewShapes() {
    std::string text;
    do {
      text = seed_ % 5 == 0 ? std::string(kQueryShapes[random_.Below(std::size(kQueryShapes))])
                            : generator_.Shapes();
    } while (text.find("sh:node :S") != text.npos);
    DrawnUpdate update{.writes = {.inserts = Trig(text)}, .clear = {{.graph = Root()}}};
    for (rdf::Quad& quad : update.writes.inserts) quad.graph = Root();
    return update;
  }

  DrawnUpdate Draw() {
    const rdf::Term named = rdf::Term::Iri("urn:q:g");
    DrawnUpdate update;
    if (random_.OneIn(12)) update.clear = {.graph = named};
    for (int64_t i = random_.Between(1, 4); i > 0; --i) {
      rdf::Quad quad = pool_[random_.Below(pool_.size())];
      if (random_.OneIn(3)) quad.graph = named;
      update.writes.inserts.push_back(quad);
    }
    for (const rdf::Quad& quad : quads_) {
      if (quad.graph != Root() && random_.OneIn(quads_.size() / 2 + 4))
        update.writes.deletes.push_back(quad);
    }
    return update;
  }

  // This is the oracle, which validates all data.
  static bool Conforms(const Quads& quads) {
    std::vector<rdf::Quad> shapes, data;
    for (rdf::Quad quad : quads) {
      const bool is_shape = std::exchange(quad.graph, rdf::Term::DefaultGraph()) == Root();
      (is_shape ? shapes : data).push_back(std::move(quad));
    }
    std::ranges::sort(data);
    data.erase(std::unique(data.begin(), data.end()), data.end());
    const std::vector<rdf::Quad> report = KnowledgeBed(data, {}).Validate(shapes).value();
    return std::ranges::count(report, sparql::shacl::Sh("result"), &rdf::Quad::predicate) == 0;
  }

  bool ConformsAfter(std::initializer_list<const DrawnUpdate*> updates) const {
    Quads after = quads_;
    for (const DrawnUpdate* update : updates) update->ApplyTo(&after);
    return Conforms(after);
  }

  CommitVerdict Check(const DrawnUpdate& update, bool by_subject = false) const {
    KnowledgeBed bed({quads_.begin(), quads_.end()},
                     {.shards = seed_ % 4 == 3 ? 5u : 0u, .seed = seed_});
    return bed.CheckCommit({update.writes, update.clear, by_subject}).value();
  }

  void Fail(std::string_view what, const DrawnUpdate& update) {
    if (!fault_.empty()) return;
    fault_ = StrCat(what, update.clear ? "; it empties a graph" : "", "\nstate:\n");
    for (const rdf::Quad& quad : quads_) rdf::AppendNQuad(&fault_, quad);
    for (const auto* quads : {&update.writes.deletes, &update.writes.inserts}) {
      fault_ += quads == &update.writes.deletes ? "deletes:\n" : "inserts:\n";
      for (const rdf::Quad& quad : *quads) rdf::AppendNQuad(&fault_, quad);
    }
  }

  // Returns nullopt if the update is refused.
  std::optional<CommitVerdict> Judge(const DrawnUpdate& update) {
    CommitVerdict verdict = Check(update);
    if (verdict.violations.has_value() == ConformsAfter({&update}))
      Fail(verdict.violations ? "a valid update is refused" : "an invalid update passes", update);
    refusals_ += verdict.violations ? 1 : 0;
    return verdict.violations ? std::nullopt : std::optional(std::move(verdict));
  }

  // The second update commits after the first unless the first has written what it has read. A
  // change of the schema stops it by other means.
  void CheckRace(const DrawnUpdate& first, const CommitVerdict& of_first, const DrawnUpdate& second,
                 const CommitVerdict& of_second) {
    const auto reads_schema = [](const txn::ReadPattern& read) { return read.graph == Root(); };
    if (std::ranges::any_of(of_first.reads, reads_schema) || first.Touches(of_second.reads)) return;
    if (!ConformsAfter({&first, &second})) Fail("two updates without a conflict violate", second);
  }

  void CheckBatch(DrawnUpdate one, DrawnUpdate other) {
    // The members share no subject.
    for (DrawnUpdate* member : {&one, &other}) {
      member->clear.reset();
      for (auto* quads : {&member->writes.inserts, &member->writes.deletes}) {
        std::erase_if(*quads, [&](const rdf::Quad& quad) {
          return (quad.subject.value.back() % 2 == 0) == (member == &one);
        });
      }
    }
    DrawnUpdate both = one;
    std::ranges::copy(other.writes.inserts, std::back_inserter(both.writes.inserts));
    std::ranges::copy(other.writes.deletes, std::back_inserter(both.writes.deletes));
    if (Check(both, /*by_subject=*/true).gave_up) return;
    if (!ConformsAfter({&one}) || !ConformsAfter({&other}) || !ConformsAfter({&both}))
      Fail("a batch hides an invalid member", both);
  }

  const uint64_t seed_;
  Random random_;
  ShapeGenerator generator_;
  std::vector<rdf::Quad> pool_;
  Quads quads_;
  int refusals_ = 0;
  std::string fault_;
};

TEST(GeneratedCommitTest, UpdatesAreRefusedExactlyIfAFullValidationFails) {
  const char* const more = std::getenv("QUADRAFT_TEST_SEEDS");
  const uint64_t seeds = more == nullptr ? 60 : std::stoull(more);
  uint64_t refusals = 0;
  for (uint64_t seed = 1; seed <= seeds; ++seed) {
    GeneratedStore store(seed);
    ASSERT_EQ(store.Run(), "");
    refusals += static_cast<uint64_t>(store.refusals());
  }
  EXPECT_GT(refusals, 5 * seeds);
  EXPECT_LT(refusals, kUpdatesPerSeed * seeds);
}

}  // namespace

}  // namespace quadraft::sim::oracle
