// The postings of a text index. A literal has one for each of its distinct words. Version 2 of the
// analyzer `stems` keeps both the stem and the unstemmed form of a word.
//
//   key       word | 0x00 | language tag
//   payload   byte 0: bits 0-7 of the frequency     byte 1: bits 0-7 of the length
//             byte 2: bits 8-15 of the length       byte 3: bits 8-11 of the frequency, and above
//                                                           them bits 16-19 of the length
//
// The frequency counts the word in the literal, and the length counts all its words. The tag lets a
// search choose the language and the stemmer without reading the literal. Whatever does not fit
// makes the posting inexact, and a search then reads the literal's text.
#ifndef QUADRAFT_CORE_TEXT_POSTINGS_H_
#define QUADRAFT_CORE_TEXT_POSTINGS_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "core/search/companion.h"

namespace quadraft::text {

inline constexpr size_t kKeyWordBytesMax = 200;
inline constexpr size_t kKeyTagBytesMax = search::kKeyBytesMax - kKeyWordBytesMax - 1;
inline constexpr size_t kPayloadBytes = 4;

struct WordKey {
  std::string_view word;
  std::string_view tag;

  // A keyword may contain the zero byte, but a tag may not.
  static WordKey Parse(std::string_view key) {
    const size_t zero = key.rfind('\0');
    if (zero == std::string_view::npos) return {key, {}};
    return {key.substr(0, zero), key.substr(zero + 1)};
  }
  // Returns true if the literal's word or tag may go on beyond what the key has.
  bool is_cut() const { return word.size() >= kKeyWordBytesMax || tag.size() >= kKeyTagBytesMax; }
};

// Returns the part of a word that a key holds.
inline std::string_view KeyPartOf(std::string_view word) {
  return word.substr(0, kKeyWordBytesMax);
}

struct WordCounts {
  static constexpr size_t kFrequencyMax = (size_t{1} << 12) - 1;
  static constexpr size_t kLengthMax = (size_t{1} << 20) - 1;

  // A payload whose counts did not fit has the frequency 0.
  size_t frequency = 0;
  size_t length = 0;

  static WordCounts Decode(const char* payload) {
    const auto byte = [payload](size_t i) -> size_t { return static_cast<uint8_t>(payload[i]); };
    return {byte(0) | (byte(3) & 0xf) << 8, byte(1) | byte(2) << 8 | (byte(3) >> 4) << 16};
  }
  std::array<char, kPayloadBytes> Encode() const {
    if (frequency > kFrequencyMax || length > kLengthMax) return {};
    return {static_cast<char>(frequency), static_cast<char>(length), static_cast<char>(length >> 8),
            static_cast<char>(frequency >> 8 | (length >> 16) << 4)};
  }
};

class TextIndexer final : public search::Indexer {
 public:
  explicit TextIndexer(search::IndexDefinition definition);
  void AddPostings(const rdf::TermView& literal, search::PostingSink add) const override;
};

}  // namespace quadraft::text

#endif  // QUADRAFT_CORE_TEXT_POSTINGS_H_
