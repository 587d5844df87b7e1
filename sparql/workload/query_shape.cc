#include "sparql/workload/query_shape.h"

#include <algorithm>
#include <bitset>
#include <utility>

#include "core/base/hash.h"
#include "core/base/strings.h"
#include "sparql/parser/redact.h"
#include "sparql/workload/shape_walker.h"

namespace quadraft::sparql {
namespace {

class ShapeHasher {
 public:
  void Put(ShapeToken token) { Mix(token.hash); }
  // The parser numbers variables in the order of their first use, whatever their names are.
  void PutVariable(Var variable) { Mix(variable.index); }
  void PutIri(std::string_view iri) { Mix(Fingerprint64(iri)); }
  void PutName(std::string_view name) { Mix(Fingerprint64(name)); }

  // The patterns and joins follow from the tokens, so they add nothing to the hash.
  size_t offset() const { return 0; }
  size_t pattern_count() const { return 0; }
  void AddPattern(const std::array<size_t, 4>&) {}
  void Hide(size_t) {}
  void Show(size_t) {}

  QueryShapeId id() const { return QueryShapeId(state_); }

 private:
  // This is one lane of RunHash::Fold, inlined because every query pays for it with each token.
  void Mix(uint64_t number) {
    const auto product = static_cast<unsigned __int128>(state_ ^ number) * 0xa0761d6478bd642fu;
    state_ = static_cast<uint64_t>(product) ^ static_cast<uint64_t>(product >> 64);
  }

  uint64_t state_ = 0x9e3779b97f4a7c15u;
};

class ShapeWriter {
 public:
  void Put(ShapeToken token) { PutName(token.text); }
  void PutVariable(Var variable) { PutName(StrCat("?v", variable.index + 1)); }
  void PutIri(std::string_view iri) {
    if (Fits(iri.size())) PutName(StrCat("<", RedactIri(iri), ">"));
  }
  void PutName(std::string_view name) {
    if (Fits(name.size())) shape_.text += name;
  }

  size_t offset() const { return shape_.text.size(); }
  size_t pattern_count() const { return shape_.patterns.size(); }

  void AddPattern(const std::array<size_t, 4>& offsets) {
    const size_t number = pattern_count();
    if (text_is_full_ || number == QueryShape::kPatternsMax) {
      shape_.truncated = true;
      return;
    }
    for (size_t earlier = 0; earlier < number; ++earlier)
      apart_[earlier][number] = apart_[number][earlier] = hidden_[earlier] > 0;
    ShapePattern& pattern = shape_.patterns.emplace_back();
    for (size_t i = 0; i < pattern.size(); ++i) {
      pattern[i] = shape_.text.substr(offsets[i] + 1, offsets[i + 1] - offsets[i] - 1);
      if (pattern[i].starts_with('?') && std::ranges::count(pattern, pattern[i]) == 1)
        AddJoins(static_cast<uint8_t>(number), static_cast<uint8_t>(i));
    }
  }
  void Hide(size_t from) {
    for (size_t i = from; i < pattern_count(); ++i) ++hidden_[i];
  }
  void Show(size_t from) {
    for (size_t i = from; i < pattern_count(); ++i) --hidden_[i];
  }

  QueryShape Finish() {
    if (text_is_full_) shape_.text += kEllipsis;
    shape_.text.shrink_to_fit();
    return std::move(shape_);
  }

 private:
  using PatternSet = std::bitset<QueryShape::kPatternsMax>;
  static constexpr std::string_view kEllipsis = " ...";

  // The text ends before the first token that does not fit, so no character is cut in two.
  bool Fits(size_t bytes) {
    if (offset() + bytes + kEllipsis.size() > QueryShape::kTextBytesMax)
      text_is_full_ = shape_.truncated = true;
    return !text_is_full_;
  }

  // Joins a variable with one earlier use of it, or with one in each branch of an earlier UNION. A
  // use as the subject comes first, because the shards join the patterns of a subject themselves.
  void AddJoins(uint8_t right, uint8_t right_position) {
    const std::string& variable = shape_.patterns[right][right_position];
    PatternSet candidates = ~apart_[right];
    for (size_t position = 0; position < kShapePositions.size(); ++position) {
      for (uint8_t left = 0; left < right; ++left) {
        if (!candidates[left] || shape_.patterns[left][position] != variable) continue;
        if (shape_.joins.size() == QueryShape::kJoinsMax) {
          shape_.truncated = true;
          return;
        }
        shape_.joins.push_back({left, static_cast<uint8_t>(position), right, right_position});
        candidates &= apart_[left];
      }
    }
  }

  QueryShape shape_;
  bool text_is_full_ = false;
  // For each pattern, the number of calls of Hide that have not been undone.
  std::array<int, QueryShape::kPatternsMax> hidden_ = {};
  // For each pattern, the patterns with which it shares no solution.
  std::array<PatternSet, QueryShape::kPatternsMax> apart_ = {};
};

}  // namespace

QueryShapeId ShapeIdOf(const Query& query) {
  ShapeHasher hasher;
  ShapeWalker(hasher).PutQuery(query);
  return hasher.id();
}

QueryShape DescribeShape(const Query& query) {
  ShapeWriter writer;
  ShapeWalker(writer).PutQuery(query);
  return writer.Finish();
}

}  // namespace quadraft::sparql
