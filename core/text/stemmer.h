// Snowball's stemmers, chosen by a language tag.
//
//   Stemmer stemmer(StemmerOf("en-gb"));
//   stemmer.Stem("running");   // "run"
#ifndef QUADRAFT_CORE_TEXT_STEMMER_H_
#define QUADRAFT_CORE_TEXT_STEMMER_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

struct sb_stemmer;

namespace quadraft::text {

// The ids lie below kStemmerIds. Nothing stores them.
using StemmerId = uint8_t;
inline constexpr StemmerId kNoStemmer = 0;
inline constexpr size_t kStemmerIds = 29;

// Returns the stemmer for the first subtag of a tag in lower case, or kNoStemmer.
StemmerId StemmerOf(std::string_view tag);

// Returns the library's release, and a digest of how it stems some words of each language.
const std::string& StemmerVersion();

// One thread uses a stemmer at a time. Making one costs about as much as stemming a word.
class Stemmer {
 public:
  explicit Stemmer(StemmerId id);
  // The result is valid until the next call, and as long as `word` is. kNoStemmer returns `word`.
  std::string_view Stem(std::string_view word);

 private:
  std::unique_ptr<sb_stemmer, void (*)(sb_stemmer*)> stemmer_;
};

}  // namespace quadraft::text

#endif  // QUADRAFT_CORE_TEXT_STEMMER_H_
