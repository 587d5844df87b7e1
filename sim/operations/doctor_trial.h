// Scores the doctor on one seed. Real nodes serve a drawn load for some minutes. An even seed then
// gets one of six faults, and an odd seed gets only what a healthy cluster also meets: a changing
// load, a burst, a move, a restart. At the end a drawn node is asked for /doctor.
#ifndef QUADRAFT_SIM_OPERATIONS_DOCTOR_TRIAL_H_
#define QUADRAFT_SIM_OPERATIONS_DOCTOR_TRIAL_H_

#include <cstdint>
#include <string>

#include "core/base/status.h"

namespace quadraft::sim {

struct DoctorOutcome {
  // These are names of causes, such as "slow-disk". The first is empty in a healthy run, and the
  // second if the doctor has found nothing.
  std::string injected, named_first;
  // This is the doctor's whole answer.
  std::string diagnosis;
};

StatusOr<DoctorOutcome> RunDoctorTrial(uint64_t seed);

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_OPERATIONS_DOCTOR_TRIAL_H_
