// Finds the place of an update in a session, which is the bucket whose shard keeps its outcome.
//
//   SetPlaceFromText(body, &session);                       // Where the request arrives.
//   const uint32_t bucket = PlaceOf(session, shards);       // For each attempt.
//
// All copies of a request must have the same place, on every node and in every release, or each
// would be applied. So the place follows from the bytes of the request by a scanner of its own,
// which knows neither the settings nor the parsers. DO NOT CHANGE ITS RESULTS. It only guesses the
// first subject that the request writes, and a wrong guess merely costs a transaction.
#ifndef QUADRAFT_NODE_SHARD_SESSION_PLACE_H_
#define QUADRAFT_NODE_SHARD_SESSION_PLACE_H_

#include <cstdint>
#include <string_view>

#include "core/proto/rpc.pb.h"
#include "core/txn/session.h"
#include "node/shard/shards.h"

namespace quadraft::node {

inline txn::SessionId IdOf(const proto::SessionRequest& session) {
  return {LogIndex(session.number()), session.key()};
}

// Sets the IRIs of the first subject and predicate in `text`, which is a SPARQL update, a patch or
// an RDF document. It sets none unless the session is enrolled and the subject is an absolute IRI.
void SetPlaceFromText(std::string_view text, proto::SessionRequest* session);

// Returns the bucket whose shard serves the request, which must not be a registration. For an
// update, that is the bucket of those IRIs under the present partitioner, or else the home bucket.
uint32_t PlaceOf(const proto::SessionRequest& session, const Shards& shards);

// Returns true if `shard` can log the update together with its outcome, without a transaction.
bool KeepsOutcome(ShardRef shard, const proto::SessionRequest& update, const Shards& shards);

// Returns the update as the shard with `buckets` logs it, without its time and its effect. That
// shard must own the place.
txn::SessionCommand UpdateCommandFor(const proto::SessionRequest& session, BucketRange buckets,
                                     const Shards& shards);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_SHARD_SESSION_PLACE_H_
