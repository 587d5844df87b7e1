// The sort by prefixes against a stable sort by OrderCompare.
#include "sparql/exec/prefix_sort.h"

#include <algorithm>
#include <atomic>
#include <numeric>
#include <string>

#include "core/env/random.h"
#include "gtest/gtest.h"
#include "sparql/exec/row_sorter.h"
#include "sparql/testing/memory_view.h"

namespace quadraft::sparql {
namespace {

Value XsdValue(std::string_view text, std::string_view type) {
  return ValueFromTerm(rdf::Term::Literal(text, StrCat(rdf::kXsd, type)));
}

// Prefixes tell apart all values of the first kCommonShapes. The others are their edge cases.
constexpr uint64_t kCommonShapes = 5, kValueShapes = 17;

Value ValueOfShape(uint64_t shape, Random& random) {
  const uint64_t n = random.Below(40), m = random.Below(40);
  const std::string_view sign = random.OneIn(2) ? "-" : "";
  constexpr std::string_view kZones[] = {"", "Z", "+01:00", "-14:00"};
  constexpr std::string_view kDoubles[] = {"NaN", "INF", "-INF", "0", "-0", "0.5", "0.1", "1e20"};
  const std::string_view zone = kZones[random.Below(std::size(kZones))];
  switch (shape) {
    case 0:
      return Value::Iri(StrCat("http://www.department", n, ".example.org/people/student", m));
    case 1:
      return Value::LangString(StrCat(m % 2 == 0 ? "é" : "e", n, " of the list ", m), "en");
    case 2:
      return XsdValue(StrCat(sign, n, ".", m), "decimal");
    case 3:
      return XsdValue(StrCat(1950 + n, "-01-01T0", m % 3, ":00:00", zone), "dateTime");
    case 4:
      return n < 10 ? Value::Error() : Value::Boolean(m < 20);
    case 5:
      return XsdValue(kDoubles[n % std::size(kDoubles)], m < 20 ? "double" : "float");
    case 6:
      return XsdValue(StrCat(sign, "1000000000000000000", n), "integer");
    case 7:
      return XsdValue(StrCat(sign, n, std::string(20 * m, '0')), "integer");
    case 8:
      return XsdValue(StrCat(sign, "0.", std::string(20 * m, '0'), n), "decimal");
    case 9:
      return XsdValue(StrCat("1969-12-31T23:59:59.9999999", n, zone), "dateTime");
    case 10:
      return XsdValue(StrCat(sign, "9999999999", n, "-01-01", zone), "date");
    case 11:
      return Value::String(std::string(n % 11, '\0') + std::string(m % 3, 'a'));
    case 12:
      return Value::String(StrCat(std::string(9 * n, 'a'), m));
    case 13:
      return Value::LangString(StrCat(n), m < 20 ? "en" : "de");
    case 14:
      return Value::Blank(StrCat("b", n));
    case 15:
      return XsdValue(StrCat("P", n, "D"), m < 20 ? "dayTimeDuration" : "integer");
    default: {
      const rdf::Term iri = rdf::Term::Iri(StrCat("e:", n));
      return ValueFromTerm(rdf::Term::Triple(iri, iri, iri));
    }
  }
}

struct RowsToSort {
  std::vector<bool> descending;
  std::vector<Value> values;

  std::vector<uint32_t> Numbers() const {
    std::vector<uint32_t> rows(values.size() / descending.size());
    std::iota(rows.begin(), rows.end(), 0u);
    return rows;
  }

  std::vector<uint32_t> Expected() const {
    std::vector<uint32_t> rows = Numbers();
    std::stable_sort(rows.begin(), rows.end(), [this](uint32_t a, uint32_t b) {
      for (size_t k = 0, keys = descending.size(); k < keys; ++k) {
        const auto order = OrderCompare(values[a * keys + k], values[b * keys + k]);
        if (order != 0) return (order < 0) != descending[k];
      }
      return false;
    });
    return rows;
  }
};

RowsToSort CommonRows(size_t count) {
  Random random(1, "common");
  RowsToSort table{{false, true}, std::vector<Value>(2 * count)};
  for (Value& value : table.values) value = ValueOfShape(random.Below(kCommonShapes), random);
  return table;
}

Status RefuseToCompare(std::span<uint32_t> rows) {
  return Internal(rows.size(), " rows were left to the comparing sort");
}

// Notes the most helpers that are asked for, and cancels the query then if it is told to.
class AskedHelpers : public HelperThreads {
 public:
  size_t threads() const override { return 4; }
  void RunTogether(size_t helpers_max, absl::FunctionRef<void()> work) override {
    asked = std::max(asked, helpers_max);
    cancelled = cancels;
    work();
  }

  size_t asked = 0;
  bool cancels = false;
  std::atomic<bool> cancelled = false;
};

TEST(PrefixSortTest, ASorterGivesTheStableOrderOfOrderCompare) {
  for (uint64_t seed = 0; seed < 6 * kValueShapes; ++seed) {
    Random random(seed, "sort");
    RowsToSort table;
    for (uint64_t k = 0; k <= seed % 3; ++k) table.descending.push_back(random.OneIn(2));
    table.values.resize(table.descending.size() * (seed % 2 == 0 ? 1500 : random.Below(200)));
    const uint64_t shapes = seed < 2 * kValueShapes ? 1 : 1 + random.Below(kValueShapes);
    for (Value& value : table.values)
      value = ValueOfShape((seed + random.Below(shapes)) % kValueShapes, random);

    ExecContext context(MemoryView::Of({}), {.helpers = std::make_shared<NoHelperThreads>(3),
                                             .fast_paths = {.eager = random.OneIn(2)}});
    RowSorter sorter(&context, 1, {.descending = table.descending});
    Batch batch;
    batch.Reset(1);
    for (const uint32_t row : table.Numbers()) batch.columns[0].emplace_back(row);
    batch.rows = batch.columns[0].size();
    for (const Value& value : table.values) sorter.AddValue(value);
    ASSERT_TRUE(sorter.Append(batch).ok() && sorter.Finish().ok());
    std::vector<uint32_t> rows;
    do {
      batch.Reset(1);
      ASSERT_TRUE(sorter.Next(&batch).ok());
      for (const TermId id : batch.columns[0]) rows.push_back(static_cast<uint32_t>(id.value()));
    } while (batch.rows > 0);
    ASSERT_EQ(rows, table.Expected()) << "seed " << seed;
  }
}

TEST(PrefixSortTest, CommonValuesNeedNoComparingSortAndOnlyManyNeedHelpers) {
  for (const size_t count : {2000, 30'000}) {
    const RowsToSort table = CommonRows(count);
    const auto helpers = std::make_shared<AskedHelpers>();
    std::vector<uint32_t> rows = table.Numbers();
    ExecContext context(MemoryView::Of({}), {.helpers = helpers});
    EXPECT_EQ(SortByPrefixes({table.values, table.descending}, &context, RefuseToCompare, rows),
              OkStatus());
    EXPECT_EQ(rows, table.Expected());
    EXPECT_EQ(helpers->asked, count == 2000 ? 0u : 3u);
  }
}

TEST(PrefixSortTest, BuffersAreChargedAndRowsAreComparedIfTheyDoNotFit) {
  const RowsToSort table = CommonRows(10'000);
  for (const bool fits : {true, false}) {
    QueryProgress progress;
    QueryLimits limits;
    limits.memory_bytes_max = fits ? 1'000'000 : 100'000;
    limits.progress = &progress;
    ExecContext context(MemoryView::Of({}), limits);
    std::vector<uint32_t> rows = table.Numbers();
    EXPECT_EQ(SortByPrefixes({table.values, table.descending}, &context, RefuseToCompare, rows),
              fits ? OkStatus() : RefuseToCompare(rows));
    EXPECT_EQ(progress.memory_bytes_peak >= 20 * rows.size(), fits);
    EXPECT_EQ(context.used_bytes(), 0u);
  }
}

TEST(PrefixSortTest, ACancelIsFeltBeforeAndWhileTheWorkIsShared) {
  const RowsToSort table = CommonRows(30'000);
  for (const bool at_once : {true, false}) {
    const auto helpers = std::make_shared<AskedHelpers>();
    helpers->cancels = true;
    helpers->cancelled = at_once;
    ExecContext context(MemoryView::Of({}), {.cancelled = &helpers->cancelled, .helpers = helpers});
    std::vector<uint32_t> rows = table.Numbers();
    EXPECT_TRUE(absl::IsCancelled(
        SortByPrefixes({table.values, table.descending}, &context, RefuseToCompare, rows)));
    EXPECT_EQ(helpers->asked == 0, at_once);
  }
}

}  // namespace
}  // namespace quadraft::sparql
