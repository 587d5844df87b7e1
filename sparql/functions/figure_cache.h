// Keeps the geometries that one evaluation has used last, parsed and with all that was derived from
// them. A constant argument is used in every row, so it stays. So do the terms that a join comes
// back to, as far as there is room.
//
//   geo::Figure* const area = FigureCache::Of(env).Find(args[1]);
//   if (area == nullptr) return Value::Error();
#ifndef QUADRAFT_SPARQL_FUNCTIONS_FIGURE_CACHE_H_
#define QUADRAFT_SPARQL_FUNCTIONS_FIGURE_CACHE_H_

#include <array>
#include <cstdint>
#include <memory>
#include <string>

#include "core/geo/figure.h"
#include "sparql/functions/environment.h"

namespace quadraft::sparql {

class FigureCache final : public FunctionCache {
 public:
  static FigureCache& Of(EvaluationEnvironment& env);
  explicit FigureCache(EvaluationEnvironment* env);

  // Returns null if the value is not a well-formed geometry literal, or if a limit has ended the
  // query. The figure stays valid during the next call, so a function can have two.
  geo::Figure* Find(const Value& value);

 private:
  static constexpr size_t kSlots = 8;
  // Above this size, only the last two geometries are kept.
  static constexpr size_t kKeptBytesMax = 32U << 20;

  struct Slot {
    uint64_t last_use = 0;  // It is 0 in a free slot.
    TermId id;
    // These two identify a computed value, which has no id.
    geo::Format format = geo::Format::kWkt;
    std::string text;
    size_t bytes = 0;
    // A malformed literal has none.
    std::unique_ptr<geo::Figure> figure;
  };

  void Free(Slot* slot);
  Status Fill(Slot* slot, const Value& value, geo::Format format);

  EvaluationEnvironment* const env_;
  std::array<Slot, kSlots> slots_;
  uint64_t uses_ = 0;
  MemoryCharge charge_, kept_charge_;
  geo::KeptFigures kept_;
};

// Turns an error of core/geo into the error value. Any but InvalidArgument also ends the query.
Value GeoError(EvaluationEnvironment& env, const Status& status);
// Returns the literal of a geometry, in its notation.
Value ValueOfGeometry(EvaluationEnvironment& env, const geo::Geometry& geometry);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FUNCTIONS_FIGURE_CACHE_H_
