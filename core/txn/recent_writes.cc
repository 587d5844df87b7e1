#include "core/txn/recent_writes.h"

#include <algorithm>
#include <utility>

namespace quadraft::txn {

void RecentWrites::Add(Timestamp at, const Footprint& written) {
  if (written.WritesNothing()) return;
  auto footprint = std::make_shared<Footprint>();
  footprint->writes = written.writes;
  footprint->clear = written.clear;
  footprint->bulk = written.bulk;
  // A quad of a BulkWrites takes less than half the memory of an indexed one.
  const size_t bulk_quads = written.bulk == nullptr ? 0 : written.bulk->quad_count() / 2;
  const size_t quads = footprint->writes.size() + bulk_quads + 1;
  const LockTable::Holder holder = next_++;
  writes_.emplace(holder, Write{at, quads});
  locks_.Hold(holder, std::move(footprint));
  quads_ += quads;
  while (quads_ > kQuadsMax) DropFirst();
}

void RecentWrites::DropFirst() {
  const auto first = writes_.begin();
  known_from_ = std::max(known_from_, first->second.at);
  quads_ -= first->second.quads;
  locks_.Release(first->first);
  writes_.erase(first);
}

bool RecentWrites::TouchSince(const Footprint& reader, uint64_t position) const {
  if (position == this->position() || reader.reads.empty()) return false;
  if (writes_.empty() || writes_.begin()->first > position + 1) return true;
  return locks_.FindWriter(reader, [&](LockTable::Holder holder) { return holder > position; })
      .has_value();
}

bool RecentWrites::Touch(const Footprint& locks, Timestamp after,
                         std::optional<Timestamp> up_to) const {
  if (after < known_from_) return true;
  const auto counts = [&](LockTable::Holder holder) {
    const Timestamp at = writes_.at(holder).at;
    return at > after && (!up_to || at <= *up_to);
  };
  return locks_.FindWriter(locks, counts) || locks_.FindRival(locks, counts);
}

}  // namespace quadraft::txn
