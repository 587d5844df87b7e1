#include "sparql/update/net_writes.h"

#include <algorithm>
#include <utility>

#include "sparql/own_limit.h"

namespace quadraft::sparql {
namespace {

size_t BytesOf(const rdf::Quad& quad) {
  size_t bytes = sizeof(NetWrites::Entry) + sizeof(Hash128) + sizeof(size_t);
  for (const rdf::Term* term : {&quad.subject, &quad.predicate, &quad.object, &quad.graph}) {
    bytes += term->value.size() + term->datatype.size() + term->language.size();
  }
  return bytes;
}

}  // namespace

size_t NetWrites::quads_max() const { return bytes_max_ / BytesOf(rdf::Quad()); }

Status NetWrites::TooLarge() const {
  return OverOwnLimit("the update changes more quads than fit into ", bytes_max_,
                      " bytes (memory_bytes_max, from ", NameOfLimit(source_, "query-memory-mb"),
                      "): send it in parts, or use `quadraft update --in-batches` (over HTTP, in-batches=NAME)");
}

Status NetWrites::Set(rdf::Quad quad, bool inserted) {
  const auto [it, fresh] = index_.try_emplace(rdf::QuadFingerprint(quad), entries_.size());
  if (!fresh) {
    Entry& entry = entries_[it->second];
    if (entry.inserted == inserted) return OkStatus();
    ++changes_;
    if (it->second < reported_) reversed_.push_back(it->second);
    entry.inserted = inserted;
    return OkStatus();
  }
  bytes_ += BytesOf(quad);
  if (bytes_ > bytes_max_) return TooLarge();
  entries_.push_back({std::move(quad), inserted});
  ++changes_;
  return OkStatus();
}

std::vector<const NetWrites::Entry*> NetWrites::TakeChanged() {
  std::vector<const Entry*> changed;
  changed.reserve(reversed_.size() + entries_.size() - reported_);
  for (const size_t number : reversed_) changed.push_back(&entries_[number]);
  reversed_.clear();
  for (; reported_ < entries_.size(); ++reported_) changed.push_back(&entries_[reported_]);
  return changed;
}

txn::WriteSet NetWrites::Take() {
  txn::WriteSet writes;
  const auto inserts = static_cast<size_t>(std::ranges::count(entries_, true, &Entry::inserted));
  writes.inserts.reserve(inserts);
  writes.deletes.reserve(entries_.size() - inserts);
  for (Entry& entry : entries_) {
    (entry.inserted ? writes.inserts : writes.deletes).push_back(std::move(entry.quad));
  }
  entries_.clear();
  index_.clear();
  reversed_.clear();
  reported_ = 0;
  return writes;
}

}  // namespace quadraft::sparql
