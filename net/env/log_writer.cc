#include "net/env/log_writer.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <time.h>

#include <nlohmann/json.hpp>
#include <system_error>
#include <utility>

namespace quadraft::net {
namespace {

constexpr int64_t kLookEveryUs = 1'000'000;  // Whether the file is still where it was.
constexpr const char* kLevels[] = {"debug", "info", "warning", "error"};

std::string TimeText(WallTime now) {
  const time_t unix_s = now.unix_us / 1'000'000;
  tm utc = {};
  gmtime_r(&unix_s, &utc);
  char seconds[32], all[40];
  strftime(seconds, sizeof(seconds), "%Y-%m-%dT%H:%M:%S", &utc);
  snprintf(all, sizeof(all), "%s.%03dZ", seconds, static_cast<int>(now.unix_us / 1000 % 1000));
  return all;
}

std::string JsonLine(WallTime now, std::string_view level, NodeId node, std::string_view line) {
  nlohmann::ordered_json object = {
      {"time", TimeText(now)}, {"level", level}, {"node", node.value()}, {"message", line}};
  return object.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace) + "\n";
}

Fd OpenLog(const std::string& path) {
  return Fd(open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0640));
}

}  // namespace

Status LogWriter::Set(const LogOptions& options) {
  if (!options.file.empty() && (options.file != options_.file || !file_.valid())) {
    Fd opened = OpenLog(options.file);
    if (!opened.valid())
      return InvalidArgument("log-file: cannot open ", options.file, ": ",
                             std::generic_category().message(errno));
    file_ = std::move(opened);
  }
  if (options.file.empty()) file_.Reset();
  options_ = options;
  return OkStatus();
}

void LogWriter::Look(WallTime now) {
  looked_at_ = now;
  struct stat there = {}, held = {};
  const bool same = stat(options_.file.c_str(), &there) == 0 && fstat(file_.get(), &held) == 0 &&
                    there.st_ino == held.st_ino && there.st_dev == held.st_dev;
  if (same) return;
  if (Fd opened = OpenLog(options_.file); opened.valid()) file_ = std::move(opened);
}

void LogWriter::Write(WallTime now, LogLevel level, std::string_view line) {
  const char* const name = kLevels[static_cast<int>(level)];
  std::string text = StrCat(TimeText(now), " ", name, " ", line, "\n");
  Remember(text);
  if (options_.json) text = JsonLine(now, name, node_, line);
  if (file_.valid()) {
    if (now.unix_us - looked_at_.unix_us >= kLookEveryUs || now < looked_at_) Look(now);
    if (write(file_.get(), text.data(), text.size()) == static_cast<ssize_t>(text.size())) return;
  }
  fwrite(text.data(), 1, text.size(), stderr);
}

void LogWriter::Remember(const std::string& line) {
  recent_.push_back(line);
  recent_bytes_ += line.size();
  for (; recent_bytes_ > kRecentBytesMax; recent_.pop_front(), ++forgotten_)
    recent_bytes_ -= recent_.front().size();
}

std::string LogWriter::Recent() const {
  std::string all =
      forgotten_ == 0 ? "" : StrCat("(", forgotten_, " older lines are not kept here)\n");
  for (const std::string& line : recent_) all += line;
  return all;
}

}  // namespace quadraft::net
