#include "core/vector/code.h"

#include <limits>

namespace quadraft::vectors {
namespace {

// Scales the components so that the largest magnitude is `levels`, and rounds them into `code`.
template <typename Integer>
CodeHeader Quantize(std::span<const float> components, int32_t levels, Integer* code) {
  float largest = 0;
  for (const float component : components) largest = std::max(largest, std::abs(component));
  if (largest == 0) return {};
  // Adding and subtracting this rounds a small double to the nearest integer.
  constexpr double kRounder = 0x1.8p52;
  const double scale = levels / static_cast<double>(largest);
  double squares = 0, code_squares = 0, error_squares = 0;
  for (const float component : components) {
    const double scaled = component * scale;
    const double rounded = (scaled + kRounder) - kRounder;
    *code++ = static_cast<Integer>(static_cast<int32_t>(rounded));
    squares += scaled * scaled;
    code_squares += rounded * rounded;
    error_squares += (scaled - rounded) * (scaled - rounded);
  }
  // The sine of the angle is at most the norm of the error over that of the vector, which is below
  // 0.26. The tangent is an upper bound of the angle, and the slack covers its own rounding.
  constexpr double kRelativeSlack = 1e-6, kAbsoluteSlack = 1e-12;
  const double tangent = std::sqrt(error_squares / (squares - error_squares));
  return {.norm = std::sqrt(squares) / scale,
          .inverse_code_norm = static_cast<float>(1 / std::sqrt(code_squares)),
          .angle = static_cast<float>(tangent * (1 + kRelativeSlack) + kAbsoluteSlack)};
}

}  // namespace

std::string KeyOfList(uint64_t number) {
  std::string key(kUngroupedKey);
  key.push_back(static_cast<char>(number >> 8));
  key.push_back(static_cast<char>(number));
  return key;
}

void AppendPayload(std::span<const float> components, std::string* out) {
  const size_t begin = out->size();
  out->resize(begin + PayloadBytes(components.size()));
  char* const payload = out->data() + begin;
  const CodeHeader header =
      Quantize(components, std::numeric_limits<int8_t>::max(), payload + sizeof(CodeHeader));
  std::memcpy(payload, &header, sizeof(header));
}

WideCode WideCodeOf(std::span<const float> components) {
  // DotProducts needs the sum of the magnitudes to stay within this.
  constexpr size_t kMagnitudesMax = (size_t{1} << 24) - 1;
  const size_t levels =
      std::min<size_t>(std::numeric_limits<int16_t>::max(), kMagnitudesMax / components.size());
  WideCode code{.components = std::vector<int16_t>(components.size())};
  code.header = Quantize(components, static_cast<int32_t>(levels), code.components.data());
  return code;
}

}  // namespace quadraft::vectors
