#include "sim/explore/compactions.h"

#include <algorithm>
#include <utility>

namespace quadraft::sim {
namespace {

constexpr NodeId kCompactingOperatorId{2003};
constexpr int64_t kCompactionGapMinMs = 500, kCompactionGapMaxMs = 3000;
constexpr Duration kCompactionPoll = milliseconds(100);
// A compaction has three attempts, and waits 10 s for a silent member.
constexpr Duration kCompactionBound = seconds(60);

// The report of the whole cluster comes first, before those of the nodes.
bool IsStillRunning(std::string_view report) {
  return report.substr(0, report.find(',')).find("running") != std::string_view::npos;
}

std::string CompactionIdIn(std::string_view report) {
  report.remove_prefix(std::min(report.find("\"id\""), report.size()));
  return std::string(report.substr(0, report.find(',')));
}

}  // namespace

Compactions::Compactions(World* world, const Cluster* cluster, bool erases,
                         std::vector<std::string> authorizations)
    : world_(*world),
      cluster_(*cluster),
      erases_(erases),
      random_(world->random("sim/compactions")),
      sender_(world, kCompactingOperatorId, "compacting-operator", std::move(authorizations)) {}

void Compactions::Start() {
  sender_.Start();
  AskLater();
}

http::Request Compactions::Begin() const {
  return {.method = "POST",
          .path = "/compact",
          .query = StrCat("blocked-timeout=5&erase=", erases_ ? "true" : "false")};
}

void Compactions::AskLater() {
  world_.After(milliseconds(random_.Between(kCompactionGapMinMs, kCompactionGapMaxMs)), [this] {
    if (finishing_) return;
    sender_.Send(cluster_.address(cluster_.ids()[random_.Below(cluster_.ids().size())]), Begin());
    AskLater();
  });
}

Status Compactions::Call(RunClock& clock, NodeId node, const http::Request& request,
                         Duration deadline) {
  do {
    if (world_.now() >= deadline) {
      return Internal("compactions end: node ", node, " reports ",
                      answer_.value_or(sender_.last_refusal()));
    }
    asking_ = true;
    sender_.Send(cluster_.address(node), request, [this](const std::optional<std::string>& body) {
      answer_ = body;
      asking_ = false;
    });
    QR_RETURN_IF_ERROR(clock.RunFor(kCompactionPoll));
    QR_RETURN_IF_ERROR(
        clock.Await(kProgressBound, "a request outlasts its timeout", [this] { return !asking_; }));
  } while (!answer_);
  return OkStatus();
}

Status Compactions::Finish(RunClock& clock, NodeId node) {
  finishing_ = true;
  const Duration deadline = world_.now() + kCompactionBound;
  QR_RETURN_IF_ERROR(Call(clock, node, Begin(), deadline));
  const http::Request report{.method = "GET", .path = "/compact"};
  // An expiry may begin the next compaction at once, which waits far longer for named feeds.
  const std::string id = CompactionIdIn(answer_.value_or(""));
  while (IsStillRunning(answer_.value_or("")) && CompactionIdIn(answer_.value_or("")) == id)
    QR_RETURN_IF_ERROR(Call(clock, node, report, deadline));
  world_.process(kCompactingOperatorId).env()->Log(LogLevel::kInfo, answer_.value_or(""));
  return OkStatus();
}

}  // namespace quadraft::sim
