#include "net/env/stream_link.h"

namespace quadraft::net {

std::shared_ptr<StreamLink> StreamLink::Open(IoThread& thread, std::unique_ptr<Transport> transport,
                                             Options options, std::weak_ptr<Receiver> receiver) {
  auto link = std::make_shared<StreamLink>(thread, std::move(receiver));
  ++thread.connections;
  thread.Send([link, transport = std::move(transport), options = std::move(options)]() mutable {
    link->Attach(std::move(transport), options);
  });
  return link;
}

void StreamLink::Write(std::string bytes) {
  written_ += bytes.size();
  thread_.Send([self = shared_from_this(), bytes = std::move(bytes)]() mutable {
    self->queued_ += bytes.size();
    self->stream_->Write(std::move(bytes));
    // A stream that has ended drops the bytes without a call of its own.
    self->NoteProgress();
  });
}

void StreamLink::CloseWhenSent() {
  thread_.Send([self = shared_from_this()] { self->stream_->CloseWhenSent(); });
}

void StreamLink::BreakUnlessClosed() {
  thread_.Send([self = shared_from_this()] { self->stream_->BreakUnlessClosed(); });
}

void StreamLink::Credit(const StreamEvent& event) {
  const size_t bytes = event.charge();
  const size_t before = undelivered_.fetch_sub(bytes, std::memory_order_relaxed);
  if (before <= kUndeliveredBytesMax || before - bytes > kUndeliveredBytesMax) return;
  // The thread pauses only above the bound, so each pause is followed by such a crossing.
  thread_.Send([self = shared_from_this()] {
    if (self->stream_ == nullptr) return;
    self->stream_->PauseReading(self->undelivered_.load(std::memory_order_relaxed) >
                                kUndeliveredBytesMax);
  });
}

void StreamLink::AwaitDrain(size_t bytes) {
  thread_.Send([self = shared_from_this(), bytes] {
    self->drained_at_ = bytes;
    self->NoteProgress();
  });
}

void StreamLink::Recall(absl::AnyInvocable<void(std::unique_ptr<Transport>)> done) {
  thread_.Send([self = shared_from_this(), done = std::move(done)]() mutable {
    std::unique_ptr<Transport> transport = ReleaseTransport(*self->stream_);
    if (transport != nullptr) self->stream_ = nullptr;
    self->thread_.Reply([done = std::move(done), transport = std::move(transport)]() mutable {
      done(std::move(transport));
    });
  });
}

void StreamLink::Close() {
  --thread_.connections;
  thread_.Send([self = shared_from_this()] { self->stream_ = nullptr; });
}

void StreamLink::Attach(std::unique_ptr<Transport> transport, const Options& options) {
  stream_ = MakeTcpStream(thread_.loop(), std::move(transport), options.peer, options.tuning);
  prepare_ = options.prepare;
  OnFlushed(*stream_, [this] { NoteProgress(); });
  Stream::Handlers handlers;
  handlers.on_data = [this](std::string_view bytes) { OnData(bytes); };
  handlers.on_close = [this](Status status) {
    NoteProgress();
    Report({.kind = StreamEvent::Kind::kClose, .status = std::move(status)});
  };
  if (options.reports_end) handlers.on_end = [this] { Report({.kind = StreamEvent::Kind::kEnd}); };
  stream_->SetHandlers(std::move(handlers));
}

void StreamLink::OnData(std::string_view bytes) {
  StreamEvent event = {.bytes = std::string(bytes)};
  if (prepare_) event.prepared = prepare_(bytes);
  const size_t before = undelivered_.fetch_add(event.charge(), std::memory_order_relaxed);
  if (before + event.charge() > kUndeliveredBytesMax) stream_->PauseReading(true);
  Report(std::move(event));
}

void StreamLink::Report(StreamEvent event) {
  thread_.Reply([weak = receiver_, event = std::move(event)]() mutable {
    if (const auto receiver = weak.lock()) receiver->OnEvent(std::move(event));
  });
}

void StreamLink::NoteProgress() {
  const size_t unsent = stream_->unsent_bytes();
  taken_.store(queued_ - unsent, std::memory_order_relaxed);
  if (!drained_at_ || unsent > *drained_at_) return;
  drained_at_.reset();
  thread_.Reply([weak = receiver_] {
    if (const auto receiver = weak.lock()) receiver->OnDrained();
  });
}

}  // namespace quadraft::net
