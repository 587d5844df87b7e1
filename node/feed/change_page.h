// Answers with one page of changes as RDF Patch.
//
// The page's cursor comes before its changes, and yet the page is never collected in memory. So the
// first change fixes the cursor: the page covers `limit` timestamps from there on, and therefore
// has at most that many changes.
#ifndef QUADRAFT_NODE_FEED_CHANGE_PAGE_H_
#define QUADRAFT_NODE_FEED_CHANGE_PAGE_H_

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "node/feed/change_consumer.h"

namespace quadraft::node {

class ChangePage : public ChangeConsumer {
 public:
  // The head of the response waits for this many bytes, so that most errors still get a status.
  static constexpr size_t kHeldBackBytes = 1u << 20;

  using ChangeConsumer::ChangeConsumer;

 private:
  Task<Status> Run() override;
  // Returns when the page has begun, or when the request's wait is over.
  Task<Status> AwaitChange(MonotonicTime deadline);
  void End(const Status& why) override;
  bool BeginChange(Timestamp at, Timestamp known) override;
  void AddRow(std::string_view row) override { text_ += row; }
  void EndChange(Timestamp at) override;
  void Flush() override;
  bool full() const override { return end_.has_value(); }
  void BeginPage(Timestamp end);
  void SendText();

  // The newest timestamp that the request knows of.
  Timestamp present_;
  // The timestamp of the page's cursor, once the page has begun.
  std::optional<Timestamp> end_;
  std::string text_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_FEED_CHANGE_PAGE_H_
