// Finds the rows that cannot be among the first of an ORDER BY with LIMIT whose first key is a
// variable. It reads the key's terms in batches, and compares IRIs, blank nodes, strings and
// xsd:dateTime values where they lie, so that a Value is built only for the few rows that remain.
// Without a limit, it only reads the terms.
//
//   texts.Reset(batch);
//   QR_ASSIGN_OR_RETURN(const size_t end, texts.Judge(row, sorter.last_wanted()));
//   for (; row < end; ++row) if (!texts.IsLate(row)) ...
#ifndef QUADRAFT_SPARQL_EXEC_TOP_TEXTS_H_
#define QUADRAFT_SPARQL_EXEC_TOP_TEXTS_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "sparql/exec/term_column.h"
#include "sparql/functions/value.h"

namespace quadraft::sparql {

class TopTexts {
 public:
  static constexpr uint64_t kNoLimit = UINT64_MAX;

  TopTexts(ExecContext* context, size_t column, bool descending, uint64_t limit)
      : context_(context),
        column_(column),
        descending_(descending),
        limit_(limit),
        terms_(context, 1) {}

  // Makes rows with the same ids in `columns` count once toward the limit.
  void LimitDistinctRows(const std::vector<size_t>& columns) { distinct_ = columns; }

  // The batch must not change while its rows are judged.
  void Reset(const Batch& batch);
  // Judges the rows from `first` on, as far as one batch of terms goes, and returns where they end.
  // `last_wanted` is a value such that the rows before this batch fill the limit up to it.
  StatusOr<size_t> Judge(size_t first, const std::optional<Value>& last_wanted);

  // The following take a row that the last call of Judge covered.
  // Returns true if at least `limit` rows come strictly before this one.
  bool IsLate(size_t row) const { return late_[row] != 0; }
  // Returns false if the key is unbound or inline, and so was not read.
  bool HasTerm(size_t row) const { return ids_[row] != kNoTerm; }
  Value ValueOf(size_t row) const;

 private:
  // These are the classes of OrderCompare in their order. A kUnranked term needs a Value.
  enum class Rank : uint8_t { kUnranked, kBlank, kIri, kTime, kString, kLangString };
  struct Key {
    rdf::TermView term;
    Rank rank = Rank::kUnranked;
    int64_t nanoseconds = 0;  // Only a kTime has them.
  };

  static void SetRank(TermId id, Key* key);
  static Key KeyOfValue(const Value& value);
  bool Before(const Key& a, const Key& b) const;
  Status CompareCandidates();

  ExecContext* const context_;
  const size_t column_;
  const bool descending_;
  const uint64_t limit_;
  std::optional<std::vector<size_t>> distinct_;
  const Batch* batch_ = nullptr;
  TermColumn terms_;
  // These three are indexed by row.
  std::vector<TermId> ids_;
  std::vector<Key> keys_;
  std::vector<uint8_t> late_;
  // The rows with a rank that may be among the first, and those that count toward the limit.
  std::vector<uint32_t> candidates_, counted_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_EXEC_TOP_TEXTS_H_
