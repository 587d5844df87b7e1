// Answers GET /changes. This class finds the changes that a consumer gets, and its two subclasses
// write them as events (change_events.h) or as one page (change_page.h).
//
// Invariants:
// 1. The consumer has been given every readable change that matches up to `position_`, in the order
//    of the timestamps, and no cursor that it was given is above `position_`.
// 2. Its epoch and its read grants are those of its first cursor. Otherwise the response ends.
#ifndef QUADRAFT_NODE_FEED_CHANGE_CONSUMER_H_
#define QUADRAFT_NODE_FEED_CHANGE_CONSUMER_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "node/feed/change_request.h"
#include "node/feed/consumer.h"

namespace quadraft::node {

class NamedFeeds;

class ChangeConsumer : public Consumer {
 public:
  ChangeConsumer(Context context, NamedFeeds& named, FeedRequest request, PrincipalPtr by,
                 http::ResponseWriter writer);

  void ForgetErased(Timestamp through) override;

 protected:
  // Finds the consumer's filter and position, and returns a fresh timestamp.
  Task<StatusOr<Timestamp>> Open();
  // Gives the consumer the quads at its position as one change, if it has asked for them.
  Task<Status> SendInitial();
  // Both give the consumer its changes up to that timestamp, unless it is full before.
  Task<Status> CatchUp(Timestamp until);
  Task<Status> SendRound(RoundPtr round);

  // The change at `at` begins, and all changes up to `known` are at hand. Returns false if the
  // consumer does not take it, which makes the consumer full.
  virtual bool BeginChange(Timestamp at, Timestamp known) = 0;
  virtual void AddRow(std::string_view row) = 0;
  virtual void EndChange(Timestamp at) = 0;
  // Writes the rows that have gathered, as far as the format allows.
  virtual void Flush() = 0;
  // The consumer has read a window of timestamps by itself, and its position has moved.
  virtual void OnWindow() {}
  virtual bool full() const { return false; }

  Cursor CursorAt(Timestamp at) const { return {at, epoch_, scope_}; }
  // Appends the headers of a patch that leads from the last cursor given out to `at`.
  void AppendHeaders(std::string* out, Timestamp at) const;

  FeedRequest request_;
  Timestamp position_;
  // The timestamp of the last cursor that the client got or sent. It has none before its initial
  // quads.
  std::optional<Timestamp> given_;

 private:
  // Checks the login, the epoch and the rights.
  Task<Status> Judge();
  // Returns the quad as the consumer gets it, or null if it does not. See RequestScope::Shown.
  const rdf::Quad* Wanted(const rdf::Quad& stored, rdf::Quad* renamed) const;
  // Returns false if the consumer is full, and a 422 status if its user may not have so many rows.
  StatusOr<bool> Give(Timestamp at, Timestamp known, std::string_view row);
  void FinishChange();
  // Returns true if the reader had any toggle.
  Task<StatusOr<bool>> ReadAlone(ChangesRequest request);

  NamedFeeds& named_;
  uint64_t epoch_ = 0, scope_ = 0;
  RequestScope reader_;
  // The quads of the page, or of the stream's open change, if the user has a limit on rows.
  uint64_t rows_ = 0;
  // The timestamp of the change that has begun and not ended.
  std::optional<Timestamp> open_change_;
  // While the consumer reads by itself, its reader has no quads from before this timestamp.
  std::optional<Timestamp> reads_from_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_FEED_CHANGE_CONSUMER_H_
