#include "node/shard/storage_conversion.h"

#include <memory>
#include <utility>

#include "node/base/errors.h"

namespace quadraft::node {
namespace {

// Requests and background work run in this pause between two steps.
constexpr Duration kConversionPause = milliseconds(1);
constexpr Duration kConversionReportInterval = seconds(5);
// An estimate of the time left is given from this share of the work on, in thousandths.
constexpr uint32_t kEstimatedFromPermille = 20;

}  // namespace

StorageConversion::StorageConversion(Env& env, NodeId self, Storage& storage,
                                     ConversionOptions options)
    : env_(env), self_(self), storage_(storage), options_(std::move(options)) {}

bool StorageConversion::Begin() {
  if (storage_.is_dense() || storage_.is_witness()) return false;
  if (!options_.enabled) obstacle_ = "the setting convert-storage is false";
  if (!storage_.allows_dense()) return false;
  if (!options_.enabled) {
    StayBucketed(LogLevel::kInfo, obstacle_);
    return false;
  }
  if (const Status room = store::Conversion::CheckRoom(storage_.kv()); !room.ok()) {
    StayBucketed(LogLevel::kWarning, Message(room));
    return false;
  }
  storage_.SuspendStates();
  running_ = true;
  began_ = env_.clock().Now();
  progress_.stage = "preparing";
  return true;
}

void StorageConversion::StayBucketed(LogLevel level, std::string obstacle) {
  obstacle_ = std::move(obstacle);
  env_.Log(level, StrCat("node ", self_, " keeps its store in the bucketed layout: ", obstacle_));
}

Task<Status> StorageConversion::Run() {
  // The caller's start ends first.
  co_await Sleep(env_.executor(), kConversionPause);
  const Status converted = co_await Convert();
  running_ = false;
  co_return Conclude(converted);
}

Task<Status> StorageConversion::Convert() {
  const store::GraphState::Options& state = storage_.state_options();
  const store::Conversion::Options options{.items_per_step = options_.items_per_step,
                                           .index = state.index,
                                           .dictionary = state.dictionary};
  QR_CO_ASSIGN_OR_RETURN(const std::unique_ptr<store::Conversion> conversion,
                         store::Conversion::Begin(storage_.kv(), options));
  MonotonicTime report_at = env_.clock().Now();
  while (true) {
    progress_ = conversion->progress();
    if (env_.clock().Now() >= report_at) {
      Report();
      report_at = env_.clock().Now() + kConversionReportInterval;
    }
    QR_CO_ASSIGN_OR_RETURN(const bool done, conversion->Step());
    if (done) co_return OkStatus();
    co_await Sleep(env_.executor(), kConversionPause);
  }
}

Status StorageConversion::Conclude(const Status& converted) {
  const bool given_up = absl::IsResourceExhausted(converted) || absl::IsAborted(converted);
  if (!converted.ok() && !given_up && !absl::IsDataLoss(converted))
    return Annotate(converted, "converting the store");
  QR_RETURN_IF_ERROR(storage_.ResumeStates());
  if (converted.ok()) {
    const int64_t took_s = (env_.clock().Now() - began_) / seconds(1);
    env_.Log(LogLevel::kInfo,
             StrCat("node ", self_, " has converted its store to the dense layout in ", took_s,
                    " s. The space of the old layout comes back in the background"));
    return OkStatus();
  }
  if (given_up) {
    StayBucketed(LogLevel::kWarning, Message(converted));
    return OkStatus();
  }
  // A state that this start has checked as a whole would pass the check again, and the node would
  // restart for ever.
  if (!storage_.was_checked()) {
    QR_ASSIGN_OR_RETURN(const bool repairable, storage_.SuspectStates(converted));
    if (repairable) {
      return Annotate(converted,
                      "the conversion has found damage in the state, which the next "
                      "start fetches from the other nodes");
    }
  }
  StayBucketed(LogLevel::kError,
               StrCat("the conversion has found damage: ", Message(converted),
                      ". Stop the node and check its folder with `quadraft fsck`"));
  return OkStatus();
}

std::string StorageConversion::ProgressText() const {
  std::string text =
      StrCat("node ", self_, " converts its store to the dense layout: ", progress_.permille / 10,
             " %, ", progress_.stage);
  if (progress_.permille < kEstimatedFromPermille) return text;
  const int64_t done = progress_.permille;
  const int64_t spent_ms = (env_.clock().Now() - began_) / milliseconds(1);
  const int64_t left_ms = spent_ms * (1000 - done) / done;
  return StrCat(text, ", about ", left_ms / 1000 + 1, " s left");
}

void StorageConversion::Report() const {
  const std::string text = ProgressText();
  env_.Log(LogLevel::kInfo, text);
  if (options_.on_progress) options_.on_progress(text);
}

http::Response StorageConversion::Answer(const http::Request& request) const {
  return InterimResponse(request, "serving", ProgressText());
}

}  // namespace quadraft::node
