#include "sparql/functions/registry.h"

#include <algorithm>
#include <array>

#include "core/base/check.h"
#include "sparql/functions/families.h"

namespace quadraft::sparql {

namespace {

// The functional forms of section 17.4.1, which expression.cc evaluates.
std::span<const FunctionRow> SpecialForms() {
  static constexpr FunctionRow kRows[] = {
      {"BOUND", 1, 1, true, "17.4.1.1", nullptr},
      {"IF", 3, 3, true, "17.4.1.2", nullptr},
      {"COALESCE", 0, kAnyArity, true, "17.4.1.3", nullptr},
      {"SAMETERM", 2, 2, true, "17.4.1.8", nullptr},
  };
  return kRows;
}

constexpr std::array kFamilies = {
    SpecialForms,
    functions::TermFunctions,
    functions::TripleFunctions,
    functions::StringFunctions,
    functions::RegexFunctions,
    functions::NumericFunctions,
    functions::DateFunctions,
    functions::HashFunctions,
    functions::TextFunctions,
    functions::CastFunctions,
    functions::VectorFunctions,
    functions::GeoFunctions,
    functions::XpathStringFunctions,
    functions::XpathNumberFunctions,
    functions::XpathDateFunctions,
    functions::XpathMathFunctions,
    functions::PlacementFunctions,
    functions::WellFormedFunctions,
    functions::WikibaseFunctions,
};

// The rows of all families, with a hash table over their names that uses linear probing.
class FunctionIndex {
 public:
  // The first call builds the index, so no constructor runs before main.
  static const FunctionIndex& Get() {
    static const FunctionIndex kIndex;
    return kIndex;
  }

  std::span<const FunctionRow> rows() const { return {rows_.data(), size_}; }
  const FunctionRow* Find(std::string_view name) const { return slots_[SlotOf(name)]; }

 private:
  static constexpr size_t kFunctionsMax = 512;
  static constexpr size_t kSlots = 2 * kFunctionsMax;
  // IRIs share their beginning, so only the end of a name is hashed.
  static constexpr size_t kHashedBytes = 3;

  FunctionIndex() {
    for (const auto family : kFamilies) {
      for (const FunctionRow& row : family()) {
        const size_t slot = SlotOf(row.name);
        QR_CHECK(slots_[slot] == nullptr) << "two rows have the name " << row.name;
        QR_CHECK(size_ < kFunctionsMax) << "raise kFunctionsMax";
        rows_[size_] = row;
        slots_[slot] = &rows_[size_++];
      }
    }
  }

  // Returns the slot that holds `name`, or else the empty slot where it belongs.
  size_t SlotOf(std::string_view name) const {
    size_t hash = name.size();
    for (const char c : name.substr(name.size() - std::min(name.size(), kHashedBytes))) {
      hash = hash * 31 + static_cast<unsigned char>(c);
    }
    size_t slot = hash % kSlots;
    while (slots_[slot] != nullptr && slots_[slot]->name != name) slot = (slot + 1) % kSlots;
    return slot;
  }

  std::array<FunctionRow, kFunctionsMax> rows_{};
  size_t size_ = 0;
  std::array<const FunctionRow*, kSlots> slots_{};
};

}  // namespace

std::span<const FunctionRow> FunctionTable() { return FunctionIndex::Get().rows(); }

const FunctionRow* FindFunction(std::string_view name) { return FunctionIndex::Get().Find(name); }

StatusOr<const FunctionRow*> ResolveFunction(std::string_view name, size_t arguments) {
  std::string key(name);
  if (key.find(':') == std::string::npos) {
    for (char& c : key) c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 32) : c;
  }
  const FunctionRow* const row = FindFunction(key);
  if (row == nullptr) return Unimplemented("the function ", name, " is not supported");
  const int count = static_cast<int>(arguments);
  if (count < row->arity_min || (row->arity_max != kAnyArity && count > row->arity_max)) {
    return InvalidArgument(name, " called with ", count, " arguments");
  }
  return row;
}

}  // namespace quadraft::sparql
