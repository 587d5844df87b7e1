// Lets the loops over one literal end with their query. Their work is the product of the literal's
// length and the query's, so counting it between literals is not enough.
//
//   WorkMeter meter(&corpus);
//   while (more && meter.Count(1)) ...
//   QR_RETURN_IF_ERROR(meter.status());   // After an error, the result of the loop means nothing.
#ifndef QUADRAFT_CORE_TEXT_WORK_METER_H_
#define QUADRAFT_CORE_TEXT_WORK_METER_H_

#include <cstddef>
#include <utility>

#include "core/search/search.h"

namespace quadraft::text {

class WorkMeter {
 public:
  // Without a corpus, there is no limit.
  explicit WorkMeter(search::Corpus* corpus) : corpus_(corpus) {}

  // Returns false once the work must stop.
  bool Count(size_t work) {
    work_ += work;
    if (work_ >= kWorkPerReport && corpus_ != nullptr && status_.ok())
      status_ = corpus_->CountWork(std::exchange(work_, 0));
    return status_.ok();
  }
  const Status& status() const { return status_; }

 private:
  static constexpr size_t kWorkPerReport = size_t{64} << 10;

  search::Corpus* const corpus_;
  size_t work_ = 0;
  Status status_;
};

}  // namespace quadraft::text

#endif  // QUADRAFT_CORE_TEXT_WORK_METER_H_
