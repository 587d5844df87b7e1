// One of the two sites of a round, as the node that drives the round sees it: its own, or a peer
// that it asks over HTTP.
//
//   Endpoint peer(context, url), own(context, site, graph->name.dataset);
//   QR_CO_RETURN_IF_ERROR(co_await Introduce(*graph, own, peer, /*only_looks=*/false));
//   auto sent = co_await peer.Ask(StepOf(proto::MergeRequest::SEND));
//
// Any other error of a peer than lost history has the HTTP status 502, and quotes the peer's
// message as printable text.
#ifndef QUADRAFT_NODE_MERGE_ENDPOINT_H_
#define QUADRAFT_NODE_MERGE_ENDPOINT_H_

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "node/merge/site.h"

namespace quadraft::http {
class HttpClient;
}  // namespace quadraft::http

namespace quadraft::node::merging {

inline constexpr std::string_view kRoundPath = "/merges/round";
inline constexpr std::string_view kRoundMediaType = "application/x-protobuf";

// A site answers with this HTTP status if it no longer has the versions of the round's timestamp.
inline constexpr int kHistoryGoneStatus = 410;

// Returns the URL without a final slash, or InvalidArgument.
StatusOr<std::string> CheckedPeerUrl(std::string_view url);

proto::MergeRequest StepOf(proto::MergeRequest::Step step);

class Endpoint {
 public:
  // A request may take this long, and further time for its bytes at the slowest rate that a round
  // supports.
  static constexpr Duration kRequestTimeout = seconds(30);
  static constexpr uint64_t kBytesPerSecondMin = 8u << 10;
  // A round waits this long for a site to scan its dots.
  static constexpr Duration kScanTimeout = seconds(4 * 3600);

  Endpoint(const FeatureContext& context, Site& own, std::string dataset);
  // `url` has passed CheckedPeerUrl. Its path may name one of the peer's datasets.
  Endpoint(const FeatureContext& context, std::string url);
  ~Endpoint();

  // Asks for the site's name and policies. This comes before any other request.
  Task<StatusOr<merge::Policies>> Greet(std::string graph, bool only_looks);
  void SetCaller(merge::SiteName caller, const merge::Policies& policies);
  // Later requests read the state that this answer to SEND, RECEIVE or LOOK names.
  void ReadAt(const proto::MergeAnswer& opened) {
    common_.set_at(opened.at());
    common_.set_state(opened.state());
  }
  // Adds what all requests have, and repeats the request while the answer is pending. The answer is
  // expected to have about `answer_bytes`.
  Task<StatusOr<proto::MergeAnswer>> Ask(proto::MergeRequest request, uint64_t answer_bytes = 0);

  merge::SiteName site() const { return common_.site(); }
  Timestamp at() const { return Timestamp(common_.at()); }
  bool is_own() const { return own_ != nullptr; }
  // Returns true if the last request got no answer.
  bool is_unreachable() const { return unreachable_; }
  // Counts the bodies of all requests to a peer and of their answers.
  uint64_t bytes() const { return bytes_; }
  // Returns the error for an answer that no honest site gives.
  Status Malformed(std::string_view what) const;

 private:
  Task<StatusOr<proto::MergeAnswer>> Post(const proto::MergeRequest& request,
                                          uint64_t answer_bytes);

  const FeatureContext& context_;
  Site* const own_ = nullptr;
  const Caller own_caller_ = {};
  const std::string url_;
  std::unique_ptr<http::HttpClient> client_;
  proto::MergeRequest common_;
  uint64_t bytes_ = 0;
  bool unreachable_ = false;
};

// Greets both sites, compares their policies, and makes each the caller of the other.
Task<Status> Introduce(const MergeableGraph& graph, Endpoint& own, Endpoint& peer, bool only_looks);

}  // namespace quadraft::node::merging

#endif  // QUADRAFT_NODE_MERGE_ENDPOINT_H_
