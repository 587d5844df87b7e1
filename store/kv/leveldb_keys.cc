// The order and the filter of LevelDB's keys (leveldb_env.h). This file is compiled without RTTI.
#include <algorithm>
#include <memory>
#include <string>

#include "core/base/bytes.h"
#include "store/kv/leveldb_env.h"

namespace quadraft::store {
namespace {

class BytewiseOrder : public leveldb::Comparator {
 public:
  int Compare(const leveldb::Slice& a, const leveldb::Slice& b) const override {
    const size_t common = std::min(a.size(), b.size());
    size_t at = 0;
    for (; at + sizeof(uint64_t) <= common; at += sizeof(uint64_t)) {
      const uint64_t x = LoadBigEndian64(a.data() + at), y = LoadBigEndian64(b.data() + at);
      if (x != y) return x < y ? -1 : 1;
    }
    for (; at < common; ++at) {
      const auto x = static_cast<unsigned char>(a[at]), y = static_cast<unsigned char>(b[at]);
      if (x != y) return x < y ? -1 : 1;
    }
    return a.size() == b.size() ? 0 : a.size() < b.size() ? -1 : 1;
  }
  const char* Name() const override { return leveldb::BytewiseComparator()->Name(); }
  void FindShortestSeparator(std::string* start, const leveldb::Slice& limit) const override {
    leveldb::BytewiseComparator()->FindShortestSeparator(start, limit);
  }
  void FindShortSuccessor(std::string* key) const override {
    leveldb::BytewiseComparator()->FindShortSuccessor(key);
  }
};

// lint: allow determinism: it is set only within one call of the store
thread_local bool misses_all_tables = false;

class KeyFilter : public leveldb::FilterPolicy {
 public:
  explicit KeyFilter(int bits_per_key) : bloom_(leveldb::NewBloomFilterPolicy(bits_per_key)) {}
  const char* Name() const override { return bloom_->Name(); }
  void CreateFilter(const leveldb::Slice* keys, int count, std::string* out) const override {
    bloom_->CreateFilter(keys, count, out);
  }
  bool KeyMayMatch(const leveldb::Slice& key, const leveldb::Slice& filter) const override {
    return !misses_all_tables && bloom_->KeyMayMatch(key, filter);
  }

 private:
  const std::unique_ptr<const leveldb::FilterPolicy> bloom_;
};

}  // namespace

const leveldb::Comparator* KeyOrder() {
  static const auto& order = *new BytewiseOrder;
  return &order;
}

std::unique_ptr<const leveldb::FilterPolicy> NewKeyFilter(int bits_per_key) {
  return std::make_unique<KeyFilter>(bits_per_key);
}

MissAllTables::MissAllTables() { misses_all_tables = true; }
MissAllTables::~MissAllTables() { misses_all_tables = false; }

}  // namespace quadraft::store
