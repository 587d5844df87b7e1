#include "core/shard/subject_table.h"

#include <algorithm>
#include <array>
#include <bit>
#include <utility>

#include "core/base/bytes.h"

namespace quadraft {
namespace {

constexpr uint32_t kCellsOfKey = 3;
constexpr uint32_t kSegmentBitsMax = 16;
constexpr uint64_t kTableCellsMax = uint64_t{1} << 28;
// Each failed attempt takes another seed and 1 % more cells.
constexpr uint32_t kSolveAttemptsMax = 32;

// This is the finalizer of SplitMix64. Stored data depends on it, so it must never change.
uint64_t MixTableKey(uint64_t value) {
  value = (value ^ (value >> 30)) * 0xbf58476d1ce4e5b9u;
  value = (value ^ (value >> 27)) * 0x94d049bb133111ebu;
  return value ^ (value >> 31);
}

// Maps the upper half of a hash to a number below `bound`.
uint32_t ScaleHash(uint64_t hash, uint64_t bound) { return ((hash >> 32) * bound) >> 32; }

uint32_t BitsOfCell(uint32_t groups) { return std::bit_width(groups - 1); }

// These two follow the sizes that the paper has fitted, in integers, so that all machines agree.
uint32_t SegmentBitsFor(size_t entries) {
  return std::min<uint32_t>(2 + std::bit_width(entries) * 4 / 7, kSegmentBitsMax);
}
size_t CellsFor(size_t entries, uint32_t attempt) {
  const size_t log = std::max<size_t>(std::bit_width(entries), 2) - 1;
  const size_t permille = std::max<size_t>(1125, 875 + 5000 / log) + size_t{10} * attempt;
  const uint32_t bits = SegmentBitsFor(entries);
  return std::max<size_t>((entries * permille / 1000 >> bits) + 1, kCellsOfKey) << bits;
}

Status CheckGroupCount(uint32_t groups) {
  if (groups >= 2 && groups <= SubjectTable::kGroupsMax) return OkStatus();
  return InvalidArgument("a table of subjects needs 2 to ", SubjectTable::kGroupsMax, " groups");
}

}  // namespace

struct SubjectTable::Probe {
  std::array<uint32_t, kCellsOfKey> cells{};
  // This makes the groups of unknown keys uniform whatever the cells hold.
  uint32_t offset = 0;
};

// Stored data depends on this function, so its results must never change.
SubjectTable::Probe SubjectTable::ProbeOf(uint64_t key) const {
  const uint64_t first = MixTableKey(key + seed_ * 0x9e3779b97f4a7c15u);
  const uint64_t second = MixTableKey(first);
  const uint32_t segment = ScaleHash(first, (cells_.size() >> segment_bits_) - (kCellsOfKey - 1));
  const uint64_t places = (first & UINT32_MAX) | second << 32;
  Probe probe{.offset = ScaleHash(second, groups_)};
  for (uint32_t i = 0; i < kCellsOfKey; ++i) {
    const uint32_t place = (places >> (kSegmentBitsMax * i)) & ((1u << segment_bits_) - 1);
    probe.cells[i] = (segment + i) << segment_bits_ | place;
  }
  return probe;
}

uint32_t SubjectTable::SumOf(const Probe& probe) const {
  uint32_t sum = probe.offset;
  for (const uint32_t cell : probe.cells) sum += cells_[cell];
  return sum % groups_;
}

uint32_t SubjectTable::GroupOf(uint64_t key) const { return SumOf(ProbeOf(key)); }

// An entry that has a cell to itself can be satisfied last, whatever the other entries need. So
// such entries are peeled off one by one, and then assigned in the opposite order.
bool SubjectTable::Solve(const std::vector<Entry>& entries) {
  // A cell with one user names it in `sum`.
  struct Users {
    uint32_t count = 0, sum = 0;
  };
  std::vector<Users> users(cells_.size());
  for (uint32_t entry = 0; entry < entries.size(); ++entry) {
    for (const uint32_t cell : ProbeOf(entries[entry].key).cells)
      users[cell] = {users[cell].count + 1, users[cell].sum ^ entry};
  }
  std::vector<uint32_t> lone;
  for (uint32_t cell = 0; cell < users.size(); ++cell) {
    if (users[cell].count == 1) lone.push_back(cell);
  }
  std::vector<std::pair<uint32_t, uint32_t>> peeled;
  while (!lone.empty()) {
    const uint32_t own = lone.back(), entry = users[own].sum;
    lone.pop_back();
    if (users[own].count != 1) continue;
    peeled.emplace_back(entry, own);
    for (const uint32_t cell : ProbeOf(entries[entry].key).cells) {
      users[cell] = {users[cell].count - 1, users[cell].sum ^ entry};
      if (users[cell].count == 1) lone.push_back(cell);
    }
  }
  if (peeled.size() < entries.size()) return false;

  // Free cells that held a known value would show that the keys which probe them are no entries.
  uint64_t noise = 0;
  for (const Entry& entry : entries) noise = MixTableKey(noise + entry.key);
  for (uint16_t& cell : cells_) cell = ScaleHash(MixTableKey(++noise), groups_);
  for (; !peeled.empty(); peeled.pop_back()) {
    const auto [entry, own] = peeled.back();
    const uint32_t lacking = entries[entry].group + groups_ - GroupOf(entries[entry].key);
    cells_[own] = (cells_[own] + lacking) % groups_;
  }
  return true;
}

StatusOr<SubjectTable> SubjectTable::Build(uint32_t groups, std::vector<Entry> entries) {
  QR_RETURN_IF_ERROR(CheckGroupCount(groups));
  if (CellsFor(entries.size(), kSolveAttemptsMax) > kTableCellsMax)
    return InvalidArgument("a table cannot hold ", entries.size(), " subjects");
  std::ranges::sort(entries, {}, &Entry::key);
  if (std::ranges::adjacent_find(entries, {}, &Entry::key) != entries.end())
    return InvalidArgument("a table of subjects cannot have a key twice");
  if (!entries.empty() && std::ranges::max(entries, {}, &Entry::group).group >= groups)
    return InvalidArgument("an entry names none of the table's ", groups, " groups");
  SubjectTable table;
  table.groups_ = groups;
  table.segment_bits_ = SegmentBitsFor(entries.size());
  for (; table.seed_ < kSolveAttemptsMax; ++table.seed_) {
    table.cells_.resize(CellsFor(entries.size(), table.seed_));
    if (table.Solve(entries)) return table;
  }
  return Internal("no table was found for ", entries.size(), " subjects");
}

size_t SubjectTable::EntriesWithin(uint32_t groups, size_t bytes) {
  constexpr size_t kHeadBytesMax = 16;
  const size_t cells = (std::max(bytes, kHeadBytesMax) - kHeadBytesMax) * 8 / BitsOfCell(groups);
  size_t entries = cells;
  while (entries > 0 && CellsFor(entries, kSolveAttemptsMax) > cells) entries -= entries / 64 + 1;
  return entries;
}

// Three varints give the seed, the bits of a segment and the number of segments. The cells follow
// with BitsOfCell bits each, the lowest bit first.
std::string SubjectTable::Encode() const {
  std::string bytes;
  PutVarint(&bytes, seed_);
  PutVarint(&bytes, segment_bits_);
  PutVarint(&bytes, cells_.size() >> segment_bits_);
  uint32_t pending = 0, pending_bits = 0;
  for (const uint32_t cell : cells_) {
    pending |= cell << pending_bits;
    for (pending_bits += BitsOfCell(groups_); pending_bits >= 8; pending_bits -= 8, pending >>= 8)
      bytes.push_back(static_cast<char>(pending));
  }
  if (pending_bits > 0) bytes.push_back(static_cast<char>(pending));
  return bytes;
}

StatusOr<SubjectTable> SubjectTable::Decode(uint32_t groups, std::string_view bytes) {
  QR_RETURN_IF_ERROR(CheckGroupCount(groups));
  uint64_t seed = 0, segment_bits = 0, segments = 0;
  if (!GetVarint(&bytes, &seed) || !GetVarint(&bytes, &segment_bits) ||
      !GetVarint(&bytes, &segments) || seed > UINT32_MAX || segment_bits > kSegmentBitsMax ||
      segments < kCellsOfKey || segments > kTableCellsMax >> segment_bits)
    return InvalidArgument("its beginning is malformed");
  const uint32_t bits = BitsOfCell(groups);
  const uint64_t cells = segments << segment_bits, expected = (cells * bits + 7) / 8;
  if (bytes.size() != expected)
    return InvalidArgument("it has ", bytes.size(), " bytes of cells, and needs ", expected);
  SubjectTable table;
  table.groups_ = groups;
  table.seed_ = static_cast<uint32_t>(seed);
  table.segment_bits_ = static_cast<uint32_t>(segment_bits);
  table.cells_.resize(cells);
  uint32_t pending = 0, pending_bits = 0;
  for (uint16_t& cell : table.cells_) {
    for (; pending_bits < bits; pending_bits += 8, bytes.remove_prefix(1))
      pending |= uint32_t{static_cast<uint8_t>(bytes.front())} << pending_bits;
    cell = pending & ((1u << bits) - 1);
    if (cell >= groups) return InvalidArgument("it was made for more than ", groups, " groups");
    pending >>= bits;
    pending_bits -= bits;
  }
  return table;
}

}  // namespace quadraft
