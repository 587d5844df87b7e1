#include "tools/bench/data/bsbm.h"

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "core/base/strings.h"
#include "tools/bench/data/bsbm_shape.h"
#include "tools/bench/data/words.h"

namespace quadraft::bench {
namespace {

using namespace bsbm;  // NOLINT: the shape of this benchmark and nothing else.

constexpr std::string_view kDc = "http://purl.org/dc/elements/1.1/";
constexpr std::string_view kFoaf = "http://xmlns.com/foaf/0.1/";
constexpr std::string_view kRdfs = "http://www.w3.org/2000/01/rdf-schema#";
constexpr std::string_view kRev = "http://purl.org/stuff/rev#";
constexpr int64_t kToday = 14050;  // 2008-06-20, the day of the queries.
constexpr std::string_view kLanguages[] = {"en", "en", "en", "de", "fr", "es", "ja", "ru"};

class Bsbm {
 public:
  Bsbm(uint64_t triples, uint64_t seed, TripleWriter* out) : shape_(triples, seed), random_(seed, "bsbm"), out_(*out) {}

  void Run() {
    for (uint64_t type = 1; type <= shape_.types().size(); ++type) Type(type);
    for (uint64_t feature = 1; feature <= shape_.features(); ++feature) {
      Described(Instance("ProductFeature", feature), "ProductFeature", Instance("StandardizationInstitution", 1), 20);
    }
    for (uint64_t producer = 1; producer <= shape_.producers().count(); ++producer) Company(Producer(producer), "Producer");
    for (uint64_t product = 1; product <= shape_.products(); ++product) Product(product);
    for (uint64_t vendor = 1; vendor <= shape_.vendors().count(); ++vendor) Company(Vendor(vendor), "Vendor");
    for (uint64_t offer = 1; offer <= shape_.offers(); ++offer) Offer(offer);
    for (uint64_t reviewer = 1; reviewer <= shape_.reviewers().count(); ++reviewer) Reviewer(reviewer);
    for (uint64_t review = 1; review <= shape_.reviews(); ++review) Review(review);
  }

 private:
  void Link(std::string_view subject, std::string_view property, std::string_view object) {
    out_.Link(subject, StrCat(kVocabulary, property), object);
  }
  void Class(std::string_view subject, std::string_view type) { out_.Link(subject, StrCat(kRdf, "type"), type); }
  void Day(std::string_view subject, std::string_view property, int64_t day) {
    out_.Typed(subject, property, StrCat(Date(day), "T00:00:00"), StrCat(kXsd, "dateTime"));
  }
  void Published(std::string_view subject, std::string_view publisher, int64_t day) {
    out_.Link(subject, StrCat(kDc, "publisher"), publisher);
    out_.Typed(subject, StrCat(kDc, "date"), Date(day), StrCat(kXsd, "date"));
  }
  void Named(std::string_view subject, int64_t comment_words) {
    out_.Text(subject, StrCat(kRdfs, "label"), Words(&random_, random_.Between(1, 3)));
    out_.Text(subject, StrCat(kRdfs, "comment"), Words(&random_, comment_words));
  }
  void Described(std::string_view subject, std::string_view type, std::string_view publisher, int64_t comment_words) {
    Class(subject, StrCat(kVocabulary, type));
    Named(subject, comment_words);
    Published(subject, publisher, kToday - random_.Between(2000, 3000));
  }

  void Type(uint64_t number) {
    const std::string type = Instance("ProductType", number);
    Described(type, "ProductType", Instance("StandardizationInstitution", 1), random_.Between(20, 50));
    const uint64_t parent = shape_.types()[number - 1].parent;
    if (parent != 0) out_.Link(type, StrCat(kRdfs, "subClassOf"), Instance("ProductType", parent));
  }

  void Company(const std::string& company, std::string_view type) {
    Described(company, type, company, random_.Between(20, 50));
    out_.Link(company, StrCat(kFoaf, "homepage"), StrCat("http://www.", Word(random_.Next() >> 40), ".com/"));
    Link(company, "country", Country(&random_));
  }

  void Product(uint64_t number) {
    const std::string product = shape_.Product(number), producer = Producer(shape_.producers().Of(number));
    Class(product, StrCat(kVocabulary, "Product"));
    const uint64_t leaf = shape_.leaves()[random_.Below(shape_.leaves().size())];
    for (uint64_t type = leaf; type != 0; type = shape_.types()[type - 1].parent) Class(product, Instance("ProductType", type));
    Named(product, random_.Between(50, 150));
    Link(product, "producer", producer);
    for (const uint64_t feature : shape_.FeaturesOf(leaf)) {
      if (random_.OneIn(4)) Link(product, "productFeature", Instance("ProductFeature", feature));
    }
    // The first three always, the fourth and the fifth mostly.
    for (int i = 1; i <= 5; ++i) {
      if (i <= 3 || random_.Chance(i == 4 ? 7 : 8, 10)) {
        out_.Text(product, StrCat(kVocabulary, "productPropertyTextual", i), Words(&random_, random_.Between(3, 15)));
      }
      if (i <= 3 || random_.Chance(i == 4 ? 7 : 8, 10)) {
        out_.Integer(product, StrCat(kVocabulary, "productPropertyNumeric", i), std::clamp<int64_t>(Normal(&random_, 1000, 333), 1, 2000));
      }
    }
    Published(product, producer, kToday - random_.Between(1000, 2000));
  }

  void Offer(uint64_t number) {
    const std::string offer = shape_.Offer(number), vendor = Vendor(shape_.vendors().Of(number));
    Class(offer, StrCat(kVocabulary, "Offer"));
    Link(offer, "product", shape_.Product(random_.Below(shape_.products()) + 1));
    Link(offer, "vendor", vendor);
    const int64_t cents = std::clamp<int64_t>(Normal(&random_, 500'000, 166'000), 500, 1'000'000), rest = cents % 100;
    out_.Typed(offer, StrCat(kVocabulary, "price"), StrCat(cents / 100, rest < 10 ? ".0" : ".", rest), StrCat(kVocabulary, "USD"));
    const int64_t published = kToday - random_.Between(0, 97), from = published - random_.Between(0, 90);
    Day(offer, StrCat(kVocabulary, "validFrom"), from);
    Day(offer, StrCat(kVocabulary, "validTo"), published + random_.Between(1, 90));
    out_.Integer(offer, StrCat(kVocabulary, "deliveryDays"), random_.OneIn(4) ? random_.Between(8, 21) : random_.Between(1, 7));
    Link(offer, "offerWebpage", StrCat("http://www.vendor", shape_.vendors().Of(number), ".com/offers/", number));
    Published(offer, vendor, published);
  }

  void Reviewer(uint64_t number) {
    const std::string person = shape_.Reviewer(number);
    Class(person, StrCat(kFoaf, "Person"));
    const uint64_t last_name = random_.Below(5000), first_name = random_.Below(5000);
    out_.Text(person, StrCat(kFoaf, "name"), StrCat(Capital(Word(first_name + 70)), "-", Capital(Word(last_name + 70))));
    const uint64_t sum_end = random_.Next(), sum_start = random_.Next();
    out_.Text(person, StrCat(kFoaf, "mbox_sha1sum"), StrCat(sum_start, sum_end));
    Link(person, "country", Country(&random_));
    Published(person, Site(person), kToday - random_.Between(0, 300));
  }

  void Review(uint64_t number) {
    const std::string review = shape_.Review(number);
    Class(review, StrCat(kRev, "Review"));
    Link(review, "reviewFor", shape_.Product(random_.Below(shape_.products()) + 1));
    out_.Link(review, StrCat(kRev, "reviewer"), shape_.Reviewer(shape_.reviewers().Of(number)));
    const int64_t day = kToday - random_.Between(1, 550);
    Day(review, StrCat(kVocabulary, "reviewDate"), day);
    out_.Text(review, StrCat(kDc, "title"), Words(&random_, random_.Between(4, 15)));
    const uint64_t language = random_.Below(std::size(kLanguages));
    out_.Tagged(review, StrCat(kRev, "text"), Words(&random_, random_.Between(50, 200)), kLanguages[language]);
    for (int i = 1; i <= 4; ++i) {
      if (random_.Chance(7, 10)) out_.Integer(review, StrCat(kVocabulary, "rating", i), random_.Between(1, 10));
    }
    Published(review, Site(review), day);
  }
  static std::string Site(const std::string& of) {
    const std::string folder = of.substr(0, of.rfind('/'));
    return StrCat(folder, "/RatingSite", folder.substr(folder.rfind('e') + 1));
  }

  const Shape shape_;
  Random random_;
  TripleWriter& out_;
};

std::string Iri(const std::string& iri) { return StrCat("<", iri, ">"); }

Parameters Draw(const Shape& shape, Random* random) {
  Parameters drawn;
  // A type below the root, and features that its products may have.
  const uint64_t type = shape.leaves()[random->Below(shape.leaves().size())];
  std::vector<uint64_t> features = shape.FeaturesOf(type);
  for (size_t i = 0; i < 3 && i < features.size(); ++i) {
    std::swap(features[i], features[i + random->Below(features.size() - i)]);
    drawn[StrCat("ProductFeature", i + 1)] = Iri(Instance("ProductFeature", features[i]));
  }
  drawn["ProductType"] = Iri(Instance("ProductType", type));
  // Business intelligence asks about any type but the root: a whole branch, or a leaf.
  drawn["AnyProductType"] = Iri(Instance("ProductType", 2 + random->Below(shape.types().size() - 1)));
  drawn["x"] = StrCat(random->Between(1, 500));
  drawn["y"] = StrCat(random->Between(1, 500));
  drawn["z"] = StrCat(random->Between(1000, 2000));
  drawn["Product"] = Iri(shape.Product(random->Below(shape.products()) + 1));
  drawn["Offer"] = Iri(shape.Offer(random->Below(shape.offers()) + 1));
  drawn["Review"] = Iri(shape.Review(random->Below(shape.reviews()) + 1));
  drawn["Producer"] = Iri(Producer(random->Below(shape.producers().count()) + 1));
  drawn["word"] = Words(random, 1);
  drawn["Country1"] = Iri(Country(random));
  drawn["Country2"] = Iri(Country(random));
  drawn["today"] = Date(kToday);
  const int64_t month = kToday - random->Between(56, 500);
  for (int i = 0; i < 3; ++i) drawn[StrCat("month", i)] = Date(month + 28 * i);
  return drawn;
}

}  // namespace

void GenerateBsbm(uint64_t triples, uint64_t seed, TripleWriter* out) { Bsbm(triples, seed, out).Run(); }

DrawParameters BsbmParameters(uint64_t triples, uint64_t seed) {
  return [shape = std::make_shared<const Shape>(triples, seed)](Random* random) { return Draw(*shape, random); };
}

}  // namespace quadraft::bench
