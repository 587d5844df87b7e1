#include "net/env/pinning.h"

#include <hwloc.h>
#include <hwloc/glibc-sched.h>
#include <pthread.h>
#include <sched.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <cstdlib>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "core/base/strings.h"

namespace quadraft::net {
namespace {

// Linux supports at most 8,192 CPUs.
constexpr unsigned kCpusMax = 8192;

// A set of CPUs, of NUMA nodes or of other numbers.
using Bitmap = std::unique_ptr<hwloc_bitmap_s, decltype(&hwloc_bitmap_free)>;
using Topology = std::unique_ptr<hwloc_topology, decltype(&hwloc_topology_destroy)>;

Bitmap NewBitmap() { return {hwloc_bitmap_alloc(), &hwloc_bitmap_free}; }

// Returns a list such as "0-3,8".
std::string ListOf(const Bitmap& set) {
  std::string list(hwloc_bitmap_list_snprintf(nullptr, 0, set.get()), '\0');
  hwloc_bitmap_list_snprintf(list.data(), list.size() + 1, set.get());
  return list;
}

std::string ErrorText(int error) { return std::generic_category().message(error); }

StatusOr<Topology> LoadTopology() {
  // The plugins only find devices, and they may bring OpenSSL, which clashes with BoringSSL.
  constexpr const char* kPluginsPath = "HWLOC_PLUGINS_PATH";
  const bool named = getenv(kPluginsPath) != nullptr;
  if (!named) setenv(kPluginsPath, "", 1);
  hwloc_topology_t made = nullptr;
  const int error = hwloc_topology_init(&made) == 0 ? 0 : errno;
  if (!named) unsetenv(kPluginsPath);
  if (error != 0) return Internal("cannot start hwloc: ", ErrorText(error));
  Topology topology(made, &hwloc_topology_destroy);
  // The numbers of cores must not depend on the control group, and loading must not move threads.
  hwloc_topology_set_flags(
      made, HWLOC_TOPOLOGY_FLAG_INCLUDE_DISALLOWED | HWLOC_TOPOLOGY_FLAG_DONT_CHANGE_BINDING);
  if (hwloc_topology_load(made) == 0) return topology;
  return FailedPrecondition("cannot read this machine's CPUs from /sys: ", ErrorText(errno));
}

// Returns the CPUs that the control group and the inherited affinity leave to this process.
Bitmap UsableCpus(hwloc_topology_t topology) {
  Bitmap usable = NewBitmap();
  if (hwloc_get_cpubind(topology, usable.get(), HWLOC_CPUBIND_THREAD) != 0)
    hwloc_bitmap_fill(usable.get());
  hwloc_bitmap_and(usable.get(), usable.get(), hwloc_topology_get_allowed_cpuset(topology));
  return usable;
}

// A kind of hardware that an item of a list can name.
struct Part {
  std::string_view prefix;
  std::string_view name;
  hwloc_obj_type_t type;
};
// The last row matches every item.
constexpr std::array<Part, 4> kParts = {{{"core:", "core", HWLOC_OBJ_CORE},
                                         {"package:", "package", HWLOC_OBJ_PACKAGE},
                                         {"numa:", "NUMA node", HWLOC_OBJ_NUMANODE},
                                         {"", "CPU", HWLOC_OBJ_PU}}};

// Returns the parts of one kind in the order of their numbers, with null for a number without one.
std::vector<hwloc_obj_t> PartsByNumber(hwloc_topology_t topology, hwloc_obj_type_t type) {
  std::vector<hwloc_obj_t> parts;
  for (hwloc_obj_t part = nullptr;
       (part = hwloc_get_next_obj_by_type(topology, type, part)) != nullptr;) {
    parts.push_back(part);
  }
  // The kernel's numbers of cores repeat in each package, so lscpu counts them by their first CPU.
  if (type == HWLOC_OBJ_CORE || type == HWLOC_OBJ_PACKAGE) {
    std::ranges::sort(parts, {}, [](hwloc_obj_t part) { return hwloc_bitmap_first(part->cpuset); });
    return parts;
  }
  std::vector<hwloc_obj_t> numbered;
  for (hwloc_obj_t part : parts) {
    if (part->os_index >= kCpusMax) continue;
    numbered.resize(std::max<size_t>(numbered.size(), part->os_index + 1));
    numbered[part->os_index] = part;
  }
  return numbered;
}

std::string NumbersOf(const std::vector<hwloc_obj_t>& parts) {
  const Bitmap numbers = NewBitmap();
  for (unsigned number = 0; number < parts.size(); ++number) {
    if (parts[number] != nullptr) hwloc_bitmap_set(numbers.get(), number);
  }
  return parts.empty() ? "none" : ListOf(numbers);
}

std::optional<unsigned> ParseNumber(std::string_view text) {
  unsigned number = 0;
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), number);
  if (parsed.ec != std::errc() || parsed.ptr != text.data() + text.size()) return std::nullopt;
  return number;
}

// Adds the usable CPUs of one item to `cpus`. Each part that the item names must have some.
Status AddItem(hwloc_topology_t topology, std::string_view item, const Bitmap& usable,
               Bitmap* cpus) {
  const Part& kind = *std::ranges::find_if(
      kParts, [item](const Part& part) { return item.starts_with(part.prefix); });
  const std::string_view range = item.substr(kind.prefix.size());
  const size_t dash = range.find('-');
  const std::optional<unsigned> first = ParseNumber(range.substr(0, dash));
  const auto last = dash == std::string_view::npos ? first : ParseNumber(range.substr(dash + 1));
  if (!first || !last || *first > *last) {
    return InvalidArgument("\"", item,
                           "\" is not a number or a rising range; write a list such as 0-3,8, "
                           "core:0-3, package:0 or numa:1");
  }
  const std::vector<hwloc_obj_t> parts = PartsByNumber(topology, kind.type);
  for (size_t number = *first; number <= *last; ++number) {
    if (number >= parts.size() || parts[number] == nullptr) {
      return InvalidArgument("this machine has no ", kind.name, " ", number, "; it has ",
                             NumbersOf(parts));
    }
    if (hwloc_bitmap_intersects(parts[number]->cpuset, usable.get()) == 0) {
      return InvalidArgument(kind.name, " ", number, " is outside the CPUs that the node may use (",
                             ListOf(usable),
                             "); choose among those, or widen what limits them (the setting cpus, "
                             "taskset or the control group)");
    }
    hwloc_bitmap_or(cpus->get(), cpus->get(), parts[number]->cpuset);
  }
  hwloc_bitmap_and(cpus->get(), cpus->get(), usable.get());
  return OkStatus();
}

// An empty list stands for all of `usable`.
StatusOr<Bitmap> Resolve(hwloc_topology_t topology, std::string_view flag, std::string_view list,
                         const Bitmap& usable) {
  Bitmap cpus = NewBitmap();
  if (list.empty()) hwloc_bitmap_copy(cpus.get(), usable.get());
  for (size_t begin = 0; !list.empty() && begin <= list.size();) {
    const size_t end = std::min(list.find(',', begin), list.size());
    const auto item = Std(absl::StripAsciiWhitespace(Absl(list.substr(begin, end - begin))));
    QR_RETURN_IF_ERROR(Annotate(AddItem(topology, item, usable, &cpus), flag));
    begin = end + 1;
  }
  return cpus;
}

// A new thread would inherit its creator's CPUs, and the loop creates most of them.
// Returns zero or an error number.
int SetCpusOfNewThreads(hwloc_topology_t topology, const Bitmap& cpus) {
  std::array<cpu_set_t, kCpusMax / CPU_SETSIZE> set = {};
  hwloc_cpuset_to_glibc_sched_affinity(topology, cpus.get(), set.data(), sizeof(set));
  pthread_attr_t attributes;
  int error = pthread_getattr_default_np(&attributes);
  if (error != 0) return error;
  error = pthread_attr_setaffinity_np(&attributes, sizeof(set), set.data());
  if (error == 0) error = pthread_setattr_default_np(&attributes);
  pthread_attr_destroy(&attributes);
  return error;
}

Status Refused(std::string_view flag, std::string_view call, int error) {
  return FailedPrecondition(flag, ": the system refuses ", call, ": ", ErrorText(error),
                            "; allow that call in the service's or the container's filter, or "
                            "leave the setting out");
}

}  // namespace

struct Pinning::Resolved {
  Topology topology;
  Bitmap all;
  // These two are disjoint, or both equal to `all`.
  Bitmap loop;
  Bitmap others;
  Bitmap numa_nodes;
  PinningOptions options;
};

StatusOr<Pinning> Pinning::Plan(const PinningOptions& options) {
  Pinning pinning;
  if (options.cpus.empty() && options.loop_cpus.empty() && options.memory == NumaMemory::kDefault)
    return pinning;
  QR_ASSIGN_OR_RETURN(Topology owned, LoadTopology());
  hwloc_topology_t topology = owned.get();
  QR_ASSIGN_OR_RETURN(Bitmap all, Resolve(topology, "--cpus", options.cpus, UsableCpus(topology)));
  QR_ASSIGN_OR_RETURN(Bitmap loop, Resolve(topology, "--loop-cpus", options.loop_cpus, all));
  Bitmap others = NewBitmap();
  hwloc_bitmap_copy(others.get(), all.get());
  if (!options.loop_cpus.empty()) hwloc_bitmap_andnot(others.get(), all.get(), loop.get());
  if (hwloc_bitmap_iszero(others.get()) != 0) {
    return InvalidArgument("--loop-cpus takes all of the node's CPUs (", ListOf(all),
                           "); leave at least one to the other threads");
  }
  Bitmap numa_nodes = NewBitmap();
  hwloc_cpuset_to_nodeset(topology, all.get(), numa_nodes.get());
  hwloc_bitmap_and(numa_nodes.get(), numa_nodes.get(),
                   hwloc_topology_get_allowed_nodeset(topology));
  if (options.memory != NumaMemory::kDefault && hwloc_bitmap_iszero(numa_nodes.get()) != 0) {
    return InvalidArgument("--numa-memory: the control group allows no memory near the CPUs ",
                           ListOf(all), "; choose other CPUs, or leave the setting out");
  }
  pinning.resolved_ =
      std::make_shared<Resolved>(Resolved{std::move(owned), std::move(all), std::move(loop),
                                          std::move(others), std::move(numa_nodes), options});
  return pinning;
}

Status Pinning::Apply() const {
  if (resolved_ == nullptr) return OkStatus();
  const auto& [topology, all, loop, others, numa_nodes, options] = *resolved_;
  if (options.memory != NumaMemory::kDefault) {
    // Without HWLOC_MEMBIND_STRICT a binding is a preference, so a full NUMA node ends no process.
    const hwloc_membind_policy_t policy =
        options.memory == NumaMemory::kLocal ? HWLOC_MEMBIND_BIND : HWLOC_MEMBIND_INTERLEAVE;
    const int flags = HWLOC_MEMBIND_THREAD | HWLOC_MEMBIND_BYNODESET;
    if (hwloc_set_membind(topology.get(), numa_nodes.get(), policy, flags) != 0)
      return Refused("--numa-memory", "set_mempolicy", errno);
  }
  if (options.cpus.empty() && options.loop_cpus.empty()) return OkStatus();
  const std::string_view flag = options.cpus.empty() ? "--loop-cpus" : "--cpus";
  if (hwloc_set_cpubind(topology.get(), others.get(), HWLOC_CPUBIND_PROCESS) != 0)
    return Refused(flag, "sched_setaffinity", errno);
  if (options.loop_cpus.empty()) return OkStatus();
  if (const int error = SetCpusOfNewThreads(topology.get(), others); error != 0)
    return Refused("--loop-cpus", "pthread_setattr_default_np", error);
  if (hwloc_set_cpubind(topology.get(), loop.get(), HWLOC_CPUBIND_THREAD) != 0)
    return Refused("--loop-cpus", "sched_setaffinity", errno);
  return OkStatus();
}

std::optional<size_t> Pinning::cpu_count() const {
  if (resolved_ == nullptr) return std::nullopt;
  return hwloc_bitmap_weight(resolved_->all.get());
}

std::string Pinning::Describe() const {
  if (resolved_ == nullptr) return "";
  const Resolved& plan = *resolved_;
  std::string line = plan.options.loop_cpus.empty()
                         ? StrCat("all threads run on CPUs ", ListOf(plan.all))
                         : StrCat("the event loop runs on CPUs ", ListOf(plan.loop),
                                  ", and the other threads on ", ListOf(plan.others));
  if (plan.options.memory == NumaMemory::kDefault) return line;
  const bool local = plan.options.memory == NumaMemory::kLocal;
  return StrCat(line, "; memory ", local ? "prefers" : "is interleaved over", " NUMA nodes ",
                ListOf(plan.numa_nodes));
}

}  // namespace quadraft::net
