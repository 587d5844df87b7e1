#include "core/text/postings.h"

#include <bit>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "core/text/analyzer.h"

namespace quadraft::text {
namespace {

// Raise the number after "text" whenever a literal gets other postings than before.
const std::string& PostingsVersion() {
  static const std::string* const kVersion =
      new std::string(StrCat("text 1, ICU ", IcuVersion(), ", Snowball ", StemmerVersion()));
  return *kVersion;
}

using Counters = absl::InlinedVector<uint32_t, 128>;

using KeyWords = absl::InlinedVector<std::string_view, 64>;

// Returns the keys' words of all positions. A position has two if its unstemmed word is kept.
KeyWords KeyWordsOf(const Words& words) {
  KeyWords all;
  for (size_t i = 0; i < words.size(); ++i) {
    all.push_back(KeyPartOf(words[i]));
    if (!words.unstemmed(i).empty()) all.push_back(KeyPartOf(words.unstemmed(i)));
  }
  return all;
}

// Returns the frequency of each word at the index where it first stands, and 0 elsewhere.
Counters Frequencies(const KeyWords& words) {
  Counters frequencies(words.size(), 0);
  // This open hash table holds indexes plus one.
  Counters slots(std::bit_ceil(2 * words.size()), 0);
  for (uint32_t i = 0; i < words.size(); ++i) {
    size_t slot = Fingerprint64(words[i]) & (slots.size() - 1);
    while (slots[slot] != 0 && words[slots[slot] - 1] != words[i])
      slot = (slot + 1) & (slots.size() - 1);
    if (slots[slot] == 0) slots[slot] = i + 1;
    ++frequencies[slots[slot] - 1];
  }
  return frequencies;
}

}  // namespace

TextIndexer::TextIndexer(search::IndexDefinition definition)
    : Indexer(std::move(definition), kPayloadBytes, PostingsVersion()) {}

void TextIndexer::AddPostings(const rdf::TermView& literal, search::PostingSink add) const {
  if (!IsText(literal)) return;
  const std::string_view tag = literal.LanguageTag();
  Words words;
  TextAnalyzer(definition()).Analyze(literal.value, tag, &words);
  const KeyWords key_words = KeyWordsOf(words);
  const Counters frequencies = Frequencies(key_words);
  std::array<char, search::kKeyBytesMax> key;
  for (size_t i = 0; i < key_words.size(); ++i) {
    if (frequencies[i] == 0) continue;
    size_t bytes = key_words[i].copy(key.data(), kKeyWordBytesMax);
    key[bytes++] = '\0';
    bytes += tag.copy(key.data() + bytes, kKeyTagBytesMax);
    const auto payload = WordCounts{frequencies[i], words.size()}.Encode();
    add({key.data(), bytes}, {payload.data(), payload.size()});
  }
}

}  // namespace quadraft::text
