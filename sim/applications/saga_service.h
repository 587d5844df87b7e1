// The other system that the sagas of the workload call. It loses calls and answers, does calls
// twice and late, and refuses some. It keeps the two promises of a receiver: it answers a key
// always in the same way, and it refuses a key that an undo has named.
//
// A call's path is /STEP or /undo-STEP, and its body names a transfer by its number.
#ifndef QUADRAFT_SIM_APPLICATIONS_SAGA_SERVICE_H_
#define QUADRAFT_SIM_APPLICATIONS_SAGA_SERVICE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "core/base/status.h"
#include "net/http/server.h"
#include "sim/world/world.h"

namespace quadraft::sim {

class SagaService {
 public:
  static constexpr NodeId kId{2020};
  static constexpr std::string_view kUrl = "http://payments/";

  // `fail` gets the first violation that a call proves.
  SagaService(World* world, int trouble_percent, std::function<void(const Status&)> fail);
  SagaService(const SagaService&) = delete;
  ~SagaService();

  void Start() { world_->process(kId).Start(); }
  // A healthy service answers every call at once.
  void SetHealthy(bool healthy) { healthy_ = healthy; }
  // A call for a transfer with this number or a higher one is a violation.
  void ForbidFrom(int64_t transfer) { forbidden_from_ = transfer; }

  // Returns how many calls of a step have their effect now.
  int Effects(int64_t transfer, const std::string& step) const;
  uint64_t calls() const { return calls_; }

 private:
  class Server;
  struct Key {
    int status = 0;
    bool in_effect = false;
    std::string body;
  };

  // Returns the status of the answer.
  int Apply(const http::Request& request, Random& random);

  World* const world_;
  const int trouble_percent_;
  const std::function<void(const Status&)> fail_;
  bool healthy_ = false;
  int64_t forbidden_from_ = INT64_MAX;
  uint64_t calls_ = 0;
  std::map<std::string, Key, std::less<>> keys_;
  std::map<std::pair<int64_t, std::string>, int> effects_;
};

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_APPLICATIONS_SAGA_SERVICE_H_
