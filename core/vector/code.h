// The postings of a vector index, and the bounds on scores that follow from them.
//
// The code of a vector has its components scaled and rounded to integers. It gives the vector's
// direction up to a small angle. The payload of a posting is
//
//   | norm: double | inverse_code_norm: float | angle: float | one signed byte for each component |
//
// The angle between two vectors differs from that between their codes by at most the sum of their
// two small angles. That bounds their cosine, and with the norms it bounds the other two metrics.
// So one payload serves all metrics.
#ifndef QUADRAFT_CORE_VECTOR_CODE_H_
#define QUADRAFT_CORE_VECTOR_CODE_H_

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/bytes.h"
#include "core/search/definition.h"

namespace quadraft::vectors {

// This is part of each companion's fingerprint. Change it when the keys or payloads change.
inline constexpr std::string_view kPostingsVersion = "vector postings 1";

// The postings of this key are centroids. The id of each is the number of its list, from 1.
inline constexpr std::string_view kCentroidsKey = "c";
// The keys of literals are this one and all above it. It has the literals without a centroid.
inline constexpr std::string_view kUngroupedKey = "l";
// Returns the key of the literals whose nearest centroid has this number.
std::string KeyOfList(uint64_t number);

// All fields are zero for a zero vector.
struct CodeHeader {
  double norm = 0;
  float inverse_code_norm = 0;
  // The angle between the vector and its code is at most this, in radians.
  float angle = 0;
};
static_assert(sizeof(CodeHeader) == 16);

constexpr size_t PayloadBytes(size_t dimensions) { return sizeof(CodeHeader) + dimensions; }
inline const char* CodeOf(const char* payload) { return payload + sizeof(CodeHeader); }
inline CodeHeader HeaderOfCode(const char* code) {
  return LoadFixed<CodeHeader>(code - sizeof(CodeHeader));
}

void AppendPayload(std::span<const float> components, std::string* out);

// The wanted vector has a finer code, with up to 16 bits for each component.
struct WideCode {
  CodeHeader header;
  std::vector<int16_t> components;
};
WideCode WideCodeOf(std::span<const float> components);

// A merit orders scores so that higher is better under each metric. A lower merit always means a
// strictly worse score.
inline double MeritOf(search::Metric metric, double score) {
  return metric == search::Metric::kEuclidean ? -(score * score) : score;
}

struct MeritRange {
  double estimate = 0;
  // The merit of the true score differs from the estimate by at most this.
  double margin = 0;
};

// `product` is the dot product of the two codes.
inline MeritRange EstimateMerit(search::Metric metric, const CodeHeader& a, const CodeHeader& b,
                                int32_t product) {
  // These cover the rounding of the floats in the headers, and that of the sums of doubles.
  constexpr double kCosineSlack = 3e-7, kSumSlack = 1e-11;
  const double cosine = static_cast<double>(product) * a.inverse_code_norm * b.inverse_code_norm;
  const double sine = std::sqrt(std::max(0.0, 1 + 2 * kCosineSlack - cosine * cosine));
  // By Taylor's theorem, cos(x + angle) is within |angle sin x| + angle^2 / 2 of cos x.
  const double angle = static_cast<double>(a.angle) + b.angle;
  const double margin = angle * (sine + angle / 2) + kCosineSlack;
  if (metric == search::Metric::kCosine) return {cosine, margin};
  const double norms = a.norm * b.norm;
  if (metric == search::Metric::kDot) return {norms * cosine, norms * margin};
  const double squares = a.norm * a.norm + b.norm * b.norm;
  return {2 * norms * cosine - squares, 2 * norms * margin + kSumSlack * squares};
}

}  // namespace quadraft::vectors

#endif  // QUADRAFT_CORE_VECTOR_CODE_H_
