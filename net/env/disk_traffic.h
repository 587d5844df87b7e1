// Counts the bytes that a FileDisk reads and writes, by the part of the node's folder. Reads that
// the page cache serves count too. Any thread may use it.
#ifndef QUADRAFT_NET_ENV_DISK_TRAFFIC_H_
#define QUADRAFT_NET_ENV_DISK_TRAFFIC_H_

#include <array>
#include <atomic>
#include <cstdint>
#include <string_view>

namespace quadraft::net {

struct DiskTraffic {
  struct Area {
    // This is a directory of the folder, or "other" for all remaining files.
    std::string_view name;
    std::atomic<uint64_t> read_bytes{0}, written_bytes{0};
  };
  std::array<Area, 5> areas = {{{"log"}, {"state"}, {"spill"}, {"audit"}, {"other"}}};

  Area& AreaOf(std::string_view path) {
    const std::string_view directory = path.substr(0, path.find('/'));
    for (Area& area : areas) {
      if (area.name == directory) return area;
    }
    return areas.back();
  }
};

}  // namespace quadraft::net

#endif  // QUADRAFT_NET_ENV_DISK_TRAFFIC_H_
