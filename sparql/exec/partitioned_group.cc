#include "sparql/exec/partitioned_group.h"

#include <algorithm>
#include <array>
#include <bit>
#include <bitset>
#include <numeric>
#include <span>
#include <utility>

#include "sparql/algebra/aggregates.h"
#include "sparql/exec/group_table.h"
#include "sparql/exec/shared_work.h"
#include "sparql/planner/variables.h"

namespace quadraft::sparql {
namespace {

// A plan that expects fewer rows is left to the serial operator.
constexpr double kPartitionedRowsMin = 4000;
// Grouping a row costs as much as so many rows of ids (ThreadsFor).
constexpr size_t kIdsPerGroupedRow = 2;
// The table of so many rows stays in the processor's cache.
constexpr size_t kRowsPerPartition = 16'384;
constexpr size_t kPartitionsPerThread = 4, kGroupPartitionsMax = 64;
// With fewer groups among the first rows, one thread groups about as fast as it could hand them on.
// Aggregates that do not merge keep every value, so they need only enough groups to divide.
constexpr size_t kSampledGroupRows = 16'384, kSampledGroupsMin = 2048, kSampledCostlyGroupsMin = 4;
// A chunk takes this much besides its ids.
constexpr size_t kChunkOverheadBytes = 512, kChunkBytesPerRow = sizeof(uint16_t) + sizeof(uint8_t);

}  // namespace

// One batch of the input. Divide sorts its rows stably by partition.
struct PartitionedGroupOperator::Chunk {
  // Appends the rows of a partition. Returns false instead if the batch has no room for them.
  bool AppendTo(size_t partition, Batch* to) const {
    const size_t first = begins[partition], end = begins[partition + 1];
    if (to->rows + (end - first) > kBatchRows) return false;
    for (size_t c = 0; c < to->columns.size(); ++c) {
      const TermId* const ids = batch.columns[c].data();
      to->columns[c].insert(to->columns[c].end(), ids + first, ids + end);
    }
    to->rows += end - first;
    return true;
  }

  // Marks the rows of a partition that got a new number, and counts them in *groups. `numbers` has
  // the group of each row, and the result points behind the last.
  const uint32_t* Mark(size_t partition, const uint32_t* numbers, size_t* groups) {
    size_t known = *groups;
    for (uint8_t& mark :
         std::span(marks.data() + begins[partition], marks.data() + begins[partition + 1])) {
      const size_t fresh = *numbers++ == known ? 1 : 0;
      mark = static_cast<uint8_t>(fresh * (partition + 1));
      known += fresh;
    }
    *groups = known;
    return numbers;
  }

  Batch batch;
  size_t bytes = 0;
  // This says where each row has gone. It is empty before Divide.
  std::vector<uint16_t> places;
  // The rows of partition p have the places from begins[p] up to begins[p + 1].
  std::array<uint16_t, kGroupPartitionsMax + 1> begins{};
  // For each place, this is one more than its partition if the row begins a group, or else zero.
  std::vector<uint8_t> marks;
};

struct PartitionedGroupOperator::Partition {
  // It holds the terms and the charge of `groups` until they are handed to the query.
  std::unique_ptr<ExecContext> context;
  // It has all groups, however many.
  Batch groups;
  size_t next_group = 0;
};

// Yields the rows that were kept, in their first order, and then the rest of the input.
class PartitionedGroupOperator::Replay : public Operator {
 public:
  Replay(ExecContext* context, PartitionedGroupOperator* owner)
      : Operator(context, owner->input_vars_), owner_(owner), rest_(std::move(owner->child_)) {}

 protected:
  Status Produce(Batch* out) override {
    if (next_ == owner_->chunks_.size())
      return rest_ == nullptr ? OkStatus() : rest_->Next(out).status();
    Chunk chunk = std::move(owner_->chunks_[next_++]);
    out->rows = chunk.batch.rows;
    if (chunk.places.empty()) out->columns.swap(chunk.batch.columns);
    for (size_t c = 0; c < out->columns.size(); ++c) {
      for (const uint16_t place : chunk.places)
        out->columns[c].push_back(chunk.batch.columns[c][place]);
    }
    return owner_->charge_.Set(owner_->charge_.bytes() - chunk.bytes);
  }

 private:
  PartitionedGroupOperator* const owner_;
  const OperatorPtr rest_;
  size_t next_ = 0;
};

bool PartitionedGroupOperator::Fits(const ExecContext& context, const Plan& plan) {
  const QueryLimits& limits = context.limits();
  if (plan.children[0]->rows < kPartitionedRowsMin && !limits.fast_paths.eager) return false;
  if (limits.helpers == nullptr || limits.helpers->threads() < 2 || plan.sorted_input) return false;
  if (plan.kind == PlanKind::kGroup && plan.aggregates.size() < plan.pattern->aggregates.size())
    return false;
  const auto runs_anywhere = [&context](const PlannedAggregate& aggregate) {
    return context.view().is_thread_safe() && !HasExists(*aggregate.expression) &&
           IsDeterministic(*aggregate.expression);
  };
  return plan.vars.size() > plan.aggregates.size() &&
         std::ranges::all_of(plan.aggregates, runs_anywhere);
}

PartitionedGroupOperator::PartitionedGroupOperator(QueryRun* run, const Plan& plan,
                                                   OperatorPtr child, Makers makers)
    : Operator(&run->context(), plan.vars),
      run_(run),
      plan_(plan),
      makers_(std::move(makers)),
      child_(std::move(child)),
      input_vars_(child_->vars()),
      charge_(&context()) {
  for (size_t i = 0; i + plan.aggregates.size() < plan.vars.size(); ++i)
    key_columns_.push_back(ColumnOf(input_vars_, plan.vars[i]));
}

PartitionedGroupOperator::~PartitionedGroupOperator() = default;

void PartitionedGroupOperator::HashRows(const Batch& batch, std::vector<uint64_t>* hashes) const {
  std::vector<size_t> columns;
  for (const int column : key_columns_) {
    if (column >= 0) columns.push_back(static_cast<size_t>(column));
  }
  JoinIndex::Hash(batch, columns, hashes);
}

bool PartitionedGroupOperator::HasEnoughGroups() const {
  if (context().limits().fast_paths.eager) return true;
  std::bitset<2 * kSampledGroupRows> seen;
  std::vector<uint64_t> hashes;
  for (const Chunk& chunk : chunks_) {
    HashRows(chunk.batch, &hashes);
    for (const uint64_t hash : hashes) seen[hash % seen.size()] = true;
  }
  const bool cheap = std::ranges::all_of(plan_.aggregates, [](const PlannedAggregate& aggregate) {
    return TraitsOfAggregate(*aggregate.expression).merges_across_threads;
  });
  return seen.count() >= (cheap ? kSampledGroupsMin : kSampledCostlyGroupsMin);
}

StatusOr<bool> PartitionedGroupOperator::ReadInput() {
  // The groups may need as much again as the input.
  while (context().HasRoomFor(charge_.bytes()) && !context().ShouldSpill(charge_.bytes(), 0)) {
    Chunk chunk;
    QR_ASSIGN_OR_RETURN(const size_t rows, child_->Next(&chunk.batch));
    if (rows == 0) {
      child_.reset();
      return ThreadsFor(context().limits(), kIdsPerGroupedRow * rows_) > 1;
    }
    chunk.bytes = kChunkOverheadBytes + rows * kChunkBytesPerRow;
    for (std::vector<TermId>& column : chunk.batch.columns) {
      if (column.capacity() > 2 * rows) column.shrink_to_fit();
      chunk.bytes += column.capacity() * sizeof(TermId);
    }
    // Any operator may hold one batch without a charge.
    const bool charged = charge_.Add(chunk.bytes).ok();
    if (!charged) chunk.bytes = 0;
    chunks_.push_back(std::move(chunk));
    const bool ends_sample = rows_ < kSampledGroupRows && rows_ + rows >= kSampledGroupRows;
    rows_ += rows;
    if (!charged || (ends_sample && !HasEnoughGroups())) break;
  }
  return false;
}

void PartitionedGroupOperator::Divide(size_t first_chunk, size_t end_chunk) {
  // KeySet uses the low bits of the same hash.
  const int shift = 64 - std::countr_zero(partitions_.size());
  std::vector<uint64_t> hashes;
  std::vector<TermId> ids;
  for (Chunk& chunk : std::span(chunks_).subspan(first_chunk, end_chunk - first_chunk)) {
    const size_t rows = chunk.batch.rows;
    HashRows(chunk.batch, &hashes);
    chunk.places.resize(rows);
    chunk.marks.resize(rows);
    uint16_t* const places = chunk.places.data();
    for (size_t row = 0; row < rows; ++row)
      places[row] = chunk.begins[(hashes[row] >> shift) + 1]++;
    std::partial_sum(chunk.begins.begin(), chunk.begins.end(), chunk.begins.begin());
    for (size_t row = 0; row < rows; ++row) places[row] += chunk.begins[hashes[row] >> shift];
    for (std::vector<TermId>& column : chunk.batch.columns) {
      ids = column;
      for (size_t row = 0; row < rows; ++row) column[places[row]] = ids[row];
    }
  }
}

Status PartitionedGroupOperator::GroupPartition(size_t number) {
  Partition& partition = *partitions_[number];
  partition.context =
      std::make_unique<ExecContext>(&context(), context().limits().helpers->threads());
  ExecContext& own = *partition.context;
  QueryRun run(&own, &run_->planner(), run_->variables());
  std::vector<std::unique_ptr<Aggregate>> aggregates;
  if (makers_.aggregates) {
    QR_ASSIGN_OR_RETURN(aggregates, makers_.aggregates(plan_, &run));
  }
  GroupTable table(&own, &run.env(), key_columns_, std::move(aggregates));
  QR_RETURN_IF_ERROR(table.Clear());
  const auto goes_on = [&own] {
    return own.HasRoomFor(0) ? own.CheckInterrupted() : ResourceExhausted("no room for partitions");
  };
  Batch batch;
  std::vector<uint32_t> numbers;
  for (size_t first = 0, end = 0; first < chunks_.size();) {
    batch.Reset(input_vars_.size());
    while (end < chunks_.size() && chunks_[end].AppendTo(number, &batch)) ++end;
    size_t groups = table.size();
    QR_RETURN_IF_ERROR(table.NumberRows(batch, &numbers));
    if (batch.rows > 0) QR_RETURN_IF_ERROR(table.Add(batch, numbers));
    for (const uint32_t* group = numbers.data(); first < end; ++first)
      group = chunks_[first].Mark(number, group, &groups);
    QR_RETURN_IF_ERROR(goes_on());
  }
  QR_RETURN_IF_ERROR(table.EndInput());

  Batch& groups = partition.groups;
  groups.Reset(vars().size());
  QR_RETURN_IF_ERROR(own.Charge(table.size() * vars().size() * sizeof(TermId)));
  for (std::vector<TermId>& column : groups.columns) column.reserve(table.size());
  // Emit appends to the columns until `rows` is that of a full batch.
  for (size_t next = 0; next < table.size(); groups.rows = 0) {
    QR_RETURN_IF_ERROR(table.Emit(&next, &groups));
    QR_RETURN_IF_ERROR(goes_on());
  }
  groups.rows = table.size();
  return OkStatus();
}

StatusOr<bool> PartitionedGroupOperator::GroupPartitions() {
  const QueryLimits& limits = context().limits();
  const size_t shares = kPartitionsPerThread * ThreadsFor(limits, kIdsPerGroupedRow * rows_);
  partitions_.resize(
      std::min(kGroupPartitionsMax, std::bit_ceil(std::max(shares, rows_ / kRowsPerPartition))));
  for (auto& partition : partitions_) partition = std::make_unique<Partition>();
  const size_t count = partitions_.size();
  QR_RETURN_IF_ERROR(RunTasks(limits, count, [&](size_t i) {
    Divide(i * chunks_.size() / count, (i + 1) * chunks_.size() / count);
    return OkStatus();
  }));
  const Status grouped = RunTasks(limits, count, [this](size_t number) {
    QR_RETURN_IF_ERROR(GroupPartition(number));
    partitions_[number]->context->DropCaches();
    return OkStatus();
  });
  if (absl::IsResourceExhausted(grouped)) return false;
  QR_RETURN_IF_ERROR(grouped);
  for (Chunk& chunk : chunks_) chunk.batch = {};
  QR_RETURN_IF_ERROR(charge_.Set(chunks_.size() * kChunkOverheadBytes + rows_ * kChunkBytesPerRow));
  for (const auto& partition : partitions_) {
    QR_RETURN_IF_ERROR(partition->context->HandToParent(&partition->groups));
    partition->context.reset();
    QR_RETURN_IF_ERROR(charge_.Add(partition->groups.bytes()));
  }
  return true;
}

Status PartitionedGroupOperator::Start() {
  started_ = true;
  QR_ASSIGN_OR_RETURN(bool shared, ReadInput());
  if (shared) {
    QR_ASSIGN_OR_RETURN(shared, GroupPartitions());
  }
  if (shared) return OkStatus();
  partitions_.clear();
  QR_ASSIGN_OR_RETURN(serial_, makers_.serial(plan_, std::make_unique<Replay>(&context(), this)));
  return OkStatus();
}

Status PartitionedGroupOperator::Produce(Batch* out) {
  if (!started_) QR_RETURN_IF_ERROR(Start());
  if (serial_ != nullptr) return serial_->Next(out).status();
  // This lists the marks of the next groups, from as many whole chunks as fit into a batch.
  std::array<uint8_t, 2 * kBatchRows + 1> marks;
  for (; next_chunk_ < chunks_.size() && out->rows < kBatchRows / 2; ++next_chunk_) {
    const Chunk& chunk = chunks_[next_chunk_];
    const uint8_t* const of_place = chunk.marks.data();
    size_t rows = out->rows;
    for (const uint16_t place : chunk.places) {
      const uint8_t mark = marks[rows] = of_place[place];
      rows += mark != 0 ? 1 : 0;
    }
    if (rows > kBatchRows) break;
    out->rows = rows;
  }
  std::array<const TermId*, kGroupPartitionsMax + 1> next{};
  for (size_t c = 0; c < out->columns.size(); ++c) {
    for (size_t p = 0; p < partitions_.size(); ++p)
      next[p + 1] = partitions_[p]->groups.columns[c].data() + partitions_[p]->next_group;
    out->columns[c].resize(out->rows);
    const uint8_t* mark = marks.data();
    for (TermId& id : out->columns[c]) id = *next[*mark++]++;
  }
  for (size_t p = 0; p < partitions_.size(); ++p)
    partitions_[p]->next_group =
        static_cast<size_t>(next[p + 1] - partitions_[p]->groups.columns.back().data());
  return OkStatus();
}

}  // namespace quadraft::sparql
