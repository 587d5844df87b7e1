#include "core/replica/snapshot_stream.h"

#include <algorithm>
#include <utility>

#include "core/base/crc32c.h"
#include "core/base/mutant.h"
#include "core/base/sim_points.h"

namespace quadraft::replica {
namespace {

// Replies that show no progress hint at a lost chunk; this long after a resend they may only be
// echoes of it.
constexpr Duration kResendEcho = milliseconds(20);
constexpr int kRepliesBehindMax = 16;
// After so many chunks without progress, waiting for the throttle no longer excuses a stall.
constexpr int kUnansweredChunksMax = 4;
// A throttled stream shows that it lives this often within the receiver's idle timeout.
constexpr int kKeepAlivesPerTimeout = 4;
// One large item makes a chunk of its own size, which a slow link or a busy receiver may take at no
// more than this rate. Sending it again before then would only delay it further.
constexpr uint64_t kLargeChunkBytesPerSecondMin = 1u << 20;

}  // namespace

SnapshotSender::SnapshotSender(LogIndex at, RaftTerm term, uint64_t stream, const Options& options,
                               MonotonicTime now, const SnapshotOrder& order, Throttle* throttle)
    : at_(at),
      term_(term),
      order_(order),
      begun_(now),
      next_news_(order.leader == NodeId{} ? MonotonicTime::max() : now),
      stream_(stream),
      options_(options),
      last_progress_(now),
      last_resend_(now),
      next_send_(now),
      pacer_(throttle) {}

void SnapshotSender::Start(std::unique_ptr<SnapshotReader> reader, MonotonicTime now) {
  reader_ = std::move(reader);
  last_progress_ = last_resend_ = next_send_ = now;
}

bool SnapshotSender::TakeNewsDue(MonotonicTime now) {
  if (now < next_news_) return false;
  next_news_ = now + kOrderNewsInterval;
  return true;
}

double SnapshotSender::share_acknowledged() const {
  if (next_offset_ == 0) return 0;
  return reader_->share_read() * static_cast<double>(acknowledged()) / static_cast<double>(next_offset_);
}

raft::SnapshotChunk SnapshotSender::Question() {
  return {.index = at_,
          .index_term = term_,
          .stream = stream_,
          .asks_base = true,
          .leader = order_.leader,
          .data = std::make_shared<const std::string>()};
}

StatusOr<raft::SnapshotChunk> SnapshotSender::ReadChunk() {
  const size_t bytes_target =
      SIM_MAYBE("tiny-snapshot-chunk") ? 1 : pacer_.Portion(options_.snapshot_chunk_bytes);
  QR_ASSIGN_OR_RETURN(std::string data, reader_->NextChunk(bytes_target));
  raft::AppliedConfiguration configuration =
      next_offset_ == 0 ? reader_->configuration() : raft::AppliedConfiguration();
  return raft::SnapshotChunk{
      .index = reader_->index(),
      .index_term = reader_->term(),
      .stream = stream_,
      .offset = next_offset_,
      .done = data.empty(),
      .mark = reader_->mark(),
      .leader = order_.leader,
      .crc32c = Crc32c(data),
      .data = std::make_shared<const std::string>(std::move(data)),
      .configuration_index = configuration.index,
      .configuration = std::make_shared<const std::string>(std::move(configuration.payload))};
}

Duration SnapshotSender::TimeForLargeChunks() const {
  uint64_t bytes = 0;
  for (const raft::SnapshotChunk& chunk : window_) {
    if (chunk.data->size() > kLargeChunkBytes) bytes += chunk.data->size();
  }
  return milliseconds(bytes * 1000 / kLargeChunkBytesPerSecondMin);
}

MonotonicTime SnapshotSender::resends_at() const {
  return std::max(last_progress_, last_resend_) + options_.snapshot_resend_delay + TimeForLargeChunks();
}

// More short chunks may be under way, or a long link would carry only a few in each round trip.
bool SnapshotSender::MayReadChunk() const {
  const size_t least = reader_->shortens_chunks() ? kEarlyChunksMax : 0;
  return !end_read_ && window_.size() < std::max(options_.snapshot_window_chunks, least);
}

// Time spent waiting for the throttle counts neither towards a stall nor towards a resend.
bool SnapshotSender::Throttled(MonotonicTime now) {
  if (!pacer_.waiting()) return false;
  if (unanswered_ < kUnansweredChunksMax) excused_at_ = now;
  if (window_.empty()) last_resend_ = now;
  return !pacer_.MaySend(now);
}

// An empty chunk stages nothing. It is sent only when all others are acknowledged, so that the
// receiver cannot keep it as an early chunk in the place of a real one.
std::optional<raft::SnapshotChunk> SnapshotSender::KeepAlive(MonotonicTime now) {
  if (!window_.empty() || now < last_sent_ + options_.snapshot_idle_timeout / kKeepAlivesPerTimeout) {
    return std::nullopt;
  }
  last_sent_ = now;
  return raft::SnapshotChunk{.index = reader_->index(),
                             .index_term = reader_->term(),
                             .stream = stream_,
                             .offset = next_offset_,
                             .mark = reader_->mark(),
                             .leader = order_.leader,
                             .crc32c = Crc32c(std::string_view()),
                             .data = std::make_shared<const std::string>()};
}

StatusOr<std::optional<raft::SnapshotChunk>> SnapshotSender::Next(MonotonicTime now) {
  if (Throttled(now)) return KeepAlive(now);
  if (now < next_send_) return std::nullopt;
  if (reader_ == nullptr) {
    next_send_ = now + options_.snapshot_resend_delay;
    return Question();
  }
  if (resend_from_ == window_.size() && !window_.empty() &&
      now >= resends_at()) {
    resend_from_ = 0;
    last_resend_ = now;
    SIM_SOMETIMES(true, "snapshot-resent");
  }
  if (resend_from_ == window_.size()) {
    if (!MayReadChunk()) return std::nullopt;
    if (const Duration pause = reader_->Pause(); pause > Duration(0)) {
      next_send_ = now + pause;
      return std::nullopt;
    }
    if (!window_.empty() && SIM_MAYBE("small-snapshot-window")) return std::nullopt;
    QR_ASSIGN_OR_RETURN(raft::SnapshotChunk chunk, ReadChunk());
    end_read_ = chunk.done;
    next_offset_ += chunk.data->size();
    window_.push_back(std::move(chunk));
  }
  const raft::SnapshotChunk& chunk = window_[resend_from_++];
  const uint64_t rate = std::max<uint64_t>(options_.snapshot_bytes_per_second_max, 1);
  next_send_ = now + Duration(chunk.data->size() * 1'000'000'000u / rate);
  pacer_.Sent(chunk.data->size(), now);
  last_sent_ = now;
  ++unanswered_;
  return chunk;
}

bool SnapshotSender::OnReply(const raft::SnapshotReply& reply, MonotonicTime now) {
  if (reply.stream != stream_) return true;  // Of an earlier attempt.
  if (reply.failed) return false;
  // It wants what we no longer have. Once: a reply that was overtaken. Again and again: it
  // restarted.
  if (!window_.empty() && reply.next_offset < window_.front().offset &&
      ++replies_behind_ > kRepliesBehindMax) {
    return false;
  }
  bool progress = false;
  // The final empty chunk is acknowledged by `installed` only.
  while (!window_.empty() && !window_.front().done &&
         window_.front().offset + window_.front().data->size() <= reply.next_offset) {
    window_.pop_front();
    if (resend_from_ > 0) --resend_from_;
    progress = true;
  }
  if (progress) {
    last_progress_ = now;
    replies_behind_ = unanswered_ = 0;
  } else if (now >= last_resend_ + kResendEcho + TimeForLargeChunks()) {
    resend_from_ = 0;
    last_resend_ = now;
  }
  return true;
}

MonotonicTime SnapshotSender::next_deadline() const {
  const MonotonicTime given_up = std::min(next_news_, stalls_at());
  if (pacer_.waiting()) return std::min(pacer_.next_check(), given_up);
  if (reader_ == nullptr) return std::min(next_send_, given_up);
  if (resend_from_ < window_.size() || MayReadChunk()) return std::min(next_send_, next_news_);
  return std::min(resends_at(), given_up);
}

SnapshotReceiver::SnapshotReceiver(const raft::ReceivedChunk& first,
                                   std::unique_ptr<SnapshotWriter> writer, MonotonicTime now)
    : first_(first), begun_(now), writer_(std::move(writer)), last_heard_(now) {
  first_.chunk.data = nullptr;
}

bool SnapshotReceiver::IsOf(const raft::ReceivedChunk& received) const {
  return first_.from == received.from && first_.term == received.term && index() == received.chunk.index &&
         first_.chunk.stream == received.chunk.stream;
}

bool SnapshotReceiver::IsAfter(const raft::ReceivedChunk& received) const {
  return first_.from == received.from && first_.term == received.term && received.chunk.stream < first_.chunk.stream;
}

StatusOr<bool> SnapshotReceiver::Add(const raft::SnapshotChunk& chunk, MonotonicTime now) {
  last_heard_ = now;
  if (Crc32c(*chunk.data) != chunk.crc32c)
    return DataLoss("a snapshot chunk at ", chunk.offset, " is damaged");
  SIM_SOMETIMES(chunk.offset > next_offset_, "snapshot-chunk-early");
  const uint64_t offset = chunk.offset > next_offset_ && QR_MUTANT("snapshot-chunk-gap") ? next_offset_ : chunk.offset;
  const bool keeps_alive = chunk.data->empty() && !chunk.done;
  if (!keeps_alive && (offset == next_offset_ || (offset > next_offset_ && early_.size() < kEarlyChunksMax)))
    early_.try_emplace(offset, chunk);
  return resumes_at_ == MonotonicTime::max() ? Resume(now) : false;
}

StatusOr<bool> SnapshotReceiver::Resume(MonotonicTime now) {
  resumes_at_ = MonotonicTime::max();
  for (auto next = early_.begin(); next != early_.end() && next->first <= next_offset_; next = early_.erase(next)) {
    if (next->first != next_offset_) continue;
    if (const Duration pause = writer_->Pause(); pause > Duration(0)) {
      resumes_at_ = now + pause;
      return false;
    }
    const raft::SnapshotChunk& chunk = next->second;
    if (!chunk.data->empty()) QR_RETURN_IF_ERROR(writer_->AddChunk(*chunk.data));
    next_offset_ += chunk.data->size();
    if (chunk.done) return true;
  }
  return false;
}

}  // namespace quadraft::replica
