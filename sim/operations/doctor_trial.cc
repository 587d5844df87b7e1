#include "sim/operations/doctor_trial.h"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>
#include <vector>

#include "core/env/random.h"
#include "node/testing/elastic_cluster.h"

namespace quadraft::sim {
namespace {

using node::ElasticCluster;

constexpr int kPatientSubjects = 300;
constexpr Duration kPatientStep = milliseconds(100);
constexpr int64_t kPatientStepsPerSecond = seconds(1) / kPatientStep;

ElasticCluster::Shape DrawPatientShape(Random& random) {
  ElasticCluster::Shape shape;
  shape.replicas = random.OneIn(4) ? 0 : 3;
  shape.nodes = shape.replicas == 0 ? 3 : static_cast<int>(random.Between(3, 6));
  shape.shards = static_cast<uint32_t>(random.Between(3, 8));
  return shape;
}

void ConfigurePatient(NodeId /*id*/, node::NodeOptions* options) {
  options->remembers_metrics = true;
  options->query_timeout = seconds(3600);
}

// A cluster with clients whose requests arrive at random.
class Patient {
 public:
  explicit Patient(uint64_t seed)
      : random_(seed),
        shape_(DrawPatientShape(random_)),
        cluster_(seed, shape_, ConfigurePatient),
        rate_(random_.Between(2, 8)),
        write_percent_(random_.Between(20, 80)) {}

  Status Begin() {
    if (!(shape_.replicas == 0 ? cluster_.WaitForLeader() : cluster_.WaitUntilSettled()))
      return Internal("progress: the cluster was not founded");
    // Clocks that a time service keeps are off by a little, and disks differ.
    for (const NodeId id : cluster_.all_nodes()) {
      cluster_.process(id).SetWallOffset(milliseconds(random_.Between(-100, 100)));
      cluster_.process(id).disk().set_slowness(random_.Between(1, 3));
    }
    std::string text = "INSERT DATA {";
    for (int i = 0; i < kPatientSubjects; ++i) StrAppend(&text, " <urn:s", i, "> <urn:p> 0 .");
    QR_RETURN_IF_ERROR(cluster_.Update(AnyNode(), text + "}").status());
    Serve(seconds(random_.Between(150, 200)));
    return OkStatus();
  }

  void Serve(Duration duration) {
    for (Duration served{0}; served < duration; served += kPatientStep) {
      for (int64_t left = RequestsInStep(rate_); left > 0; --left)
        Request(random_.Below(kPatientSubjects));
      for (int64_t left = RequestsInStep(hot_rate_); left > 0; --left) Request(hot_subject_);
      cluster_.world().RunFor(kPatientStep);
    }
  }

  // The first three have the sizes of the nemesis's faults of the same names.
  void SlowDownDisk() {
    SimDisk& disk = cluster_.process(AnyNode()).disk();
    disk.set_slowness(random_.Between(10, 200));
  }
  void FillDisk() {
    SimDisk& disk = cluster_.process(AnyNode()).disk();
    disk.set_capacity_bytes(disk.used_bytes() + disk.reserve_bytes() + random_.Below(8192));
  }
  void SkewClocks() {
    std::vector<NodeId> nodes = cluster_.all_nodes();
    if (random_.OneIn(2)) nodes = {AnyNode()};
    for (const NodeId id : nodes)
      cluster_.process(id).SetWallOffset(milliseconds(random_.Between(-3'600'000, 3'600'000)));
  }
  void CutLink() {
    const NodeId from = AnyNode();
    NodeId to = AnyNode();
    while (to == from) to = AnyNode();
    cluster_.world().network().Cut(from, to);
    if (!random_.OneIn(3)) cluster_.world().network().Cut(to, from);
  }
  void HeatShard() {
    hot_subject_ = random_.Below(kPatientSubjects);
    hot_rate_ = random_.Between(40, 160);
  }
  // Work takes no time in the simulator, so the node's workers are slowed as the query would.
  void StartRunawayQuery() {
    const NodeId id = AnyNode();
    cluster_.process(id).SetWorkerDelay(milliseconds(random_.Between(100, 400)));
    cluster_.Stream(
        id,
        ElasticCluster::QueryRequest("SELECT * { ?a ?b ?c . ?d ?e ?f . ?g ?h ?i }", "", "text/csv"),
        [](std::string_view) {}, [](const StatusOr<http::Response>&) {});
  }

  void LiveNormally() {
    rate_ = std::max<int64_t>(1, rate_ * random_.Between(30, 300) / 100);
    write_percent_ = random_.Between(10, 90);
    if (random_.OneIn(4)) {
      const int64_t usual = std::exchange(rate_, 10 * rate_);
      Serve(seconds(3));
      rate_ = usual;
    }
    if (random_.OneIn(4)) cluster_.Ask(AnyNode(), "POST", "/shards/1/split");
    if (random_.OneIn(4)) cluster_.Ask(AnyNode(), "POST", "/compact");
    if (random_.OneIn(4)) {
      Process& process = cluster_.process(AnyNode());
      process.Crash(CrashKind::kKill);
      process.StartAfter(seconds(random_.Between(1, 5)));
    }
  }

  StatusOr<DoctorOutcome> Examine() {
    Serve(seconds(random_.Between(40, 60)));
    const http::Response answer = cluster_.Ask(AnyNode(), "GET", "/doctor");
    if (answer.status != 200) return Internal("/doctor answers ", answer.status, " ", answer.body);
    const nlohmann::json findings = nlohmann::json::parse(answer.body).at("findings");
    DoctorOutcome outcome{.diagnosis = answer.body};
    if (!findings.empty()) outcome.named_first = findings.front().at("cause");
    return outcome;
  }

 private:
  NodeId AnyNode() { return cluster_.all_nodes()[random_.Below(cluster_.all_nodes().size())]; }

  int64_t RequestsInStep(int64_t rate) {
    const bool one_more =
        random_.Between(1, kPatientStepsPerSecond) <= rate % kPatientStepsPerSecond;
    return rate / kPatientStepsPerSecond + (one_more ? 1 : 0);
  }

  void Request(uint64_t subject) {
    const NodeId id = AnyNode();
    const bool writes = random_.Between(1, 100) <= write_percent_;
    http::Request request =
        writes ? ElasticCluster::UpdateRequest(
                     StrCat("INSERT DATA { <urn:s", subject, "> <urn:q> ", ++written_, " }"))
               : ElasticCluster::QueryRequest(
                     StrCat("SELECT ?o { <urn:s", subject, "> <urn:p> ?o }"), "", "text/csv");
    cluster_.Send(id, std::move(request), [](const StatusOr<http::Response>&) {});
  }

  Random random_;
  const ElasticCluster::Shape shape_;
  ElasticCluster cluster_;
  // These two are in requests per second.
  int64_t rate_, hot_rate_ = 0;
  int64_t write_percent_;
  uint64_t hot_subject_ = 0, written_ = 0;
};

struct Illness {
  std::string_view cause;
  void (Patient::*begin)();
};
constexpr std::array<Illness, 6> kIllnesses = {{{"slow-disk", &Patient::SlowDownDisk},
                                                {"cut-link", &Patient::CutLink},
                                                {"full-disk", &Patient::FillDisk},
                                                {"hot-shard", &Patient::HeatShard},
                                                {"skewed-clock", &Patient::SkewClocks},
                                                {"runaway-query", &Patient::StartRunawayQuery}}};

}  // namespace

StatusOr<DoctorOutcome> RunDoctorTrial(uint64_t seed) {
  Patient patient(seed);
  QR_RETURN_IF_ERROR(patient.Begin());
  const Illness illness = seed % 2 == 0 ? kIllnesses.at(seed / 2 % kIllnesses.size())
                                        : Illness{"", &Patient::LiveNormally};
  (patient.*illness.begin)();
  QR_ASSIGN_OR_RETURN(DoctorOutcome outcome, patient.Examine());
  outcome.injected = illness.cause;
  return outcome;
}

}  // namespace quadraft::sim
