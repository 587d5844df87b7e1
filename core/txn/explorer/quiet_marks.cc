#include "core/txn/explorer/quiet_marks.h"

#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <string>

#include "core/base/check.h"
#include "core/txn/explorer/plain_model.h"
#include "core/txn/explorer/search.h"
#include "core/txn/participant.h"

namespace quadraft::txn {
namespace {

// Zero stands for no timestamp.
using SmallStamp = uint8_t;
// Every write brings the oldest timestamp, like the prepare of a transaction that began long ago.
constexpr SmallStamp kOldestStamp = 1;
// Each oracle allocates the timestamps above its entry.
constexpr SmallStamp kWindowStarts[] = {kOldestStamp, 100};

struct QuietMark {
  uint8_t is_set = 0, index = 0;
};
// There is one for the first group, and one for the group that replaces it.
using QuietMarks = std::array<QuietMark, 2>;

struct OracleState {
  SmallStamp last = 0;
  QuietMarks marks{};
  // For each group, these are the last grant that named it, and the first that has its mark.
  std::array<SmallStamp, 2> named{}, changed_at{};
  // The oracle has applied the decision that retires the first group, and the end of the upgrade.
  uint8_t serving_group = 0, finalized = 0;
};

// A request for a timestamp, and then its answer.
struct GrantRequest {
  enum class Phase : uint8_t { kNone, kSent, kAnswered, kReceived };
  Phase phase = Phase::kNone;
  // By ADR 0061, only this oracle and later ones can be confirmed.
  uint8_t first_oracle = 0;
  SmallStamp at = 0;
  // These belong to a leader's request.
  uint8_t names_group = 0, finalized = 0;
  // These belong to the reader's. The answer has the marks that changed after `since`.
  SmallStamp since = 0;
  std::array<uint8_t, 2> changed{};
  QuietMarks marks{};
};

struct LeaderState {
  GrantRequest request;
  // This is the last grant that the leader has received for a request that named its group.
  SmallStamp named = 0;
  uint8_t applied = 0, knows_finalized = 0;
};

struct WriteState {
  enum class Phase : uint8_t { kNone, kLatched, kProposed, kEnded };
  Phase phase = Phase::kNone;
  uint8_t leader = 0, ticket = 0;
  SmallStamp at = 0;
};

struct Declaration {
  enum class Phase : uint8_t { kNone, kDeclared, kConfirmed, kEnded };
  Phase phase = Phase::kNone;
  uint8_t leader = 0, index = 0;
  SmallStamp named = 0;
};

struct ReaderState {
  std::array<GrantRequest, QuietScope::kCountMax> requests{};
  // The marks hold for all timestamps up to `as_of`.
  QuietMarks marks{};
  SmallStamp as_of = 0;
  // This is 1 more than the number of the leader that a quorum has confirmed, or zero.
  uint8_t confirmed = 0;
  // These are set once it has read, and everything else is then forgotten.
  SmallStamp read_at = 0;
  uint8_t read_index = 0;
};

struct QuietFacts {
  std::array<OracleState, 2> oracles{};
  std::array<LeaderState, 2> leaders{};
  uint8_t oracle = 0, leader = 0, frozen = 0, grants = 0;
  std::array<SmallStamp, QuietScope::kCountMax> log{};
  uint8_t log_size = 0;
  std::array<WriteState, QuietScope::kCountMax> writes{};
  std::array<Declaration, QuietScope::kCountMax> declarations{};
  ReaderState reader;
};

struct QuietState : QuietFacts {
  // Few events change a machine, so the states share them.
  std::array<std::shared_ptr<const Participant>, 2> machines;

  Participant& ChangeMachine(int of_leader) {
    const auto copy = std::make_shared<Participant>(*machines[of_leader]);
    machines[of_leader] = copy;
    return *copy;
  }
  Hash128 Print() const {
    RunHash hash;
    hash.Fold(FingerprintOfBytes<QuietFacts>(*this).low);
    for (const auto& machine : machines) machine->Fold(&hash, LogIndex());
    return hash.value();
  }
};

class QuietModel : public PlainModel<QuietState> {
 public:
  using State = QuietState;

  explicit QuietModel(const QuietScope& scope) : scope_(scope) {}

  State Initial() const {
    State state;
    state.machines.fill(std::make_shared<Participant>());
    state.oracles[0].last = kWindowStarts[0];
    const uint8_t finalized = scope_.upgrades ? 0 : 1;
    state.oracles[0].finalized = finalized;
    for (LeaderState& leader : state.leaders) leader.knows_finalized = finalized;
    if (Has(kQuietBeforeFinalize)) state.leaders[0].knows_finalized = 1;
    return state;
  }
  // The scope limits the grants, so a write may lack one for ever.
  static std::string Stuck(const State&) { return ""; }

 private:
  using enum QuietBug;
  using RequestPhase = GrantRequest::Phase;

  bool Has(QuietBug bug) const { return scope_.bug == bug; }
  bool Cuts() const { return scope_.successor == QuietScope::Successor::kOfNewGroup; }
  int GroupOf(int leader) const { return Cuts() ? leader : 0; }
  // The replicas of a retired group may go on confirming its leader.
  bool CanConfirm(int leader) const { return leader == now_->leader || Cuts(); }
  bool IsFrozen(int leader) const { return leader == 0 && now_->frozen != 0; }

  void OfferEvents() override {
    ClusterEvents();
    for (int leader = 0; leader <= now_->leader; ++leader) GrantEvents(leader);
    for (int write = 0; write < scope_.writes; ++write) WriteEvents(write);
    // Marks that are set after the read cannot make it wrong.
    if (now_->reader.read_at != 0) return;
    for (int number = 0; number < scope_.declarations; ++number) DeclarationEvents(number);
    for (int number = 0; number < scope_.timestamps; ++number) ReaderEvents(number);
    if (scope_.asks_leader) ConfirmedReadEvents();
  }

  std::string Check(const State& next) override {
    for (int index = next.reader.read_index; index < next.log_size; ++index) {
      if (next.log[index] <= next.reader.read_at) return "the read misses a write";
    }
    return "";
  }

  void ClusterEvents() {
    if (scope_.oracle_changes && now_->oracle == 0) {
      const auto elect = [this](State& next) {
        next.oracles[++next.oracle] = {.last = kWindowStarts[1],
                                       .serving_group = static_cast<uint8_t>(GroupOf(next.leader)),
                                       .finalized = next.oracles[0].finalized};
      };
      Offer(elect, "a new oracle is elected");
    }
    if (now_->oracles[now_->oracle].finalized == 0)
      Offer([](State& next) { next.oracles[next.oracle].finalized = 1; }, "the upgrade ends");
    if (Cuts() && now_->frozen == 0 && now_->machines[0]->IsQuiet(table_))
      Offer([](State& next) { next.frozen = 1; }, "the group freezes");
    if (scope_.successor != QuietScope::Successor::kNone && now_->leader == 0 &&
        (!Cuts() || now_->frozen != 0))
      Offer([this](State& next) { ReplaceLeader(next); }, "leader 1 takes over");
    for (int number = 0; number <= now_->oracle; ++number) {
      if (now_->oracles[number].serving_group == GroupOf(now_->leader)) continue;
      const auto apply = [&](State& next) {
        OracleState& oracle = next.oracles[number];
        oracle.serving_group = 1;
        if (Has(kQuietSurvivesCut)) return;
        SetMark(oracle, 0, {});
        oracle.named[0] = 0;
      };
      Offer(apply, "oracle ", number, " applies the decision");
    }
  }

  void ReplaceLeader(State& next) const {
    next.leaders[++next.leader].applied = next.log_size;
    if (Has(kNewLeaderStaysQuiet)) next.ChangeMachine(1).Granted(Timestamp());
  }

  static void SetMark(OracleState& oracle, int group, QuietMark mark) {
    if (mark.is_set == 0 && oracle.marks[group].is_set == 0) return;
    oracle.marks[group] = mark;
    oracle.changed_at[group] = oracle.last + 1;
  }

  // ---- The grants that leaders ask for

  void GrantEvents(int leader) {
    const LeaderState& state = now_->leaders[leader];
    if (state.knows_finalized == 0 && now_->oracles[now_->oracle].finalized != 0) {
      Offer([&](State& next) { next.leaders[leader].knows_finalized = 1; }, "leader ", leader,
            " learns of the upgrade");
    }
    if (state.request.phase == RequestPhase::kNone) {
      const auto ask = [&](State& next) {
        ++next.grants;
        next.ChangeMachine(leader).Asked();
        next.leaders[leader].request = {.phase = RequestPhase::kSent,
                                        .first_oracle = next.oracle,
                                        .names_group = state.knows_finalized};
      };
      if (now_->grants < scope_.grants) Offer(ask, "leader ", leader, " asks for a grant");
    } else if (state.request.phase == RequestPhase::kSent) {
      for (int oracle = state.request.first_oracle; oracle <= now_->oracle; ++oracle)
        OfferGrants(oracle, leader);
    } else {
      Offer([&](State& next) { ReceiveGrant(leader, /*lost=*/false, next); }, "leader ", leader,
            " gets its grant");
      Offer([&](State& next) { ReceiveGrant(leader, /*lost=*/true, next); }, "leader ", leader,
            " loses its grant");
    }
  }

  // A node or a relay may share one timestamp between a leader and a reader.
  void OfferGrants(int oracle, int leader) {
    const int group = GroupOf(leader), serving = now_->oracles[oracle].serving_group;
    if ((group > serving && !Has(kUnknownGroupNamed)) ||
        (group < serving && !Has(kRetiredGroupNamed)))
      return;
    Offer([&](State& next) { Grant(oracle, leader, next); }, "oracle ", oracle, " answers leader ",
          leader);
    for (int number = 0; number < scope_.timestamps; ++number) {
      if (!MayAnswerReader(oracle, number)) continue;
      const auto share = [&](State& next) {
        Grant(oracle, leader, next);
        OracleState sent = next.oracles[oracle];
        if (Has(kMarksSentBeforeClearing)) sent.marks = now_->oracles[oracle].marks;
        AnswerReader(sent, oracle, next.reader.requests[number]);
      };
      Offer(share, "oracle ", oracle, " answers leader ", leader, " and the reader together");
    }
  }

  void Grant(int number, int leader, State& next) const {
    OracleState& oracle = next.oracles[number];
    GrantRequest& request = next.leaders[leader].request;
    if (request.names_group != 0) {
      if (!Has(kGrantKeepsMark)) SetMark(oracle, GroupOf(leader), {});
      oracle.named[GroupOf(leader)] = oracle.last + 1;
    }
    request.phase = RequestPhase::kAnswered;
    request.first_oracle = 0;
    request.at = ++oracle.last;
    request.finalized = oracle.finalized;
  }

  void ReceiveGrant(int leader, bool lost, State& next) const {
    const GrantRequest request = std::exchange(next.leaders[leader].request, {});
    Participant& machine = next.ChangeMachine(leader);
    const bool was_unaware = request.names_group == 0 && request.finalized != 0;
    if (lost || (was_unaware && !Has(kUnawareLeaderWrites))) return machine.NotGranted();
    if (request.names_group != 0) next.leaders[leader].named = request.at;
    machine.Granted(Timestamp(request.at));
  }

  // ---- Writes

  void WriteEvents(int number) {
    using enum WriteState::Phase;
    const WriteState& write = now_->writes[number];
    const auto end = [&](State& next) {
      next.ChangeMachine(write.leader).Ended(write.ticket);
      next.writes[number] = {.phase = kEnded};
    };
    if (write.phase == kNone && (number == 0 || now_->writes[number - 1].phase != kNone)) {
      for (uint8_t leader = 0; leader <= now_->leader; ++leader) {
        const auto latch = [&](State& next) {
          const auto ticket = static_cast<uint8_t>(next.ChangeMachine(leader).Latch(no_locks_));
          next.writes[number] = {.phase = kLatched, .leader = leader, .ticket = ticket};
        };
        if (!IsFrozen(leader)) Offer(latch, "leader ", int{leader}, " latches write ", number);
      }
    } else if (write.phase == kLatched) {
      OfferProposal(number);
      Offer(end, "write ", number, " is given up");
    } else if (write.phase == kProposed && write.leader == now_->leader) {
      const auto commit = [&](State& next) {
        next.log[next.log_size++] = write.at;
        next.leaders[write.leader].applied = next.log_size;
        end(next);
      };
      Offer(commit, "write ", number, " commits at ", int{write.at});
    } else if (write.phase == kProposed) {
      Offer(end, "write ", number, " is dropped");
    }
  }

  void OfferProposal(int number) {
    const WriteState& write = now_->writes[number];
    const auto machine = std::make_shared<Participant>(*now_->machines[write.leader]);
    const auto at = machine->Stamp(table_, write.ticket, Timestamp(kOldestStamp));
    if (!at) return;
    const auto propose = [&](State& next) {
      next.machines[write.leader] = machine;
      next.writes[number].phase = WriteState::Phase::kProposed;
      next.writes[number].at = static_cast<SmallStamp>(at->value());
    };
    Offer(propose, "write ", number, " is proposed");
  }

  // ---- Declarations

  void DeclarationEvents(int number) {
    using enum Declaration::Phase;
    const Declaration& declaration = now_->declarations[number];
    if (declaration.phase == kNone &&
        (number == 0 || now_->declarations[number - 1].phase != kNone)) {
      for (uint8_t leader = 0; leader <= now_->leader; ++leader) OfferDeclaration(number, leader);
    } else if (declaration.phase == kDeclared &&
               (CanConfirm(declaration.leader) || Has(kDeposedLeaderQuiet))) {
      Offer([&](State& next) { next.declarations[number].phase = kConfirmed; }, "declaration ",
            number, " is confirmed and sent");
    } else if (declaration.phase == kConfirmed) {
      for (int oracle = 0; oracle <= now_->oracle; ++oracle) {
        const int group = GroupOf(declaration.leader);
        const SmallStamp named = now_->oracles[oracle].named[group];
        if (named != declaration.named && !Has(named == 0 ? kQuietAcrossOracles : kLateQuiet))
          continue;
        const auto accept = [&](State& next) {
          SetMark(next.oracles[oracle], group, {.is_set = 1, .index = declaration.index});
          next.declarations[number] = {.phase = kEnded};
        };
        Offer(accept, "oracle ", oracle, " accepts declaration ", number);
      }
    }
  }

  void OfferDeclaration(int number, uint8_t leader) {
    const LeaderState& state = now_->leaders[leader];
    if (state.named == 0) return;
    if (!now_->machines[leader]->IsQuiet(table_) && !Has(kQuietWithProposal)) return;
    const auto declare = [&](State& next) {
      // Like a read without a timestamp, this makes later writes wait for a later grant.
      if (!Has(kPrepareWhileQuiet)) next.ChangeMachine(leader).BeginLatestOfAll();
      next.declarations[number] = {.phase = Declaration::Phase::kDeclared,
                                   .leader = leader,
                                   .index = state.applied,
                                   .named = state.named};
    };
    Offer(declare, "leader ", int{leader}, " makes declaration ", number, " at index ",
          int{state.applied});
  }

  // ---- The reader

  bool MayAnswerReader(int oracle, int number) const {
    const GrantRequest& request = now_->reader.requests[number];
    return request.phase == RequestPhase::kSent && request.first_oracle <= oracle;
  }

  void AnswerReader(const OracleState& oracle, int number, GrantRequest& request) const {
    const bool replaces_all = request.since <= kWindowStarts[number] && !Has(kMarksSurviveOracle);
    GrantRequest answer{.phase = RequestPhase::kAnswered, .at = oracle.last};
    for (size_t group = 0; group < oracle.marks.size(); ++group) {
      if (!replaces_all && oracle.changed_at[group] <= request.since) continue;
      answer.changed[group] = 1;
      answer.marks[group] = oracle.marks[group];
    }
    request = answer;
  }

  void ReaderEvents(int number) {
    const ReaderState& reader = now_->reader;
    const GrantRequest& request = reader.requests[number];
    if (request.phase == RequestPhase::kNone &&
        (number == 0 || reader.requests[number - 1].phase != RequestPhase::kNone)) {
      const auto ask = [&](State& next) {
        next.reader.requests[number] = {
            .phase = RequestPhase::kSent, .first_oracle = next.oracle, .since = reader.as_of};
      };
      Offer(ask, "the reader asks for timestamp ", number);
    }
    for (int oracle = 0; oracle <= now_->oracle; ++oracle) {
      const auto answer = [&](State& next) {
        ++next.oracles[oracle].last;
        AnswerReader(next.oracles[oracle], oracle, next.reader.requests[number]);
      };
      if (MayAnswerReader(oracle, number))
        Offer(answer, "oracle ", oracle, " grants timestamp ", number);
    }
    if (request.phase == RequestPhase::kAnswered) {
      Offer([&](State& next) { ReceiveTimestamp(number, /*with_marks=*/true, next.reader); },
            "timestamp ", number, " arrives as ", int{request.at});
      Offer([&](State& next) { ReceiveTimestamp(number, /*with_marks=*/false, next.reader); },
            "timestamp ", number, " arrives as ", int{request.at}, " without its marks");
    }
    if (request.phase != RequestPhase::kReceived) return;
    if (request.at > reader.as_of && !Has(kMarksServeNewerTimestamp)) return;
    // The reader's directory may still have the retired group.
    for (const QuietMark& mark : reader.marks) {
      if (mark.is_set == 0) continue;
      Offer([&](State& next) { next.reader = {.read_at = request.at, .read_index = mark.index}; },
            "the reader reads at ", int{request.at}, " by the mark at index ", int{mark.index});
    }
  }

  void ReceiveTimestamp(int number, bool with_marks, ReaderState& reader) const {
    const GrantRequest answer = reader.requests[number];
    reader.requests[number] = {.phase = RequestPhase::kReceived, .at = answer.at};
    if (!with_marks || (answer.at < reader.as_of && !Has(kOlderAnswerApplied))) return;
    reader.as_of = std::max(reader.as_of, answer.at);
    for (size_t group = 0; group < reader.marks.size(); ++group) {
      if (answer.changed[group] != 0) reader.marks[group] = answer.marks[group];
    }
  }

  // The leader closes the reader's first timestamp, and the reader collects the confirmation.
  void ConfirmedReadEvents() {
    const GrantRequest& request = now_->reader.requests[0];
    const bool has_timestamp = request.phase == RequestPhase::kReceived;
    if (now_->reader.confirmed == 0) {
      if (has_timestamp ||
          (request.phase != RequestPhase::kNone && Has(kConfirmationBeforeGrant))) {
        Offer([](State& next) { next.reader.confirmed = next.leader + 1; },
              "a quorum confirms leader ", int{now_->leader});
      }
      return;
    }
    const int leader = now_->reader.confirmed - 1;
    const auto is_open = [leader](const WriteState& write) {
      return write.phase == WriteState::Phase::kProposed && write.leader == leader;
    };
    if (!has_timestamp || IsFrozen(leader) || std::ranges::any_of(now_->writes, is_open)) return;
    const auto read = [&](State& next) {
      next.ChangeMachine(leader).Promise(Timestamp(request.at));
      next.reader = {.read_at = request.at, .read_index = next.leaders[leader].applied};
    };
    Offer(read, "leader ", leader, " closes ", int{request.at}, ", and the reader reads");
  }

  const QuietScope& scope_;
  // No transaction is ever prepared, and no two writes conflict.
  const TransactionTable table_;
  const std::shared_ptr<const Footprint> no_locks_ = std::make_shared<Footprint>();
};

}  // namespace

ExploreResult ExploreQuietMarks(const QuietScope& scope) {
  QR_CHECK(std::max({scope.writes, scope.declarations, scope.timestamps}) <= QuietScope::kCountMax);
  return SearchModel<QuietModel>(scope, {});
}

}  // namespace quadraft::txn
