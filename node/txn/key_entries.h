// The entries of key indexes (docs/adr/0067-key-indexes.md). An entry says that a bucket may have a
// quad with some predicate and object. It is an internal quad that lies in the shard of its key:
//
//   _:HASH_OF_PREDICATE_AND_OBJECT <urn:quadraft:in> BUCKET_AND_TAG "urn:quadraft:internal:keys/ID"
//
// The tag is a hash of the whole quad, so each quad has an entry of its own, which an update can
// insert or delete without reading. No entry has a term of the data.
#ifndef QUADRAFT_NODE_TXN_KEY_ENTRIES_H_
#define QUADRAFT_NODE_TXN_KEY_ENTRIES_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/proto/indexes.pb.h"
#include "core/shard/partitioner.h"
#include "core/txn/lock_table.h"
#include "core/txn/write_set.h"

namespace quadraft::node {

// Returns the internal graph that has the entries of the build with this id.
rdf::Term GraphOfKeyBuild(std::string_view id);
bool IsGraphOfKeyBuild(const rdf::Term& graph);

// One build of a key index. It is immutable, and any thread may use it.
class KeyBuild {
 public:
  // `partitioner` must be that of the record's layout.
  KeyBuild(std::string id, proto::KeyBuildRecord record, Partitioner partitioner);

  const std::string& id() const { return id_; }
  const proto::KeyBuildRecord& record() const { return record_; }

  bool Covers(const rdf::Term& predicate) const;
  // These two take a quad with the stored name of its graph.
  bool Covers(const rdf::Quad& quad) const;
  rdf::Quad EntryOf(const rdf::Quad& quad) const;
  // Returns the pattern that matches the entries of all quads with these terms.
  txn::ReadPattern EntriesOf(const rdf::Term& predicate, const rdf::Term& object) const;

 private:
  std::string id_;
  proto::KeyBuildRecord record_;
  Partitioner partitioner_;
  rdf::Term graph_;
};

using KeyBuilds = std::vector<KeyBuild>;

// Returns the writes of entries that must commit together with `writes`.
txn::WriteSet EntryWritesOf(const KeyBuilds& builds, const txn::WriteSet& writes);

// Returns the bucket that an entry names, or nullopt if the quad is no entry.
std::optional<uint32_t> BucketInEntry(const rdf::Quad& entry);

// This quad never exists. A transaction that deletes it does so in every shard, whose leader then
// refuses all writes that were evaluated before that commit.
const rdf::Quad& KeyFence();
bool WritesKeyFence(const txn::Footprint& locks);

// The keys of a query that an index can locate.
struct KeyLookups {
  struct Key {
    rdf::Term predicate, object;
    txn::ReadPattern entries;
  };
  std::vector<Key> keys;
  // Unless this is empty, it takes the place of ReadRequest::selective once the keys are located.
  std::vector<txn::ReadPattern> selective;
  // The reader has hidden graphs, so a key without entries must cost as much as a hidden one.
  bool hides_misses = false;
};
// A snapshot calls this once the node has applied all records as of its timestamp.
using KeyLookupsAt = std::function<KeyLookups(Timestamp)>;

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TXN_KEY_ENTRIES_H_
