// The part of Queries that sends a long answer in pieces, as fast as the client reads.
#include <algorithm>
#include <memory>
#include <utility>

#include "node/base/errors.h"
#include "node/base/traces.h"
#include "node/query/query_answering.h"
#include "sparql/exec/context.h"
#include "sparql/exec/memory_pool.h"

namespace quadraft::node {
namespace {

// Each piece is twice the last, up to this size, because each costs two switches between threads.
constexpr size_t kPieceBytesMax = 512u << 10;
// A query rests once it has waited this long for its client.
constexpr Duration kRestsAfter = seconds(1);
// A query looks this often whether there is room for a piece.
constexpr Duration kMemoryPause = milliseconds(50);

// What answers hold that their clients have not taken: it counts in the memory of all queries.
class HeldBytes {
 public:
  explicit HeldBytes(sparql::MemoryPool* pool) : pool_(pool) {}
  HeldBytes(const HeldBytes&) = delete;
  ~HeldBytes() { Set(0); }

  // False: there is no room for so many, and it stays as it was.
  bool Set(size_t bytes) {
    if (pool_ == nullptr) return true;
    if (bytes > bytes_ && !pool_->Take(bytes - bytes_)) return false;
    if (bytes < bytes_) pool_->Give(bytes_ - bytes);
    bytes_ = bytes;
    return true;
  }

 private:
  sparql::MemoryPool* const pool_;
  size_t bytes_ = 0;
};

}  // namespace

// The first piece is there.
Task<Status> Queries::Stream(size_t piece_bytes, Answering& a) {
  const trace::Span span(resources_.tracer, TraceOf(a.writer), "stream");
  HeldBytes held(resources_.memory.get());
  size_t next_bytes = piece_bytes;
  while (true) {
    // The audit log needs the count also if the stream breaks after this piece.
    a.writer.notes().rows = a.running.progress->rows.load();
    if (!a.step->piece->empty() && !a.writer.Write(*std::move(a.step->piece)).ok())
      co_return OkStatus();
    if (a.step->done) co_return OkStatus();
    if (a.writer.unsent_bytes() > kStreamBufferBytes) {
      const MonotonicTime full = env_.clock().Now();
      a.running.waits_since = full;
      const Status writable = co_await WaitForClient(a);
      a.running.waits_since.reset();
      a.running.waited += env_.clock().Now() - full;
      if (!writable.ok()) co_return writable;
    }
    if (piece_bytes == Answering::kPieceBytes)
      next_bytes = std::min(2 * next_bytes, kPieceBytesMax);
    while (!held.Set(a.writer.unsent_bytes() + next_bytes)) {
      next_bytes = piece_bytes;
      if (a.writer.unsent_bytes() == 0) break;  // Everybody may go on with one short piece.
      a.turn.End();
      QR_CO_RETURN_IF_ERROR(sparql::CheckInterrupted(a.limits));
      co_await a.running.wakeup->Until(env_.clock().Now() + kMemoryPause);
    }
    if (a.writer.client_gone()) co_return OkStatus();  // Nobody to tell.
    a.turn.BeginAnyway();
    a.step->piece = std::string();
    co_await AppendOffLoop(next_bytes, a);
    if (!a.step->piece.ok()) co_return a.step->piece.status();
    QR_CO_RETURN_IF_ERROR(CheckRows(a));
  }
}

Status Queries::CheckRows(const Answering& a) const {
  const uint64_t most = resources_.access->LimitsOf(a.request.by).rows;
  if (most == 0 || a.running.progress->rows <= most) return OkStatus();
  return sparql::WithAdvice(
      sparql::UnprocessableContent(StrCat("the answer has more rows than the ", most,
                                          " that the roles of ", a.request.by->name, " allow")),
      StrCat("Nothing was changed. Ask for less (LIMIT ", most,
             "), or an administrator for more."));
}

// Until it has taken most of what was written, or has gone.
Task<Status> Queries::WaitForClient(Answering& a) {
  const auto writable = std::make_shared<bool>(false);
  a.writer.WhenWritable([writable, wakeup = a.running.wakeup](const Status&) {
    *writable = true;
    wakeup->Wake();
  });
  a.turn.End();
  const MonotonicTime rests_at = env_.clock().Now() + kRestsAfter;
  bool rests = false;
  while (!*writable && !a.writer.client_gone()) {
    QR_CO_RETURN_IF_ERROR(sparql::CheckInterrupted(a.limits));
    if (!rests && env_.clock().Now() >= rests_at) {
      rests = true;
      Closure rest = [step = a.step] { step->run->Rest(); };
      co_await RunOffloaded(env_.executor(), std::move(rest));
      continue;
    }
    MonotonicTime until = Past(a.limits.deadline);
    if (!rests) until = std::min(until, rests_at);
    co_await a.running.wakeup->Until(until);
  }
  co_return OkStatus();
}

}  // namespace quadraft::node
