// Where the settings of `quadraft start` come from: flags count more than variables of the
// environment, these more than the settings file, and that more than the standard values.
//
//   SettingSources sources;
//   sources.flags["http"] = {"127.0.0.1:8001"};
//   QR_ASSIGN_OR_RETURN(const SettingsInForce settings, sources.Read());
#ifndef QUADRAFT_TOOLS_CLI_SERVER_SETTING_SOURCES_H_
#define QUADRAFT_TOOLS_CLI_SERVER_SETTING_SOURCES_H_

#include <functional>
#include <map>
#include <string>

#include "core/settings/setting.h"

namespace quadraft::cli {

struct SettingSources {
  std::map<std::string, SettingValue, std::less<>> flags;  // Those that were said.
  std::string file;                                        // Empty: none.
  std::function<const char*(const char*)> environment = getenv;

  // Of every setting the value that counts. InvalidArgument: the first wrong one, with its place.
  StatusOr<SettingsInForce> Read() const;
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_SERVER_SETTING_SOURCES_H_
