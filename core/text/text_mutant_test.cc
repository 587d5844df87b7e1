// Compares generated searches with brute force, first as they are and then with each planted bug.
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "core/text/testing/reference.h"
#include "core/text/testing/run_search.h"
#include "gtest/gtest.h"

namespace quadraft::text {
namespace {

constexpr uint64_t kWorlds = 60;
constexpr int kQueriesPerWorld = 40;

using Shards = std::vector<search::MemoryCorpus>;

// One shard that is scanned and lacks the hidden literals.
Shards PlainLayout(const reference::World& world) {
  Shards shards(1);
  for (const reference::Document& document : world.documents()) {
    if (document.quads > 0)
      shards[0].Add(rdf::Term::Literal(document.text, {}, document.tag), document.quads);
  }
  return shards;
}

// Several indexed shards with other ids. Each proposes all literals, and has some of their quads.
Shards SpreadLayout(const reference::World& world, const search::Indexer& indexer, Random& random) {
  Shards shards(1 + random.Below(3));
  std::vector<reference::Document> documents = world.documents();
  for (size_t i = 1; i < documents.size(); ++i) std::swap(documents[i], documents[random.Below(i)]);
  for (const reference::Document& document : documents) {
    std::vector<uint32_t> quads(shards.size());
    for (uint32_t i = 0; i < document.quads; ++i) ++quads[random.Below(quads.size())];
    for (size_t i = 0; i < shards.size(); ++i)
      shards[i].Add(rdf::Term::Literal(document.text, {}, document.tag), quads[i]);
  }
  for (search::MemoryCorpus& shard : shards) shard.Index(indexer, 1 + random.Below(4));
  return shards;
}

bool HasLanguage(const std::string& tag, const std::string& filter) {
  if (filter == "en*") return tag.starts_with("en");
  return filter.empty() || tag == (filter == "none" ? "" : filter);
}

bool EqualsBruteForce(reference::World& world, const reference::Node& query,
                      const std::string& language, const std::vector<Row>& rows) {
  size_t expected_rows = 0;
  for (const reference::Document& document : world.documents()) {
    const std::optional<double> score = world.Score(query, document);
    if (!score || !HasLanguage(document.tag, language)) continue;
    expected_rows += document.quads;
    const auto is_it = [&](const Row& row) {
      return row.text == document.text && row.tag == document.tag &&
             std::abs(row.score - *score) <= 1e-7 * *score &&
             row.score == static_cast<float>(row.score);
    };
    if (std::ranges::count_if(rows, is_it) != document.quads) return false;
  }
  return rows.size() == expected_rows;
}

// Returns what went wrong first, or "". It adds the rows that it has compared to *compared.
std::string FirstDifference(size_t* compared) {
  const std::vector<std::string> languages = {"", "", "", "en", "en*", "none"};
  for (uint64_t seed = 0; seed < kWorlds; ++seed) {
    Random random(seed, "layout");
    reference::World world(seed);
    const auto indexer = NewTextIndexer(world.definition());
    Shards plain = PlainLayout(world), spread = SpreadLayout(world, *indexer, random);
    for (int i = 0; i < kQueriesPerWorld; ++i) {
      const reference::Node query = world.DrawQuery();
      const TextRequest request{.query = reference::World::Print(query),
                                .language = languages[random.Below(languages.size())]};
      const std::string where = StrCat(": seed ", seed, ", ", request.query, " ", request.language);
      std::vector<Row> rows = RunSearch(*indexer, plain, request).value();
      if (!EqualsBruteForce(world, query, request.language, rows)) return "brute force" + where;
      if (RunSearch(*indexer, spread, request).value() != rows) return "layout" + where;
      *compared += rows.size();
      const uint64_t limit = random.Below(8);
      rows.resize(std::min<size_t>(rows.size(), limit));
      if (RunSearch(*indexer, spread, request, limit).value() != rows) return "limit" + where;
    }
  }
  return "";
}

TEST(TextMutantTest, SearchesEqualBruteForceInEveryLayout) {
  size_t compared = 0;
  EXPECT_EQ(FirstDifference(&compared), "");
  EXPECT_GT(compared, 3 * kWorlds * kQueriesPerWorld);
}

TEST(TextMutantTest, EachPlantedBugChangesAnAnswer) {
  const std::map<std::string, std::string> symptoms = {{"cut-key-trusted", "brute force"},
                                                       {"deleted-quad-fills-limit", "limit"},
                                                       {"hidden-quad-in-score", "layout"},
                                                       {"phrase-not-checked", "brute force"}};
  for (const auto& [bug, symptom] : symptoms) {
    SetActiveMutants({bug});
    size_t compared = 0;
    const std::string difference = FirstDifference(&compared);
    EXPECT_EQ(difference.substr(0, difference.find(':')), symptom) << bug;
  }
  SetActiveMutants({});
}

}  // namespace
}  // namespace quadraft::text
