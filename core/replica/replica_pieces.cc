// Long proposals (docs/adr/0015-large-entries.md): into the log in pieces, one a turn, so that none of them keeps heartbeats waiting;
// out of it as one entry again. No snapshot or compacted log ends between them. Those with nothing between them are applied together; when
// others are to come before the proposal (Place::kWhenReady, docs/adr/0017-small-updates-pass.md) they are gathered meanwhile.
#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "core/replica/replica.h"

namespace quadraft::replica {

using raft::EntryKind;

namespace {

// A short proposal that passes a long one takes several turns, and each turn compresses and writes
// a piece. Those pieces are therefore shorter by this factor.
constexpr size_t kPassedPiecePart = 4;

bool IsPiece(const raft::Entry& entry) { return entry.kind == EntryKind::kPiece || entry.kind == EntryKind::kLastPiece; }

std::shared_ptr<const std::string> Joined(const std::vector<std::shared_ptr<const std::string>>& payloads) {
  std::string whole;
  size_t bytes = 0;
  for (const auto& payload : payloads) bytes += payload->size();
  whole.reserve(bytes);
  for (const auto& payload : payloads) whole += *payload;
  return std::make_shared<const std::string>(std::move(whole));
}

// The same, with the payloads of configurations alone.
std::vector<raft::Entry> WithoutPieces(std::vector<raft::Entry> entries) {
  for (raft::Entry& entry : entries) {
    if (IsPiece(entry)) entry.payload = nullptr;
  }
  return entries;
}

// Returns true if every voter with a state has the log before the piece at `first`. Until then the
// pieces must stay together: a replica that has applied some of them sends no snapshot, so a voter
// that needs one could not help to commit the rest.
bool VotersHoldLogBefore(const raft::Raft& raft, LogIndex first) {
  const raft::Leader* const leader = raft.leader_state();
  if (leader == nullptr || QR_MUTANT("pieces-parted-ahead-of-a-voter")) return true;
  const raft::Configuration& members = raft.configuration();
  return std::all_of(leader->peers.begin(), leader->peers.end(), [&](const raft::Progress& peer) {
    return peer.match.Next() >= first || !members.IsVoter(peer.node) ||
           members.IsWitness(peer.node);
  });
}

}  // namespace

bool Replica::MembersSpeak(uint32_t version) const {
  if (shared_.options.wire_version < version) return false;
  const raft::NodeSet members = raft_.configuration().Members();
  return std::all_of(members.begin(), members.end(),
                     [&](NodeId node) { return node == shared_.self || shared_.version_of(node) >= version; });
}

LogIndex Replica::Append(std::string payload, ProposalCallback done) {
  const size_t bytes = payload.size();
  auto index = raft_.Propose(std::make_shared<const std::string>(std::move(payload)));
  if (!index.ok()) {
    Refuse(std::move(done), index.status());
    return LogIndex{};
  }
  ++counters_.proposals;
  proposal_bytes_ += bytes;
  proposals_.push_back({.index = *index, .term = raft_.term(), .bytes = bytes, .done = std::move(done)});
  return *index;
}

bool Replica::MayPassThoseWaiting() const {
  return std::all_of(waiting_.begin(), waiting_.end(), [this](const Waiting& one) {
    return one.place == Place::kWhenReady &&
           (one.all_there || VotersHoldLogBefore(raft_, one.first));
  });
}

void Replica::RefuseWaiting(Status status) {
  proposal_bytes_ -= waiting_.front().bytes;
  Refuse(std::move(waiting_.front().done), std::move(status));
  waiting_.pop_front();
}

void Replica::ProposeWaiting() {
  propose_again_ = false;
  while (!waiting_.empty() && !propose_again_) {
    if (raft_.role() != raft::Role::kLeader || raft_.term() != waiting_.front().term) {
      // What it was made for may be no more; and the pieces of two terms are nothing.
      RefuseWaiting(Unavailable("leadership of group ", group_, " was lost before a proposal was in the log"));
    } else if (!ProposeFirst()) {
      return;
    }
  }
}

// The next piece of the first one that waits, or all of it. False: not now. What is begun is ended by this leader or by nobody, and
// other proposals must not come between.
bool Replica::ProposeFirst() {
  Waiting& first = waiting_.front();
  const raft::Leader& leader = *raft_.leader_state();
  // Nobody could get a snapshot before it is over.
  const bool all_follow = std::all_of(leader.peers.begin(), leader.peers.end(),
                                      [](const raft::Progress& peer) { return peer.state == raft::ProgressState::kReplicate; });
  if (first.proposed == 0 && !all_follow) first.place = Place::kAsProposed;
  if (first.place == Place::kWhenReady) return ProposeForLater(first);
  const size_t piece_bytes = shared_.options.piece_bytes;
  const bool last = !first.in_pieces || first.payload.size() - first.proposed <= 2 * piece_bytes;
  const EntryKind end = first.in_pieces ? EntryKind::kLastPiece : EntryKind::kNormal;
  const auto index = raft_.Propose(std::make_shared<const std::string>(first.payload, first.proposed, last ? std::string::npos : piece_bytes),
                                   last ? end : EntryKind::kPiece);
  if (!index.ok()) {
    if (first.proposed > 0) return false;  // Leadership is being handed over, or too much is not committed yet.
    RefuseWaiting(index.status());
    return true;
  }
  propose_again_ = first.in_pieces;
  first.proposed += piece_bytes;
  if (!last) return true;
  ++counters_.proposals;
  proposals_.push_back({.index = *index, .term = first.term, .bytes = first.payload.size(), .done = std::move(first.done)});
  waiting_.pop_front();
  return true;
}

// As ProposeFirst: all of it, then the empty piece, and once this node's state machine is ready its place.
bool Replica::ProposeForLater(Waiting& first) {
  const size_t piece_bytes = std::max<size_t>(shared_.options.piece_bytes / kPassedPiecePart, 1);
  if (!first.all_there) {
    const bool begun = first.proposed > 0;
    const bool empty = first.proposed >= first.payload.size();
    const bool may_be_passed = VotersHoldLogBefore(raft_, first.first);
    if (may_be_passed && waiting_.size() > 1 && !waiting_[1].in_pieces) {
      // This short proposal has waited for the voters.
      Waiting next = std::move(waiting_[1]);
      waiting_.erase(waiting_.begin() + 1);
      proposal_bytes_ -= next.bytes;
      Append(std::move(next.payload), std::move(next.done));
      return true;
    }
    if (empty && !may_be_passed) {
      // A voter that lags has time until a majority has all pieces.
      if (raft_.commit() < raft_.log().last_index()) return false;
      first.place = Place::kAsProposed;
      first.proposed = first.payload.size();
      return true;
    }
    auto piece = empty ? nullptr : std::make_shared<const std::string>(first.payload, first.proposed, piece_bytes);
    const auto index = raft_.Propose(std::move(piece), EntryKind::kPiece);
    if (!index.ok() && begun) return false;
    if (!index.ok()) {
      RefuseWaiting(index.status());
      return true;
    }
    if (!begun) first.first = *index;
    first.proposed += piece_bytes;
    first.all_there = empty;
    if (empty) first.payload = std::string();  // The log has it.
    propose_again_ = !empty;
    return !empty;
  }
  if (!open_ || open_->first != first.first || !open_->ready) return false;
  const auto index = raft_.Propose(nullptr, EntryKind::kLastPiece);
  if (!index.ok()) return false;
  SIM_SOMETIMES(true, "proposal-placed-when-ready");
  ++counters_.proposals;
  proposals_.push_back({.index = *index, .term = first.term, .bytes = first.bytes, .done = std::move(first.done)});
  waiting_.pop_front();
  return true;
}

// Keeps the pieces of what comes later: of every entry that is applied, and at the start of those that were.
void Replica::Gather(const raft::Entry& applied) {
  const bool leader_gone = open_ && applied.term != open_->term && !QR_MUTANT("pieces-outlive-their-term");
  if (leader_gone || (open_ && applied.kind == EntryKind::kLastPiece)) ForgetPieces();
  if (applied.kind != EntryKind::kPiece) return;
  if (!open_) open_ = OpenPieces{.term = applied.term, .first = applied.index};
  if (state_machine_->witness()) return;
  if (applied.payload_bytes() > 0) {
    open_->payloads.push_back(applied.payload);
  } else {
    open_->whole = Joined(std::exchange(open_->payloads, {}));
  }
}

// What the state machine has worked out is of no use any more, unless it was just applied.
void Replica::ForgetPieces() {
  if (open_->whole != nullptr) {
    const auto forgotten = state_machine_->WorkAhead({});
    if (!forgotten.ok()) shared_.Fail(Annotate(forgotten.status(), StrCat("state machine of group ", group_)));
  }
  open_.reset();
}

void Replica::WorkOutPieces() {
  const auto ready = state_machine_->WorkAhead({.term = open_->term, .payload = open_->whole});
  if (!ready.ok()) return shared_.Fail(Annotate(ready.status(), StrCat("state machine of group ", group_)));
  shared_.apply_bytes_left -= std::min(shared_.apply_bytes_left, shared_.options.apply_bytes_max);
  open_->ready = *ready;
  propose_again_ |= *ready && !waiting_.empty();
}

// What is applied next. Nothing: the last piece of it is not committed yet.
std::vector<raft::Entry> Replica::NextEntries(LogIndex limit, size_t entries_max) {
  const raft::Log& log = raft_.log();
  if (IsPiece(log.at(applied_.Next()))) return NextTogether(limit);
  auto entries = log.Slice(applied_.Next(), limit, entries_max, shared_.options.apply_bytes_max);
  // What takes many turns comes alone.
  const auto alone = [this](const raft::Entry& entry) { return IsPiece(entry) || state_machine_->IsMuchWork(entry); };
  const auto first = std::find_if(entries.begin(), entries.end(), alone);
  entries.erase(first == entries.begin() ? first + 1 : first, entries.end());
  return entries;
}

std::vector<raft::Entry> Replica::NextTogether(LogIndex limit) {
  const raft::Log& log = raft_.log();
  const RaftTerm term = log.at(applied_.Next()).term;
  std::vector<raft::Entry> entries;
  for (LogIndex index = applied_.Next(); index <= limit; index = index.Next()) {
    const raft::Entry& entry = log.at(index);
    const bool of_it = entry.term == term && (IsPiece(entry) || entry.kind == EntryKind::kConfiguration);
    if (!of_it) return WithoutPieces(std::move(entries));  // It comes before the proposal; or their leader did not live to send the last one.
    entries.push_back(entry);
    if (entry.kind == EntryKind::kPiece && entry.payload_bytes() == 0) return WithoutPieces(std::move(entries));
    if (entry.kind != EntryKind::kLastPiece) continue;
    if (whole_.index != index) whole_ = {.term = term, .index = index, .kind = EntryKind::kLastPiece, .payload = WholeOf(entries)};
    entries = WithoutPieces(std::move(entries));
    entries.back() = whole_;
    return entries;
  }
  if (open_) return WithoutPieces(std::move(entries));
  no_end_between_ = {applied_, limit};
  return {};
}

// The payload of those, up to a last piece, and of the pieces before them.
std::shared_ptr<const std::string> Replica::WholeOf(const std::vector<raft::Entry>& entries) const {
  if (open_ && open_->whole != nullptr) return open_->whole;
  std::vector<std::shared_ptr<const std::string>> payloads;
  if (open_) payloads = open_->payloads;
  for (const raft::Entry& entry : entries) {
    if (IsPiece(entry) && entry.payload != nullptr) payloads.push_back(entry.payload);
  }
  return Joined(payloads);
}

}  // namespace quadraft::replica
