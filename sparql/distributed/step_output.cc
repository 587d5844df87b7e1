#include "sparql/distributed/step_output.h"

#include <algorithm>
#include <utility>

#include "sparql/fragment/fragment_limits.h"

namespace quadraft::sparql {
namespace {

constexpr size_t kOutputShare = 8;

}  // namespace

StepOutput::StepOutput(const QueryLimits& limits, size_t partitions, size_t page_bytes)
    : page_bytes_(page_bytes),
      budget_(nullptr, limits),
      pages_(&budget_, budget_.limits().memory_bytes_max / kOutputShare),
      numbers_(partitions),
      rows_(partitions) {}

Status StepOutput::AddPage(size_t partition, const RowPageWriter& page) {
  std::string bytes = page.Finish();
  QR_RETURN_IF_ERROR(CheckPageSize(bytes));
  const std::lock_guard lock(mutex_);
  rows_[partition] += page.rows();
  bytes_ += bytes.size();
  QR_ASSIGN_OR_RETURN(numbers_[partition].emplace_back(), pages_.Add(std::move(bytes)));
  return OkStatus();
}

StatusOr<std::string> StepOutput::Read(const PagesRequest& request, size_t bytes) {
  if (request.partition.value_or(0) >= numbers_.size())
    return DataLoss("a step of a distributed join has no such partition");
  const std::lock_guard lock(mutex_);
  const auto* const numbers = request.partition ? &numbers_[*request.partition] : nullptr;
  const size_t end = numbers != nullptr ? numbers->size() : pages_.size();
  std::string out;
  for (size_t i = request.first_page; i < end && out.size() < bytes; ++i) {
    QR_ASSIGN_OR_RETURN(const PageStore::Bytes page,
                        pages_.Get(numbers != nullptr ? (*numbers)[i] : static_cast<uint32_t>(i)));
    PutLengthPrefixed(&out, *page);
  }
  return out;
}

HeldBytes& HeldBytes::Add(const ExecContext& context) {
  memory += context.used_bytes();
  spilled += context.spilled_bytes();
  return *this;
}

void HeldBytes::SubtractFrom(QueryLimits* limits) const {
  limits->memory_bytes_max -= std::min(limits->memory_bytes_max, memory);
  limits->spill_bytes_max -= std::min(limits->spill_bytes_max, spilled);
}

}  // namespace quadraft::sparql
