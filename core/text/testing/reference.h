// Generates small corpora and queries, and evaluates them by brute force. It shares no code with
// the search, apart from the stemmers.
#ifndef QUADRAFT_CORE_TEXT_TESTING_REFERENCE_H_
#define QUADRAFT_CORE_TEXT_TESTING_REFERENCE_H_

#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/env/random.h"
#include "core/search/definition.h"
#include "core/text/stemmer.h"

namespace quadraft::text::reference {

struct Document {
  std::string text, tag;
  // These are not stemmed.
  std::vector<std::string> words;
  uint32_t quads = 0;
};

struct Node {
  enum Kind { kWord, kWildcard, kFuzzy, kPhrase, kGroup };
  Kind kind = kWord;
  // This is "+", "-" or empty.
  std::string sign;
  double boost = 1;
  std::string text;
  // This is the slop of a phrase, or the edits of a fuzzy word.
  int distance = 0;
  std::vector<Node> children;
};

inline bool Globs(std::string_view pattern, std::string_view word) {
  if (pattern.empty()) return word.empty();
  if (pattern[0] == '*' && Globs(pattern.substr(1), word)) return true;
  if (word.empty() || (pattern[0] != '*' && pattern[0] != '?' && pattern[0] != word[0]))
    return false;
  return Globs(pattern.substr(pattern[0] == '*' ? 0 : 1), word.substr(1));
}

inline size_t Distance(std::string_view a, std::string_view b) {
  std::vector<std::vector<size_t>> d(a.size() + 1, std::vector<size_t>(b.size() + 1));
  for (size_t i = 0; i <= a.size(); ++i) {
    for (size_t j = 0; j <= b.size(); ++j) {
      d[i][j] = std::max(i, j);
      if (i == 0 || j == 0) continue;
      const size_t replaced = d[i - 1][j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1);
      d[i][j] = std::min({d[i - 1][j] + 1, d[i][j - 1] + 1, replaced});
      if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1])
        d[i][j] = std::min(d[i][j], d[i - 2][j - 2] + 1);
    }
  }
  return d[a.size()][b.size()];
}

class World {
 public:
  explicit World(uint64_t seed) : random_(seed) {
    definition_.analyzer = static_cast<search::Analyzer>(seed % 3);
    if (seed % 6 == 5) definition_.analyzer_version = search::kFirstAnalyzerVersion;
    definition_.mean_length = 1 + static_cast<double>(random_.Below(8));
    const std::vector<std::string> tags = {"",      "en", "en",
                                           "en-gb", "de", "en-x-" + std::string(60, 'a')};
    std::map<std::pair<std::string, std::string>, std::vector<std::string>> distinct;
    for (int i = 0; i < 60; ++i) {
      std::vector<std::string> words(1 + random_.Below(keyword() ? 2 : 7));
      for (std::string& word : words) word = DrawWord();
      const std::string text = Joined(words, " ");
      distinct[{text, tags[random_.Below(tags.size())]}] = keyword() ? std::vector{text} : words;
    }
    for (const auto& [literal, words] : distinct) {
      const auto quads = static_cast<uint32_t>(random_.OneIn(3) ? 0 : 1 + random_.Below(2));
      documents_.push_back({literal.first, literal.second, words, quads});
    }
  }

  const search::IndexDefinition& definition() const { return definition_; }
  const std::vector<Document>& documents() const { return documents_; }

  Node DrawQuery(int depth = 0) {
    Node node{.kind = static_cast<Node::Kind>(random_.Below(depth < 2 ? 5 : 4))};
    if (depth == 0) node.kind = Node::kGroup;
    if (random_.OneIn(2) && depth > 0) node.sign = random_.OneIn(2) ? "+" : "-";
    if (random_.OneIn(4) && depth > 0) node.boost = static_cast<double>(1 + random_.Below(8)) / 2;
    node.distance = static_cast<int>(random_.Below(3));
    node.text = DrawWord();
    if (keyword() && node.kind == Node::kPhrase) node.kind = Node::kWord;
    if (keyword() && random_.OneIn(2)) node.text += " " + DrawWord();
    const size_t at = random_.OneIn(2) ? node.text.size() - 1 : random_.Below(node.text.size());
    const size_t hidden = 1 + random_.Below(3);
    if (node.kind == Node::kWildcard) node.text.replace(at, hidden, random_.OneIn(3) ? "?" : "*");
    if (node.kind == Node::kFuzzy && at > 0) std::swap(node.text[at], node.text[at - 1]);
    if (node.kind < Node::kPhrase) return node;
    for (uint64_t i = 1 + random_.Below(3); i > 0; --i) {
      node.children.push_back(node.kind == Node::kGroup ? DrawQuery(depth + 1)
                                                        : Node{.sign = "+", .text = DrawWord()});
    }
    return node;
  }

  // Returns the query in Lucene's syntax.
  static std::string Print(const Node& node) {
    std::string text;
    for (const char c : node.text) StrAppend(&text, c == ' ' ? "\\" : "", c);
    std::vector<std::string> parts;
    parts.reserve(node.children.size());
    for (const Node& child : node.children)
      parts.push_back(node.kind == Node::kGroup ? Print(child) : child.text);
    if (node.kind == Node::kGroup) text = StrCat('(', Joined(parts, " "), ')');
    if (node.kind == Node::kPhrase) text = StrCat('"', Joined(parts, " "), '"');
    if (node.kind == Node::kPhrase || node.kind == Node::kFuzzy)
      StrAppend(&text, '~', node.distance);
    return StrCat(node.sign, text, node.boost == 1 ? "" : StrCat('^', node.boost));
  }

  std::optional<double> Score(const Node& query, const Document& document) {
    const std::optional<double> sum = Sum(query, document);
    return sum ? std::optional(*sum / Weight(query)) : std::nullopt;
  }

 private:
  bool keyword() const { return definition_.analyzer == search::Analyzer::kKeyword; }

  static std::string Joined(const std::vector<std::string>& parts, std::string_view separator) {
    std::string text;
    for (const std::string& part : parts) StrAppend(&text, text.empty() ? "" : separator, part);
    return text;
  }

  // The long words differ only around and beyond the end of a key.
  std::string DrawWord() {
    const std::vector<std::string> words = {"red", "fox",     "foxes",  "dog", "dogs",
                                            "run", "running", "hauser", "haus"};
    const std::vector<std::string> endings = {"", "a", "ab", "abc", "abd"};
    if (random_.OneIn(16)) return std::string(199, 'w') + endings[random_.Below(endings.size())];
    return words[random_.Below(words.size())];
  }

  std::string Stem(const std::string& word, const std::string& tag) const {
    if (definition_.analyzer != search::Analyzer::kStems) return word;
    return std::string(Stemmer(StemmerOf(tag)).Stem(word));
  }

  // The first is the stem, and the second the word itself if the analyzer keeps that too.
  std::array<std::string, 2> FormsOf(const std::string& word, const std::string& tag) const {
    const bool keeps_word = definition_.analyzer_version > search::kFirstAnalyzerVersion;
    return {Stem(word, tag), keeps_word ? word : Stem(word, tag)};
  }

  bool Matches(const Node& term, const std::string& word, const std::string& tag) const {
    return std::ranges::any_of(FormsOf(word, tag), [&](const std::string& form) {
      if (term.kind == Node::kWord) return std::ranges::count(FormsOf(term.text, tag), form) > 0;
      if (term.kind == Node::kWildcard) return Globs(term.text, form);
      return std::abs(std::ssize(term.text) - std::ssize(form)) <= term.distance &&
             std::cmp_less_equal(Distance(term.text, form), term.distance);
    });
  }

  // A word occurs as often as the more frequent of its forms.
  double Frequency(const Node& term, const Document& document) const {
    std::ptrdiff_t most = 0;
    for (const std::string& form : FormsOf(term.text, document.tag)) {
      most = std::max(most, std::ranges::count_if(document.words, [&](const auto& word) {
                        return term.kind == Node::kWord
                                   ? std::ranges::count(FormsOf(word, document.tag), form) > 0
                                   : Matches(term, word, document.tag);
                      }));
    }
    return static_cast<double>(most);
  }

  double Weight(const Node& node) {
    double weight = node.kind < Node::kPhrase ? 1 : 0;
    for (const Node& child : node.children) weight += child.sign == "-" ? 0 : Weight(child);
    if (node.kind == Node::kWord && !rarities_.contains(node.text)) {
      double all = 0, with_word = 0;
      for (const Document& document : documents_) {
        all += document.quads;
        if (Frequency(node, document) > 0) with_word += document.quads;
      }
      rarities_[node.text] = std::log(1 + (all - with_word + 0.5) / (with_word + 0.5));
    }
    return node.boost * (node.kind == Node::kWord ? rarities_[node.text] : weight);
  }

  // Tries every way to give the remaining words of the phrase distinct positions.
  bool Occurs(const Node& phrase, const Document& document, std::vector<int> positions) const {
    if (positions.size() == phrase.children.size()) {
      for (int i = 0; i < std::ssize(positions); ++i) positions[i] -= i;
      return std::ranges::max(positions) - std::ranges::min(positions) <= phrase.distance;
    }
    for (int at = 0; at < std::ssize(document.words); ++at) {
      if (std::ranges::count(positions, at) > 0 ||
          !Matches(phrase.children[positions.size()], document.words[at], document.tag)) {
        continue;
      }
      std::vector<int> longer = positions;
      longer.push_back(at);
      if (Occurs(phrase, document, longer)) return true;
    }
    return false;
  }

  std::optional<double> Sum(const Node& node, const Document& document) {
    if (node.kind < Node::kPhrase) {
      const double f = Frequency(node, document);
      if (f == 0) return std::nullopt;
      const double ratio = static_cast<double>(document.words.size()) / definition_.mean_length;
      return Weight(node) * (node.kind == Node::kWord ? f / (f + 1.2 * (0.25 + 0.75 * ratio)) : 1);
    }
    if (node.kind == Node::kPhrase && !Occurs(node, document, {})) return std::nullopt;
    std::optional<double> sum;
    for (const Node& child : node.children) {
      const std::optional<double> part = Sum(child, document);
      if ((child.sign == "+" && !part) || (child.sign == "-" && part)) return std::nullopt;
      if (part) sum = sum.value_or(0) + node.boost * *part;
    }
    return sum;
  }

  Random random_;
  search::IndexDefinition definition_;
  std::vector<Document> documents_;
  std::map<std::string, double> rarities_;
};

}  // namespace quadraft::text::reference

#endif  // QUADRAFT_CORE_TEXT_TESTING_REFERENCE_H_
