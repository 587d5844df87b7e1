#include "tools/bench/data/knowledge.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <string>
#include <string_view>

#include "absl/time/civil_time.h"
#include "core/base/strings.h"
#include "core/env/random.h"
#include "tools/bench/data/knowledge_shape.h"
#include "tools/bench/data/words.h"

namespace quadraft::bench {
namespace knowledge {
namespace {

struct LabelLanguage {
  std::string_view tag;
  // The share of the ordinary entities that have a label in this language.
  uint64_t percent;
  // The letter that stands for "a". The next 25 code points are letters, too.
  char32_t first_letter;
  // Labels in the same script differ only by this ending, so some have the same text.
  std::string_view ending;
};
constexpr LabelLanguage kLabelLanguages[] = {
    {"en", 90, U'a', ""},   {"de", 45, U'a', ""},   {"fr", 40, U'a', "é"}, {"es", 30, U'a', "ño"},
    {"nl", 25, U'a', ""},   {"it", 20, U'a', "ni"}, {"ru", 20, U'а', ""},  {"ja", 15, U'ァ', ""},
    {"pt", 12, U'a', "ão"}, {"pl", 10, U'a', "ł"},  {"sv", 8, U'a', "å"},  {"en-gb", 8, U'a', ""},
    {"pt-br", 6, U'a', ""}, {"uk", 5, U'а', "ї"},   {"el", 3, U'α', ""},   {"fi", 2, U'a', "nen"},
};
// One entity in this many is well known, and has a label in each language.
constexpr uint64_t kWellKnownPeriod = 25;
constexpr std::string_view kZoneOffsets[] = {"Z", "+01:00", "-05:00", "+09:00", "-08:00", "+05:30"};
constexpr std::string_view kPositionRoles[] = {"Employee", "Manager", "Director", "Founder"};

constexpr uint64_t kAcquaintancesMax = 300;
constexpr uint64_t kCitationsMax = 150;
constexpr uint64_t kParticipantsMax = 60;
constexpr uint64_t kAuthorsMax = 12;
constexpr uint64_t kTopicsMax = 5;
constexpr uint64_t kReferencesMax = 3;
constexpr uint64_t kSeriesLengthMax = 200;
// Entities this close in number form a community, in which links close many cycles.
constexpr uint64_t kCommunitySize = 16;
// All times lie before this year.
constexpr int kEndYear = 2026;
constexpr int64_t kSecondsPerDay = 86'400;

std::string Schema(std::string_view name) { return StrCat("http://example.org/schema#", name); }

// Word() has at least two syllables from 70 on.
std::string NameWord(uint64_t number) { return Word(number + 70); }
std::string NameOf(uint64_t number) {
  return StrCat(NameWord(number * 7919 % 4001), " ", NameWord(number));
}

// Writes a name of lower-case ASCII letters and spaces in the script of the language, as UTF-8.
std::string Translated(const std::string& name, const LabelLanguage& language) {
  if (language.first_letter == U'a') return StrCat(Capital(name), language.ending);
  std::string text;
  for (const char letter : name) {
    if (letter == ' ') {
      text.push_back(letter);
      continue;
    }
    const char32_t code = language.first_letter + static_cast<char32_t>(letter - 'a');
    const bool three_bytes = code >= 0x800;
    if (three_bytes) text.push_back(static_cast<char>(0xe0 | code >> 12));
    text.push_back(static_cast<char>((three_bytes ? 0x80 : 0xc0) | (code >> 6 & 0x3f)));
    text.push_back(static_cast<char>(0x80 | (code & 0x3f)));
  }
  return StrCat(text, language.ending);
}

class GraphWriter {
 public:
  GraphWriter(uint64_t quads, uint64_t seed, TripleWriter* out)
      : quads_(quads), shape_(quads, seed), random_(seed, "knowledge"), out_(out) {}

  void Write() {
    for (uint64_t i = 0; i < shape_.places.count; ++i) WritePlace(i);
    for (uint64_t i = 0; i < shape_.classes.count; ++i) WriteClass(i);
    for (uint64_t i = 0; i < shape_.organizations.count; ++i) WriteOrganization(i);
    for (uint64_t i = 0; i < shape_.people.count; ++i) WritePerson(i);
    for (uint64_t i = 0; i < shape_.events.count;) i = WriteSeries(i);
    for (uint64_t i = 0; i < shape_.claims.count; ++i) WriteClaim(i);
    for (uint64_t i = 0; out_->triples() < quads_; ++i) WriteWork(i);
  }

 private:
  void Link(std::string_view property, std::string_view object) {
    out_->Link(subject_, Schema(property), object);
  }

  void LinkPopular(std::string_view property, const Entities& targets) {
    Link(property, targets.Iri(targets.Popular(&random_)));
  }

  // Links to at most `degree_max` different targets. `draw` returns the number of one.
  template <typename Draw>
  void LinkSeveral(std::string_view property, const Entities& targets, uint64_t degree_max,
                   const Draw& draw) {
    std::set<uint64_t> numbers;
    const uint64_t degree = PowerLawDegree(&random_, std::min(degree_max, targets.count));
    for (uint64_t i = 0; i < degree; ++i) numbers.insert(draw());
    for (const uint64_t number : numbers) {
      if (const std::string iri = targets.Iri(number); iri != subject_) Link(property, iri);
    }
  }

  // Links to popular people and to those in the community of the person `member`.
  void LinkPeople(std::string_view property, uint64_t degree_max, uint64_t member) {
    const Entities& people = shape_.people;
    LinkSeveral(property, people, degree_max, [&] {
      if (random_.OneIn(2)) return people.Popular(&random_);
      return (member - member % kCommunitySize + random_.Below(kCommunitySize)) % people.count;
    });
  }

  // Recent times are more frequent than early ones.
  absl::CivilSecond TimeSince(int year) {
    const absl::CivilSecond end(kEndYear);
    return end - 1 - static_cast<int64_t>(Skewed(&random_, end - absl::CivilSecond(year)));
  }

  void WriteTime(std::string_view property, absl::CivilSecond time, std::string_view zone) {
    out_->Typed(subject_, Schema(property), StrCat(absl::FormatCivilTime(time), zone),
                StrCat(kXsd, "dateTime"));
  }

  // Makes the entity the subject, and writes what all entities have.
  void Begin(const Entities& entities, uint64_t number) {
    subject_ = entities.Iri(number);
    Link("kind", Schema(Capital(std::string(entities.kind))));
    const bool well_known = named_ % kWellKnownPeriod == 0;
    const std::string name = NameOf(named_++);
    for (const LabelLanguage& language : kLabelLanguages) {
      if (well_known || random_.Chance(language.percent, 100)) {
        out_->Tagged(subject_, Schema("label"), Translated(name, language), language.tag);
      }
    }
    WriteTime("modified", TimeSince(2013), "Z");
  }

  void WritePlace(uint64_t number) {
    Begin(shape_.places, number);
    if (number > 0) Link("partOf", shape_.places.Iri(shape_.place_tree.Parent(number)));
    const auto thousands = static_cast<int64_t>(PowerLawDegree(&random_, 10'000));
    out_->Integer(subject_, Schema("population"), thousands * 1000 - random_.Between(0, 999));
  }

  void WriteClass(uint64_t number) {
    Begin(shape_.classes, number);
    if (number == 0) return;
    const uint64_t parent = shape_.class_tree.Parent(number);
    Link("subclassOf", shape_.classes.Iri(parent));
    if (parent > 0 && random_.OneIn(20)) {
      Link("subclassOf", shape_.classes.Iri(random_.Below(parent)));
    }
  }

  void WriteOrganization(uint64_t number) {
    Begin(shape_.organizations, number);
    LinkPopular("instanceOf", shape_.classes);
    LinkPopular("locatedIn", shape_.places);
    if (number > 0 && random_.Chance(2, 3)) {
      const std::string owner = shape_.organizations.Iri(Skewed(&random_, number));
      Link(random_.OneIn(3) ? "divisionOf" : "ownedBy", owner);
    }
  }

  void WritePerson(uint64_t number) {
    Begin(shape_.people, number);
    const uint64_t family = Skewed(&random_, shape_.people.count / 2);
    out_->Text(subject_, Schema("familyName"), Capital(NameWord(family)));
    const absl::CivilDay born = absl::CivilDay(1930) + random_.Between(0, 27'000);
    out_->Typed(subject_, Schema("born"), StrCat(absl::FormatCivilTime(born), "Z"),
                StrCat(kXsd, "date"));
    LinkPopular("bornIn", shape_.places);
    if (random_.Chance(3, 4)) LinkPopular("worksFor", shape_.organizations);
    LinkPeople("knows", kAcquaintancesMax, number);
  }

  // Writes weekly events from the number `first` on, and returns the number after the last one.
  uint64_t WriteSeries(uint64_t first) {
    const Entities& events = shape_.events;
    const uint64_t end = std::min(first + PowerLawDegree(&random_, kSeriesLengthMax), events.count);
    const absl::CivilSecond last_start = absl::CivilHour(TimeSince(2010));
    const uint64_t host = random_.Below(shape_.people.count);
    for (uint64_t number = first; number < end; ++number) {
      Begin(events, number);
      const auto weeks_left = static_cast<int64_t>(end - 1 - number);
      WriteTime("starts", last_start - weeks_left * 7 * kSecondsPerDay, "");
      if (number > first) Link("follows", events.Iri(number - 1));
      LinkPopular("venue", shape_.places);
      LinkPeople("participant", kParticipantsMax, host);
    }
    return end;
  }

  // The default graph says where the claim's graph came from.
  void WriteClaim(uint64_t number) {
    const std::string graph = shape_.claims.Iri(number);
    subject_ = graph;
    LinkPopular("importedFrom", shape_.sources);
    WriteTime("retrieved", TimeSince(2020), "Z");

    out_->SetGraph(graph);
    subject_ = StrCat(graph, "#position");
    const uint64_t holder = shape_.people.AtRank(Skewed(&random_, shape_.people.count));
    out_->Link(shape_.people.Iri(holder), Schema("held"), subject_);
    LinkPopular("employer", shape_.organizations);
    Link("role", Schema(kPositionRoles[Skewed(&random_, std::size(kPositionRoles))]));
    const int64_t since = random_.Between(1970, kEndYear - 1);
    out_->Integer(subject_, Schema("since"), since);
    if (random_.OneIn(2)) {
      out_->Integer(subject_, Schema("until"), random_.Between(since, kEndYear - 1));
    }
    if (random_.Chance(2, 3)) {
      LinkSeveral("reference", shape_.sources, kReferencesMax,
                  [&] { return shape_.sources.Popular(&random_); });
    }
    if (random_.OneIn(5)) LinkPopular("disputedBy", shape_.sources);
    out_->SetGraph("");
  }

  void WriteWork(uint64_t number) {
    const Entities earlier = {"work", number};
    Begin(earlier, number);
    const std::string_view zone = kZoneOffsets[Skewed(&random_, std::size(kZoneOffsets))];
    WriteTime("published", TimeSince(1990), zone);
    // Imported data often has its numbers as strings.
    out_->Text(subject_, Schema("pages"), StrCat(1 + Skewed(&random_, 800)));
    LinkPeople("author", kAuthorsMax, random_.Below(shape_.people.count));
    LinkSeveral("topic", shape_.classes, kTopicsMax,
                [&] { return shape_.classes.Popular(&random_); });
    if (number == 0) return;
    // A work cites recent works and classics. The lower a number, the more often it is cited.
    LinkSeveral("cites", earlier, kCitationsMax, [&] {
      if (random_.OneIn(2)) return number - 1 - random_.Below(std::min(number, kCommunitySize));
      return Skewed(&random_, Skewed(&random_, number) + 1);
    });
  }

  const uint64_t quads_;
  const GraphShape shape_;
  Random random_;
  TripleWriter* const out_;
  std::string subject_;
  // The number of entities that have got their names.
  uint64_t named_ = 0;
};

Parameters ParametersOf(const GraphShape& shape) {
  // These entities get a few hundred links at five million quads, and still some in tiny data.
  const auto notable = [](const Entities& entities) {
    return StrCat("<", entities.Iri(entities.AtRank(entities.count / 1000)), ">");
  };
  // The subtree has about one node in `divisor`, and several even in tiny data.
  const auto subtree = [](const Entities& nodes, const Hierarchy& tree, uint64_t divisor) {
    return StrCat("<", nodes.Iri(tree.SubtreeOf(nodes.count / divisor + 5)), ">");
  };
  return {
      {"Person", notable(shape.people)},
      {"Organization", notable(shape.organizations)},
      {"City", notable(shape.places)},
      {"Topic", notable(shape.classes)},
      {"Source", notable(shape.sources)},
      {"Continent", subtree(shape.places, shape.place_tree, 3)},
      {"Region", subtree(shape.places, shape.place_tree, 50)},
      {"BroadClass", subtree(shape.classes, shape.class_tree, 3)},
      {"NarrowClass", subtree(shape.classes, shape.class_tree, 100)},
      {"Name", Capital(NameOf(kWellKnownPeriod))},
  };
}

}  // namespace
}  // namespace knowledge

void GenerateKnowledge(uint64_t quads, uint64_t seed, TripleWriter* out) {
  knowledge::GraphWriter(quads, seed, out).Write();
}

DrawParameters KnowledgeParameters(uint64_t quads, uint64_t seed) {
  const knowledge::GraphShape shape(quads, seed);
  return [parameters = knowledge::ParametersOf(shape)](Random*) { return parameters; };
}

}  // namespace quadraft::bench
