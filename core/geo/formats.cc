#include "core/geo/formats.h"

#include <array>
#include <charconv>
#include <cmath>

#include "core/geo/budget.h"

namespace quadraft::geo {
namespace {

constexpr size_t kQuotedBytesMax = 16;
constexpr size_t kParsedPerCharge = 1024;

bool IsDigit(char c) { return c >= '0' && c <= '9'; }
bool IsLetter(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); }

}  // namespace

char Scanner::Peek() {
  for (; at_ < text_.size(); ++at_) {
    const char c = text_[at_];
    if (c != ' ' && c != '\t' && c != '\n' && c != '\r') return c;
  }
  return 0;
}

bool Scanner::Accept(char wanted) {
  if (Peek() != wanted) return false;
  ++at_;
  return true;
}

Status Scanner::Expect(char wanted) {
  return Accept(wanted) ? OkStatus() : Unexpected(StrCat("'", wanted, "'"));
}

std::string_view Scanner::Word() {
  Peek();
  const size_t begin = at_;
  while (at_ < text_.size() && IsLetter(text_[at_])) ++at_;
  return text_.substr(begin, at_ - begin);
}

bool Scanner::AtNumber() {
  const char c = Peek();
  return IsDigit(c) || c == '-' || c == '+' || c == '.';
}

StatusOr<double> Scanner::Number() {
  if (!AtNumber()) return Unexpected("a number");
  const char* const end = text_.data() + text_.size();
  const char* begin = text_.data() + at_;
  const bool negative = *begin == '-';
  if (negative || *begin == '+') ++begin;
  if (begin == end || (!IsDigit(*begin) && *begin != '.')) return Unexpected("a number");
  double number = 0;
  const auto [next, error] = std::from_chars(begin, end, number);
  if (error != std::errc() || number > kCoordinateMax) {
    return Unexpected("a number between -1e15 and 1e15");
  }
  if (next != end && (*next == '.' || *next == '-' || *next == '+')) return Unexpected("a number");
  at_ = static_cast<size_t>(next - text_.data());
  return negative ? -number : number;
}

Status Scanner::Unexpected(std::string_view expected) {
  if (AtEnd()) return InvalidArgument("found the end, expected ", expected);
  std::string found(rest().substr(0, kQuotedBytesMax));
  for (char& c : found) c = c >= ' ' && c <= '~' ? c : '?';
  return InvalidArgument("found \"", found, "\" at byte ", at_ + 1, ", expected ", expected);
}

// A vector that grows holds its old and its new array at once.
Status ChargeParsed(size_t count, size_t bytes_each) {
  if (count % kParsedPerCharge != 0) return OkStatus();
  QR_RETURN_IF_ERROR(Budget::Spend(kParsedPerCharge * bytes_each));
  return Budget::Reserve(2 * count * bytes_each);
}

Status SizeLimit::AddVertex() {
  QR_RETURN_IF_ERROR(ChargeParsed(++vertices_, sizeof(Position)));
  return CheckVertices(vertices_, kVerticesMax, "a geometry literal");
}

Status SizeLimit::AddMember(int depth) {
  if (depth > kNestingMax) {
    return InvalidArgument("more than ", kNestingMax, " collections lie inside each other");
  }
  if (++members_ <= kVerticesMax) return ChargeParsed(members_, sizeof(Shape));
  return ResourceExhausted("a geometry literal has more than ", kVerticesMax,
                           " members; divide it into parts");
}

Status AddPosition(std::span<const double> numbers, Shape* path, Geometry* geometry,
                   SizeLimit* limit) {
  if (numbers.size() < 2 || numbers.size() > 3) {
    return InvalidArgument("a position has ", numbers.size(), " numbers, expected 2 or 3");
  }
  geometry->has_z = geometry->has_z || numbers.size() == 3;
  path->positions.push_back({numbers[0], numbers[1], numbers.size() == 3 ? numbers[2] : 0});
  return limit->AddVertex();
}

void AppendNumber(std::string* out, double number) {
  if (number == 0) return out->push_back('0');
  const bool plain = std::fabs(number) >= 1e-9 && std::fabs(number) <= kCoordinateMax;
  std::array<char, 48> digits{};
  const auto result = std::to_chars(digits.begin(), digits.end(), number,
                                    plain ? std::chars_format::fixed : std::chars_format::general);
  out->append(digits.begin(), result.ptr);
}

void AppendPositions(std::string* out, const Shape& path, bool has_z, std::string_view within,
                     std::string_view between) {
  for (const Position& position : path.positions) {
    if (&position != path.positions.data()) out->append(between);
    AppendNumber(out, position.x);
    out->append(within);
    AppendNumber(out, position.y);
    if (!has_z) continue;
    out->append(within);
    AppendNumber(out, position.z);
  }
}

}  // namespace quadraft::geo
