#include "net/env/movable_stream.h"

#include <deque>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "net/env/stream_link.h"
#include "net/tls/certificate.h"

namespace quadraft::net {
namespace {

// The state of a movable stream, which only the node's loop touches. Its place is one of three:
// 1. At home: `home_` is set.
// 2. Away: `link_` is set.
// 3. Returning: `link_` and `returning_` are set. The owner's calls wait in `deferred_` and in the
//    flags until it is known where the connection goes on. The recall keeps this object alive, so
//    that an owner who closes the stream and destroys it meanwhile loses no bytes.
class MovableConnection : public StreamLink::Receiver,
                          public std::enable_shared_from_this<MovableConnection> {
 public:
  MovableConnection(IoThreads& threads, std::unique_ptr<Transport> transport, std::string peer,
                    StreamTuning tuning)
      : threads_(threads), options_{.peer = std::move(peer), .tuning = tuning} {
    if (const X509* const shown = transport->certificate()) certificate_names_ = PeopleIn(*shown);
    MakeHome(std::move(transport));
  }
  ~MovableConnection() override { Dispose(); }

  void SetHandlers(Stream::Handlers handlers) {
    handlers_ = std::move(handlers);
    options_.reports_end = handlers_.on_end != nullptr;
    ListenAtHome();
  }

  void PrepareReads(PreparingStream::Prepare prepare) { options_.prepare = std::move(prepare); }
  std::unique_ptr<PreparedRead> TakePrepared() { return std::move(prepared_); }

  void Write(std::string bytes) {
    if (closing_ || closed_ || bytes.empty()) return;
    Pass(std::move(bytes));
    if (above_mark_ || unsent_bytes() <= options_.tuning.drain_bytes) return;
    above_mark_ = true;
    AwaitDrain();
  }

  size_t unsent_bytes() const {
    if (closed_) return 0;
    return home_ != nullptr ? home_->unsent_bytes() : link_->unsent_bytes() + deferred_bytes_;
  }

  void CloseWhenSent() {
    if (std::exchange(closing_, true) || returning_) return;
    AtPlace([](auto& place) { place.CloseWhenSent(); });
  }

  void BreakUnlessClosed() {
    if (returning_) {
      break_deferred_ = true;
      return;
    }
    AtPlace([](auto& place) { place.BreakUnlessClosed(); });
  }

  // A link needs no call, because it stops reading when its data is not credited.
  void PauseReading(bool paused) {
    paused_ = paused;
    if (home_ != nullptr) home_->PauseReading(holds_events());
    if (paused || held_.empty()) return;
    threads_.node_loop().Post([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->DeliverHeld();
    });
  }

  // The owner has destroyed the stream, perhaps inside one of `handlers_`.
  void Abandon() {
    abandoned_ = true;
    if (!returning_) Dispose();
  }

  const std::string& peer() const { return options_.peer; }
  const std::vector<std::string>& certificate_names() const { return certificate_names_; }

  void OnEvent(StreamEvent event) override {
    if (holds_events()) return held_.push_back(std::move(event));
    Deliver(std::move(event));
  }

  void OnDrained() override {
    if (!above_mark_ || abandoned_ || closed_) return;
    if (unsent_bytes() > options_.tuning.drain_bytes / 2) return AwaitDrain();
    above_mark_ = false;
    if (handlers_.on_drain) handlers_.on_drain();
  }

 private:
  template <typename Call>
  void AtPlace(Call call) {
    if (home_ != nullptr) return call(*home_);
    call(*link_);
  }

  void Pass(std::string bytes) {
    if (!returning_) return AtPlace([&bytes](auto& place) { place.Write(std::move(bytes)); });
    deferred_bytes_ += bytes.size();
    deferred_.push_back(std::move(bytes));
  }

  // At home OnDrained follows each flush, and EndReturn calls it too.
  void AwaitDrain() {
    if (link_ != nullptr && !returning_) link_->AwaitDrain(options_.tuning.drain_bytes / 2);
  }

  bool holds_events() const { return paused_ || !held_.empty(); }

  void DeliverHeld() {
    while (!paused_ && !held_.empty()) {
      StreamEvent event = std::move(held_.front());
      held_.pop_front();
      Deliver(std::move(event));
    }
    if (home_ != nullptr) home_->PauseReading(holds_events());
  }

  void Deliver(StreamEvent event) {
    if (abandoned_) return;
    switch (event.kind) {
      case StreamEvent::Kind::kData:
        // Held data may stem from a link that is gone, but never from one before the current link.
        if (link_ != nullptr) link_->Credit(event);
        prepared_ = std::move(event.prepared);
        OnData(event.bytes);
        prepared_ = nullptr;
        return;
      case StreamEvent::Kind::kEnd:
        return handlers_.on_end();
      case StreamEvent::Kind::kClose:
        closed_ = true;
        if (handlers_.on_close) handlers_.on_close(std::move(event.status));
        return;
    }
  }

  void OnData(std::string_view bytes) {
    const uint64_t round = threads_.node_loop().round();
    if (std::exchange(last_round_, round) != round) threads_.NoteArrival();
    if (!closing_ && !returning_ && held_.empty()) FollowLoad();
    if (handlers_.on_data) handlers_.on_data(bytes);
  }

  void FollowLoad() {
    const bool loaded = threads_.loaded();
    if (loaded && home_ != nullptr) {
      std::unique_ptr<Transport> transport = ReleaseTransport(*home_);
      if (transport == nullptr) return;
      home_ = nullptr;
      link_ =
          StreamLink::Open(threads_.Emptiest(), std::move(transport), options_, weak_from_this());
    } else if (!loaded && link_ != nullptr && link_->unsent_bytes() == 0) {
      returning_ = true;
      link_->Recall([self = shared_from_this()](std::unique_ptr<Transport> transport) {
        self->EndReturn(std::move(transport));
      });
    }
  }

  // `transport` is null if the connection has stayed away.
  void EndReturn(std::unique_ptr<Transport> transport) {
    returning_ = false;
    if (transport != nullptr) {
      std::exchange(link_, nullptr)->Close();
      MakeHome(std::move(transport));
      home_->PauseReading(holds_events());
      ListenAtHome();
    }
    if (std::exchange(break_deferred_, false)) BreakUnlessClosed();
    deferred_bytes_ = 0;
    for (std::string& bytes : std::exchange(deferred_, {})) Pass(std::move(bytes));
    if (closing_) AtPlace([](auto& place) { place.CloseWhenSent(); });
    if (abandoned_) return Dispose();
    OnDrained();
  }

  void MakeHome(std::unique_ptr<Transport> transport) {
    home_ = MakeTcpStream(threads_.node_loop(), std::move(transport), peer(), options_.tuning);
  }

  // Each callback holds a reference, because the owner may destroy the stream inside it.
  void ListenAtHome() {
    OnFlushed(*home_, [this] { shared_from_this()->OnDrained(); });
    Stream::Handlers handlers;
    handlers.on_data = [this](std::string_view bytes) { shared_from_this()->OnData(bytes); };
    handlers.on_close = [this](Status status) {
      shared_from_this()->OnEvent({.kind = StreamEvent::Kind::kClose, .status = std::move(status)});
    };
    if (options_.reports_end) {
      handlers.on_end = [this] { shared_from_this()->OnEvent({.kind = StreamEvent::Kind::kEnd}); };
    }
    home_->SetHandlers(std::move(handlers));
  }

  void Dispose() {
    home_ = nullptr;
    if (link_ != nullptr) std::exchange(link_, nullptr)->Close();
  }

  IoThreads& threads_;
  StreamLink::Options options_;
  std::vector<std::string> certificate_names_;
  Stream::Handlers handlers_;
  std::unique_ptr<Stream> home_;
  std::shared_ptr<StreamLink> link_;
  // This is set only while the handler gets the bytes that it was made of.
  std::unique_ptr<PreparedRead> prepared_;
  // The events that came from a link during a pause. The link's credit bounds them.
  std::deque<StreamEvent> held_;
  std::vector<std::string> deferred_;
  size_t deferred_bytes_ = 0;
  std::optional<uint64_t> last_round_;
  bool returning_ = false;
  bool break_deferred_ = false;
  bool paused_ = false;
  bool above_mark_ = false;
  bool closing_ = false;
  bool closed_ = false;
  bool abandoned_ = false;
};

class MovableStream : public PreparingStream {
 public:
  explicit MovableStream(std::shared_ptr<MovableConnection> connection)
      : connection_(std::move(connection)) {}
  ~MovableStream() override { connection_->Abandon(); }

  void SetHandlers(Handlers handlers) override { connection_->SetHandlers(std::move(handlers)); }
  void PrepareReads(Prepare prepare) override { connection_->PrepareReads(std::move(prepare)); }
  std::unique_ptr<PreparedRead> TakePrepared() override { return connection_->TakePrepared(); }
  void Write(std::string bytes) override { connection_->Write(std::move(bytes)); }
  size_t unsent_bytes() const override { return connection_->unsent_bytes(); }
  void CloseWhenSent() override { connection_->CloseWhenSent(); }
  void BreakUnlessClosed() override { connection_->BreakUnlessClosed(); }
  void PauseReading(bool paused) override { connection_->PauseReading(paused); }
  std::string peer() const override { return connection_->peer(); }
  std::vector<std::string> certificate_names() const override {
    return connection_->certificate_names();
  }

 private:
  std::shared_ptr<MovableConnection> connection_;
};

}  // namespace

std::unique_ptr<Stream> MakeMovableStream(IoThreads& threads, std::unique_ptr<Transport> transport,
                                          std::string peer, StreamTuning tuning) {
  return std::make_unique<MovableStream>(
      std::make_shared<MovableConnection>(threads, std::move(transport), std::move(peer), tuning));
}

}  // namespace quadraft::net
