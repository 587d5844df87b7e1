#include "sparql/functions/decimal_text.h"

#include <openssl/bn.h>
#include <openssl/mem.h>

#include <algorithm>
#include <charconv>
#include <limits>
#include <utility>

#include "core/base/check.h"
#include "core/base/strings.h"
#include "sparql/functions/decimal.h"

namespace quadraft::sparql {
namespace {

// The factors of a product and the operands of a quotient are rounded to this many digits first,
// which bounds the quadratic work. That can change only the last digit of a result.
constexpr int64_t kOperandDigitsMax = 2 * kResultDigitsMax;
// A number that lies halfway between two doubles has fewer significant digits than this.
constexpr size_t kDoubleDecidingDigits = 800;

// The number `digits` * 10^`exponent`. After Trim, the digits neither begin nor end with a zero.
struct Scientific {
  bool negative = false;
  std::string digits;
  int64_t exponent = 0;

  int64_t size() const { return static_cast<int64_t>(digits.size()); }
  // A number that is not zero lies in [10^(magnitude - 1), 10^magnitude).
  int64_t magnitude() const { return size() + exponent; }
  int DigitAt(int64_t power) const {
    if (power < exponent || power >= magnitude()) return 0;
    return digits[static_cast<size_t>(magnitude() - 1 - power)] - '0';
  }

  void Trim() {
    const size_t last = digits.find_last_not_of('0');
    if (last == std::string::npos) {
      *this = {};
      return;
    }
    exponent += static_cast<int64_t>(digits.size() - last - 1);
    digits.erase(last + 1);
    digits.erase(0, digits.find_first_not_of('0'));
  }
};

Scientific ScientificOf(const DecimalText& text) {
  Scientific number{text.negative, StrCat(text.whole, text.fraction),
                    -static_cast<int64_t>(text.fraction.size())};
  number.Trim();
  return number;
}

std::string CanonicalTextOf(const Scientific& number) {
  std::string text = number.negative ? "-" : "";
  const auto whole = static_cast<size_t>(std::clamp<int64_t>(number.magnitude(), 0, number.size()));
  text.append(whole == 0 ? "0" : std::string_view(number.digits).substr(0, whole));
  if (number.exponent >= 0) return text.append(static_cast<size_t>(number.exponent), '0');
  text.push_back('.');
  text.append(static_cast<size_t>(std::max<int64_t>(-number.magnitude(), 0)), '0');
  return text.append(number.digits, whole);
}

// The number has digits below 10^`power`, and the last of them is not zero.
bool RoundsAwayFromZero(const Scientific& number, int64_t power, RoundingMode mode) {
  if (mode == RoundingMode::kTruncate) return false;
  if (mode == RoundingMode::kFloor) return number.negative;
  if (mode == RoundingMode::kCeiling) return !number.negative;
  const int first_dropped = number.DigitAt(power - 1);
  if (first_dropped != 5 || number.exponent < power - 1) return first_dropped >= 5;
  return mode == RoundingMode::kHalfEven ? number.DigitAt(power) % 2 != 0 : !number.negative;
}

// Rounds to a multiple of 10^`power`.
Scientific RoundedAt(Scientific number, int64_t power, RoundingMode mode) {
  if (number.digits.empty() || number.exponent >= power) return number;
  const bool away = RoundsAwayFromZero(number, power, mode);
  number.digits.resize(static_cast<size_t>(std::max<int64_t>(number.magnitude() - power, 0)));
  number.exponent = power;
  if (away) {
    number.digits.insert(0, 1, '0');  // This digit takes the last carry.
    size_t at = number.digits.size() - 1;
    for (; number.digits[at] == '9'; --at) number.digits[at] = '0';
    ++number.digits[at];
  }
  number.Trim();
  return number;
}

Scientific WithDigits(Scientific number, int64_t digits) {
  const int64_t power = number.magnitude() - digits;
  return RoundedAt(std::move(number), power, RoundingMode::kHalfEven);
}

std::optional<std::string> ResultText(Scientific number) {
  number = WithDigits(std::move(number), kResultDigitsMax);
  if (number.magnitude() > kResultExponentMax || number.magnitude() <= -kResultExponentMax) {
    return std::nullopt;
  }
  return CanonicalTextOf(number);
}

std::strong_ordering CompareSizes(const DecimalText& a, const DecimalText& b) {
  if (a.whole.size() != b.whole.size()) return a.whole.size() <=> b.whole.size();
  if (const int order = a.whole.compare(b.whole); order != 0) return order <=> 0;
  return a.fraction.compare(b.fraction) <=> 0;
}

// BoringSSL's functions on big numbers fail only if they get no memory.
bssl::UniquePtr<BIGNUM> BignumOf(const std::string& digits) {
  BIGNUM* number = nullptr;
  QR_CHECK(BN_dec2bn(&number, digits.empty() ? "0" : digits.c_str()) > 0);
  return bssl::UniquePtr<BIGNUM>(number);
}

std::string DigitsOfBignum(const BIGNUM* number) {
  const bssl::UniquePtr<char> digits(BN_bn2dec(number));
  QR_CHECK(digits != nullptr);
  return digits.get();
}

// Returns more than kResultDigitsMax digits of the quotient. If it goes on after those, one more
// digit stands for the rest, so that rounding does not take the result for a tie.
Scientific LongQuotient(const Scientific& a, const Scientific& b) {
  const int64_t shift = std::max<int64_t>(kResultDigitsMax + 2 + b.size() - a.size(), 0);
  const auto dividend = BignumOf(a.digits + std::string(static_cast<size_t>(shift), '0'));
  const auto quotient = BignumOf(""), rest = BignumOf("");
  const bssl::UniquePtr<BN_CTX> scratch(BN_CTX_new());
  QR_CHECK(scratch != nullptr && BN_div(quotient.get(), rest.get(), dividend.get(),
                                        BignumOf(b.digits).get(), scratch.get()) == 1);
  Scientific result{a.negative != b.negative, DigitsOfBignum(quotient.get()),
                    a.exponent - b.exponent - shift - 1};
  result.digits.push_back(BN_is_zero(rest.get()) == 1 ? '0' : '1');
  result.Trim();
  return result;
}

}  // namespace

std::optional<DecimalText> DecimalText::Parse(std::string_view text) {
  const bool minus = text.starts_with('-');
  if (minus || text.starts_with('+')) text.remove_prefix(1);
  const size_t point = std::min(text.find('.'), text.size());
  std::string_view whole = text.substr(0, point);
  std::string_view fraction = text.substr(std::min(point + 1, text.size()));
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  if (whole.empty() && fraction.empty()) return std::nullopt;
  if (!std::ranges::all_of(whole, is_digit) || !std::ranges::all_of(fraction, is_digit)) {
    return std::nullopt;
  }
  while (whole.starts_with('0')) whole.remove_prefix(1);
  while (fraction.ends_with('0')) fraction.remove_suffix(1);
  const DecimalText size{.whole = whole, .fraction = fraction};
  return minus ? size.Negated() : size;
}

std::string DecimalText::ToString() const {
  return StrCat(negative ? "-" : "", whole.empty() ? "0" : whole, fraction.empty() ? "" : ".",
                fraction);
}

double DecimalText::ToDouble() const {
  Scientific number = ScientificOf(*this);
  const int64_t magnitude = number.magnitude();
  if (number.digits.size() > kDoubleDecidingDigits) {
    number.digits.resize(kDoubleDecidingDigits);
    number.digits.push_back('1');  // This digit stands for the rest, which is not zero.
  }
  const std::string text = StrCat("0.", number.digits, "0e", magnitude);
  double size = 0;
  if (std::from_chars(text.data(), text.data() + text.size(), size).ec != std::errc()) {
    size = magnitude > 0 ? std::numeric_limits<double>::infinity() : 0;
  }
  return negative ? -size : size;
}

std::strong_ordering CompareTexts(const DecimalText& a, const DecimalText& b) {
  if (a.negative != b.negative) return b.negative <=> a.negative;
  return a.negative ? CompareSizes(b, a) : CompareSizes(a, b);
}

std::string RoundText(const DecimalText& number, int64_t places, RoundingMode mode) {
  return CanonicalTextOf(RoundedAt(ScientificOf(number), -places, mode));
}

// The sum is exact before it is rounded, so the difference of two close numbers loses nothing.
std::optional<std::string> AddTexts(const DecimalText& a, const DecimalText& b) {
  const bool a_is_larger = CompareSizes(a, b) >= 0;
  const Scientific larger = ScientificOf(a_is_larger ? a : b);
  const Scientific smaller = ScientificOf(a_is_larger ? b : a);
  const int sign = a.negative == b.negative ? 1 : -1;
  Scientific sum{larger.negative, "", std::min(larger.exponent, smaller.exponent)};
  int carry = 0;
  for (int64_t power = sum.exponent; power <= larger.magnitude(); ++power) {
    const int digit = larger.DigitAt(power) + sign * smaller.DigitAt(power) + carry;
    carry = digit < 0 ? -1 : digit / 10;
    sum.digits.push_back(static_cast<char>('0' + digit - 10 * carry));
  }
  std::reverse(sum.digits.begin(), sum.digits.end());
  sum.Trim();
  return ResultText(std::move(sum));
}

std::optional<std::string> MultiplyTexts(const DecimalText& a, const DecimalText& b) {
  const Scientific left = WithDigits(ScientificOf(a), kOperandDigitsMax);
  const Scientific right = WithDigits(ScientificOf(b), kOperandDigitsMax);
  const auto product = BignumOf("");
  const bssl::UniquePtr<BN_CTX> scratch(BN_CTX_new());
  QR_CHECK(scratch != nullptr && BN_mul(product.get(), BignumOf(left.digits).get(),
                                        BignumOf(right.digits).get(), scratch.get()) == 1);
  Scientific result{a.negative != b.negative, DigitsOfBignum(product.get()),
                    left.exponent + right.exponent};
  result.Trim();
  return ResultText(std::move(result));
}

std::optional<std::string> DivideTexts(const DecimalText& a, const DecimalText& b) {
  if (b.is_zero()) return std::nullopt;
  const Scientific quotient = LongQuotient(WithDigits(ScientificOf(a), kOperandDigitsMax),
                                           WithDigits(ScientificOf(b), kOperandDigitsMax));
  if (quotient.size() <= kResultDigitsMax) return ResultText(quotient);
  const int64_t digits =
      std::clamp(quotient.magnitude() + kDivisionDigits, kQuotientDigitsMin, kResultDigitsMax);
  return ResultText(WithDigits(quotient, digits));
}

}  // namespace quadraft::sparql
