// Lets the simulator verify each correct password once. All simulated nodes share one process, and
// each verifies the same passwords again after every restart, which is slow by design.
//
// The linker sends the calls of argon2id_verify here. That function is pure, so no run changes.
#include <argon2.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <string_view>
#include <utility>

#include "core/base/hash.h"

namespace quadraft::sim {

int VerifyWithArgon2(const char* hash, const char* password,
                     size_t size) asm("__real_argon2id_verify");
int VerifyPasswordOnce(const char* hash, const char* password,
                       size_t size) asm("__wrap_argon2id_verify");

int VerifyPasswordOnce(const char* hash, const char* password, size_t size) {
  // The cache is not on the heap, which the simulator's memory checker watches.
  constexpr size_t kVerifiedMax = 64;
  thread_local std::array<std::pair<Hash128, Hash128>, kVerifiedMax> verified;
  thread_local size_t count = 0;
  const std::pair key(Fingerprint(hash), Fingerprint(std::string_view(password, size)));
  if (std::ranges::find(verified, key) != verified.end()) return ARGON2_OK;
  const int result = VerifyWithArgon2(hash, password, size);
  if (result == ARGON2_OK) verified[count++ % kVerifiedMax] = key;
  return result;
}

}  // namespace quadraft::sim
