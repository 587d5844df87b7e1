#include "node/shard/scrub.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace quadraft::node {
namespace {

constexpr uint64_t kSliceBytes = 256u << 10;  // Read in one go by a worker.

// How far the reading is.
struct Slice {
  std::string from;  // The first key that has not been read.
  uint64_t bytes = 0;
  double share = 0;  // How much of the tables lies before `from`.
  bool done = false;
  Status status;

  void Read(const store::KvStore& kv) {
    const StatusOr<uint64_t> read = kv.Verify(&from, kSliceBytes);
    status = read.status();
    bytes = read.value_or(0);
    done = !read.ok() || from.empty();
    if (done) return;
    const uint64_t before = kv.ApproximateBytes({}, from), all = kv.ApproximateBytes({}, "\xff");
    share = static_cast<double>(before) / static_cast<double>(std::max({all, before, uint64_t{1}}));
  }
};

}  // namespace

Task<void> Scrub::Run() {
  if (options_.every <= Duration(0)) co_return;
  while (true) {
    // Nodes that were started together are to read at different times.
    co_await Sleep(env_.executor(), Duration(env_.random("scrub").Between(
                                        options_.every.count() / 2, options_.every.count())));
    stats_.reading = true;
    stats_.reading_since = env_.clock().Now();
    stats_.round_bytes = 0;
    stats_.round_share = 0;
    const Status read = co_await ReadAll();
    stats_.reading = false;
    if (read.ok()) {
      ++stats_.rounds;
      stats_.last_round = env_.clock().WallNow();
    } else if (absl::IsDataLoss(read)) {
      OnDamage(read);
    }
  }
}

Task<Status> Scrub::ReadAll() {
  const auto slice = std::make_shared<Slice>();
  // A handle of its own: the worker may outlive this flow.
  const std::shared_ptr<const store::KvStore> kv = storage_.kv().Share();
  while (!slice->done) {
    const MonotonicTime begun = env_.clock().Now();
    Closure read = [slice, kv] { slice->Read(*kv); };
    co_await RunOffloaded(env_.executor(), std::move(read));
    QR_CO_RETURN_IF_ERROR(slice->status);
    stats_.bytes_read += slice->bytes;
    stats_.round_bytes += slice->bytes;
    stats_.round_share = slice->share;
    const Duration pace = microseconds(slice->bytes * 1'000'000 / options_.bytes_per_second_max);
    co_await Sleep(env_.executor(), pace - (env_.clock().Now() - begun));
  }
  co_return OkStatus();
}

void Scrub::OnDamage(const Status& damage) {
  ++stats_.damages;
  const auto mended = storage_.SuspectStates(damage);
  if (mended.ok() && *mended)
    return end_(Annotate(
        damage, "the disk has damaged the state; the next start restores it from the other nodes"));
  env_.Log(
      LogLevel::kError,
      StrCat("the disk has damaged the state, and the other nodes are too few to bring it back: ",
             Message(damage),
             ". Back up what can still be read (quadraft backup create), and restore an older "
             "backup if that fails"));
}

}  // namespace quadraft::node
