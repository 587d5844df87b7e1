#include "core/vector/vector.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <limits>

#include "core/vector/plain_number.h"

namespace quadraft::vectors {
namespace {

constexpr bool IsDigit(char c) { return c >= '0' && c <= '9'; }

// Says whether a well-formed number, which is not zero, has a magnitude below one.
bool IsBelowOne(std::string_view number) {
  // No position in a text can make up for an exponent of this size.
  constexpr int64_t kExponentMax = 2 * kVectorTextBytesMax;
  const std::string_view digits = number.substr(0, number.find_first_of("eE"));
  int64_t exponent = 0;
  for (const char c : number.substr(digits.size())) {
    if (IsDigit(c)) exponent = std::min(kExponentMax, exponent * 10 + (c - '0'));
  }
  if (number.find('-', digits.size()) != std::string_view::npos) exponent = -exponent;
  const auto point = static_cast<int64_t>(std::min(digits.find('.'), digits.size()));
  const auto first = static_cast<int64_t>(digits.find_first_of("123456789"));
  return point - first + exponent <= 0;
}

class VectorParser {
 public:
  explicit VectorParser(std::string_view text) : text_(text) {}

  Status Parse(std::vector<float>* components) {
    if (!Take('[')) return Malformed("expected '['");
    do {
      if (components->size() == search::kDimensionsMax)
        return Malformed(StrCat("it has more than ", search::kDimensionsMax, " components"));
      if (const char* const fault = TakeNumber(&components->emplace_back()))
        return Malformed(fault);
    } while (Take(','));
    if (!Take(']')) return Malformed("expected ',' or ']'");
    SkipSpace();
    return at_ == text_.size() ? OkStatus() : Malformed("expected nothing after ']'");
  }

 private:
  char Peek(size_t ahead = 0) const {
    return at_ + ahead < text_.size() ? text_[at_ + ahead] : '\0';
  }

  void SkipSpace() {
    while (Peek() == ' ' || Peek() == '\n' || Peek() == '\t' || Peek() == '\r') ++at_;
  }

  bool Take(char wanted) {
    SkipSpace();
    if (Peek() != wanted) return false;
    ++at_;
    return true;
  }

  // Returns null, or else what is wrong at the current position.
  const char* TakeNumber(float* number) {
    SkipSpace();
    const size_t length = ReadPlainNumber(text_.substr(at_), number);
    at_ += length;
    return length > 0 ? nullptr : TakeAnyNumber(number);
  }

  const char* TakeAnyNumber(float* number) {
    // from_chars takes no plus sign, and it takes "inf" and "nan", which are no components.
    const size_t sign = Peek() == '-' || Peek() == '+' ? 1 : 0;
    if (!IsDigit(Peek(sign)) && (Peek(sign) != '.' || !IsDigit(Peek(sign + 1))))
      return "expected a finite decimal number";
    const char* const begin = text_.data() + at_ + (Peek() == '+' ? 1 : 0);
    const auto [end, error] = std::from_chars(begin, text_.data() + text_.size(), *number);
    if (error != std::errc()) {
      if (!IsBelowOne({begin, end})) return "the number is beyond 3.4e38, the largest float";
      *number = 0;
    }
    at_ = static_cast<size_t>(end - text_.data());
    return nullptr;
  }

  Status Malformed(std::string_view fault) const {
    return InvalidArgument("malformed vector at character ", at_ + 1, ": ", fault,
                           "; write a vector as [0.12, -0.5, 3e-2]");
  }

  const std::string_view text_;
  size_t at_ = 0;
};

// Component i goes to the partial sum i mod 8, and those are added as a fixed tree. So the compiler
// can use vector instructions without changing any result. Doubles hold the squares of all floats
// without overflow or underflow.
template <typename Term>
double SumInFixedOrder(std::span<const float> a, std::span<const float> b, Term term) {
  constexpr size_t kLanes = 8;
  std::array<double, kLanes> sums{};
  size_t i = 0;
  for (; i + kLanes <= a.size(); i += kLanes) {
    for (size_t lane = 0; lane < kLanes; ++lane) sums[lane] += term(a[i + lane], b[i + lane]);
  }
  for (; i < a.size(); ++i) sums[i % kLanes] += term(a[i], b[i]);
  return ((sums[0] + sums[1]) + (sums[2] + sums[3])) + ((sums[4] + sums[5]) + (sums[6] + sums[7]));
}

double Dot(std::span<const float> a, std::span<const float> b) {
  return SumInFixedOrder(a, b, [](double x, double y) { return x * y; });
}

}  // namespace

Status ParseVector(std::string_view text, std::vector<float>* components) {
  components->clear();
  if (text.size() > kVectorTextBytesMax) {
    return InvalidArgument("malformed vector at character ", kVectorTextBytesMax + 1,
                           ": it has more than ", kVectorTextBytesMax,
                           " bytes; write fewer digits");
  }
  return VectorParser(text).Parse(components);
}

bool ReadVector(const rdf::TermView& term, std::vector<float>* components) {
  return term.is_literal() && term.datatype == kVectorDatatype &&
         ParseVector(term.value, components).ok();
}

double Score(search::Metric metric, std::span<const float> a, std::span<const float> b) {
  constexpr double kNoScore = std::numeric_limits<double>::quiet_NaN();
  if (a.size() != b.size()) return kNoScore;
  if (metric == search::Metric::kDot) return Dot(a, b);
  if (metric == search::Metric::kEuclidean)
    return std::sqrt(SumInFixedOrder(a, b, [](double x, double y) { return (x - y) * (x - y); }));
  const double squares = Dot(a, a) * Dot(b, b);
  return squares == 0 ? kNoScore : std::clamp(Dot(a, b) / std::sqrt(squares), -1.0, 1.0);
}

}  // namespace quadraft::vectors
