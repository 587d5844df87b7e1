// Any bytes are tried as a vector. An accepted one must have the numbers that from_chars reads, and
// must survive printing. Its scores with its own reversal must lie within the bounds of its code.
#include "core/vector/code.h"
#include "core/vector/dot_products.h"
#include "core/vector/vector_testing.h"

namespace quadraft::vectors {
namespace {

void CheckBounds(const std::vector<float>& stored) {
  const std::vector<float> wanted(stored.rbegin(), stored.rend());
  std::string payload;
  AppendPayload(stored, &payload);
  const char* const code = CodeOf(payload.data());
  const WideCode wide = WideCodeOf(wanted);
  int32_t product = 0;
  DotProducts(wide.components, {&code, 1}, &product);
  for (const search::Metric metric : kAllMetrics) {
    if (metric == search::Metric::kCosine && wide.header.norm == 0) continue;
    const MeritRange range = EstimateMerit(metric, wide.header, HeaderOfCode(code), product);
    const double merit = MeritOf(metric, Score(metric, wanted, stored));
    QR_CHECK(std::abs(merit - range.estimate) <= range.margin);
  }
}

void CheckVector(std::string_view text) {
  std::vector<float> components, again;
  if (const Status status = ParseVector(text, &components); !status.ok()) {
    QR_CHECK(absl::IsInvalidArgument(status));
    return;
  }
  QR_CHECK(!components.empty() && components.size() <= search::kDimensionsMax);
  QR_CHECK(ParseVector(TextOfVector(components), &again).ok() && again == components);
  std::string_view rest = text;
  for (const float component : components) {
    rest.remove_prefix(rest.find_first_of("-.0123456789"));
    float expected = 0;
    const char* const end = std::from_chars(rest.data(), rest.data() + rest.size(), expected).ptr;
    QR_CHECK(component == expected);
    rest.remove_prefix(static_cast<size_t>(end - rest.data()));
  }
  CheckBounds(components);
}

}  // namespace
}  // namespace quadraft::vectors

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  quadraft::vectors::CheckVector({reinterpret_cast<const char*>(data), size});
  return 0;
}
