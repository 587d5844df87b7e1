// What every operator does around its own work.
#include "sparql/exec/operator.h"

#include <memory>
#include <utility>

#include "gtest/gtest.h"
#include "sparql/testing/memory_view.h"

namespace quadraft::sparql {
namespace {

class ClockThatCounts : public Clock {
 public:
  MonotonicTime Now() const override { return MonotonicTime(Duration(++looks)); }
  WallTime WallNow() const override { return {}; }
  mutable int64_t looks = 0;
};

std::vector<Var> Columns(size_t count) {
  std::vector<Var> vars(count);
  for (size_t i = 0; i < count; ++i) vars[i].index = static_cast<uint32_t>(i);
  return vars;
}

// Hands on what its child has made, or makes one batch of as many columns as it was given.
// Remembers how often the clock had been asked when its own work was done.
class Relay : public Operator {
 public:
  Relay(ExecContext* context, size_t columns, const ClockThatCounts* clock,
        std::unique_ptr<Relay> child)
      : Operator(context, Columns(columns)), clock_(clock), child_(std::move(child)) {}

  int64_t looks_when_done() const { return looks_when_done_; }
  int levels_without_look() const { return levels_without_look_; }

 protected:
  Status Produce(Batch* out) override {
    if (child_ == nullptr) {
      for (auto& column : out->columns) column.assign(kBatchRows, TermId(1));
      out->rows = kBatchRows;
    } else {
      QR_RETURN_IF_ERROR(child_->Next(out).status());
      levels_without_look_ =
          child_->levels_without_look() + (clock_->looks == child_->looks_when_done() ? 1 : 0);
    }
    looks_when_done_ = clock_->looks;
    return OkStatus();
  }

 private:
  const ClockThatCounts* const clock_;
  const std::unique_ptr<Relay> child_;
  int64_t looks_when_done_ = 0;
  int levels_without_look_ = 0;
};

TEST(OperatorTest, TheClockIsAskedAfterEachWideBatch) {
  ClockThatCounts clock;
  QueryLimits limits;
  limits.clock = &clock;
  limits.deadline = MonotonicTime(Duration(1'000'000));
  ExecContext context(MemoryView::Of({}), limits);
  constexpr size_t kWide = kWorkPerLook / (kBatchRows * sizeof(TermId));
  std::unique_ptr<Relay> top;
  for (int level = 0; level < 100; ++level)
    top = std::make_unique<Relay>(&context, kWide, &clock, std::move(top));
  Batch batch;
  ASSERT_EQ(*top->Next(&batch), kBatchRows);
  EXPECT_EQ(top->levels_without_look(), 0);

  // On the way up, a deadline that passes half way is felt there.
  limits.deadline = MonotonicTime(Duration(clock.looks + 150));
  ExecContext late(MemoryView::Of({}), limits);
  top = nullptr;
  for (int level = 0; level < 100; ++level)
    top = std::make_unique<Relay>(&late, kWide, &clock, std::move(top));
  EXPECT_TRUE(absl::IsDeadlineExceeded(top->Next(&batch).status()));
  top = nullptr;  // The operators must end before `late` does.
}

}  // namespace
}  // namespace quadraft::sparql
