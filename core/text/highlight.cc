#include "core/text/highlight.h"

#include <unicode/uchar.h>

#include <algorithm>
#include <charconv>
#include <map>
#include <utility>
#include <vector>

#include "core/text/characters.h"
#include "core/text/literal_match.h"

namespace quadraft::text {
namespace {

// Each of these returns what the option needs if the value is wrong, and else "".
std::string SetMark(std::string_view value, std::string* mark) {
  if (value.size() > kHighlightMarkBytesMax)
    return StrCat("a mark may have at most ", kHighlightMarkBytesMax, " bytes");
  *mark = value;
  return "";
}

std::string SetCount(std::string_view value, size_t* count) {
  int32_t number = 0;
  const auto [end, error] = std::from_chars(value.data(), value.data() + value.size(), number);
  if (error != std::errc() || end != value.data() + value.size() || number <= 0)
    return "m: and z: need a whole number from 1 to 2147483647";
  *count = number;
  return "";
}

std::string SetSwitch(std::string_view value, bool* on) {
  *on = value == "y";
  return value == "y" || value == "n" ? "" : "jh: and jf: need y or n";
}

std::string SetOption(std::string_view option, HighlightOptions* options) {
  const std::string_view name = option.substr(0, option.find(':') + 1);
  const std::string_view value = option.substr(name.size());
  if (name == "s:") return SetMark(value, &options->start);
  if (name == "e:") return SetMark(value, &options->end);
  if (name == "f:") return SetMark(value, &options->separator);
  if (name == "m:") return SetCount(value, &options->fragments_max);
  if (name == "z:") return SetCount(value, &options->fragment_size);
  if (name == "jh:") return SetSwitch(value, &options->join_marks);
  if (name == "jf:") return SetSwitch(value, &options->join_fragments);
  return "the options are s:, e:, f:, m:, z:, jh: and jf:, with | between them";
}

// Each word has the highest boost of the terms that match it, or nullopt.
using Marks = std::vector<std::optional<double>>;

void MarkWords(const Clause& clause, LiteralMatch& match, Marks* marks) {
  const auto mark = [marks](size_t position, const Clause& term) {
    (*marks)[position] = std::max((*marks)[position].value_or(0), term.boost);
  };
  if (clause.occur == Occur::kMustNot) return;
  if (clause.matcher) {
    for (const size_t position : match.PositionsOf(*clause.matcher)) mark(position, clause);
  } else if (clause.slop) {
    match.VisitPhrase(clause, [&](std::span<const size_t> positions) {
      for (size_t i = 0; i < positions.size(); ++i) mark(positions[i], clause.clauses[i]);
      return true;
    });
  } else {
    for (const Clause& inner : clause.clauses) MarkWords(inner, match, marks);
  }
}

// The words from `first` up to but without `end`, with the text before each of them.
struct Fragment {
  size_t first = 0;
  size_t end = 0;
  // This is the sum of the boosts of the distinct marked words, or nullopt if there is none.
  std::optional<double> score;
};

size_t Utf16Units(std::string_view text) {
  return CountCharacters(text) +
         std::ranges::count_if(text, [](char c) { return static_cast<uint8_t>(c) >= 0xf0; });
}

std::vector<Fragment> CutFragments(std::string_view text, const Words& words, const Marks& marks,
                                   size_t fragment_size) {
  std::vector<Fragment> fragments(1);
  std::map<std::string_view, size_t> last_fragment_of;
  size_t units = 0;
  for (size_t i = 0; i < words.size(); ++i) {
    units += Utf16Units(Span{i == 0 ? 0 : words.source(i - 1).end, words.source(i).end}.In(text));
    if (i > 0 && units >= fragment_size * fragments.size()) fragments.push_back({.first = i});
    Fragment& fragment = fragments.back();
    fragment.end = i + 1;
    if (marks[i] && std::exchange(last_fragment_of[words[i]], fragments.size()) != fragments.size())
      fragment.score = fragment.score.value_or(0) + *marks[i];
  }
  return fragments;
}

// Returns the best fragments first. One without a match is shown only beside a joined one that has.
std::vector<Fragment> BestFragments(std::vector<Fragment> all, const HighlightOptions& options) {
  const auto is_better = [](const Fragment& a, const Fragment& b) {
    return a.score != b.score ? a.score > b.score : a.first < b.first;
  };
  std::ranges::sort(all, is_better);
  all.resize(std::min(all.size(), options.fragments_max));
  std::ranges::sort(all, {}, &Fragment::first);
  std::vector<Fragment> best;
  for (const Fragment& fragment : all) {
    if (options.join_fragments && !best.empty() && best.back().end == fragment.first) {
      best.back().end = fragment.end;
      best.back().score = std::max(best.back().score, fragment.score);
    } else {
      best.push_back(fragment);
    }
  }
  std::erase_if(best, [](const Fragment& fragment) { return !fragment.score; });
  std::ranges::sort(best, is_better);
  return best;
}

// Jena joins two marks across spaces, and across Tibetan's separator of syllables.
bool IsOnlySpace(std::string_view gap) {
  for (size_t at = 0; at < gap.size();) {
    const auto c = static_cast<UChar32>(NextCharacter(gap, &at));
    if ((U_GET_GC_MASK(c) & U_GC_Z_MASK) == 0 && c != 0x0f0b) return false;
  }
  return true;
}

void AppendFragment(std::string_view text, const Words& words, const Marks& marks,
                    const Fragment& fragment, const HighlightOptions& options, std::string* out) {
  size_t at = fragment.first == 0 ? 0 : words.source(fragment.first - 1).end;
  bool open = false;
  for (size_t i = fragment.first; i < fragment.end; ++i) {
    const std::string_view gap = Span{at, words.source(i).begin}.In(text);
    const bool joined = open && marks[i] && options.join_marks && IsOnlySpace(gap);
    if (open && !joined) out->append(options.end);
    out->append(gap);
    open = marks[i].has_value();
    if (open && !joined) out->append(options.start);
    out->append(words.source(i).In(text));
    at = words.source(i).end;
  }
  if (open) out->append(options.end);
  if (fragment.end == words.size()) out->append(text.substr(at));
}

}  // namespace

StatusOr<HighlightOptions> HighlightOptions::Parse(std::string_view text) {
  constexpr std::string_view kSpaces = " \t\r\n";
  HighlightOptions options;
  for (size_t begin = 0; (begin = text.find_first_not_of(kSpaces, begin)) < text.size();) {
    const size_t end = std::min(text.find('|', begin), text.size());
    std::string_view option = Span{begin, end}.In(text);
    option = option.substr(0, option.find_last_not_of(kSpaces) + 1);
    const std::string need = option.empty() ? "" : SetOption(option, &options);
    if (!need.empty()) {
      return InvalidArgument("the option highlight: is malformed at position ",
                             CountCharacters(text.substr(0, begin)) + 1, ": ", need);
    }
    begin = end + 1;
  }
  return options;
}

std::string Highlight(const Query& query, const HighlightOptions& options,
                      const rdf::TermView& literal, WorkMeter& meter) {
  LiteralMatch match(query, meter);
  match.Load(literal);
  const Words& words = match.words();
  Marks marks(words.size());
  MarkWords(query.root, match, &marks);
  size_t marked = 0;
  for (std::optional<double>& mark : marks) {
    if (mark && ++marked > kMarkedWordsMax) mark.reset();
  }
  const std::vector<Fragment> fragments =
      BestFragments(CutFragments(literal.value, words, marks, options.fragment_size), options);
  if (fragments.empty()) return std::string(literal.value);
  std::string out;
  for (const Fragment& fragment : fragments) {
    if (&fragment != fragments.data()) out.append(options.separator);
    AppendFragment(literal.value, words, marks, fragment, options, &out);
  }
  return out;
}

}  // namespace quadraft::text
