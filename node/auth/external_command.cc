#include "node/auth/external_command.h"

#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_replace.h"
#include "core/auth/jwt.h"
#include "core/auth/secrets.h"
#include "core/rdf/text.h"
#include "node/auth/external_names.h"
#include "node/base/small_json.h"

namespace quadraft::node {
namespace {

constexpr int kCommandAccepts = 0, kCommandRefuses = 1;

Status RefusedByCommand() {
  return Status(absl::StatusCode::kUnauthenticated, "the credential was refused");
}

// JSON can carry only UTF-8, and many programs end a string at a zero byte.
bool CanBePassed(std::string_view credential, size_t bytes_max) {
  return !credential.empty() && credential.size() <= bytes_max &&
         credential.find('\0') == std::string_view::npos && rdf::CheckUtf8(credential).ok();
}

// The errors quote nothing of the output, in which a faulty program may repeat the credential.
StatusOr<auth::Principal> ReadCommandOutput(std::string_view output) {
  Status malformed = InvalidArgument(
      R"(it must print {"user": "NAME"} or {"user": "NAME", "groups": ["GROUP", ...]}, )"
      "with no other member");
  const StatusOr<nlohmann::json> object = ReadSmallObject(output);
  if (!object.ok()) return malformed;
  const auto user = object->find("user"), groups = object->find("groups");
  const bool has_groups = groups != object->end();
  // A misspelt "groups" would otherwise lift the denials of those groups.
  if (user == object->end() || !user->is_string() || object->size() != (has_groups ? 2u : 1u) ||
      (has_groups && !groups->is_array()))
    return malformed;
  auth::Principal by{.name = user->get<std::string>()};
  for (size_t i = 0; has_groups && i < groups->size(); ++i) {
    if (!(*groups)[i].is_string()) return malformed;
    by.groups.push_back((*groups)[i].get<std::string>());
  }
  QR_RETURN_IF_ERROR(CheckExternalNames(by));
  return by;
}

StatusOr<auth::Principal> VerdictOf(const StatusOr<LoginOptions::CommandAnswer>& answer) {
  QR_RETURN_IF_ERROR(answer.status());
  if (answer->exit_code == kCommandRefuses) return RefusedByCommand();
  if (answer->exit_code == kCommandAccepts) return ReadCommandOutput(answer->output);
  return Unavailable("it ended with code ", answer->exit_code);
}

// Returns what a failed program said, as one line and without the credential.
std::string ErrorsForLog(const std::string& errors, const std::string& credential) {
  const std::string quoted = nlohmann::json(credential).dump();
  const std::string escaped = quoted.substr(1, quoted.size() - 2);
  // A program's errors may have been cut off in the middle of a long token.
  const std::string start = credential.substr(0, CommandLogins::kLoggedErrorBytesMax / 2);
  std::string text = absl::StrReplaceAll(errors, {{credential, "***"}, {escaped, "***"}});
  if (const size_t at = text.find(start); at != std::string::npos)
    text.replace(at, std::string::npos, "***");
  if (text.size() > CommandLogins::kLoggedErrorBytesMax)
    text.replace(CommandLogins::kLoggedErrorBytesMax, std::string::npos, "...");
  return absl::CHexEscape(absl::StripAsciiWhitespace(text));
}

}  // namespace

struct CommandLogins::Run {
  Question question;
  // Only the worker touches this until the run has finished.
  StatusOr<LoginOptions::CommandAnswer> answer;
  bool finished = false;
  StatusOr<auth::Principal> verdict;
};

CommandLogins::CommandLogins(Env& env, LoginOptions::RunCommand run)
    : env_(env), run_(std::move(run)), finished_(env) {}

Task<StatusOr<auth::Principal>> CommandLogins::ByPassword(std::string user, std::string password) {
  if (!IsExternalName(user) || !CanBePassed(password, auth::kPasswordBytesMax))
    co_return RefusedByCommand();
  nlohmann::ordered_json input;
  input["kind"] = "password";
  input["user"] = user;
  input["password"] = password;
  Question question{input.dump() + "\n", "command", std::move(password)};
  co_return co_await Ask(std::move(question));
}

Task<StatusOr<auth::Principal>> CommandLogins::ByToken(std::string token) {
  if (!CanBePassed(token, auth::kTokenBytesMax)) co_return RefusedByCommand();
  nlohmann::ordered_json input;
  input["kind"] = "token";
  input["token"] = token;
  Question question{input.dump() + "\n", "command-token", std::move(token)};
  co_return co_await Ask(std::move(question));
}

Task<StatusOr<auth::Principal>> CommandLogins::Ask(Question question) {
  if (std::cmp_greater(waiting_.use_count(), kWaitingMax)) {
    co_return ResourceExhausted("more than ", kWaitingMax,
                                " logins wait for auth-command; retry later");
  }
  const std::shared_ptr<int> waiting = waiting_;
  const MonotonicTime deadline = env_.clock().Now() + kAnswerTimeout;
  std::shared_ptr<Run> run;
  while (env_.clock().Now() < deadline) {
    if (run == nullptr) {
      const auto same = running_.find(question.input);
      if (same != running_.end()) run = same->second;
      if (run == nullptr && running_.size() < kRunningMax) run = Start(question);
    }
    co_await finished_.After(finished_.count(), deadline);
    if (run != nullptr && run->finished) co_return run->verdict;
  }
  co_return Unavailable("logins by auth-command take too long now; retry later");
}

std::shared_ptr<CommandLogins::Run> CommandLogins::Start(const Question& question) {
  auto run = std::make_shared<Run>();
  run->question = question;
  running_.emplace(question.input, run);
  env_.executor().Offload([run, how = run_] { run->answer = how(run->question.input); },
                          [run, weak = weak_from_this()] {
                            if (const auto self = weak.lock()) self->Finish(*run);
                          });
  return run;
}

void CommandLogins::Finish(Run& run) {
  run.verdict = VerdictOf(run.answer);
  if (run.verdict.ok()) {
    run.verdict->proof = run.question.proof;
  } else if (!absl::IsUnauthenticated(run.verdict.status())) {
    const std::string errors =
        run.answer.ok() ? ErrorsForLog(run.answer->errors, run.question.credential) : "";
    env_.Log(LogLevel::kError,
             StrCat("a login could not be verified: auth-command: ", Message(run.verdict.status()),
                    errors.empty() ? "" : "; it said: ", errors));
    run.verdict = Unavailable("the login cannot be verified now: the node's log says why");
  }
  run.finished = true;
  running_.erase(run.question.input);
  finished_.Notify();
}

}  // namespace quadraft::node
