// What the evaluation of an expression may see besides its arguments: the query's terms, clock and draws, caches, and where
// errors of the store go.
//
//   EvaluationEnvironment env(&context);
//   const Value& v = env.ValueOf(id);      // Cached; good until the next ValueOf.
//   if (!env.CountWork(text.size())) return Value::Error();   // Before each part of long work: the query may have to stop.
//   env.NewSolution();                     // BNODE("x") gives a new blank node for each solution.
//   QR_RETURN_IF_ERROR(env.status());      // After each batch: a failed look-up or an unsupported feature.
//
// An expression error is a value; what stops the query (DataLoss, Unimplemented, its deadline) is kept in status() and the first
// one stays. From then on nothing is looked up or called any more, so that what is left of a batch is over at once.
#ifndef QUADRAFT_SPARQL_FUNCTIONS_ENVIRONMENT_H_
#define QUADRAFT_SPARQL_FUNCTIONS_ENVIRONMENT_H_

#include <array>
#include <memory>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "sparql/exec/context.h"
#include "sparql/functions/value.h"

namespace re2 {
class RE2;
}

namespace quadraft::sparql {

inline constexpr size_t kValueCacheSlots = 1u << 14;
inline constexpr size_t kRegexCacheMax = 256;            // Compiled patterns kept per expression.
inline constexpr size_t kRegexBytesMax = 8u << 20;       // RE2's memory for one pattern.
inline constexpr size_t kLongValuesKept = 4;             // Too long for the cache, but the conditions of one row all ask for them.
inline constexpr size_t kCallWork = 64;                  // What a call counts for besides its texts.
inline constexpr size_t kRepeatedCallsMax = 4096;
inline constexpr size_t kStringBytesMax = 64u << 20;     // Of one string that a function makes.
inline constexpr size_t kArgumentBytesMax = 4 * kStringBytesMax;  // Of all arguments of one call.

inline size_t HeapBytes(const Value& value) { return HeapBytes(value.text) + HeapBytes(value.extra); }

// A function call that a query has in several places, or that no row changes: its value is made once for the same terms.
struct RepeatedCall {
  explicit RepeatedCall(ExecContext* context) : charge(context) {}

  size_t places = 0;         // In the query's expressions.
  bool known = false;        // `value` is the one for `terms`.
  std::vector<TermId> terms;  // Of its variables.
  Value value;
  MemoryCharge charge;       // Of a long value.
};

// What a family of functions keeps between its calls. It must be possible to make it again.
class FunctionCache {
 public:
  virtual ~FunctionCache() = default;
};

class EvaluationEnvironment {
 public:
  explicit EvaluationEnvironment(ExecContext* context);
  ~EvaluationEnvironment();

  ExecContext& context() { return *context_; }
  const Status& status() const { return status_; }
  // Keeps the first error; returns the error value.
  Value Fail(Status status);

  // False, and the query ends with ResourceExhausted, when a function makes or takes more than `bytes_max`.
  bool MayHold(size_t bytes, size_t bytes_max = kStringBytesMax);
  // False: the query has to stop, and status() says why. Work is what ExecContext::CountWork takes.
  bool CountWork(size_t work) {
    Status status = context_->CountWork(work);
    if (status.ok()) return true;
    Fail(std::move(status));
    return false;
  }

  // The value behind an id; kError for kNoTerm. One that IsLong is good until kLongValuesKept others were asked for.
  const Value& ValueOf(TermId id);
  static bool IsLong(const Value& value) { return HeapBytes(value) > kCachedValueBytesMax; }
  // The id of a value; kNoTerm for kError.
  TermId IdOf(const Value& value);

  void NewSolution() { blank_labels_.clear(); }
  // The blank node of BNODE(name) within the current solution.
  std::string BlankLabelFor(const std::string& name);

  // The compiled XPath pattern, or null when the pattern or the flags are invalid (an expression error), or when RE2 lacks
  // the feature (status() is then Unimplemented).
  const re2::RE2* Regex(const std::string& pattern, const std::string& flags);
  // Why Regex would have no such pattern, for those that stand in the query's text.
  Status CheckRegex(const std::string& pattern, const std::string& flags);

  // The call of this shape, the same for each place that has it; null beyond kRepeatedCallsMax.
  RepeatedCall* CallOf(const std::string& shape);

  // This is null until figure_cache.h puts the parsed geometries there.
  std::unique_ptr<FunctionCache>& figure_cache() { return figure_cache_; }

  // Between two batches: forgets values that can be made again.
  void DropCaches();

 private:
  struct LongValue {
    TermId id;
    uint64_t last_use = 0;
    Value value;
  };
  const Value& KeepLong(TermId id, Value value);
  StatusOr<std::unique_ptr<re2::RE2>> Compile(const std::string& pattern, const std::string& flags);

  ExecContext* const context_;
  Status status_;
  CountedCache<Value> cache_;
  std::array<LongValue, kLongValuesKept> long_values_;
  uint64_t long_uses_ = 0;
  MemoryCharge long_charge_;
  MemoryCharge regex_charge_;
  absl::flat_hash_map<std::string, std::unique_ptr<RepeatedCall>> calls_;  // By shape; never iterated.
  absl::flat_hash_map<std::string, std::string> blank_labels_;
  absl::flat_hash_map<std::string, std::unique_ptr<re2::RE2>> regexes_;
  std::unique_ptr<FunctionCache> figure_cache_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FUNCTIONS_ENVIRONMENT_H_
