#include "sparql/dialect/result_window.h"

#include <algorithm>
#include <limits>
#include <memory>
#include <utility>

namespace quadraft::sparql {
namespace {

void WrapPattern(PatternKind kind, std::unique_ptr<Pattern>* pattern) {
  auto outer = std::make_unique<Pattern>();
  outer->kind = kind;
  outer->children.push_back(std::move(*pattern));
  *pattern = std::move(outer);
}

void RemoveDuplicateRows(std::unique_ptr<Pattern>* root) {
  const Pattern& unsliced = (*root)->kind == PatternKind::kSlice ? *(*root)->children[0] : **root;
  if (unsliced.kind != PatternKind::kDistinct) WrapPattern(PatternKind::kDistinct, root);
}

// One slice takes the place of two, so that the planner still sees a limit directly above a sort.
void NarrowSlice(const ResultWindow& window, Pattern* slice) {
  slice->offset += std::min(window.offset, std::numeric_limits<uint64_t>::max() - slice->offset);
  if (slice->limit) *slice->limit -= std::min(*slice->limit, window.offset);
  if (window.limit) slice->limit = std::min(*window.limit, slice->limit.value_or(*window.limit));
}

}  // namespace

Status ApplyResultWindow(const ResultWindow& window, Query* query) {
  const bool slices = window.offset > 0 || window.limit.has_value();
  if (query->form != QueryForm::kSelect) {
    if (query->form == QueryForm::kAsk || !slices) return OkStatus();
    return Unimplemented(
        "the parameters limit and offset are not supported for CONSTRUCT and DESCRIBE; write "
        "LIMIT and OFFSET in the query, where they count solutions");
  }
  if (window.distinct) RemoveDuplicateRows(&query->pattern);
  if (!slices) return OkStatus();
  if (query->pattern->kind != PatternKind::kSlice)
    WrapPattern(PatternKind::kSlice, &query->pattern);
  NarrowSlice(window, query->pattern.get());
  return OkStatus();
}

}  // namespace quadraft::sparql
