#include "core/env/env.h"

#include "core/base/bytes.h"

namespace quadraft {

std::string Env::Secret(size_t bytes) {
  Random& stream = random("secrets");
  std::string secret;
  while (secret.size() < bytes) PutFixed<uint64_t>(&secret, stream.Next());
  secret.resize(bytes);
  return secret;
}

}  // namespace quadraft
