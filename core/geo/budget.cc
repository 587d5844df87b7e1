#include "core/geo/budget.h"

#include <utility>

namespace quadraft::geo {
namespace {

thread_local Budget* current_budget = nullptr;  // lint: allow determinism: it is set for one call

}  // namespace

Budget::Budget() : outer_(std::exchange(current_budget, this)) {}

Budget::~Budget() { current_budget = outer_; }

Status Budget::Spend(size_t work) {
  Budget* const budget = current_budget;
  if (budget == nullptr) return OkStatus();
  if (budget->status_.ok()) budget->status_ = budget->CountWork(work);
  return budget->status_;
}

bool Budget::AwaitsSkip() {
  return current_budget != nullptr && current_budget->skipped_ != nullptr &&
         !*current_budget->skipped_;
}

Status Budget::Skip(Status why) {
  if (AwaitsSkip()) *current_budget->skipped_ = true;
  return why;
}

Status Budget::Reserve(size_t bytes) {
  Budget* const budget = current_budget;
  if (budget == nullptr) return OkStatus();
  if (budget->status_.ok() && bytes > budget->reserved_bytes_) {
    budget->reserved_bytes_ = bytes;
    budget->status_ = budget->Hold(bytes);
  }
  return budget->status_;
}

}  // namespace quadraft::geo
