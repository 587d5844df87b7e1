#include "node/shard/disk_space.h"

#include <gtest/gtest.h>

#include <map>
#include <memory>

#include "core/replica/testing/memory_store.h"
#include "sim/world/world.h"

namespace quadraft::node {
namespace {

constexpr GroupId kGroup{1};

// Three members without data: what counts is their disks.
struct DiskGuardTest : testing::Test {
  struct Member : sim::Program {
    Member(Env& env, NodeId id, replica::MemoryImage* image)
        : log(image, env),
          machine(image, kGroup),
          host(env, id, log, {}),
          rpc(env, {NodeId{1}, NodeId{2}, NodeId{3}}),
          guard(env, id, kGroup, host, rpc) {
      EXPECT_TRUE(host.AddGroup(kGroup, {NodeId{1}, NodeId{2}, NodeId{3}}, &machine).ok());
      host.Start();
      guard.Start();
    }
    replica::MemoryLog log;
    replica::MemoryStateMachine machine;
    replica::ReplicaHost host;
    RpcEndpoint rpc;
    DiskGuard guard;
  };

  DiskGuardTest() {
    for (const uint64_t id : {1, 2, 3}) {
      const auto start = [this, id](Env& env) {
        auto member = std::make_unique<Member>(env, NodeId{id}, &images[id]);
        members[id] = member.get();
        return member;
      };
      world.AddProcess(NodeId{id}, StrCat("n", id), start).Start();
    }
    world.RunFor(seconds(10));
  }
  uint64_t Leader() const {
    for (const auto& [id, member] : members) {
      if (member->host.is_leader(kGroup)) return id;
    }
    return 0;
  }
  // Another process takes what there is, but for the reserve.
  void Fill(uint64_t id) {
    sim::SimDisk& disk = world.process(NodeId{id}).disk();
    disk.set_capacity_bytes(disk.used_bytes() + disk.reserve_bytes());
  }
  void Free(uint64_t id) {
    world.process(NodeId{id}).disk().set_capacity_bytes(sim::SimDiskOptions().capacity_bytes);
  }

  // The members use their images until the world is destroyed.
  std::map<uint64_t, replica::MemoryImage> images;
  sim::World world{1};
  std::map<uint64_t, Member*> members;
};

TEST_F(DiskGuardTest, AFullDiskIsReadOnlyAndTheLeadGoesWhereThereIsRoom) {
  const uint64_t full = Leader();
  ASSERT_NE(full, 0u);
  EXPECT_TRUE(members[full]->guard.CheckRoom().ok());
  EXPECT_EQ(world.process(NodeId{full}).disk().reserve_bytes(), kReserveBytesMax);
  Fill(full);
  const Status refused = members[full]->guard.CheckRoom();
  EXPECT_TRUE(absl::IsResourceExhausted(refused)) << refused;
  EXPECT_NE(refused.message().find(Absl(StrCat("the disk of node ", full))), std::string::npos)
      << refused;
  world.RunFor(seconds(5));
  EXPECT_EQ(Leader(), full) << "the others may soon be full as well";
  world.RunFor(seconds(10));
  ASSERT_NE(Leader(), 0u);
  EXPECT_NE(Leader(), full);
  EXPECT_TRUE(members[Leader()]->guard.CheckRoom().ok()) << "one full disk holds up nobody";
  EXPECT_TRUE(members[full]->guard.read_only());
}

TEST_F(DiskGuardTest, WithoutRoomOnAMajorityNothingIsAddedUntilThereIsSomeAgain) {
  const uint64_t leader = Leader();
  ASSERT_NE(leader, 0u);
  for (const uint64_t id : {1, 2, 3}) {
    if (id != leader) Fill(id);
  }
  world.RunFor(seconds(3));
  EXPECT_TRUE(absl::IsResourceExhausted(members[leader]->guard.CheckRoom()));
  EXPECT_EQ(Leader(), leader);
  for (const uint64_t id : {1, 2, 3}) Free(id);
  world.RunFor(seconds(10));
  for (const auto& [id, member] : members) {
    EXPECT_TRUE(member->guard.CheckRoom().ok()) << id;
    EXPECT_EQ(world.process(NodeId{id}).disk().reserve_bytes(), kReserveBytesMax);
  }
}

TEST_F(DiskGuardTest, OnASmallDiskLessIsWrittenInOneGo) {
  sim::SimDisk small(1, nullptr, {.capacity_bytes = 256u << 20}),
      large(1, nullptr, {.capacity_bytes = uint64_t{4} << 30});
  store::WriteAheadLog::Options log;
  store::KvOptions kv;
  replica::Options replica;
  FitToDisk(large, &log, &kv, &replica);
  EXPECT_EQ(kv.write_buffer_bytes, store::KvOptions().write_buffer_bytes);
  EXPECT_EQ(log.segment_bytes, store::WriteAheadLog::Options().segment_bytes);
  FitToDisk(small, &log, &kv, &replica);
  EXPECT_EQ(kv.write_buffer_bytes, 2u << 20);
  EXPECT_EQ(log.segment_bytes, 4u << 20);
  EXPECT_EQ(replica.retained_bytes_max, 16u << 20);
}

}  // namespace
}  // namespace quadraft::node
