#include "tools/bench/data/scattered.h"

#include <algorithm>
#include <array>
#include <bit>
#include <string>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "core/base/strings.h"
#include "tools/bench/data/words.h"

namespace quadraft::bench {
namespace {

// This is a bijection, so different numbers never share an IRI.
uint64_t Scramble(uint64_t value) {
  constexpr uint64_t kOddFactor = 0x9e3779b97f4a7c15;
  for (int round = 0; round < 3; ++round) value = (value ^ (value >> 31)) * kOddFactor;
  return value ^ (value >> 32);
}

// Every value is a function of its work and property, so the order of writing changes no triple.
class ScatteredWorks {
 public:
  enum Property : uint8_t { kType, kTitle, kYear, kAuthor, kCites };
  static constexpr Property kProperties[] = {kType, kTitle, kYear, kAuthor, kCites};

  ScatteredWorks(uint64_t triples, uint64_t seed, bool skewed, TripleWriter* out)
      : works_(std::max(triples / kTriplesOfWork, kWorksOfPerson * kAuthors)),
        salt_(Scramble(seed)),
        skewed_(skewed),
        out_(out) {}

  void WriteByWork() {
    for (uint64_t work = 0; work < works_; ++work) {
      for (const Property property : kProperties) Write(work, property);
    }
  }

  void WriteByProperty() {
    for (const Property property : kProperties) {
      for (uint64_t work = 0; work < works_; ++work) Write(work, property);
    }
  }

 private:
  static constexpr uint64_t kAuthors = 2, kCitations = 5, kWorksOfPerson = 3;
  static constexpr uint64_t kTriplesOfWork = 3 + kAuthors + kCitations;
  static constexpr uint64_t kTypes = 12, kYears = 77, kFirstYear = 1950, kCommonWords = 5000;

  static std::string InSchema(std::string_view name) {
    return StrCat("http://localhost/scattered/schema#", name);
  }
  std::string IriOf(const char* kind, uint64_t number) const {
    return absl::StrCat("http://localhost/scattered/", kind, "/",
                        absl::Hex(Scramble(salt_ + number), absl::kZeroPad16));
  }
  uint64_t Below(uint64_t bound) { return Scramble(++state_) % bound; }

  // With skew, the bound is halved a random number of times, which is close to Zipf's law.
  uint64_t DrawTarget(uint64_t targets) {
    return Below(skewed_ ? targets >> Below(std::bit_width(targets)) : targets);
  }

  template <uint64_t kCount>
  void WriteLinks(std::string_view work, std::string_view property, const char* kind,
                  uint64_t targets) {
    std::array<uint64_t, kCount> drawn{};
    for (uint64_t& target : drawn) {
      do {
        target = DrawTarget(targets);
      } while (std::find(drawn.data(), &target, target) != &target);
      out_->Link(work, InSchema(property), IriOf(kind, target));
    }
  }

  void Write(uint64_t number, Property property) {
    state_ = Scramble(~salt_ + number * std::size(kProperties) + property);
    const std::string work = IriOf("work", number);
    switch (property) {
      case kType:
        return out_->Link(work, StrCat(kRdf, "type"), InSchema(StrCat("Type", Below(kTypes))));
      case kTitle:
        return out_->Text(work, InSchema("title"),
                          StrCat(Capital(Word(Below(kCommonWords))), " ", Word(number)));
      case kYear:
        return out_->Integer(work, InSchema("year"),
                             static_cast<int64_t>(kFirstYear + Below(kYears)));
      case kAuthor:
        return WriteLinks<kAuthors>(work, "author", "person", works_ / kWorksOfPerson);
      case kCites:
        return WriteLinks<kCitations>(work, "cites", "work", works_);
    }
  }

  const uint64_t works_, salt_;
  const bool skewed_;
  TripleWriter* const out_;
  uint64_t state_ = 0;
};

}  // namespace

void GenerateScattered(uint64_t triples, uint64_t seed, TripleWriter* out) {
  ScatteredWorks(triples, seed, /*skewed=*/false, out).WriteByWork();
}

void GenerateScatteredByPredicate(uint64_t triples, uint64_t seed, TripleWriter* out) {
  ScatteredWorks(triples, seed, /*skewed=*/false, out).WriteByProperty();
}

void GenerateScatteredSkewed(uint64_t triples, uint64_t seed, TripleWriter* out) {
  ScatteredWorks(triples, seed, /*skewed=*/true, out).WriteByWork();
}

}  // namespace quadraft::bench
