// A settings file of `quadraft start --config`: TOML, whose keys are the names of settings.
//
//   node = 1
//   http = "0.0.0.0:8001"
//   service-allow = ["https://query.wikidata.org/sparql"]
#ifndef QUADRAFT_TOOLS_CLI_SERVER_SETTINGS_FILE_H_
#define QUADRAFT_TOOLS_CLI_SERVER_SETTINGS_FILE_H_

#include <string>
#include <string_view>

#include "core/settings/setting.h"

namespace quadraft::cli {

// Their origins are "FILE:LINE". InvalidArgument says the file, the line, what is wrong and what
// was expected.
StatusOr<SettingsInForce> ReadSettingsFile(const std::string& path);
StatusOr<SettingsInForce> ParseSettings(std::string_view text, std::string_view name);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_SERVER_SETTINGS_FILE_H_
