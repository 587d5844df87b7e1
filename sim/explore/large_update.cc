#include "sim/explore/large_update.h"

#include <algorithm>
#include <string>
#include <utility>

namespace quadraft::sim {
namespace {

constexpr std::string_view kLargeGraph = "urn:large";
constexpr uint64_t kLargeLiteralBytes = 16u << 10;
constexpr Duration kCalmBeforeLargeUpdate = seconds(1);
constexpr Duration kLargeUpdateTimeout = seconds(30);
// The update goes to the leader of each part at most once, and from there to each other replica.
// This is how much of that amount may be sent, in percent.
constexpr uint64_t kTrafficPercentMax = 130;

// The literals are random, so that compression does not make them short.
std::string LargeUpdateText(uint64_t quads, Random& random) {
  std::string text = StrCat("INSERT DATA { GRAPH <", kLargeGraph, "> {\n");
  for (uint64_t quad = 0; quad < quads; ++quad) {
    StrAppend(&text, "<urn:large:", quad, "> <urn:text> \"");
    for (uint64_t word = 0; word < kLargeLiteralBytes / 8; ++word) {
      const uint64_t bits = random.Next();
      // The 64 characters from '#' on include the backslash, which '~' replaces.
      for (int i = 0; i < 8; ++i) {
        const auto letter = static_cast<char>('#' + (bits >> (8 * i)) % 64);
        text += letter == '\\' ? '~' : letter;
      }
    }
    text += "\" .\n";
  }
  return text + "} }";
}

// The term of each group's leader, or zero where no node of the core leads.
std::vector<RaftTerm> TermsOfLeaders(const LargeUpdateTrial& trial) {
  const node::Node* const any = trial.cluster.node(trial.core[0]);
  if (any == nullptr) return {RaftTerm{}};
  std::vector<RaftTerm> terms;
  for (const GroupId group : any->replicas().groups()) {
    RaftTerm& term = terms.emplace_back();
    for (const NodeId id : trial.core) {
      const raft::Raft* const raft = trial.cluster.RaftOf(id, group);
      if (raft == nullptr || raft->role() != raft::Role::kLeader) continue;
      term = std::max(term, raft->term());
    }
  }
  return terms;
}

// Sends the update over slow links and adds to `traffic` what the nodes of the core send each
// other meanwhile.
Status SendOverSlowLinks(const LargeUpdateTrial& trial, RunClock& clock, uint64_t quads,
                         uint64_t* traffic) {
  Random& random = trial.world.random("sim/large-update");
  http::Request request{.method = "POST", .path = "/sparql"};
  request.headers = {{"content-type", "application/sparql-update"}};
  request.body = LargeUpdateText(quads, random);
  const NodeId coordinator = trial.core[random.Below(trial.core.size())];

  SimNetwork& network = trial.world.network();
  const uint64_t slow =
      network.AddConditions({.link_bytes_per_second = trial.link_bytes_per_second});
  const uint64_t tap = network.AddTap([&](NodeId, NodeId to, Channel, std::string_view payload) {
    if (std::find(trial.core.begin(), trial.core.end(), to) != trial.core.end()) {
      *traffic += payload.size();
    }
  });
  Status waited = trial.client.Send(clock, trial.cluster.address(coordinator), std::move(request),
                                    kLargeUpdateTimeout);
  network.RemoveTap(tap);
  network.RemoveConditions(slow);
  return waited;
}

}  // namespace

Status RunLargeUpdate(const LargeUpdateTrial& trial, RunClock& clock) {
  QR_RETURN_IF_ERROR(clock.RunFor(kCalmBeforeLargeUpdate));
  std::vector<RaftTerm> before;
  QR_RETURN_IF_ERROR(clock.Await(kProgressBound, "a group has no leader", [&] {
    before = TermsOfLeaders(trial);
    return std::find(before.begin(), before.end(), RaftTerm{}) == before.end();
  }));
  const uint64_t quads = trial.bytes / kLargeLiteralBytes;
  uint64_t traffic = 0;
  QR_RETURN_IF_ERROR(SendOverSlowLinks(trial, clock, quads, &traffic));

  const std::string what = StrCat("large update: ", trial.bytes, " bytes over links of ",
                                  trial.link_bytes_per_second, " a second ");
  if (!trial.client.succeeded()) return Internal(what, "do not commit: ", trial.client.answer());
  const size_t found =
      trial.committed.data().graph(rdf::Term::Iri(std::string(kLargeGraph))).size();
  if (found != quads) return Internal(what, "leave ", found, " of their ", quads, " quads");
  if (TermsOfLeaders(trial) != before) return Internal(what, "cause an election");
  if (traffic * 100 > trial.bytes * trial.core.size() * kTrafficPercentMax) {
    return Internal(what, "make ", trial.core.size(), " nodes send each other ", traffic, " bytes");
  }
  return OkStatus();
}

}  // namespace quadraft::sim
