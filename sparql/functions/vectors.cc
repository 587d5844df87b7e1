// The functions that compare two literals of the datatype qr:vector (docs/vector-search.md).
#include <cmath>
#include <cstring>
#include <vector>

#include "core/base/hash.h"
#include "core/vector/vector.h"
#include "sparql/functions/families.h"

namespace quadraft::sparql::functions {
namespace {

// Parsing a vector takes twenty times as long as comparing it, so an environment keeps recent
// ones. The vectors of the rows displace a constant once in so many rows.
constexpr size_t kVectorSlots = 32;
constexpr size_t kKeptVectorBytesMax = 128u << 10;

// A slot is the repeated call that parses a text. Its value has that text in `extra`, and the
// bytes of the components in `text`. Returns null if the environment has no more calls.
RepeatedCall* SlotOfVector(EvaluationEnvironment& env, const Value& literal) {
  const uint64_t hash = literal.id != kNoTerm ? literal.id.value() : Fingerprint64(literal.text);
  return env.CallOf(StrCat("vector ", hash % kVectorSlots));
}

void KeepVector(EvaluationEnvironment& env, const std::string& text, std::span<const float> parsed,
                RepeatedCall* slot) {
  const size_t bytes = text.size() + parsed.size_bytes();
  if (bytes > kKeptVectorBytesMax) return;
  if (bytes > slot->charge.bytes() &&
      !(env.context().HasRoomFor(bytes) && slot->charge.Set(bytes).ok())) {
    return;
  }
  slot->value.extra = text;
  slot->value.text.assign(reinterpret_cast<const char*>(parsed.data()), parsed.size_bytes());
  slot->known = true;
}

// Returns false unless the value is a well-formed vector.
bool ComponentsOf(EvaluationEnvironment& env, const Value& value, std::vector<float>* components) {
  if (value.kind != ValueKind::kOther || value.extra != vectors::kVectorDatatype) return false;
  RepeatedCall* const slot = SlotOfVector(env, value);
  if (slot != nullptr && slot->known && slot->value.extra == value.text) {
    components->resize(slot->value.text.size() / sizeof(float));
    std::memcpy(components->data(), slot->value.text.data(), slot->value.text.size());
    return true;
  }
  if (!vectors::ParseVector(value.text, components).ok()) return false;
  if (slot != nullptr) KeepVector(env, value.text, *components, slot);
  return true;
}

template <search::Metric kMetric>
Value CompareVectors(EvaluationEnvironment& env, FunctionArguments args) {
  std::vector<float> a, b;
  if (!ComponentsOf(env, args[0], &a) || !ComponentsOf(env, args[1], &b)) return Value::Error();
  const double score = vectors::Score(kMetric, a, b);
  return std::isnan(score) ? Value::Error() : Value::Double(score);
}

}  // namespace

std::span<const FunctionRow> VectorFunctions() {
  static constexpr FunctionRow kRows[] = {
      {"urn:quadraft:cosine", 2, 2, true, "17.6", CompareVectors<search::Metric::kCosine>},
      {"urn:quadraft:dot", 2, 2, true, "17.6", CompareVectors<search::Metric::kDot>},
      {"urn:quadraft:euclidean", 2, 2, true, "17.6", CompareVectors<search::Metric::kEuclidean>},
  };
  return kRows;
}

}  // namespace quadraft::sparql::functions
