// The base of the models whose events change a copy of a small state. It supplies what search.h
// needs, except for Initial and Stuck.
//
//   void OfferEvents() override {
//     if (!now_->sent) Offer([](State& next) { next.sent = 1; }, "the client sends");
//   }
#ifndef QUADRAFT_CORE_TXN_EXPLORER_PLAIN_MODEL_H_
#define QUADRAFT_CORE_TXN_EXPLORER_PLAIN_MODEL_H_

#include <functional>
#include <string>
#include <type_traits>
#include <utility>

#include "core/base/hash.h"
#include "core/base/status.h"

namespace quadraft::txn {

template <typename Plain>
Hash128 FingerprintOfBytes(const Plain& plain) {
  static_assert(std::has_unique_object_representations_v<Plain>, "padding must not be hashed");
  return Fingerprint({reinterpret_cast<const char*>(&plain), sizeof plain});
}

// A state is identified by its method Print, or by its bytes if it has none.
template <typename State>
class PlainModel {
 public:
  struct Event {
    State next;
    Hash128 print;
    std::string text, violation;
  };

  virtual ~PlainModel() = default;

  void Successors(const State& state, bool with_text, std::function<void(Event&&)> take) {
    now_ = &state;
    with_text_ = with_text;
    take_ = std::move(take);
    OfferEvents();
  }
  static Hash128 Print(const State& state) {
    if constexpr (requires { state.Print(); }) {
      return state.Print();
    } else {
      return FingerprintOfBytes(state);
    }
  }
  void ForgetShared() {}

 protected:
  // Offers the event in which `change` turns a copy of the present state into the next one.
  template <typename Change, typename... Words>
  void Offer(Change change, const Words&... words) {
    event_ = {.next = *now_};
    change(event_.next);
    if (with_text_) StrAppend(&event_.text, words...);
    if (event_.violation.empty()) event_.violation = Check(event_.next);
    event_.print = Print(event_.next);
    take_(std::move(event_));
  }
  // A change calls this if its event is itself a violation.
  void Violate(std::string what) { event_.violation = std::move(what); }

  // This is the present state during a call of OfferEvents.
  const State* now_ = nullptr;

 private:
  // Calls Offer for each event that is possible in the present state, always in the same order.
  virtual void OfferEvents() = 0;
  // Returns the invariant that a successor of the present state violates, or an empty string.
  virtual std::string Check(const State& next) = 0;

  bool with_text_ = false;
  std::function<void(Event&&)> take_;
  Event event_;
};

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_EXPLORER_PLAIN_MODEL_H_
