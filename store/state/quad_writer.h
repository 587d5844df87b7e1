// One batch of quad changes under construction: what it will do is visible to itself before it is
// written.
//
//   QuadWriter writer(kv, dictionary, index, &meta);       // `meta` is kept up: count and digest.
//   QR_ASSIGN_OR_RETURN(bool fresh, writer.Insert(quad, at));
//   writer.Write();                                        // Into the index.
//
// It may be filled over many turns of the loop, when nothing else changes this index meanwhile and Pause ends each of them.
//
// An early writer works for an entry that has no place in the log yet (docs/adr/0017-small-updates-pass.md). Others write meanwhile, each
// after ComeBefore(&early), and what has been decided about the quads that they change is corrected. Its rows get their timestamp at the end:
//
//   writer.BeginEarly();                                   // Before anything else.
//   ... writer.Insert(quad, Timestamp()) ... writer.Pause() ...
//   while (!writer.Stamp(at)) {}                           // The entry is the next one: nobody comes before it any more.
//   writer.Write();
//
// Inserting what is there and deleting what is not are no-ops. After an error throw it away, and `meta`
// with it.
#ifndef QUADRAFT_STORE_STATE_QUAD_WRITER_H_
#define QUADRAFT_STORE_STATE_QUAD_WRITER_H_

#include <memory>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/functional/function_ref.h"
#include "core/base/hash.h"
#include "core/rdf/term.h"
#include "store/dictionary/dictionary_writer.h"
#include "store/runs/quad_index.h"
#include "store/state/graph_meta.h"

namespace quadraft::store {

class BucketChanges;

class QuadWriter {
 public:
  QuadWriter(KvStore& kv, DictionaryWriter& dictionary, QuadIndex& index, GraphMeta* meta)
      : kv_(kv),
        terms_(dictionary),
        held_terms_(dictionary.dictionary()),
        index_(index),
        meta_(*meta),
        fresh_from_(dictionary.next_sequence()) {}

  StatusOr<bool> Insert(const rdf::Quad& quad, Timestamp at);  // Whether it was not there.
  StatusOr<bool> Delete(const rdf::Quad& quad, Timestamp at);  // Whether it was.
  // The same for who knows the ids. `fingerprint` (rdf::QuadFingerprint) is asked for when there is a change.
  using FingerprintOf = absl::FunctionRef<Hash128()>;
  StatusOr<bool> Insert(const IdQuad& ids, Timestamp at, FingerprintOf fingerprint);
  StatusOr<bool> Delete(const IdQuad& ids, Timestamp at, FingerprintOf fingerprint);
  // Of a quad that is there, or of one that is not, when nothing else speaks of it until the next Write.
  void Remove(const IdQuad& ids, Timestamp at, const Hash128& fingerprint);
  void Add(const IdQuad& ids, Timestamp at, const Hash128& fingerprint);
  // Adds a row that is not counted. A quad that gets an odd number of rows must get one of them by Add.
  void AddRow(const IdQuad& ids, Timestamp at) { changes_.push_back({ids, at}); }
  // A caller that changes a quad by its ids must call this next, to maintain GraphMeta::literal_bytes.
  void CountObject(bool added, TermId object, size_t encoded_size);
  void CountObject(bool added, TermId id, const rdf::Term& object);
  // So many quads will be decided before the next Write.
  void Reserve(size_t quads) { decisions_.reserve(decisions_.size() + quads); }
  // Adds the rows that make the quad's history above `since` read as `toggles` (ascending) does, and
  // that leave it `there` in the end. If that takes a row at or below `since`, the horizon in `meta`
  // rises to `since`. DataLoss: the quad came before in this batch, or the history is impossible.
  // Returns true if the quad came or went.
  StatusOr<bool> SetVersions(const IdQuad& ids, bool there, Timestamp since, std::span<const uint64_t> toggles, FingerprintOf fingerprint);
  DictionaryWriter& terms() { return terms_; }
  // From now on, records in `changes` whatever is counted in `meta`. Null ends this.
  void ReportTo(BucketChanges* changes) { report_ = changes; }

  size_t changes() const { return changes_.size(); }  // Since the last Write or Pause.
  void Write();  // Into the index.
  void Pause();  // The loop goes on to something else. Sorts what there is, so that Write has little left to do.

  void SortIfMany();
  void Sort();

  // Between these two, one worker may insert and delete by ids, and sort. It sees the index as it was at Detach. The loop may
  // only pass this writer to ComeBefore, and Attach makes those corrections.
  void Detach();
  Status Attach();
  size_t deferred_corrections() const { return deferred_.size(); }

  void BeginEarly();
  // Before this one's Write, when an early writer is at work on the same index.
  Status ComeBefore(QuadWriter* early) const;
  // Gives some tens of thousands of rows their timestamp. True: all have it. Of a writer that is not early they have it from the start.
  bool Stamp(Timestamp at);
  // How many more inserts and deletes of users' quads than it has said were changes, modulo 2^64, since others came before.
  uint64_t more_inserted() const { return more_inserted_; }
  uint64_t more_deleted() const { return more_deleted_; }
  // Every term gets an id, of deleted quads as well: others may bring a quad with it meanwhile.
  bool early() const { return early_; }

 private:
  // What this batch makes of a quad that it was asked for.
  struct Decision {
    bool there;
    bool changes;  // It is the other way round before.
  };
  StatusOr<bool> Decide(const IdQuad& ids, bool there, Timestamp at, FingerprintOf fingerprint);
  Status Correct(const IdQuad& ids);  // Somebody who comes before has changed it.
  BlockCache* Blocks();
  bool HasFreshTerm(const IdQuad& ids) const;
  void Count(bool added, const IdQuad& ids, const Hash128& fingerprint);

  void EndCorrections(Timestamp at);
  // Ids of the terms of one quad, remembering the last: neighbours share most of their terms.
  StatusOr<IdQuad> IdsOf(const rdf::Quad& quad);
  // Returns the runs of the index that may have the quad. They are valid until the next call.
  StatusOr<const RunSet*> RunsFor(const IdQuad& ids);
  StatusOr<bool> IsThere(const IdQuad& ids);  // In the index.
  StatusOr<std::vector<uint64_t>> StoredToggles(const IdQuad& ids);

  KvStore& kv_;
  DictionaryWriter& terms_;
  std::shared_ptr<const Dictionary> held_terms_;  // It keeps the terms of this batch from being forgotten.
  QuadIndex& index_;
  GraphMeta& meta_;
  BucketChanges* report_ = nullptr;
  uint64_t fresh_from_;  // Terms from here on are new to the index.
  absl::flat_hash_set<IdQuad> passed_;  // The exceptions: others have written these quads with such terms.
  std::vector<QuadChange> changes_;
  RecentRuns sorted_;  // Earlier ones.
  absl::flat_hash_map<IdQuad, Decision> decisions_;
  std::shared_ptr<const KvSnapshot> snapshot_;     // With the runs of the index, once asked for.
  std::shared_ptr<BlockCache> own_blocks_;
  // These are set while the writer is detached.
  std::shared_ptr<const RunSet> detached_runs_;
  std::vector<IdQuad> deferred_;
  // While there is a snapshot, these are the runs for the subject and the graph of `narrowed_to_`.
  RunSet narrowed_;
  IdQuad narrowed_to_{};
  // So many quads in a row have had the predicate of `sought_`, and so many of them an object that did not fall.
  IdQuad sought_{};
  size_t with_predicate_ = 0, with_rising_object_ = 0;
  rdf::Quad last_quad_;
  IdQuad last_ids_{};
  // Of an early writer.
  bool early_ = false;
  std::set<IdQuad> corrected_;  // An odd number of times. At the end: those whose row is to go.
  bool corrections_ended_ = false;
  size_t stamped_ = 0;  // Of sorted_.
  uint64_t more_inserted_ = 0, more_deleted_ = 0;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_QUAD_WRITER_H_
