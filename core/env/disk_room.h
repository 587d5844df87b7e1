// How full a disk is, and what may then still be written to it. One rule for all parts of a node
// (docs/adr/0016).
//
//   if (RoomOn(env.disk()) != DiskRoom::kAmple) return;   // Merging can wait.
#ifndef QUADRAFT_CORE_ENV_DISK_ROOM_H_
#define QUADRAFT_CORE_ENV_DISK_ROOM_H_

#include <algorithm>
#include <cstdint>

#include "core/env/disk.h"
#include "core/env/time.h"

namespace quadraft {

// Of the file system that the data directory is on.
struct DiskSpace {
  uint64_t total_bytes = 0;
  uint64_t free_bytes = 0;     // What this process may still write, the reserve not counted.
  uint64_t reserve_bytes = 0;  // Held by KeepReserve.
};

// A Disk that says how much space there is: all that hold a node's data do. A call that finds no
// space takes it from the reserve, a part at a time, and goes on. ResourceExhausted comes only once
// that is used up; log and store then wait (store/log/patient_disk.h).
class SizedDisk : public Disk {
 public:
  // One system call; Offload workers may ask, too.
  virtual StatusOr<DiskSpace> Space() = 0;
  // Holds space back for when the disk is full, as blocks that no other process can take; it
  // outlives the process. One call takes a bounded part of what is missing to `bytes`, and gives
  // back all that is held beyond. ResourceExhausted: the disk has no space for that part.
  virtual Status KeepReserve(uint64_t bytes) = 0;
};

// Unimplemented: this disk does not say.
inline StatusOr<DiskSpace> SpaceOn(Disk& disk) {
  auto* const sized = dynamic_cast<SizedDisk*>(&disk);
  if (sized == nullptr) return Unimplemented("the disk does not say how much space it has");
  return sized->Space();
}

inline constexpr uint64_t kReservePart = 16;              // The reserve is this part of the disk,
inline constexpr uint64_t kReserveBytesMax = 256u << 20;  // and no more.
// LevelDB's compactions write up to some 15 MB on the smallest disk, too: a reserve has room for
// one. But no more than this part.
inline constexpr uint64_t kReserveBytesMin = 24u << 20;
inline constexpr uint64_t kReservePartMax = 5;

inline uint64_t ReserveFor(uint64_t total_bytes) {
  const uint64_t at_least = std::min(kReserveBytesMin, total_bytes / kReservePartMax);
  return std::clamp(total_bytes / kReservePart, at_least, kReserveBytesMax);
}

enum class DiskRoom : uint8_t {
  kAmple,
  // Less than two reserves are left, the held one counted. Nothing begins that adds data: clients'
  // inserts are refused, merges wait. Deleting, what frees space, and what was accepted before go
  // on.
  kLow,
  // Less than half a reserve is left. That is for compactions that free space, for deletions and
  // for votes.
  kNone,
};

inline DiskRoom RoomOf(const DiskSpace& space) {
  const uint64_t left = space.free_bytes + space.reserve_bytes,
                 reserve = ReserveFor(space.total_bytes);
  if (left >= 2 * reserve) return DiskRoom::kAmple;
  return left >= reserve / 2 ? DiskRoom::kLow : DiskRoom::kNone;
}

// Something of that size may be written beside what is there, to take its place later: a reserve is
// left even then.
inline bool HasRoomFor(const DiskSpace& space, uint64_t bytes) {
  return space.free_bytes + space.reserve_bytes >= ReserveFor(space.total_bytes) + bytes;
}

// A disk that does not say is taken for an ample one: its own errors will tell.
inline DiskRoom RoomOn(Disk& disk) {
  const StatusOr<DiskSpace> space = SpaceOn(disk);
  return space.ok() ? RoomOf(*space) : DiskRoom::kAmple;
}

inline constexpr uint64_t kLastPart = 8;  // Of the reserve: less than that is for votes alone.

inline bool HasRoomForEntries(const DiskSpace& space) {
  return space.free_bytes + space.reserve_bytes >= ReserveFor(space.total_bytes) / kLastPart;
}

// Whether a follower takes entries from its leader; as of a moment ago, since they may come by the
// thousands a second.
class RoomForEntries {
 public:
  bool On(Disk& disk, MonotonicTime now) {
    if (now < looked_ + kAge) return room_;
    looked_ = now;
    const StatusOr<DiskSpace> space = SpaceOn(disk);
    return room_ = !space.ok() || HasRoomForEntries(*space);
  }

 private:
  static constexpr Duration kAge = milliseconds(100);
  MonotonicTime looked_ = MonotonicTime::min();
  bool room_ = true;
};

}  // namespace quadraft

#endif  // QUADRAFT_CORE_ENV_DISK_ROOM_H_
