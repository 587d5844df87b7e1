// Says which shard an undecided transaction waits for. Its locks stay in healthy shards while
// another of its participants has no majority, so the errors of those shards name that participant.
#ifndef QUADRAFT_NODE_TXN_AWAITED_SHARD_H_
#define QUADRAFT_NODE_TXN_AWAITED_SHARD_H_

#include <string>

#include "core/base/status.h"
#include "core/txn/transaction.h"
#include "node/shard/shards.h"

namespace quadraft::node {

// Returns the error of Shards::CheckMajority for the first participant that has one.
Status CheckParticipantMajorities(const Shards& shards, const txn::TransactionHead& head);

// Returns a clause that names the participant without a majority, or else the participants.
std::string DescribeAwaitedShards(const Shards& shards, const txn::TransactionHead& head);

// Returns the Unavailable error for a request that the locks of `prepare` hold up.
Status LockedByTransaction(const Shards& shards, const txn::Prepare& prepare);

// Returns true for such an error if a participant has no majority. No other replica can serve the
// request then. This also holds for an error that another node has sent.
bool AwaitsLostShard(const Status& status);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TXN_AWAITED_SHARD_H_
