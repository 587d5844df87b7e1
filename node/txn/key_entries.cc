#include "node/txn/key_entries.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "core/auth/secrets.h"
#include "core/base/bytes.h"
#include "core/base/mutant.h"
#include "core/base/strings.h"
#include "core/rdf/dataset_graph.h"
#include "core/rdf/internal_graph.h"
#include "core/txn/lock_hash.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kEntryPredicate = "urn:quadraft:in";
// Two keys with one hash only make a look-up ask a further shard.
constexpr size_t kKeyHashBytes = 8;
// The number of an entry has 14 bits for the bucket above these, and still fits into an inline id.
// Only two quads with the same key, bucket and tag would share an entry.
constexpr int kEntryTagBits = 44;

// The hashes are keyed, because a writer who could forge the tag of a hidden quad could delete its
// entry.
std::string KeyedHashOf(std::string_view secret, std::initializer_list<const rdf::Term*> terms) {
  std::string bytes;
  for (const rdf::Term* const term : terms) PutLengthPrefixed(&bytes, rdf::EncodeTerm(*term));
  return auth::HmacSha256(secret, bytes);
}

rdf::Term SubjectOfEntries(std::string_view secret, const rdf::Term& predicate,
                           const rdf::Term& object) {
  const std::string hash = KeyedHashOf(secret, {&predicate, &object});
  return rdf::Term::Blank("k" + HexEncode(hash.substr(0, kKeyHashBytes)));
}

}  // namespace

rdf::Term GraphOfKeyBuild(std::string_view id) { return rdf::InternalGraph(StrCat("keys/", id)); }

bool IsGraphOfKeyBuild(const rdf::Term& graph) {
  return graph.is_literal() && graph.value.starts_with(GraphOfKeyBuild("").value);
}

KeyBuild::KeyBuild(std::string id, proto::KeyBuildRecord record, Partitioner partitioner)
    : id_(std::move(id)),
      record_(std::move(record)),
      partitioner_(std::move(partitioner)),
      graph_(GraphOfKeyBuild(id_)) {}

bool KeyBuild::Covers(const rdf::Term& predicate) const {
  const auto& sorted = record_.predicates();
  return predicate.is_iri() && std::binary_search(sorted.begin(), sorted.end(), predicate.value);
}

bool KeyBuild::Covers(const rdf::Quad& quad) const {
  return Covers(quad.predicate) && !rdf::IsInternalGraph(quad.graph) &&
         rdf::DatasetOfGraph(quad.graph) == record_.dataset();
}

rdf::Quad KeyBuild::EntryOf(const rdf::Quad& quad) const {
  const std::string hash =
      KeyedHashOf(record_.secret(), {&quad.subject, &quad.predicate, &quad.object, &quad.graph});
  std::string_view bytes = hash;
  uint64_t tag = 0;
  GetFixed(&bytes, &tag);
  const uint64_t bucket = partitioner_.BucketOf(quad.subject, quad.predicate);
  const uint64_t number = bucket << kEntryTagBits | tag >> (64 - kEntryTagBits);
  return {SubjectOfEntries(record_.secret(), quad.predicate, quad.object),
          rdf::Term::Iri(kEntryPredicate), rdf::Term::Literal(StrCat(number), rdf::kXsdInteger),
          graph_};
}

txn::ReadPattern KeyBuild::EntriesOf(const rdf::Term& predicate, const rdf::Term& object) const {
  return {.subject = SubjectOfEntries(record_.secret(), predicate, object),
          .predicate = rdf::Term::Iri(kEntryPredicate),
          .graph = graph_};
}

txn::WriteSet EntryWritesOf(const KeyBuilds& builds, const txn::WriteSet& writes) {
  txn::WriteSet entries;
  for (const auto quads : {&txn::WriteSet::deletes, &txn::WriteSet::inserts}) {
    for (const rdf::Quad& quad : writes.*quads) {
      for (const KeyBuild& build : builds) {
        if (build.Covers(quad)) (entries.*quads).push_back(build.EntryOf(quad));
      }
    }
  }
  return entries;
}

std::optional<uint32_t> BucketInEntry(const rdf::Quad& entry) {
  uint64_t number = 0;
  if (!rdf::IsInternalGraph(entry.graph) || !absl::SimpleAtoi(entry.object.value, &number) ||
      number >> kEntryTagBits >= kShardBucketCount)
    return std::nullopt;
  return static_cast<uint32_t>(number >> kEntryTagBits);
}

const rdf::Quad& KeyFence() {
  static const auto& fence =
      *new rdf::Quad{rdf::Term::Iri("urn:quadraft:keys"), rdf::Term::Iri("urn:quadraft:fence"),
                     rdf::Term::Literal(""), GraphOfKeyBuild("fence")};
  return fence;
}

bool WritesKeyFence(const txn::Footprint& locks) {
  static const uint64_t graph = txn::LockHashOf(rdf::EncodeTerm(KeyFence().graph));
  return locks.writes.size() == 1 && locks.writes.front().back() == graph &&
         !QR_MUTANT("write-passes-key-fence");
}

}  // namespace quadraft::node
