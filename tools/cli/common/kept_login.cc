#include "tools/cli/common/kept_login.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>

namespace quadraft::cli {
namespace {

using nlohmann::json;

constexpr mode_t kForOwner = 0600;

// Empty: there is no place for it.
std::filesystem::path Place() {
  const char* const config = std::getenv("XDG_CONFIG_HOME");
  const char* const home = std::getenv("HOME");
  // A relative path counts as none (XDG Base Directory Specification).
  if (config != nullptr && *config == '/') return std::filesystem::path(config) / "quadraft/token";
  if (home != nullptr && *home != '\0')
    return std::filesystem::path(home) / ".config/quadraft/token";
  return {};
}

}  // namespace

Status KeepLogin(const KeptLogin& login) {
  const std::filesystem::path place = Place();
  if (place.empty()) return FailedPrecondition("there is no place for the token: HOME is not set");
  std::error_code error;
  std::filesystem::create_directories(place.parent_path(), error);
  if (error) return Unavailable(place.parent_path().string(), ": ", error.message());
  // A new file: the old one may be open to others, or a link.
  const std::string next = place.string() + ".new";
  unlink(next.c_str());
  const int file = open(next.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, kForOwner);
  if (file < 0) return Unavailable(next, ": ", strerror(errno));
  const std::string text =
      json{{"endpoints", login.endpoints}, {"token", login.token}}.dump() + "\n";
  const bool written = write(file, text.data(), text.size()) == static_cast<ssize_t>(text.size());
  const bool closed = close(file) == 0;
  if (written && closed && rename(next.c_str(), place.c_str()) == 0) return OkStatus();
  const int why = errno;
  unlink(next.c_str());
  return Unavailable(place.string(), ": ", strerror(why));
}

std::string KeptTokenFor(std::string_view endpoint) {
  std::ifstream file(Place());
  const json kept = json::parse(file, nullptr, /*allow_exceptions=*/false);
  if (!kept.is_object() || !kept.contains("endpoints") || !kept.contains("token")) return {};
  const json& endpoints = kept["endpoints"];
  const bool meant =
      std::find(endpoints.begin(), endpoints.end(), json(endpoint)) != endpoints.end();
  return meant && kept["token"].is_string() ? kept["token"].get<std::string>() : std::string();
}

Status ForgetLogin() {
  const std::filesystem::path place = Place();
  if (place.empty() || (unlink(place.c_str()) != 0 && errno == ENOENT))
    return NotFound("there is no saved login from `quadraft login`");
  if (std::filesystem::exists(place)) return Unavailable(place.string(), " cannot be removed");
  return OkStatus();
}

}  // namespace quadraft::cli
