#include "tools/bench/data/sp2bench.h"

#include <algorithm>
#include <string>
#include <vector>

#include "core/base/strings.h"
#include "core/env/random.h"
#include "tools/bench/data/sp2bench_shape.h"
#include "tools/bench/data/words.h"

namespace quadraft::bench {
namespace {

using sp2::Attribute;
using sp2::Class;

constexpr std::string_view kBench = "http://localhost/vocabulary/bench/";
constexpr std::string_view kDc = "http://purl.org/dc/elements/1.1/";
constexpr std::string_view kDcTerms = "http://purl.org/dc/terms/";
constexpr std::string_view kFoaf = "http://xmlns.com/foaf/0.1/";
constexpr std::string_view kRdfs = "http://www.w3.org/2000/01/rdf-schema#";
constexpr std::string_view kSwrc = "http://swrc.ontoware.org/ontology#";

constexpr uint32_t kErdoes = 0;  // Person 0.
constexpr int kErdoesFirstYear = 1940, kErdoesLastYear = 1996, kErdoesPapers = 10, kErdoesEditions = 2;
constexpr int kAuthorsMax = 50;  // Of one paper.

struct Document {
  Class type;
  uint16_t year;
  uint32_t number;  // From 1, in its class and year.
};

class Sp2Bench {
 public:
  Sp2Bench(uint64_t seed, TripleWriter* out) : random_(seed, "sp2bench"), out_(*out) {}

  void Run(uint64_t triples) {
    for (const sp2::ClassShape& shape : sp2::Shapes()) {
      out_.Link(StrCat(kBench, shape.name), StrCat(kRdfs, "subClassOf"), StrCat(kFoaf, "Document"));
    }
    known_.push_back(false);  // Erdoes.
    for (int year = sp2::kFirstYear; out_.triples() < triples; ++year) Year(year, triples);
  }

 private:
  void Year(int year, uint64_t triples) {
    for (size_t i = 0; i < sp2::kClasses; ++i) {
      const int64_t most = sp2::DocumentsIn(static_cast<Class>(i), year);
      count_[i] = static_cast<Class>(i) >= Class::kPhd ? random_.Between(0, most) : most;
    }
    authors_ = sp2::AuthorsOf(year);
    const bool erdoes = year >= kErdoesFirstYear && year <= kErdoesLastYear;
    erdoes_papers_ = erdoes ? kErdoesPapers : 0;
    erdoes_editions_ = erdoes ? kErdoesEditions : 0;
    GatherPeople();
    for (size_t i = 0; i < sp2::kClasses; ++i) {
      for (int64_t number = 1; number <= count_[i] && out_.triples() < triples; ++number) {
        Write({static_cast<Class>(i), static_cast<uint16_t>(year), static_cast<uint32_t>(number)});
      }
    }
  }

  // Who writes this year: people who did before, the more often the likelier, and new ones.
  void GatherPeople() {
    double named = 0;
    for (size_t i = 0; i < sp2::kClasses; ++i) {
      for (const sp2::Share& share : sp2::Shapes()[i].attributes) {
        if (share.attribute == Attribute::kAuthor) named += share.of_10000 / 10000.0 * static_cast<double>(count_[i]) * authors_.mean;
      }
    }
    const auto people = static_cast<uint64_t>(named * authors_.distinct) + 1;
    const auto fresh = static_cast<uint64_t>(static_cast<double>(people) * authors_.fresh) + 1;
    active_.clear();
    for (uint64_t i = 0; i < people; ++i) {
      if (i >= fresh && !written_.empty()) {
        active_.push_back(written_[random_.Below(written_.size())]);
      } else {
        active_.push_back(static_cast<uint32_t>(known_.size()));
        known_.push_back(false);
      }
    }
    for (size_t i = active_.size(); i > 1; --i) std::swap(active_[i - 1], active_[random_.Below(i)]);
    next_active_ = 0;
  }

  // Everybody once, and between them the first of the shuffled ones again and again.
  uint32_t AnyAuthor() {
    const bool again = random_.Below(10000) >= static_cast<uint64_t>(authors_.distinct * 10000);
    if (!again && next_active_ < active_.size()) return active_[next_active_++];
    return active_[random_.Below(random_.Below(active_.size()) + 1)];
  }

  double Gauss(double mean, double deviation) {  // A sum of twelve uniform draws has deviation 1.
    double sum = -6;
    for (int i = 0; i < 12; ++i) sum += static_cast<double>(random_.Below(1 << 20)) / (1 << 20);
    return mean + deviation * sum;
  }
  int AtLeastOne(double value) { return std::max(1, static_cast<int>(value + 0.5)); }

  static std::string Name(const Document& document) {
    return StrCat("http://localhost/publications/", sp2::Shapes()[static_cast<size_t>(document.type)].folder, "/", document.year, "/",
                  sp2::Shapes()[static_cast<size_t>(document.type)].name, document.number);
  }

  // The person's node; who is named for the first time is described.
  std::string Person(uint32_t number) {
    // The number can be told from both names: no two people share them.
    constexpr uint64_t kGivenNames = 1009;
    const std::string given = number == kErdoes ? "Paul" : Capital(Word(number % kGivenNames + 70));
    const std::string family = number == kErdoes ? "Erdoes" : Capital(Word(number / kGivenNames + 70));
    const std::string node = number == kErdoes ? "http://localhost/persons/Paul_Erdoes" : StrCat("_:", given, "_", family);
    if (!known_[number]) {
      known_[number] = true;
      out_.Link(node, StrCat(kRdf, "type"), StrCat(kFoaf, "Person"));
      out_.Text(node, StrCat(kFoaf, "name"), StrCat(given, " ", family));
    }
    return node;
  }

  void People(const std::string& document, std::string_view property, int count, bool erdoes, bool authors) {
    std::vector<uint32_t> people;
    if (erdoes) people.push_back(kErdoes);
    for (int tries = 0; static_cast<int>(people.size()) < std::min(count, kAuthorsMax) && tries < 2 * kAuthorsMax; ++tries) {
      const uint32_t person = AnyAuthor();
      if (std::find(people.begin(), people.end(), person) == people.end()) people.push_back(person);
    }
    for (const uint32_t person : people) {
      out_.Link(document, property, Person(person));
      if (authors && person != kErdoes) written_.push_back(person);
    }
  }

  void Write(const Document& document) {
    const sp2::ClassShape& shape = sp2::Shapes()[static_cast<size_t>(document.type)];
    const std::string name = Name(document);
    out_.Link(name, StrCat(kRdf, "type"), StrCat(kBench, shape.name));
    for (const sp2::Share& share : shape.attributes) {
      if (random_.Below(10000) < share.of_10000) Attach(document, name, share.attribute);
    }
    if (document.type != Class::kJournal) documents_.push_back(document);
  }

  void Attach(const Document& document, const std::string& name, Attribute attribute) {
    switch (attribute) {
      case Attribute::kAbstract: return out_.Text(name, StrCat(kBench, "abstract"), Words(&random_, AtLeastOne(Gauss(150, 30))));
      case Attribute::kAddress: return out_.Text(name, StrCat(kSwrc, "address"), Words(&random_, 2));
      case Attribute::kBooktitle: return out_.Text(name, StrCat(kBench, "booktitle"), Words(&random_, 3));
      case Attribute::kCdrom: return out_.Text(name, StrCat(kBench, "cdrom"), StrCat("http://www.cdrom.example/", Words(&random_, 1)));
      case Attribute::kChapter: return out_.Integer(name, StrCat(kSwrc, "chapter"), random_.Between(1, 30));
      case Attribute::kEe: return out_.Text(name, StrCat(kRdfs, "seeAlso"), StrCat("http://www.", Words(&random_, 1), ".example/", name.substr(30)));
      case Attribute::kIsbn: {
        const int64_t number = random_.Between(1000, 99999), group = random_.Between(1, 9);
        return out_.Text(name, StrCat(kSwrc, "isbn"), StrCat(group, "-", number));
      }
      case Attribute::kMonth: return out_.Integer(name, StrCat(kSwrc, "month"), random_.Between(1, 12));
      case Attribute::kNote: return out_.Text(name, StrCat(kBench, "note"), Words(&random_, 5));
      case Attribute::kNumber: return out_.Integer(name, StrCat(kSwrc, "number"), random_.Between(1, 20));
      case Attribute::kPages: return out_.Integer(name, StrCat(kSwrc, "pages"), random_.Between(1, 400));
      case Attribute::kPublisher:
      case Attribute::kSchool: return out_.Text(name, StrCat(kDc, "publisher"), Words(&random_, 2));
      case Attribute::kSeries: return out_.Integer(name, StrCat(kSwrc, "series"), random_.Between(1, 500));
      case Attribute::kUrl: return out_.Text(name, StrCat(kFoaf, "homepage"), StrCat("http://www.", Words(&random_, 1), ".example/", name.substr(30)));
      case Attribute::kVolume: return out_.Integer(name, StrCat(kSwrc, "volume"), random_.Between(1, 100));
      case Attribute::kYear: return out_.Integer(name, StrCat(kDcTerms, "issued"), document.year);
      case Attribute::kTitle: return Title(document, name);
      case Attribute::kCite: return Cite(name);
      case Attribute::kJournal: return Belong(name, StrCat(kSwrc, "journal"), Class::kJournal, document.year);
      case Attribute::kCrossref:
        return Belong(name, StrCat(kDcTerms, "partOf"), document.type == Class::kIncollection ? Class::kBook : Class::kProceedings, document.year);
      case Attribute::kAuthor: {
        const bool erdoes = erdoes_papers_ > 0 && (document.type == Class::kArticle || document.type == Class::kInproceedings);
        erdoes_papers_ -= erdoes;
        return People(name, StrCat(kDc, "creator"), AtLeastOne(Gauss(authors_.mean, authors_.deviation)), erdoes, true);
      }
      case Attribute::kEditor: {
        const bool erdoes = erdoes_editions_ > 0;
        erdoes_editions_ -= erdoes;
        return People(name, StrCat(kSwrc, "editor"), AtLeastOne(Gauss(2.15, 1.18)), erdoes, false);
      }
    }
  }

  void Title(const Document& document, const std::string& name) {
    const bool numbered = document.type == Class::kJournal || document.type == Class::kProceedings;
    out_.Text(name, StrCat(kDc, "title"),
              numbered ? StrCat(sp2::Shapes()[static_cast<size_t>(document.type)].name, " ", document.number, " (", document.year, ")")
                       : Words(&random_, AtLeastOne(Gauss(8, 2))));
  }

  void Belong(const std::string& name, std::string_view property, Class whole, uint16_t year) {
    const int64_t wholes = count_[static_cast<size_t>(whole)];
    if (wholes > 0) out_.Link(name, property, Name({whole, year, static_cast<uint32_t>(random_.Between(1, wholes))}));
  }

  // A bag of documents; a third of them nobody knows.
  void Cite(const std::string& name) {
    const std::string bag = StrCat("_:references", ++bags_);
    out_.Link(name, StrCat(kDcTerms, "references"), bag);
    out_.Link(bag, StrCat(kRdf, "type"), StrCat(kRdf, "Bag"));
    const int count = AtLeastOne(Gauss(16.82, 10.07));
    for (int i = 1; i <= count; ++i) {
      const std::string member = StrCat(kRdf, "_", i);
      if (documents_.empty() || !random_.Chance(65, 100)) {
        out_.Link(bag, member, "http://localhost/misc/UnknownDocument");
        continue;
      }
      const bool again = !cited_.empty() && random_.OneIn(2);
      cited_.push_back(again ? cited_[random_.Below(cited_.size())] : static_cast<uint32_t>(random_.Below(documents_.size())));
      out_.Link(bag, member, Name(documents_[cited_.back()]));
    }
  }

  Random random_;
  TripleWriter& out_;
  std::vector<bool> known_;          // By person: whether the person was described.
  std::vector<uint32_t> written_;    // The person of each authorship so far.
  std::vector<Document> documents_;  // What can be cited.
  std::vector<uint32_t> cited_;      // Each citation so far: an index of documents_.
  uint64_t bags_ = 0;
  // Of the year at hand:
  int64_t count_[sp2::kClasses] = {};
  sp2::AuthorsIn authors_ = {};
  std::vector<uint32_t> active_;
  size_t next_active_ = 0;
  int erdoes_papers_ = 0, erdoes_editions_ = 0;
};

}  // namespace

void GenerateSp2Bench(uint64_t triples, uint64_t seed, TripleWriter* out) { Sp2Bench(seed, out).Run(triples); }

}  // namespace quadraft::bench
