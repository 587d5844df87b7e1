// The parts of AddPrivacyCommands, and what they share.
#ifndef QUADRAFT_TOOLS_CLI_PROTECTION_PRIVACY_COMMANDS_H_
#define QUADRAFT_TOOLS_CLI_PROTECTION_PRIVACY_COMMANDS_H_

#include <string>
#include <string_view>

#include "core/base/status.h"
#include "core/http/message.h"
#include "tools/cli/protection/commands.h"

namespace quadraft::cli {

void AddEraseCommand(CLI::App* app, const AddCommonOptions& common, CommandRunners* runners);
void AddExportCommand(CLI::App* app, const AddCommonOptions& common, CommandRunners* runners);

// Returns the IRI that an argument names, with or without angle brackets, or InvalidArgument.
StatusOr<std::string> IriOfArgument(std::string_view argument);
// Returns a POST whose body is a form with one field, so that the IRI is not part of the URL.
http::Request RequestWithIri(std::string path, std::string_view field, std::string_view iri);
// Prints the error, and returns the exit code for a wrong use.
int ComplainOfPrivacyUse(const Status& status);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_PROTECTION_PRIVACY_COMMANDS_H_
