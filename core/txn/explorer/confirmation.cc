#include "core/txn/explorer/confirmation.h"

#include <array>
#include <bit>
#include <string>

#include "core/base/check.h"
#include "core/txn/explorer/plain_model.h"
#include "core/txn/explorer/search.h"

namespace quadraft::txn {
namespace {

using Voters = ConfirmationScope::Voters;
// This is a bit mask of nodes.
using NodeMask = uint8_t;
constexpr int kFirstLeader = 0;

NodeMask MaskOf(int node) { return static_cast<NodeMask>(1u << node); }

bool IsMajorityOf(NodeMask voters, NodeMask nodes) {
  return voters == 0 ||
         2 * std::popcount(static_cast<NodeMask>(voters & nodes)) > std::popcount(voters);
}

bool IsQuorumOf(const Voters& voters, NodeMask nodes) {
  return IsMajorityOf(voters.incoming, nodes) && IsMajorityOf(voters.outgoing, nodes);
}

struct ConfirmationState {
  // The logs hold only configurations. These are the positions of each node's last one, and of the
  // last one that the first leader knows to be committed.
  std::array<uint8_t, ConfirmationScope::kNodes> logged{};
  uint8_t committed = 0;
  NodeMask in_later_term = 0, emptied = 0;
  // The candidate is valid once it has voted for itself.
  uint8_t candidate = 0;
  NodeMask votes = 0;

  uint8_t begun = 0, began_after_election = 0, accepted = 0;
  // The leader is among these once it has answered, with the position of its configuration.
  NodeMask confirmations = 0;
  uint8_t answered_configuration = 0;
};

class ConfirmationModel : public PlainModel<ConfirmationState> {
 public:
  using State = ConfirmationState;

  explicit ConfirmationModel(const ConfirmationScope& scope) : scope_(scope) {}

  static State Initial() { return {}; }
  // An asker without a quorum times out, so no state is stuck.
  static std::string Stuck(const State&) { return ""; }

 private:
  using enum ConfirmationBug;

  bool Has(ConfirmationBug bug) const { return scope_.bug == bug; }
  const Voters& VotersAt(int node) const { return scope_.configurations[now_->logged[node]]; }
  bool FollowsFirstLeader(int node) const {
    return ((now_->in_later_term | now_->emptied) & MaskOf(node)) == 0;
  }

  void OfferEvents() override {
    if (now_->accepted != 0) return;
    LeaderEvents();
    for (int node = 0; node < ConfirmationScope::kNodes; ++node) {
      ElectionEvents(node);
      ConfirmationEvents(node);
    }
    AskerEvents();
  }

  std::string Check(const State& next) override {
    return next.accepted != 0 && next.began_after_election != 0 ? "a deposed leader was confirmed"
                                                                : "";
  }

  void LeaderEvents() {
    const uint8_t last = now_->logged[kFirstLeader];
    NodeMask have_it = 0;
    for (int node = 0; node < ConfirmationScope::kNodes; ++node) {
      if (now_->logged[node] == last) {
        have_it |= MaskOf(node);
      } else if (FollowsFirstLeader(node)) {
        Offer([&](State& next) { next.logged[node] = last; }, "node ", node, " logs configuration ",
              int{last});
      }
    }
    if (!FollowsFirstLeader(kFirstLeader)) return;
    if (now_->committed < last && IsQuorumOf(VotersAt(kFirstLeader), have_it))
      Offer([&](State& next) { next.committed = last; }, "the configuration commits");
    if (now_->committed == last && last + 1u < scope_.configurations.size())
      Offer([](State& next) { ++next.logged[kFirstLeader]; }, "the leader changes the members");
  }

  void ElectionEvents(int node) {
    const auto vote = [node](State& next) {
      if (next.votes == 0) next.candidate = static_cast<uint8_t>(node);
      next.votes |= MaskOf(node);
      next.in_later_term |= MaskOf(node);
    };
    if (FollowsFirstLeader(node) && now_->votes == 0) Offer(vote, "node ", node, " campaigns");
    if (FollowsFirstLeader(node) && now_->votes != 0 &&
        now_->logged[node] <= now_->logged[now_->candidate])
      Offer(vote, "node ", node, " votes");
    // The candidate's log says who elects it, so the model lets only a voter lose its log.
    if (!scope_.loses_disk || now_->emptied != 0 || node == kFirstLeader || now_->votes == 0 ||
        node == now_->candidate)
      return;
    const auto lose = [node](State& next) {
      next.emptied = MaskOf(node);
      next.in_later_term &= ~MaskOf(node);
      next.logged[node] = 0;
    };
    Offer(lose, "node ", node, " loses its disk");
  }

  void ConfirmationEvents(int node) {
    const bool is_asked = now_->begun != 0 || (node != kFirstLeader && Has(kConfirmationReused));
    if (!is_asked || (now_->confirmations & MaskOf(node)) != 0) return;
    if ((now_->in_later_term & MaskOf(node)) != 0 &&
        (node == kFirstLeader || !Has(kLaterTermConfirms)))
      return;
    if ((now_->emptied & MaskOf(node)) != 0 && !Has(kEmptiedVoterConfirms)) return;
    const auto confirm = [node](State& next) {
      next.confirmations |= MaskOf(node);
      if (node == kFirstLeader) next.answered_configuration = next.logged[node];
    };
    Offer(confirm, "node ", node, node == kFirstLeader ? " answers" : " confirms");
  }

  void AskerEvents() {
    if (now_->begun == 0) {
      const auto begin = [this](State& next) {
        next.begun = 1;
        next.began_after_election = IsQuorumOf(VotersAt(next.candidate), next.votes) ? 1 : 0;
      };
      return Offer(begin, "the operation begins");
    }
    if ((now_->confirmations & MaskOf(kFirstLeader)) != 0 && IsConfirmed())
      Offer([](State& next) { next.accepted = 1; }, "the asker accepts the answer");
  }

  bool IsConfirmed() const {
    Voters voters =
        scope_.configurations[Has(kAskersConfigurationCounts) ? 0 : now_->answered_configuration];
    if (Has(kOneHalfConfirms)) voters.outgoing = 0;
    if (Has(kLearnerConfirms))
      return 2 * std::popcount(now_->confirmations) > std::popcount(voters.incoming);
    return IsQuorumOf(voters, now_->confirmations);
  }

  const ConfirmationScope& scope_;
};

}  // namespace

ExploreResult ExploreConfirmation(const ConfirmationScope& scope) {
  QR_CHECK(!scope.configurations.empty());
  return SearchModel<ConfirmationModel>(scope, {});
}

}  // namespace quadraft::txn
