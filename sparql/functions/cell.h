// A value in the form that column programs work on (column_program.h). Unlike a Value, a cell owns
// no memory and is copied as four words. It holds the common kinds of values, and stands for any
// other as kUnknown, which sends its row to the general evaluator.
//
//   const Cell sum = CellArithmetic(ExpressionKind::kAdd, CellOfInline(id), IntegerCell(1));
//   if (sum.kind != CellKind::kUnknown) Use(ValueOfCell(sum));
//
// Every function here gives the result of its counterpart in value.h or arithmetic.h, or kUnknown.
#ifndef QUADRAFT_SPARQL_FUNCTIONS_CELL_H_
#define QUADRAFT_SPARQL_FUNCTIONS_CELL_H_

#include <array>
#include <bit>
#include <cstdint>
#include <string_view>

#include "core/rdf/term_view.h"
#include "sparql/algebra/algebra.h"
#include "sparql/functions/value.h"
#include "store/read/term_id.h"

namespace quadraft::sparql {

enum class CellKind : uint8_t {
  kUnknown,
  kError,
  kInteger,
  kDecimal,  // The value is `number` divided by ten to the power of `scale`.
  kFloat,    // It is held as the double of the same value.
  kDouble,
  kBoolean,
  kDate,       // An xsd:date without a time zone, in days since 1970.
  kZonedDate,  // The same with a time zone.
  kLocalTime,  // An xsd:dateTime without a time zone, in nanoseconds since 1970.
  kZonedTime,  // The same with a time zone.
  kName,       // An IRI or a blank node whose text was not read.
  kIri,
  kString,
  kLangString,
};

inline constexpr uint8_t kCellScaleMax = 18;
// A longer text is left to the general evaluator, which counts its memory and its work.
inline constexpr size_t kCellTextBytesMax = 4096;

inline constexpr auto kPowersOfTen = [] {
  std::array<int64_t, kCellScaleMax + 1> powers{1};
  for (size_t i = 1; i < powers.size(); ++i) powers[i] = 10 * powers[i - 1];
  return powers;
}();

struct Cell {
  CellKind kind = CellKind::kUnknown;
  uint8_t scale = 0;
  uint16_t text_size = 0;
  uint32_t tag_size = 0;  // A time or a date has the bits of its zone_minutes() here.
  int64_t number = 0;     // A double has its bits here, and a kLangString the address of its tag.
  const char* text_data = nullptr;
  // This is the term's id if the cell was read from one. A computed value is spelled canonically.
  TermId id;

  bool is_exact() const { return kind == CellKind::kInteger || kind == CellKind::kDecimal; }
  bool is_floating() const { return kind == CellKind::kFloat || kind == CellKind::kDouble; }
  bool is_numeric() const { return is_exact() || is_floating(); }
  bool is_name() const { return kind == CellKind::kName || kind == CellKind::kIri; }
  bool is_string() const { return kind >= CellKind::kString; }
  bool has_text() const { return kind >= CellKind::kIri; }
  bool is_time() const { return kind == CellKind::kLocalTime || kind == CellKind::kZonedTime; }
  bool is_date() const { return kind == CellKind::kDate || kind == CellKind::kZonedDate; }
  int32_t zone_minutes() const { return static_cast<int32_t>(tag_size); }
  double floating() const { return std::bit_cast<double>(number); }
  Decimal decimal() const { return Decimal::Normalized(number, scale); }
  std::string_view text() const { return {text_data, text_size}; }
  std::string_view tag() const { return {std::bit_cast<const char*>(number), tag_size}; }
};

constexpr Cell ErrorCell() { return {.kind = CellKind::kError}; }
constexpr Cell BooleanCell(bool truth) { return {.kind = CellKind::kBoolean, .number = truth}; }
constexpr Cell IntegerCell(int64_t value) { return {.kind = CellKind::kInteger, .number = value}; }
constexpr Cell DoubleCell(double value) {
  return {.kind = CellKind::kDouble, .number = std::bit_cast<int64_t>(value)};
}
constexpr Cell FloatCell(float value) {
  return {.kind = CellKind::kFloat, .number = std::bit_cast<int64_t>(double{value})};
}
// Returns a plain string, or one with the language of `like`. The text is at most as long as a
// cell's.
inline Cell StringCell(std::string_view text, Cell like = {.kind = CellKind::kString}) {
  like.text_data = text.data();
  like.text_size = static_cast<uint16_t>(text.size());
  like.id = TermId();
  return like;
}

// Returns the cell of an id without reading a term. Strings and stored literals are kUnknown.
inline Cell CellOfInline(TermId id) {
  const auto bits = static_cast<int64_t>(store::IdValueOf(id));
  switch (store::TagOf(id)) {
    case store::IdTag::kInteger:
      return {.kind = CellKind::kInteger, .number = bits - store::kInlineBias, .id = id};
    case store::IdTag::kDecimal:
      return {.kind = CellKind::kDecimal,
              .scale = static_cast<uint8_t>(bits >> store::kInlineDecimalBits),
              .number = bits % (2 * store::kInlineDecimalBias) - store::kInlineDecimalBias,
              .id = id};
    case store::IdTag::kDouble:
      return {.kind = CellKind::kDouble, .number = static_cast<int64_t>(id.value() << 4), .id = id};
    case store::IdTag::kBoolean:
      return {.kind = CellKind::kBoolean, .number = bits, .id = id};
    case store::IdTag::kDate:
      return {.kind = CellKind::kDate, .number = bits - store::kInlineBias, .id = id};
    case store::IdTag::kIri:
    case store::IdTag::kBlank:
      return {.kind = CellKind::kName, .id = id};
    default:
      return id == store::kNoTerm ? ErrorCell() : Cell();
  }
}
// The cells of these two point into the texts of their arguments.
Cell CellOfTerm(const rdf::TermView& term, TermId id);
Cell CellOfValue(const Value& value);
// The cell is a computed one: it has no id, and is not kUnknown.
Value ValueOfCell(const Cell& cell);
// Returns the id of a computed boolean, integer, decimal or string if it needs no dictionary, or
// kNoTerm.
TermId InlineIdOfCell(const Cell& cell);
// Returns the double that is nearest to a numeric cell.
double DoubleOfCell(const Cell& cell);

// These return a boolean, an error or kUnknown. `comparison` is kEqual up to kGreaterEqual.
Cell TruthOfCell(const Cell& cell);
Cell CompareOtherCells(ExpressionKind comparison, const Cell& a, const Cell& b);

template <typename T>
bool Compares(ExpressionKind comparison, const T& a, const T& b) {
  switch (comparison) {
    case ExpressionKind::kEqual:
      return a == b;
    case ExpressionKind::kNotEqual:
      return a != b;
    case ExpressionKind::kLess:
      return a < b;
    case ExpressionKind::kGreater:
      return a > b;
    case ExpressionKind::kLessEqual:
      return a <= b;
    default:
      return a >= b;
  }
}

inline Cell CompareCells(ExpressionKind comparison, const Cell& a, const Cell& b) {
  if (!a.is_exact() || !b.is_exact()) return CompareOtherCells(comparison, a, b);
  return BooleanCell(Compares(comparison, Int128{a.number} * kPowersOfTen[b.scale],
                              Int128{b.number} * kPowersOfTen[a.scale]));
}

Cell OtherCellArithmetic(ExpressionKind operation, const Cell& a, const Cell& b);

// `operation` is kAdd up to kDivide.
inline Cell CellArithmetic(ExpressionKind operation, const Cell& a, const Cell& b) {
  if (!a.is_exact() || !b.is_exact() || operation == ExpressionKind::kDivide)
    return OtherCellArithmetic(operation, a, b);
  Cell result{.kind = a.kind == b.kind ? a.kind : CellKind::kDecimal};
  Int128 exact = 0;
  if (operation == ExpressionKind::kMultiply) {
    result.scale = static_cast<uint8_t>(a.scale + b.scale);
    exact = Int128{a.number} * b.number;
  } else {
    result.scale = a.scale > b.scale ? a.scale : b.scale;
    const Int128 left = Int128{a.number} * kPowersOfTen[result.scale - a.scale];
    const Int128 right = Int128{b.number} * kPowersOfTen[result.scale - b.scale];
    exact = operation == ExpressionKind::kAdd ? left + right : left - right;
  }
  result.number = static_cast<int64_t>(exact);
  if (result.number != exact || result.scale > kCellScaleMax) result = Cell();
  return result;
}

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FUNCTIONS_CELL_H_
