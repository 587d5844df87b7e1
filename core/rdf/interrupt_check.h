// Lets a reader ask, after each stretch of work, whether it should stop.
#ifndef QUADRAFT_CORE_RDF_INTERRUPT_CHECK_H_
#define QUADRAFT_CORE_RDF_INTERRUPT_CHECK_H_

#include <cstddef>
#include <functional>
#include <utility>

#include "core/base/status.h"

namespace quadraft::rdf {

class InterruptCheck {
 public:
  // An error of this function ends the reading. It may be null.
  using Function = std::function<Status()>;

  InterruptCheck() = default;
  explicit InterruptCheck(Function check) : check_(std::move(check)) {}

  // Counts one step that has read or built `bytes`, and returns false once the reader must stop.
  bool Step(size_t bytes) {
    work_ += kStepBytes + bytes;
    if (work_ < kCheckedEveryBytes) return true;
    if (status_.ok() && check_ != nullptr) status_ = check_();
    if (status_.ok()) work_ = 0;
    return status_.ok();
  }
  const Status& status() const { return status_; }

 private:
  static constexpr size_t kStepBytes = 64, kCheckedEveryBytes = 256u << 10;

  Function check_;
  size_t work_ = 0;
  Status status_;
};

}  // namespace quadraft::rdf

#endif  // QUADRAFT_CORE_RDF_INTERRUPT_CHECK_H_
